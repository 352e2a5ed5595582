using System.Text.Json.Serialization;
using NannyOrleans.Domain.Clusters;
using NannyOrleans.Domain.Guests;
using NannyOrleans.Domain.Operations;
using NannyOrleans.Protocol.Ids;
using NannyOrleans.Protocol.Inventories;

namespace NannyOrleans.Domain.Campaigns;

/// <summary>What is known of a cluster at one moment: the last word of each of its nodes' own agents.</summary>
/// <param name="Nodes">All nodes the cluster has or may have, by name; one that nobody has heard is among them.</param>
public sealed record ClusterPicture(IReadOnlyList<NodePicture> Nodes)
{
    /// <summary>The guests' limited groups; null when no group has a limit.</summary>
    [JsonIgnore]
    public GroupedGuests? Groups { get; init; }

    /// <summary>What Backup Servers and QDevices say to the node that a campaign is at; null for a plan.</summary>
    [JsonIgnore]
    public DutiesSeen? Duties { get; init; }

    /// <summary>
    /// Of each guest, the update that is not known to be good yet, or null. Of a guest that is missing here nothing is known, and its
    /// snapshots stay.
    /// </summary>
    [JsonIgnore]
    public IReadOnlyDictionary<Vmid, UpdateWatch?>? Watches { get; init; }

    /// <summary>The failed or cancelled updates whose snapshots stay. They are read together with <see cref="Watches"/>.</summary>
    [JsonIgnore]
    public IReadOnlyCollection<JobId>? OpenFailures { get; init; }

    /// <summary>Numbers that several nodes claim; null when there are none.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public IReadOnlyList<DisputedNumber>? Disputed { get; init; }

    /// <summary>A node; null when the cluster has none of that name.</summary>
    public NodePicture? Find(NodeName node)
    {
        foreach (var one in Nodes)
        {
            if (one.Node == node)
            {
                return one;
            }
        }

        return null;
    }

    /// <summary>
    /// What there is to say while nothing but fresh reports is missing, of nodes whose agents are heard: that tells nothing of how the
    /// nodes are. Null when none is missing.
    /// </summary>
    public string? Awaited(DateTimeOffset now) => Nodes.Where(node => node.IsAwaited(now)).Select(node => node.Node).ToArray() switch
    {
        [] => null,
        [var one] => $"Waiting for a fresh report from {one}.",
        var several => $"Waiting for fresh reports from {several.Listed()}.",
    };
}

/// <summary>A node as its own agent last reported it. What is not known is null, which is never a "yes".</summary>
public sealed record NodePicture
{
    /// <summary>Its name.</summary>
    public required NodeName Node { get; init; }

    /// <summary>Its agent; null when none is registered.</summary>
    public AgentId? Agent { get; init; }

    /// <summary>When what it last reported was so, by the server's clock: nothing in it is older. Null when nothing was reported since this server started.</summary>
    public DateTimeOffset? At { get; init; }

    /// <summary>How far its clock is ahead of the server's, or behind when negative, as far as a report's way allows to tell.</summary>
    public TimeSpan ClockAhead { get; init; }

    /// <summary>How often it reports.</summary>
    public TimeSpan Interval { get; init; }

    /// <summary>Whether its agent is heard, whatever it said last: it measures far more often than it reports.</summary>
    public bool IsHeard { get; init; }

    /// <summary>The cluster as this node sees it; null when <c>/etc/pve</c> could not be read there.</summary>
    public ClusterSeen? Sees { get; init; }

    /// <summary>The kernel's boot id.</summary>
    public string? BootId { get; init; }

    /// <summary>The kernel that runs.</summary>
    public string? KernelRunning { get; init; }

    /// <summary>The kernel that would run after a reboot: the pinned one, else the newest bootable.</summary>
    public string? KernelNewest { get; init; }

    /// <inheritdoc cref="HostSeen.KernelPinnedOnce"/>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public bool? KernelPinnedOnce { get; init; }

    /// <inheritdoc cref="HostSeen.KernelProblem"/>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public string? KernelProblem { get; init; }

    /// <inheritdoc cref="HostSeen.FailedKernel"/>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public string? FailedKernel { get; init; }

