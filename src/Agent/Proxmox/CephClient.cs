using System.Text.Json;
using NannyOrleans.Agent.Linux;
using NannyOrleans.Protocol.Inventories;

namespace NannyOrleans.Agent.Proxmox;

/// <summary>Asks Ceph with its own command. A question that gets no usable answer throws <see cref="UnreadableException"/>.</summary>
internal sealed class CephClient(Programs programs)
{
    /// <summary>The exit code of <c>ok-to-stop</c> for "no" (EBUSY).</summary>
    public const int Busy = 16;

    private const int OutputLimit = 16 * 1024 * 1024; // the map of about 10,000 OSDs
    private static readonly TimeSpan Limit = TimeSpan.FromSeconds(20);

    /// <summary>The OSDs, their flags, and the pools.</summary>
    public Task<CephOsdMap> OsdMap(CancellationToken cancellationToken) => Read(["osd", "dump"], CephOsdMap.Parse, cancellationToken);

    /// <summary>The names of the daemons, by host. A manager or metadata server that does not run is not among them.</summary>
    public Task<ILookup<string, string>> Daemons(CancellationToken cancellationToken) =>
        Read(["node", "ls"], json => LenientJson.Read(json, "ceph node ls", DaemonsIn), cancellationToken);

    /// <summary>The names of the monitors that are in the quorum.</summary>
    public Task<string[]> Quorum(CancellationToken cancellationToken) =>
        Read(["mon", "stat"], json => LenientJson.Read(json, "ceph mon stat", QuorumIn), cancellationToken);

    /// <summary>Asks whether daemons of one kind may stop together. Ceph has no such question for managers, which serve no data.</summary>
    /// <returns>Ceph's answer when it is not "yes"; else null.</returns>
    public async Task<ProgramEnd?> RefusalToStop(string kind, IEnumerable<string> daemons, CancellationToken cancellationToken)
    {
        string[] ids = [.. daemons.Select(name => name.Split('.', 2)).Where(parts => parts[0] == kind).Select(parts => parts[1])];
        if (ids is [] || kind is "mgr")
        {
            return null;
        }

        var end = await programs.Run("ceph", [kind, "ok-to-stop", .. ids], Limit, OutputLimit, cancellationToken);
        return end.Problem is null ? null : end;
    }

    /// <summary>Whether Ceph's store of keys has one.</summary>
    public async Task<bool> HasKey(string key, CancellationToken cancellationToken)
    {
        const int NoSuchKey = 2;
        var end = await programs.Run("ceph", ["config-key", "exists", key], Limit, OutputLimit, cancellationToken);
        return end.ExitCode is 0 or NoSuchKey ? end.ExitCode is 0 : throw new UnreadableException(end.Problem!);
    }

    /// <summary>Ceph's own words for a refusal, or why it could not be asked.</summary>
    public static string Words(ProgramEnd refusal)
    {
        const string Start = "Error EBUSY: ";
        var line = refusal.Error.Split('\n').FirstOrDefault(line => line.StartsWith(Start, StringComparison.Ordinal));
        return line is null ? PlainText.Of(refusal.Problem!, 200) : QuotedOutput.Of(line[Start.Length..], 200);
    }

    private async Task<T> Read<T>(string[] question, Func<string, T> parse, CancellationToken cancellationToken)
    {
        var end = await programs.Run("ceph", [.. question, "--format", "json"], Limit, OutputLimit, cancellationToken);
        try
        {
            return end.Problem is { } problem ? throw new UnreadableException(problem) : parse(end.Output);
        }
        catch (JsonException e)
        {
            throw new UnreadableException(e.Message);
        }
    }

    private static ILookup<string, string> DaemonsIn(JsonElement root)
    {
        if (LenientJson.Property(root, "mon") is not { ValueKind: JsonValueKind.Object })
        {
            throw new JsonException("there is no mon in it");
        }

        var found = new List<(string Host, string Name)>();
        foreach (var kind in CephDaemon.Kinds)
        {
            foreach (var host in LenientJson.Members(LenientJson.Property(root, kind)))
            {
                found.AddRange(LenientJson.Items(host.Value).Select(id => (host.Name.Split('.')[0], $"{kind}.{id}")));
            }
        }

        return found.TrueForAll(daemon => CephDaemon.IsName(daemon.Name))
            ? found.ToLookup(daemon => daemon.Host, daemon => daemon.Name)
            : throw new JsonException("a daemon has a name that is none");
    }

    private static string[] QuorumIn(JsonElement root) =>
        LenientJson.Property(root, "quorum") is { ValueKind: JsonValueKind.Array } quorum
            ? [.. quorum.EnumerateArray().Select(monitor => $"mon.{LenientJson.Text(monitor, "name")}")]
            : throw new JsonException("there is no quorum in it");
}
