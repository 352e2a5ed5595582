using System.Text;
using System.Text.Json;
using NannyOrleans.Agent.Linux;
using NannyOrleans.Agent.Proxmox;
using NannyOrleans.Protocol.Inventories;

namespace NannyOrleans.Agent.Inventories;

/// <summary>Where a Proxmox VE host has its packages from, by apt's own files, and what is wrong with that. Not for use from two places at once.</summary>
internal sealed class PackageRepositories(Host host)
{
    /// <summary>The problem of a host that has no repository of Proxmox VE at all.</summary>
    public const string NoneEnabled = "no Proxmox VE repository is enabled: Proxmox VE itself gets no updates";

    private readonly HostTexts texts = new(host);
    private (DateTime Changed, long Length, ProxmoxPackages Packages)? installed;

    /// <summary>The subscription's status: <c>notfound</c> without <c>/etc/subscription</c>; null when the file cannot be read.</summary>
    public string? Subscription(List<string> problems)
    {
        const string File = "/etc/subscription";
        var before = problems.Count;
        return texts.Read(File, problems) switch
        {
            null => problems.Count > before ? null : "notfound",
            var text when StatusIn(text) is { } status => PlainText.Of(status, 40),
            _ => Unread(),
        };

        string? Unread()
        {
            problems.Add($"{host.At(File)} cannot be understood");
            return null;
        }
    }

    /// <summary>When apt last fetched its lists; null when there are none.</summary>
    public DateTimeOffset? ListsAt()
    {
        if (!HasLists())
        {
            return null;
        }

        // A fetch that brought nothing new changes no list; where apt's periodic runs are set up they leave a stamp.
        DateTime? newest = null;
        foreach (var path in (string[])[Lists, "/var/lib/apt/periodic/update-success-stamp"])
        {
            var full = host.At(path);
            if (Directory.Exists(full) || File.Exists(full))
            {
                var at = File.GetLastWriteTimeUtc(full);
                newest = newest is { } other && other > at ? other : at;
            }
        }

        return newest is { } found ? new DateTimeOffset(found, TimeSpan.Zero) : null;
    }

    /// <summary>What is wrong with the repositories; null when they cannot be read.</summary>
    public IReadOnlyList<string>? Problems(string? subscription, DateTimeOffset? listsAt, DateTimeOffset now, List<string> problems)
    {
        var found = new List<string>();
        var hasPve = false;
        if (Enabled(problems) is not { } sources)
        {
            return null;
        }

        foreach (var (path, source) in sources)
        {
            hasPve |= source.Uri.Contains("/debian/pve", StringComparison.Ordinal) || source.HasPveComponent;
            if (source.IsEnterprise && subscription is not (null or "active") && found.Count < MostProblems)
            {
                found.Add(PlainText.Of(
                    $"{path} enables an enterprise repository ({source.Uri}), "
                    + $"and the subscription is '{subscription}': its updates are refused"));
            }
        }

        if (!hasPve)
        {
            found.Add(NoneEnabled);
        }

        if (listsAt is not { } at)
        {
            found.Add("apt's package lists have never been fetched");
        }
        else if (now - at > OldLists)
        {
            found.Add($"apt's package lists are from {at:yyyy-MM-dd}, older than {OldLists.Days} days");
        }

        return found;
    }

    /// <summary>Why no fix of Proxmox VE can arrive; null when they can. What can't be read is said by <see cref="Problems"/>.</summary>
    public IReadOnlyList<RepositoryGap>? Gaps(string? subscription)
    {
        var sources = Enabled([])?.ConvertAll(entry => entry.Source);
        var gaps = RepositoryGaps.Of(sources, Codename(), subscription, Installed());
        return gaps.Count > 0 ? gaps : null;
    }

    /// <summary>The newest release of Ceph that is installed, offered by a source, or pending; null without Ceph's daemons.</summary>
    public int? CephRelease(string? subscription, int? pending)
    {
        if (Installed()?.Ceph is not { } installedRelease)
        {
            return null;
        }

        var sources = Enabled([])?.ConvertAll(entry => entry.Source) ?? [];
        return new[] { installedRelease, pending, RepositoryGaps.OfferedCeph(sources, Codename(), subscription) }.Max();
    }

    /// <summary>The installed version of <c>pve-container</c>; null when it can't be read.</summary>
    public string? ContainerVersion() => Installed()?.Container is { } version ? PlainText.Of(version, 40) : null;

    /// <summary>The repositories that a file in apt's one-line or deb822 format enables, with their components.</summary>
    internal static List<AptSource> EnabledIn(string path, string text)
    {
        var found = new List<AptSource>();
        if (!path.EndsWith(".sources", StringComparison.Ordinal))
        {
            foreach (var line in text.AsSpan().EnumerateLines())
            {
                // deb [arch=amd64 signed-by=/x] uri suite component…
                var entry = line.IndexOf('#') is >= 0 and var comment ? line[..comment].Trim() : line.Trim();
                if (entry.StartsWith("deb ") || entry.StartsWith("deb\t"))
                {
                    entry = entry[4..].TrimStart();
                    entry = entry is ['[', ..] && entry.IndexOf(']') is > 0 and var end ? entry[(end + 1)..] : entry;
                    if (Words(entry.ToString()) is [var uri, var suite, .. var components])
                    {
                        found.Add(new(uri, [suite], components));
                    }
                }
            }

            return found;
        }

        var fields = new Dictionary<string, string>(StringComparer.OrdinalIgnoreCase);
        var key = string.Empty;
        foreach (var raw in text.Split('\n').Append(string.Empty))
        {
            var line = raw.TrimEnd();
            if (line.Length is 0)
            {
                if (Words(fields.GetValueOrDefault("Types", "deb")).Contains("deb") && !IsOff(fields.GetValueOrDefault("Enabled")))
                {
                    foreach (var uri in Words(fields.GetValueOrDefault("URIs", string.Empty)))
                    {
                        var suites = Words(fields.GetValueOrDefault("Suites", string.Empty));
                        found.Add(new(uri, suites, Words(fields.GetValueOrDefault("Components", string.Empty))));
                    }
                }

                fields.Clear();
                key = string.Empty;
            }
            else if (line[0] is ' ' or '\t')
            {
                fields[key] = $"{fields.GetValueOrDefault(key)} {line.Trim()}";
            }
            else if (line[0] is not '#' && line.IndexOf(':', StringComparison.Ordinal) is > 0 and var colon)
            {
                key = line[..colon];
                fields[key] = line[(colon + 1)..].Trim();
            }
        }

        return found;
    }