    /// <inheritdoc cref="HostSeen.Boot"/>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public BootSeen? Boot { get; init; }

    /// <inheritdoc cref="TakeDownSeen.UnfitKernels"/>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public IReadOnlyDictionary<string, string>? UnfitKernels { get; init; }

    /// <summary>Its holds. They are only read while its next boot would start another kernel.</summary>
    [JsonIgnore]
    public IReadOnlyList<AppliedHold> Holds { get; init; } = [];

    /// <summary>Whether it needs a reboot, and why or why that is not known.</summary>
    public bool? RebootRequired { get; init; }

    /// <inheritdoc cref="HostSeen.RebootReason"/>
    public string? RebootReason { get; init; }

    /// <summary>Packages an upgrade would change by its package lists.</summary>
    public int? PendingUpdates { get; init; }

    /// <summary>What is wrong with its package repositories; empty when nothing is.</summary>
    public IReadOnlyList<string>? RepositoryProblems { get; init; }

    /// <summary>Backups, migrations, replications and the like that run there now, in a person's words; empty when none does.</summary>
    public IReadOnlyList<string>? RunningTasks { get; init; }

    /// <inheritdoc cref="HostSeen.DueBackup"/>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public string? DueBackup { get; init; }

    /// <summary>Bytes free for <c>/</c>.</summary>
    public long? RootFreeBytes { get; init; }

    /// <summary>Bytes free for <c>/boot</c>; where that is no file system of its own, those of <c>/</c>.</summary>
    public long? BootFreeBytes { get; init; }

    /// <inheritdoc cref="HostSeen.BootPartitions"/>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public BootPartitions? BootPartitions { get; init; }

    /// <inheritdoc cref="HostSeen.ZfsPools"/>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public IReadOnlyDictionary<string, string>? ZfsPools { get; init; }

    /// <summary>Memory no guest and no program of its own needs, bytes.</summary>
    public long? MemoryFreeBytes { get; init; }

    /// <summary>Memory in all, bytes.</summary>
    public long? MemoryBytes { get; init; }

    /// <summary>The major release of its Proxmox VE, such as 9. It is the last one that it reported, however long ago.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public int? PveRelease { get; init; }

    /// <summary>The version of its pve-manager, such as 9.3.1; null without a report.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public string? PveVersion { get; init; }

    /// <summary>The release of its Debian, such as 13, however old the report is. It is known also when <c>pveversion</c> fails.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public string? DebianRelease { get; init; }

    /// <inheritdoc cref="HostSeen.HasUnfinishedPackages"/>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public bool? HasUnfinishedPackages { get; init; }

    /// <summary>The agent's version.</summary>
    public string? AgentVersion { get; init; }

    /// <summary>Its guests; null when they could not be listed.</summary>
    public IReadOnlyList<GuestPicture>? Guests { get; init; }

    /// <summary>Its storages; null when they could not be listed.</summary>
    public IReadOnlyList<StorageSeen>? Storages { get; init; }

    /// <summary>Whether its agent can say what taking it down would mean. One of the first release cannot.</summary>
    public bool AnswersTakeDown { get; init; }

    /// <summary>When what it said of being taken down was so, by the server's clock; null when it has said nothing of that.</summary>
    public DateTimeOffset? TakeDownAt { get; init; }

    /// <inheritdoc cref="TakeDownSeen.CephProblem"/>
    public string? CephProblem { get; init; }

    /// <inheritdoc cref="TakeDownSeen.Ceph"/>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public CephHostSeen? Ceph { get; init; }

    /// <summary>Whether its agent has <see cref="Capability.CephDaemons"/>.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public bool KnowsCephDaemons { get; init; }

    /// <inheritdoc cref="HostSeen.OldCephDaemons"/>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public IReadOnlyList<string>? OldCephDaemons { get; init; }

    /// <inheritdoc cref="HostSeen.NeedsOnlyCeph"/>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public bool NeedsOnlyCeph { get; init; }

    /// <inheritdoc cref="HostSeen.CephRelease"/>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public int? CephRelease { get; init; }

    /// <summary>Whether its agent has <see cref="Capability.WatchOnly"/>, however old the report is.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public bool WatchesOnly { get; init; }

