using System.Text.Json;

namespace NannyOrleans.Ctl.Logins;

/// <summary>What one server has given to whoever signed in to it here.</summary>
/// <param name="AccessToken">Shown with each request.</param>
/// <param name="RefreshToken">Becomes new tokens, once.</param>
/// <param name="ExpiresAt">From when on the access token is worth nothing.</param>
internal sealed record Login(string AccessToken, string RefreshToken, DateTimeOffset ExpiresAt);

/// <summary>
/// Who is signed in where: a file that nobody else reads. One process at a time changes it, for a refresh token that two of them use is taken for
/// a stolen one.
/// </summary>
internal sealed class Credentials(string directory)
{
    private static readonly TimeSpan LockTimeout = TimeSpan.FromSeconds(30);
    private static readonly TimeSpan Pause = TimeSpan.FromMilliseconds(50);
    private static readonly JsonSerializerOptions Json = new() { PropertyNamingPolicy = JsonNamingPolicy.SnakeCaseLower, WriteIndented = true };

    private const UnixFileMode OwnersOnly = UnixFileMode.UserRead | UnixFileMode.UserWrite;

    /// <summary>Where a person's programs keep such things.</summary>
    public static Credentials OfThisPerson { get; } = new(Path.Combine(
        Environment.GetEnvironmentVariable("XDG_CONFIG_HOME") is { Length: > 0 } config ? config : Path.Combine(Environment.GetFolderPath(Environment.SpecialFolder.UserProfile), ".config"),
        "nannyctl"));

    private string FilePath => Path.Combine(directory, "logins.json");

    /// <summary>The server that was signed in to last; null when there is none.</summary>
    public Uri? Last => Read().Last is { } url ? new Uri(url) : null;

    /// <summary>What there is for a server; null when nobody is signed in to it.</summary>
    public Login? Find(Uri server) => Read().Servers.GetValueOrDefault(server.AbsoluteUri);

    /// <summary>Servers by the names that a person has given them.</summary>
    public IReadOnlyDictionary<string, Uri> Contexts =>
        (Read().Contexts ?? new Dictionary<string, string>()).ToDictionary(one => one.Key, one => new Uri(one.Value));

    /// <summary>All servers that somebody is signed in to.</summary>
    public IReadOnlyList<Uri> SignedIn => [.. Read().Servers.Keys.Select(url => new Uri(url))];

    /// <summary>Changes what there is for a server, alone. It is on disk when this returns.</summary>
    /// <param name="server">The server.</param>
    /// <param name="change">From what there is to what there is to be; null for nothing.</param>
    /// <param name="cancellation">Ends the waiting for others.</param>
    public async Task<Login?> Change(Uri server, Func<Login?, Task<Login?>> change, CancellationToken cancellation)
    {
        Login? after = null;
        await Edit(async all =>
        {
            var before = all.Servers.GetValueOrDefault(server.AbsoluteUri);
            after = await change(before);
            if (after == before)
            {
                return all;
            }

            var servers = new Dictionary<string, Login>(all.Servers);
            servers.Remove(server.AbsoluteUri);
            if (after is not null)
            {
                servers[server.AbsoluteUri] = after;
            }

            var stays = all.Last is { } last && (servers.ContainsKey(last) || all.Contexts?.Values.Contains(last) is true);
            return all with
            {
                Last = before is null && after is not null ? server.AbsoluteUri : stays ? all.Last : null,
                Servers = servers,
            };
        }, cancellation);
        return after;
    }

    /// <summary>The authority that was accepted for a server, in PEM; null when there is none.</summary>
    public string? AuthorityOf(Uri server) => Read().Authorities?.GetValueOrDefault(server.AbsoluteUri);

    /// <summary>Remembers an authority for one server, in place of the one before.</summary>
    public Task Trust(Uri server, string authority, CancellationToken cancellation) => Edit(all =>
    {
        var authorities = new Dictionary<string, string>(all.Authorities ?? new Dictionary<string, string>())
        {
            [server.AbsoluteUri] = authority,
        };
        return Task.FromResult(all with { Authorities = authorities });
    }, cancellation);

    /// <summary>Makes a server the one that is asked where none is named.</summary>
    public Task Use(Uri server, CancellationToken cancellation) =>
        Edit(all => Task.FromResult(all with { Last = server.AbsoluteUri }), cancellation);

    /// <summary>Gives a server a name, or takes a name back: null.</summary>
    public Task Name(string name, Uri? server, CancellationToken cancellation) => Edit(all =>
    {
        var contexts = new Dictionary<string, string>(all.Contexts ?? new Dictionary<string, string>());
        contexts.Remove(name, out var before);
        if (server is not null)
        {
            contexts[name] = server.AbsoluteUri;
        }

        var gone = server is null && all.Last == before && !all.Servers.ContainsKey(before ?? string.Empty);
        return Task.FromResult(all with { Last = gone ? null : all.Last, Contexts = contexts });
    }, cancellation);

    private async Task Edit(Func<Logins, Task<Logins>> edit, CancellationToken cancellation)
    {
        Directory.CreateDirectory(directory, OwnersOnly | UnixFileMode.UserExecute);
        using var alone = await Lock(cancellation);
        var before = Read();
        var after = await edit(before);
        if (after != before)
        {
            Write(after);
        }
    }

    private Logins Read()
    {
        try
        {
            return JsonSerializer.Deserialize<Logins>(File.ReadAllBytes(FilePath), Json) is { Servers: not null } read ? read : new(null, new Dictionary<string, Login>());
        }
        catch (Exception absent) when (absent is FileNotFoundException or DirectoryNotFoundException)
        {
            return new(null, new Dictionary<string, Login>());
        }
        catch (Exception failure) when (failure is IOException or UnauthorizedAccessException or JsonException)
        {
            throw new CtlFailure($"{FilePath} can't be read: {failure.Message}", failure);
        }
    }

    private void Write(Logins logins)
    {
        var half = $"{FilePath}.new";
        File.Delete(half);
        using (var file = new FileStream(half, new FileStreamOptions { Mode = FileMode.CreateNew, Access = FileAccess.Write, UnixCreateMode = OwnersOnly }))
        {
            JsonSerializer.Serialize(file, logins, Json);
            file.Flush(flushToDisk: true);
        }

        File.Move(half, FilePath, overwrite: true);
    }

    private async Task<FileStream> Lock(CancellationToken cancellation)
    {
        for (var begun = TimeProvider.System.GetTimestamp(); ;)
        {
            try
            {
                return new(Path.Combine(directory, "lock"), new FileStreamOptions { Mode = FileMode.OpenOrCreate, Access = FileAccess.ReadWrite, Share = FileShare.None, UnixCreateMode = OwnersOnly });
            }
            catch (IOException held) when (TimeProvider.System.GetElapsedTime(begun) >= LockTimeout)
            {
                throw new CtlFailure($"Another nannyctl has been signing in for {LockTimeout.TotalSeconds:F0} s: {held.Message}", held);
            }
            catch (IOException)
            {
                await Task.Delay(Pause, TimeProvider.System, cancellation);
            }
        }
    }

    private sealed record Logins(
        string? Last,
        IReadOnlyDictionary<string, Login> Servers,
        IReadOnlyDictionary<string, string>? Contexts = null,
        IReadOnlyDictionary<string, string>? Authorities = null);
}
