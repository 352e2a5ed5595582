using NannyOrleans.Domain.Clusters;
using NannyOrleans.Domain.Guests;
using NannyOrleans.Domain.Nodes;
using NannyOrleans.Domain.Operations;
using NannyOrleans.Domain.Targets;
using NannyOrleans.Protocol.Ids;
using NannyOrleans.Protocol.Inventories;
using NannyOrleans.Protocol.Jobs;
using NannyOrleans.Protocol.Protections;

namespace NannyOrleans.Domain.Protections;

/// <summary>The work that follows an update which is not known to be good yet (<see cref="UpdateWatch"/>).</summary>
public static class FollowUpProbes
{
    /// <summary>The refusal of what only a machine that is worse can have.</summary>
    public static readonly Refusal NotUnhealthy = new("not-worse", "No update has left this machine unhealthy, so nothing was done.");

    /// <summary>The requester of the work that follows an update by itself.</summary>
    public const string Automatic = "(after an update)";

    private const int Seconds = 3600;

    // A look that comes later is asked for again.
    private static readonly TimeSpan StartWithin = TimeSpan.FromMinutes(10);

    /// <summary>The update of a target that is not known to be good yet; null when there is none.</summary>
    public static UpdateWatch? WatchOf(Target target) => LedgerOf(target).Watch;

    /// <summary>The cluster's copy of a target's ledger.</summary>
    public static MachineUpdates LedgerOf(Target target) => target.Guest?.Updates ?? target.Node.Updates;

    /// <summary>When a target is looked after next; null while there is nothing to do.</summary>
    public static DateTimeOffset? DueAt(Target target)
    {
        if (WatchOf(target) is not { } watch || !target.Node.IsReporting || target.Guest is { DeletedAt: not null })
        {
            return null;
        }

        var hasNothingToDo = (ShowsNothing(target, watch) || NotAllowed(target) is not null) && !LacksKeptSnapshot(target, watch);
        return hasNothingToDo ? null : watch.LookAt;
    }

    /// <summary>Why no probe may run in a VM any more; null for any other target.</summary>
    public static Refusal? NotAllowed(Target target) => target.Guest is { } guest ? GuestAgents.Refused(guest, changes: false) : null;

    /// <summary>True for a guest that is worse and does not run. One that was well may have stopped by the update's fault.</summary>
    public static bool ShowsNothing(Target target, UpdateWatch watch) =>
        watch.IsUnhealthy && target.Guest is { Status: not GuestStatus.Running };

    /// <summary>True for a guest that is worse, and whose host has not kept its snapshot, such as for a backup's lock.</summary>
    public static bool LacksKeptSnapshot(Target guest, UpdateWatch watch) =>
        watch.IsUnhealthy && RestorePoint.Before(watch.Update, guest.Guest?.Seen.Snapshots ?? []) is { Kept: false };

    /// <summary>The protection of an update, with the probes of today: a person may have corrected one, or chosen to ignore it.</summary>
    public static Protection WithProbesOfToday(Protection? ofUpdate, Protection today)
    {
        var policy = (ofUpdate ?? new()).Over(today);
        return policy with { Probes = today.Probes };
    }

    /// <summary>The look, ready to be queued.</summary>
    /// <param name="id">The id it gets.</param>
    /// <param name="target">The guest, or the machine with the agent.</param>
    /// <param name="watch">What is in question.</param>
    /// <param name="update">The update; null when history does not have it any more.</param>
    /// <param name="person">Who asks; null when the look is due.</param>
    /// <param name="now">When.</param>
    public static Outcome<OutboxEntry> Look(
        JobId id, Target target, UpdateWatch watch, OperationRecord? update, string? person, DateTimeOffset now)
    {
        var carrier = OperationTarget.Of(target);
        if (carrier.IsRefused)
        {
            return carrier.Refusal;
        }

        var order = new ProtectionOrder(update?.Protection ?? new(), person ?? Automatic)
        {
            Address = target.Guest is null ? target.Node.Host?.PrimaryAddress : target.Guest.IpAddress,
            Before = update?.Evidence?.Before ?? [.. watch.Probes.Select(name => new ProbeResult(name))],
            Look = new(watch.Probes, watch.IsUnhealthy),
        };
        Job job = new Diagnose(id, Seconds, null);
        if (target.Guest is { } guest)
        {
            job = new LookAgain(id, Seconds, guest.Vmid, watch.Update);
        }

        var entry = carrier.Value.Protect(job with { Protection = order, StartBy = now + StartWithin }, now);
        return entry with
        {
            Operation = entry.Operation with
            {
                Follows = watch.Update,
                Origin = person is null ? OperationOrigin.Automatic : OperationOrigin.Person,
                Reason = $"Health checks after update {watch.Update}",
            },
            Around = target.Machine?.Vm is { } vm ? new(vm.Cluster, vm.Node, vm.Vmid) : null,
        };
    }

    /// <summary>The host's part after a look by a VM's own agent; null when its snapshots stay as they are.</summary>
    public static OutboxEntry? AfterLookInVm(OutboxEntry look, UpdateWatch known, UpdateWatch? next, DateTimeOffset now)
    {
        if (look.Around is not { } vm || (next is not null && next.IsUnhealthy == known.IsUnhealthy))
        {
            return null;
        }

        return vm.Settle(look, known.Update, keep: next is not null, prune: next is null && !known.IsUnhealthy, now);
    }

    /// <summary>The host's job that keeps a guest's snapshot by itself, or lets the kept ones go since a person says so.</summary>
    public static Outcome<OutboxEntry> Settle(JobId id, Target guest, JobId update, string? acceptedBy, DateTimeOffset now)
    {
        var carrier = OperationTarget.Of(guest);
        if (carrier.IsRefused)
        {
            return carrier.Refusal;
        }

        var job = new SettleSnapshots(id, Seconds, guest.Guest!.Vmid, update, Keep: acceptedBy is null)
        {
            Protection = new(new(), acceptedBy ?? Automatic),
        };
        return carrier.Value.Protect(job, now).From(acceptedBy is null ? OperationOrigin.Automatic : OperationOrigin.Person);
    }

    /// <summary>The operation by which a person accepts a machine as it is. No agent gets its job.</summary>
    public static Outcome<OutboxEntry> Accept(JobId id, Target target, JobId update, string person, DateTimeOffset now)
    {
        var look = Look(id, target, new(update, now, now, []), update: null, person, now);
        if (look.IsRefused)
        {
            return look;
        }

        var operation = look.Value.Operation with
        {
            Work = WorkKind.Acceptance,
            Reason = $"The state after update {update} is accepted",
        };
        return look.Value with { Operation = operation, Around = null };
    }
}
