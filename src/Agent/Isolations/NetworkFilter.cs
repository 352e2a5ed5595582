using System.Globalization;
using System.Net;
using System.Text.RegularExpressions;
using NannyOrleans.Agent.Jobs;
using NannyOrleans.Agent.Linux;

namespace NannyOrleans.Agent.Isolations;

/// <summary>
/// An nftables table that belongs to one <c>nft</c> process. Nobody else can change or flush it, and the kernel removes it when that
/// process exits. The process outlives the agent and keeps its own time limit, so a restarted agent finds the filter by its name.
/// </summary>
internal sealed partial class NetworkFilter(Host host, TimeProvider clock, string name)
{
    // The file gets the process's identity and then nft's errors. The process that feeds nft keeps the time limit, and if that is
    // killed, nft exits at the end of its input. Without a home it writes no history.
    private const string OwnerScript = """
        exec </dev/null >/dev/null 2>"$1"
        cat "/proc/$$/stat" >&2
        HOME=/nonexistent exec nsenter "--net=$2" nft -i < <(printf '%s\n' "$4"; sleep "$3"; kill -KILL 0)
        """;

    private static readonly TimeSpan AnswerLimit = TimeSpan.FromSeconds(20);
    private static readonly TimeSpan Interval = TimeSpan.FromMilliseconds(50);

    // It is in /run, because a process ID means nothing after a reboot.
    private readonly string ownerFile = host.At($"/run/nannyagent-isolation/{name}");
    private readonly string table = $"nannyorleans_{name}";

    /// <summary>Creates a name for which no guest can have prepared a table.</summary>
    public static string CreateName() => $"{Guid.NewGuid():N}"[..12];

    /// <summary>Installs the table, and returns once the kernel has it.</summary>
    /// <param name="rules">The table's sets and chains, on one line.</param>
    /// <param name="network">The namespace that gets the table.</param>
    /// <param name="limit">When the table is removed at the latest.</param>
    /// <exception cref="StepException">The table was not installed.</exception>
    public async Task Install(string rules, ContainerNetwork network, TimeSpan limit)
    {
        Directory.CreateDirectory(Path.GetDirectoryName(ownerFile)!);
        var seconds = ((int)limit.TotalSeconds).ToString(CultureInfo.InvariantCulture);
        var command = $"add table inet {table} {{ flags owner; {rules} }}";
        var unit = new TransientUnit($"nannyagent-isolation-{name}", "Isolation of a guest by nannyagent");
        var problem = await new Programs(host).StartDetached(
            unit, ["bash", "-c", OwnerScript, "nannyagent-isolation", ownerFile, network.Path, seconds, command]);
        var began = clock.GetTimestamp();
        while (problem is null && !await IsIntact())
        {
            await Task.Delay(Interval, clock);
            problem = ReadOwnerFile().ElementAtOrDefault(1) ?? (clock.GetElapsedTime(began) > AnswerLimit ? "nft does not answer" : null);
        }

        if (problem is not null)
        {
            await Remove();
            throw new StepException(PlainText.Of(problem, 200));
        }
    }

    /// <summary>True while the table is in place. It has then been in place all the time, because nothing installs it again.</summary>
    public async Task<bool> IsIntact() => await ListTable() is not null;

    /// <summary>Lists the new connections that it has refused, as <c>ADDRESS:PORT</c>; empty once the table is gone.</summary>
    public async Task<string[]> ListBlocked()
    {
        var sets = string.Concat(BlockedSet().Matches(await ListTable() ?? string.Empty).Select(set => set.Value));
        var elements = Element().Matches(sets).Select(element => $"[{element.Groups[1].Value}]:{element.Groups[2].Value}");
        return [.. elements.Select(ParseConnection).OfType<string>()];
    }

    /// <summary>Lists the interfaces of its namespace, which outlasts the container; null once the table is gone.</summary>
    public async Task<string[]?> ListInterfaces() =>
        (await RunInNamespace("cat", "/proc/net/dev"))?.Split('\n').Select(line => line.Split(':')[0].Trim()).ToArray();

    /// <summary>Removes the table. Idempotent.</summary>
    public async Task Remove()
    {
        var began = clock.GetTimestamp();
        while (FindOwner() is { } owner && clock.GetElapsedTime(began) < AnswerLimit)
        {
            DetachedRun.End(owner, force: clock.GetElapsedTime(began) > AnswerLimit / 10);
            await Task.Delay(Interval, clock);
        }

        if (File.Exists(ownerFile))
        {
            File.Delete(ownerFile);
        }
    }

    private static string? ParseConnection(string text)
    {
        var plain = text.Contains('.') ? text.Replace("[", "", StringComparison.Ordinal).Replace("]", "", StringComparison.Ordinal) : text;
        return IPEndPoint.TryParse(plain, out var connection) ? $"{connection}" : null;
    }

    [GeneratedRegex(@"set blocked[46] \{[^}]*\}")]
    private static partial Regex BlockedSet();

    [GeneratedRegex(@"([0-9a-f.:]+) \. ([0-9]+)")]
    private static partial Regex Element();

    private Task<string?> ListTable() => RunInNamespace("nft", "list", "table", "inet", table);

    // The second look at the owner shows that its process ID had not been reused.
    private async Task<string?> RunInNamespace(params string[] command)
    {
        if (FindOwner() is not { } owner)
        {
            return null;
        }

        string[] arguments = [$"--net=/proc/{owner.Pid}/ns/net", .. command];
        var end = await new Programs(host).RunApart("nsenter", arguments, AnswerLimit, 1 << 20, CancellationToken.None);
        return end.Problem is null && owner.IsAlive() ? end.Output : null;
    }

    private ProcessStat? FindOwner() =>
        ProcessStat.TryParse(ReadOwnerFile().FirstOrDefault(string.Empty), out var owner) && owner.IsAlive() ? owner : null;

    private string[] ReadOwnerFile() => File.Exists(ownerFile) ? File.ReadAllLines(ownerFile) : [];
}
