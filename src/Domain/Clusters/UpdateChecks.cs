using NannyOrleans.Domain.Guests;
using NannyOrleans.Domain.Nodes;
using NannyOrleans.Domain.Operations;
using NannyOrleans.Domain.Updates;
using NannyOrleans.Domain.UpdateSourceKinds;
using NannyOrleans.Domain.Verdicts;
using NannyOrleans.Protocol.Ids;
using NannyOrleans.Protocol.Inventories;
using NannyOrleans.Protocol.Jobs;

namespace NannyOrleans.Domain.Clusters;

/// <summary>Which updates are looked for now, without anybody asking. A look is a dry run: it installs nothing.</summary>
public static class UpdateChecks
{
    /// <summary>How long one that was asked for, and has not come to anything, is not asked for again.</summary>
    public static readonly TimeSpan RetryAfter = TimeSpan.FromHours(1);

    /// <summary>How long a host that has other work is not asked for its own updates again: its guests get their turn.</summary>
    public static readonly TimeSpan AfterBusy = TimeSpan.FromMinutes(10);

    /// <summary>How long after a look that has failed the next one is.</summary>
    public static readonly TimeSpan AfterFailure = TimeSpan.FromHours(6);

    /// <summary>How long one that was refused, such as a system that nobody knows, is not asked for again.</summary>
    public static readonly TimeSpan AfterRefusal = TimeSpan.FromDays(1);

    /// <summary>What is asked for. It waits for nothing: with a later report it is asked for again.</summary>
    public static PatchOrder Order(DateTimeOffset now, string source = SourceName.Packages) =>
        new(PatchMode.DryRun, [], OperationRecord.AutomaticCheck)
        {
            Source = source,
            Origin = OperationOrigin.Automatic,
            TimeoutSeconds = 600,
            WaitSeconds = 0,
            StartBy = now + TimeSpan.FromMinutes(5),
        };

    /// <summary>
    /// Guests of a node whose turn it is, those first that were not tried lately. None while a backup, migration or replication runs on
    /// the node, or while that is not known.
    /// </summary>
    /// <param name="node">The node as shown.</param>
    /// <param name="rhythm">How often.</param>
    /// <param name="askAgainAt">Before this time one is not asked for again.</param>
    /// <param name="now">The server's clock.</param>
    /// <param name="time">The time of day where the server is.</param>
    /// <param name="source">The source of updates.</param>
    /// <param name="wanted">The ids of machines that are due whenever they were checked.</param>
    public static IReadOnlyList<GuestView> Due(
        NodeView node, CheckRhythm rhythm, IReadOnlyDictionary<Vmid, DateTimeOffset> askAgainAt, DateTimeOffset now, TimeOnly time,
        string source = SourceName.Packages, IReadOnlySet<string>? wanted = null) =>
        node is not { Status: NodeStatus.Online, Host.RunningTasks: [] } ? [] :
        [
            .. (node.Guests ?? [])
                .Where(guest => CanBeLookedAt(guest) && askAgainAt.GetValueOrDefault(guest.Vmid) <= now)
                .Where(guest => IsDue(node, guest.Updates.Of(source), rhythm, now, time) || HasUnseenStart(guest, source)
                    || MayBeRolledBack(guest.Seen.StartedAt, guest.Updates.Of(source), now)
                    || HasOtherSettings(guest.Updates, guest.Access, source) || wanted?.Contains(guest.Id) is true)
                .OrderBy(guest => askAgainAt.GetValueOrDefault(guest.Vmid)).ThenBy(guest => guest.Updates.Of(source)?.Operation.Time)
                .ThenBy(guest => guest.Vmid)
                .Take(NodeMachine.ChecksAtOnce),
        ];

