using System.Text.Json.Serialization;

namespace NannyOrleans.Protocol.Inventories;

/// <summary>Ceph's health.</summary>
/// <param name="Health"><c>HEALTH_OK</c>, <c>HEALTH_WARN</c>, <c>HEALTH_ERR</c>; null when it is configured and did not answer.</param>
/// <param name="Checks">The codes and messages of what is wrong; empty when nothing is.</param>
/// <param name="Problem">Why it did not answer; null when it did.</param>
public sealed record CephSeen(string? Health, IReadOnlyList<string> Checks, string? Problem)
{
    /// <summary>The check for all flags of the whole cluster.</summary>
    public const string ClusterFlagsCheck = "OSDMAP_FLAGS";

    /// <summary>The check for all flags of single OSDs, hosts and device classes.</summary>
    public const string OsdFlagsCheck = "OSD_FLAGS";

    /// <summary>The flags that are set, also where their check is muted; null from an older agent.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public IReadOnlyList<CephFlag>? Flags { get; init; }

    /// <summary>The release that all monitors run, such as 18 for Reef; null from an older agent.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public int? MonitorRelease { get; init; }

    internal bool HasGaps() => Checks.Any(check => check is null) || (Flags?.Any(flag => flag is not { Name: not null }) ?? false);
}

/// <summary>A flag of Ceph that is set.</summary>
/// <param name="Name">Such as <c>noup</c>.</param>
/// <param name="On">The OSD, CRUSH node or device class that has it; null for the whole cluster.</param>
public sealed record CephFlag(string Name, string? On)
{
    /// <summary>Reads the message of <see cref="CephSeen.ClusterFlagsCheck"/>: <c>noup,norecover flag(s) set</c>.</summary>
    public static IEnumerable<CephFlag> OfCluster(string message) =>
        message.Split(' ')[0].Split(',').Select(name => new CephFlag(name, On: null));
}

/// <summary>Ceph on one host.</summary>
/// <param name="Daemons">Its monitor and OSDs, and its managers and metadata servers that Ceph knows now.</param>
public sealed record CephHostSeen(IReadOnlyList<CephDaemon> Daemons)
{
    /// <summary>True when <see cref="TakeDownSeen.CephProblem"/> follows from how the cluster is built: waiting can't help.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public bool IsProblemLasting { get; init; }

    /// <summary>The pools that take writes with a single copy while one host is away; null when there are none.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public IReadOnlyList<string>? SingleCopyPools { get; init; }

    internal bool HasGaps() =>
        Daemons?.Any(daemon => daemon is not { Name: not null }) is not false || (SingleCopyPools?.Any(pool => pool is null) ?? false);
}

/// <summary>A daemon of Ceph.</summary>
/// <param name="Name">As Ceph names it: <c>mon.pve1</c>, <c>mgr.pve1</c>, <c>osd.3</c>, <c>mds.pve1</c>.</param>
/// <param name="IsUp">Whether Ceph counts on it: a monitor is in the quorum, an OSD is up.</param>
public sealed record CephDaemon(string Name, bool IsUp)
{
    /// <summary>The kinds, in the order in which Ceph wants them restarted.</summary>
    public static IReadOnlyList<string> Kinds { get; } = ["mon", "mgr", "osd", "mds"];

    /// <summary>Whether an OSD has <c>noout</c> of its own.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public bool HasNoOut { get; init; }

    /// <summary>True for the name of an OSD.</summary>
    public static bool IsOsd(string name) => name.StartsWith("osd.", StringComparison.Ordinal);

    /// <summary>True for a kind, a dot, and an id that no program takes for an option.</summary>
    public static bool IsName(string? name) =>
        name?.Split('.', 2) is [var kind, { Length: > 0 and <= 200 } id] && Kinds.Contains(kind) && char.IsAsciiLetterOrDigit(id[0])
        && id.All(letter => char.IsAsciiLetterOrDigit(letter) || letter is '.' or '-' or '_');
}