    /// <summary>Its update policy.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public UpdatePolicy Policy { get; init; }

    /// <summary>Whether its agent has <see cref="Capability.NodeUpdates"/>.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public bool RunsOwnReboot { get; init; }

    /// <inheritdoc cref="HostSeen.Drain"/>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public DrainSeen? Drain { get; init; }

    /// <summary>The node's own update or reboot that is not known to be good; null when there is none.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public UpdateWatch? Watch { get; init; }

    /// <summary>Whether its word stands for the present: not older than twice its interval.</summary>
    public bool IsFresh(DateTimeOffset now) => IsFresh(At, now);

    /// <summary>Whether that is so of what it said of being taken down.</summary>
    public bool HasAnswered(DateTimeOffset now) => IsFresh(TakeDownAt, now);

    /// <summary>Whether only a fresh report of it is missing.</summary>
    public bool IsAwaited(DateTimeOffset now) => IsHeard && !IsFresh(now);

    private bool IsFresh(DateTimeOffset? at, DateTimeOffset now) => at is { } then && (now - then).Duration() <= 2 * Interval;
}

/// <summary>A guest as far as it matters to a campaign.</summary>
/// <param name="Vmid">Its number.</param>
/// <param name="Type">CT or VM.</param>
/// <param name="Name">Its name.</param>
/// <param name="Status">Its state.</param>
public sealed record GuestPicture(Vmid Vmid, GuestType Type, string Name, GuestStatus Status)
{
    /// <summary>Whether the server that runs the campaign is in this guest.</summary>
    public bool IsServer { get; init; }

    /// <summary>Whether its node starts it at boot; null when not known.</summary>
    public bool? OnBoot { get; init; }

    /// <inheritdoc cref="GuestSeen.StartupOrder"/>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public int? StartupOrder { get; init; }

    /// <summary>Whether it is a template, which never runs.</summary>
    public bool Template { get; init; }

    /// <summary>Whether HA manages it: then HA alone moves it.</summary>
    public bool? HaManaged { get; init; }

    /// <summary>What HA's manager says of it.</summary>
    public string? HaState { get; init; }

    /// <summary>Whether HA brings it back to its node after maintenance; null when it is not HA's, and when that is not known.</summary>
    public bool? HaFailback { get; init; }

    /// <summary>Where Proxmox VE would let it go; null when that is not known, or was asked before the guest changed.</summary>
    public GuestRoute? Route { get; init; }

    /// <summary>Its route before <see cref="GuestRoute.Refusals"/> were added to the barred nodes; null when it has none.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public GuestRoute? UnrefusedRoute { get; init; }

    /// <summary>Whether HA is moving it at the moment (<c>migrate</c> while it runs, <c>relocate</c> with a stop).</summary>
    public bool IsMovedByHa => HaManaged is true && HaState is "migrate" or "relocate" or "request_start_balance";

    /// <summary>Proxmox's lock on it.</summary>
    public string? Lock { get; init; }

    /// <summary>The memory it is given, bytes.</summary>
    public long? MemoryBytes { get; init; }

    /// <summary>Why it cannot leave its node, such as a bind mount or a passed-through device; null when nothing is known against it.</summary>
    public string? Pinned { get; init; }

    /// <summary>Its tags.</summary>
    public IReadOnlyList<string> Tags { get; init; } = [];

    /// <summary>Gives it the route that its agent has reported, with the nodes that refuse it barred too.</summary>
    public GuestPicture WithRoute(GuestRoute? route) => route?.Refusals is { Count: > 0 } refusals
        ? this with { Route = route.Bar(refusals), UnrefusedRoute = route }
        : this with { Route = route, UnrefusedRoute = null };

    internal bool IsRefusedBy(NodeName node) => UnrefusedRoute?.Refusals?.ContainsKey(node) is true;

    internal GuestPicture WithoutRefusalsOf(IEnumerable<NodeName> nodes) => UnrefusedRoute is { Refusals: { } refusals } route
        ? WithRoute(route with { Refusals = refusals.ExceptBy(nodes, refusal => refusal.Key).ToDictionary() })
        : this;
}
