using NannyOrleans.Domain.Clusters;
using NannyOrleans.Domain.Dependencies;
using NannyOrleans.Domain.Guests;
using NannyOrleans.Domain.Nodes;
using NannyOrleans.Domain.Operations;
using NannyOrleans.Domain.Targets;
using NannyOrleans.Protocol.Ids;
using NannyOrleans.Protocol.Inventories;
using NannyOrleans.Protocol.Jobs;
using NannyOrleans.Protocol.Protections;

namespace NannyOrleans.Domain.Batches;

/// <summary>Makes the tasks of <see cref="RunChecks"/>. Their ids follow from the batch, so queueing one twice is harmless.</summary>
public static class RunCheckJobs
{
    /// <summary>How long the work of a run waits for the checks before it, at most.</summary>
    public static readonly TimeSpan BeforeTimeout = TimeSpan.FromMinutes(5);

    /// <summary>How long a run waits for the check of one guest after it. A check that ends later still marks its guest.</summary>
    public static readonly TimeSpan AfterTimeout = TimeSpan.FromMinutes(12);

    /// <summary>How long a run waits for all checks after it together.</summary>
    public static readonly TimeSpan AllAfterTimeout = TimeSpan.FromHours(1);

    private const int JobSeconds = 3600;
    private const int MostNamed = 20;

    /// <summary>Returns the id of a guest's check before a batch.</summary>
    public static JobId IdBefore(BatchState batch, ConnectedGuest guest) => batch.Id!.Value.Derive($"check before {guest.Guest.Id}");

    /// <summary>Returns the id of a guest's check after a batch.</summary>
    public static JobId IdAfter(BatchState batch, ConnectedGuest guest) => batch.Id!.Value.Derive($"check after {guest.Guest.Id}");

    /// <summary>True for a running guest whose agent can and may check it.</summary>
    public static bool CanCheck(ConnectedGuest guest)
    {
        var target = guest.Target;
        if (target.Node is not { IsReporting: true, Means: { ChecksClients: true, WatchOnly: false } } || target.Dispute is not null)
        {
            return false;
        }

        if (target.Policy is UpdatePolicy.Ignored)
        {
            return false;
        }

        if (target.Guest is not { } seen)
        {
            return true; // the agent inside a VM reports, so the VM runs
        }

        var hasShell = seen is { IsImage: false, Seen.HasNoShell: false };
        return seen.Status is GuestStatus.Running && hasShell && GuestAgents.TakesCommands(seen);
    }

    /// <summary>Returns when the work stops waiting for the checks before it, which must not use up a short window.</summary>
    public static DateTimeOffset FindDeadlineBefore(BatchState batch)
    {
        var began = batch.ChecksDependents ? batch.Checks!.Since : batch.CreatedAt;
        var waiting = batch.Targets.Where(target => target.Step is BatchStep.Waiting);
        var halfOfTimeLeft = (waiting.Min(target => target.StartBy ?? batch.Order!.StartBy) - began) / 2;
        return began + (halfOfTimeLeft < BeforeTimeout ? halfOfTimeLeft.Value : BeforeTimeout);
    }

    /// <summary>Prepares the check that records how a guest is before the run.</summary>
    public static Outcome<OutboxEntry> PrepareBefore(BatchState batch, ConnectedGuest guest, ProtectionOrder order, DateTimeOffset now)
    {
        var look = new LaterLook([], IsUnhealthy: false) { IsBeforeRestart = true };
        var prepared = Prepare(batch, IdBefore(batch, guest), guest.Target, order with { Look = look }, now);
        if (prepared.Value is not { } entry)
        {
            return prepared;
        }

        var operation = entry.Operation with
        {
            Batch = RunChanges.DeriveChecksBefore(batch.Id!.Value),
            Reason = batch.ChecksDependents ? "Health check before the update of a guest that it uses" : "Health check before a run",
        };
        return entry with { Job = entry.Job with { StartBy = FindDeadlineBefore(batch) }, Operation = operation };
    }

    /// <summary>Prepares the check after the run. It gets the results of the first check when it is sent.</summary>
    /// <param name="batch">The batch.</param>
    /// <param name="guest">The guest.</param>
    /// <param name="order">Its health checks.</param>
    /// <param name="neverRestarted">The services that people have excluded from restarts.</param>
    /// <param name="changed">The names of the other guests that the run has changed, where no changed provider is known.</param>
    /// <param name="now">The server's clock.</param>
    public static Outcome<OutboxEntry> PrepareAfter(
        BatchState batch, ConnectedGuest guest, ProtectionOrder order, IReadOnlyList<string> neverRestarted, IEnumerable<string> changed,
        DateTimeOffset now)
    {
        // A list that is cut short would have services restarted that must not be.
        var mayRepair = batch.Checks!.Repairable.Contains(guest.Guest.Id) && neverRestarted.Count <= ServiceRestart.MaxNever
            && (batch.ChecksDependents || now < batch.Order!.StartBy);
        var look = new LaterLook([], IsUnhealthy: false) { IsAfterRun = true, Repair = mayRepair ? new(neverRestarted) : null };
        var prepared = Prepare(batch, IdAfter(batch, guest), guest.Target, order with { Look = look }, now);
        if (prepared.Value is not { } entry)
        {
            return prepared;
        }

        string[] named = [.. changed.Take(MostNamed)];
        var operation = entry.Operation with
        {
            Work = WorkKind.Probe,
            Follows = IdBefore(batch, guest),
            Batch = RunChanges.DeriveChecksAfter(batch.Id!.Value),
            Reason = batch.ChecksDependents ? "Health check after the update of a guest that it uses" : "Health check after a run",
            ChangedByRun = named is [] ? null : named,
        };
        return entry with { Job = entry.Job with { StartBy = now + AfterTimeout }, Operation = operation };
    }

    /// <summary>Lists the guests that the checks after a run have found broken or have repaired.</summary>
    public static IEnumerable<RunCheckResult> FindResults(IEnumerable<OperationRecord> checks) =>
        from check in checks
        where check.HasFoundDamage
        let text = check.Failure?.Message ?? check.Warning
        select new RunCheckResult(check.Target, check.Name, check.Cluster, check.Id, check.Failure is null, text);

    private static Outcome<OutboxEntry> Prepare(BatchState batch, JobId id, Target target, ProtectionOrder order, DateTimeOffset now)
    {
        var carrier = OperationTarget.Of(target);
        if (carrier.IsRefused)
        {
            return carrier.Refusal;
        }

        Job job = new Diagnose(id, JobSeconds, null);
        if (carrier.Value.Vmid is { } vmid)
        {
            job = new LookAgain(id, JobSeconds, vmid, batch.Id!.Value);
        }

        var entry = carrier.Value.Protect(job with { Protection = order }, now);
        return entry with
        {
            Operation = entry.Operation with { Origin = OperationOrigin.Schedule, IsScheduledCheck = true, Protection = order.Policy },
        };
    }
}