    private List<(string Path, AptSource Source)>? Enabled(List<string> problems)
    {
        if (SourceFiles(problems) is not { } files)
        {
            return null;
        }

        var found = new List<(string, AptSource)>();
        foreach (var path in files)
        {
            var before = problems.Count;
            var text = texts.Read(path, problems);
            if (problems.Count > before)
            {
                return null; // a repository in it may be the one that matters
            }

            foreach (var source in EnabledIn(path, text ?? string.Empty))
            {
                found.Add((path, source));
            }
        }

        return found;
    }

    private string? Codename()
    {
        const string Key = "VERSION_CODENAME=";
        foreach (var line in (texts.Read("/etc/os-release", []) ?? texts.Read("/usr/lib/os-release", [])).AsSpan().EnumerateLines())
        {
            if (line.StartsWith(Key))
            {
                var name = line[Key.Length..].Trim("\"' ");
                return name.Length is > 0 and < 40 && !name.ContainsAnyExceptInRange('a', 'z') ? name.ToString() : null;
            }
        }

        return null;
    }

    // dpkg's status has megabytes: it is read again only when it has changed.
    private ProxmoxPackages? Installed()
    {
        try
        {
            var file = new FileInfo(host.At("/var/lib/dpkg/status"));
            if (installed is not { } known || known.Changed != file.LastWriteTimeUtc || known.Length != file.Length)
            {
                known = (file.LastWriteTimeUtc, file.Length, ProxmoxPackages.In(File.ReadLines(file.FullName)));
                installed = known;
            }

            return known.Packages;
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            return null;
        }
    }

    // The directory and apt's lock are there without any list: on a new host, and after a fetch that has failed.
    private bool HasLists()
    {
        try
        {
            return Directory.EnumerateFiles(host.At(Lists)).Select(path => Path.GetFileName(path))
                .Any(name => name.EndsWith("Release", StringComparison.Ordinal) || name.Contains("_Packages", StringComparison.Ordinal));
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            return false;
        }
    }

    private List<string>? SourceFiles(List<string> problems)
    {
        if (!Directory.Exists(host.At("/etc/apt")))
        {
            problems.Add($"{host.At("/etc/apt")} does not exist");
            return null;
        }

        var files = new List<string> { "/etc/apt/sources.list" };
        var directory = host.At("/etc/apt/sources.list.d");
        try
        {
            if (Directory.Exists(directory))
            {
                files.AddRange(Directory.EnumerateFiles(directory)
                    .Where(path => path.EndsWith(".list", StringComparison.Ordinal) || path.EndsWith(".sources", StringComparison.Ordinal))
                    .Select(path => $"/etc/apt/sources.list.d/{Path.GetFileName(path)}")
                    .Order(StringComparer.Ordinal));
            }

            return files;
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            problems.Add(e.Message);
            return null;
        }
    }

    // The key, a checksum, then what the shop answered: JSON in base 64.
    private static string? StatusIn(string text)
    {
        var lines = text.Split('\n', StringSplitOptions.TrimEntries);
        try
        {
            var json = Encoding.UTF8.GetString(Convert.FromBase64String(string.Concat(lines.Skip(2))));
            return LenientJson.Read(json, "subscription", root => LenientJson.Text(root, "status") ?? string.Empty) is { Length: > 0 } status
                ? status.ToLowerInvariant()
                : null;
        }
        catch (Exception e) when (e is FormatException or JsonException)
        {
            return null;
        }
    }

    private static bool IsOff(string? value) => value?.ToLowerInvariant() is "no" or "false" or "0" or "off" or "without" or "disable";

    private static string[] Words(string text) => text.Split((char[]?)null, StringSplitOptions.RemoveEmptyEntries);

    private const string Lists = "/var/lib/apt/lists";
    private const int MostProblems = 100;
    private static readonly TimeSpan OldLists = TimeSpan.FromDays(7);
}

/// <summary>A repository that apt uses.</summary>
/// <param name="Uri">Where it is.</param>
/// <param name="Suites">Its releases.</param>
/// <param name="Components">Its components.</param>
internal sealed record AptSource(string Uri, string[] Suites, string[] Components)
{
    /// <summary>Whether it answers only with a subscription.</summary>
    public bool IsEnterprise => Uri.Contains("//enterprise.proxmox.com/", StringComparison.Ordinal);

    /// <summary>Whether it is on a server of Proxmox, and so no mirror with names of its own.</summary>
    public bool IsAtProxmox => Uri.Contains(".proxmox.com/", StringComparison.Ordinal);

    /// <summary>Whether one of its components is Proxmox VE's.</summary>
    public bool HasPveComponent =>
        Array.Exists(Components, component => component is "pve-enterprise" or "pve-no-subscription" or "pvetest" or "pve-test");
}