    /// <summary>
    /// Whether it is a node's own turn: a Proxmox VE host's, or that of a machine, where nothing of Proxmox VE's can run.
    /// </summary>
    /// <param name="node">The node as shown.</param>
    /// <param name="isMachine">Whether it is a machine outside Proxmox VE.</param>
    /// <param name="rhythm">How often.</param>
    /// <param name="askAgainAt">Before this time it is not asked for again.</param>
    /// <param name="now">The server's clock.</param>
    /// <param name="time">The time of day where the server is.</param>
    /// <param name="source">The source of updates.</param>
    /// <param name="wanted">The ids of machines that are due whenever they were checked.</param>
    public static bool IsDue(
        NodeView node, bool isMachine, CheckRhythm rhythm, DateTimeOffset askAgainAt, DateTimeOffset now, TimeOnly time,
        string source = SourceName.Packages, IReadOnlySet<string>? wanted = null) =>
        node is { Agent: not null, Status: NodeStatus.Online, Policy: not UpdatePolicy.Ignored }
        && (isMachine || node.Host?.RunningTasks is []) && askAgainAt <= now
        && (IsDue(node, node.Updates.Of(source), rhythm, now, time) || HasUnseenStart(node, source)
            || (isMachine && MayBeRolledBack(node.Host?.BootedAt, node.Updates.Of(source), now))
            || HasOtherSettings(node.Updates, node.Access, source) || wanted?.Contains(node.Agent.Value.Value) is true);

    /// <summary>True when what has ended makes a check of images or applications due, so that it need not wait for a report.</summary>
    public static bool MayBringCheck(PatchState ended) =>
        ended.SourcesSeen is [_, ..] || (ended.Applied && UpdateSourceKind.Of(ended.Source).IsFoundByCheck);

    private static bool HasOtherSettings(MachineUpdates updates, GuestAccess? access, string source) =>
        updates.Of(source)?.CheckedWith != MachineSources.MarkOf(access, source);

    private static bool IsOfSilentRegistry(ApplicationSeen item) =>
        item is { State: ApplicationState.RateLimited or ApplicationState.NoAnswer, Accepted: null };

    // A stopped one is not started for it, a locked one is being worked on, and what is inside a VM is a machine of its own.
    private static bool CanBeLookedAt(GuestView guest) =>
        guest is { DeletedAt: null, Template: false, Lock: null, Agent: null, Status: GuestStatus.Running }
            && guest is { ClaimedBy: null, ReplacedBy: null, IsImage: false, Policy: not UpdatePolicy.Ignored }
            && GuestAgents.TakesCommands(guest);

    private static bool HasUnseenStart(GuestView guest, string source) =>
        UpdateSourceKind.Of(source).RestartsServices && IsUnseenSince(guest.Seen.StartedAt, guest.Patches, guest.MachineStatus);

    private static bool HasUnseenStart(NodeView node, string source) =>
        UpdateSourceKind.Of(source).RestartsServices && IsUnseenSince(node.Host?.BootedAt, node.Patches, node.MachineStatus);

    // Every rollback or restore in Proxmox VE ends with a start.
    private static bool MayBeRolledBack(DateTimeOffset? start, PatchState? check, DateTimeOffset now) =>
        check is { Failure: null } && start > check.At && now - check.InstalledAt <= PatchState.RecentUpdate;

    // Where no agent can tell what runs since a start, a check can.
    private static bool IsUnseenSince(DateTimeOffset? start, PatchState? check, MachineStatus? judged) =>
        check is { Failure: null } && start > check.At && judged?.Facets.Restart.State is FacetState.Unknown;

    private static bool IsDue(NodeView node, PatchState? known, CheckRhythm rhythm, DateTimeOffset now, TimeOnly time) => known switch
    {
        null or { Applied: true } or { RestartedBy: not null } => true,
        { Failure: not null } => now - known.Operation.Time >= AfterFailure,
        { Applications: { } items } when now - known.Operation.Time >= AfterFailure && items.Any(IsOfSilentRegistry) => true,
        _ => rhythm.IsDue(now - known.Operation.Time, time, PlaceOf(node)), // by the server's clock: a host's may be of another year
    };

    // An agent's id ends in random digits.
    private static double PlaceOf(NodeView node) =>
        (node.Agent?.Value ?? string.Empty).Aggregate(0, (sum, digit) => ((sum * 31) + digit) % 1009) / 1009d;
}
