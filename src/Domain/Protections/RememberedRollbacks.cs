using NannyOrleans.Domain.Exceptions;
using NannyOrleans.Domain.Nodes;
using NannyOrleans.Domain.Operations;
using NannyOrleans.Domain.Targets;
using NannyOrleans.Protocol.Ids;
using NannyOrleans.Protocol.Inventories;
using NannyOrleans.Protocol.Jobs;
using NannyOrleans.Protocol.Protections;

namespace NannyOrleans.Domain.Protections;

/// <summary>The rollbacks of a node's agent that the server has dealt with. A hold of theirs is never made again.</summary>
public sealed record KnownRollbacks
{
    // More than an agent remembers, so that none is forgotten here first.
    private const int Most = 5 * RollbackReport.MaxRollbacks;

    /// <summary>Their jobs, in the order in which they became known.</summary>
    public IReadOnlyList<JobId> Jobs { get; init; } = [];

    /// <summary>Adds one; the same state when it is known.</summary>
    public KnownRollbacks With(JobId job) => Jobs.Contains(job) ? this : new() { Jobs = [.. Jobs.Append(job).TakeLast(Most)] };
}

/// <summary>The decisions that keep undone what was undone: what agents remember of rollbacks, and what the server makes of it.</summary>
public static class RememberedRollbacks
{
    /// <summary>The most holds at one time that are made on one agent's word.</summary>
    public const int MostHolds = 2 * RollbackReport.MaxRollbacks;

    /// <summary>Has a rollback by hand say what it undoes, for its agent to remember. Any other work stays as it is.</summary>
    public static OutboxEntry WithUndone(OutboxEntry entry) => Undoing(entry, entry.Hold);

    /// <summary>The same for the host's rollback of an update that a VM's own agent has installed.</summary>
    public static OutboxEntry WithUndone(OutboxEntry rollback, OutboxEntry update, DateTimeOffset now)
    {
        var failed = OperationMachine.Report(update.Operation, update.Vm!.Failed!, now);
        return Undoing(rollback, RollbackHolds.OfAll(failed, now));
    }

    /// <summary>Has a rollback by hand hold all packages when a restore of the server has lost what its update installed.</summary>
    /// <param name="rollback">The rollback, ready to be queued.</param>
    /// <param name="option">What it goes back to.</param>
    /// <param name="inside">The machine inside its guest; the guest itself where there is none.</param>
    /// <param name="restore">The server's last restore.</param>
    public static OutboxEntry WithLostUpdate(OutboxEntry rollback, RollbackOption option, Target inside, RestoreState restore)
    {
        if (restore.Backup is null || RestorePoint.UpdateOf(option.Point.Name) is not { } update)
        {
            return rollback;
        }

        var isListed = option.Update?.Id == update;
        if (isListed && option.Update!.Failure?.Code is not "result-lost")
        {
            return rollback;
        }

        var hold = new ExceptionRecord
        {
            Id = ExceptionId.Parse(rollback.Job.Id.Value),
            Target = ExceptionTarget.Of(inside.Cluster, inside.Guest?.Vmid, inside.Node.Name),
            AgentId = inside.Id,
            PackageNames = ["*"],
            IsOfRollback = true,
            Cause = HoldCause.RolledBack,
            Reason = $"Update {update} was rolled back. Its packages are not known, since the server was restored from a backup",
            CreatedBy = rollback.Operation.RequestedBy,
            CreatedAt = rollback.Operation.CreatedAt,
        };
        return rollback with { Hold = hold };
    }

    /// <summary>True when the server has got the end of a remembered job itself, and so has decided about its hold.</summary>
    /// <param name="operation">The job's operation; null when there is none.</param>
    /// <param name="entry">The job in the outbox; null when it is not there.</param>
    public static bool WasReported(OperationRecord? operation, OutboxEntry? entry) =>
        operation?.Evidence is { RolledBack: true } or { Failed: [_, ..] } or { Repair.Reverted: [_, ..] }
        || operation?.HasUndoneProject() is true || entry?.Vm?.Failed is not null;

    /// <summary>The operation that a remembered rollback was, as far as holds and settings need it.</summary>
    /// <param name="rollback">What the agent remembers.</param>
    /// <param name="node">The agent's node.</param>
    /// <param name="agent">The agent.</param>
    /// <param name="guests">The guests that the node has reported.</param>
    /// <param name="now">When.</param>
    public static OperationRecord OperationOf(
        RollbackSeen rollback, NodeKey node, AgentId agent, IReadOnlyList<GuestSeen> guests, DateTimeOffset now)
    {
        var guest = guests.FirstOrDefault(seen => seen.Vmid == rollback.Vmid);
        var name = guest?.Name ?? rollback.Vmid?.ToString() ?? node.Node.Value;
        var own = rollback.Vmid is null ? agent : (AgentId?)null;
        var target = new OperationTarget(node.Cluster, node.Node, name, rollback.Vmid, rollback.Undone?.Type ?? guest?.Type, own, default);
        var job = new Diagnose(rollback.Job, OperationTarget.DiagnosisSeconds, rollback.Vmid) { Protection = new(new(), $"agent {agent}") };
        return target.Protect(job, now).Operation with { Work = WorkKind.Rollback };
    }

    /// <summary>The hold that a remembered rollback has left; null when it names no package.</summary>
    /// <param name="rollback">What the agent remembers.</param>
    /// <param name="operation">Its <see cref="OperationOf"/>.</param>
    /// <param name="agentInside">The agent of the machine inside its VM; null when there is none.</param>
    public static ExceptionRecord? HoldOf(RollbackSeen rollback, OperationRecord operation, AgentId? agentInside)
    {
        if (rollback.Undone is not { Versions: not { Count: 0 } } undone)
        {
            return null;
        }

        var what = rollback.StayedUnhealthy ? "left its guest unhealthy" : "rolled its guest back";
        var hold = new ExceptionRecord
        {
            Id = undone.Hold,
            Target = ExceptionTarget.Of(operation),
            AgentId = operation.Target,
            PackageNames = undone.Versions?.Keys.ToArray() ?? ["*"],
            Versions = undone.Versions,
            IsOfRollback = true,
            Cause = rollback.StayedUnhealthy ? HoldCause.StillInstalled : HoldCause.RolledBack,
            Reason = $"Task {rollback.Job} {what}. The server had lost it, and the agent of {operation.Node} remembered it",
            CreatedBy = operation.RequestedBy,
            CreatedAt = operation.CreatedAt,
        };
        if (undone.Inside is not var (machine, node))
        {
            return hold;
        }

        return hold with { Target = new(machine, null, node), AgentId = agentInside?.Value ?? $"{machine}/{node}" };
    }

    /// <summary>Finds the learned hold of a whole update, which the narrower hold of that update's rollback replaces.</summary>
    public static ExceptionRecord? FindReplacedHold(RollbackSeen rollback, OperationRecord operation, IEnumerable<ExceptionRecord> holds)
    {
        if (rollback.Result?.Update is not { } update || rollback.Undone is not { } undone || undone.Hold.Value == update.Value)
        {
            return null;
        }

        return holds.FirstOrDefault(hold => hold.Id.Value == update.Value && hold.CreatedBy == operation.RequestedBy);
    }

    /// <summary>Creates the report that ends a lost rollback task; null when the agent remembers no result.</summary>
    public static JobReport? CreateReport(RollbackSeen rollback)
    {
        if (rollback.Result is not { } result)
        {
            return null;
        }

        return new(rollback.Job, JobOutcome.Succeeded, null)
        {
            CompletedAt = result.At,
            Evidence = new() { RolledBack = true, RestoredAs = rollback.RestoredAs, StillFailing = result.StillFailing },
        };
    }

    /// <summary>Creates the report that ends an update whose result was lost together with its rollback.</summary>
    public static JobReport CreateReportOfUpdate(JobId update) =>
        new(update, JobOutcome.Failed, "An operator rolled the guest back. The details are lost, because the server's data went back too.")
        {
            Code = JobCode.RolledBack,
            Evidence = new() { RolledBack = true },
        };

    /// <summary>True for a job that installs updates.</summary>
    public static bool Installs(OutboxEntry entry) => entry.Job is PatchJob { Mode: PatchMode.Apply, Revert: null };

    /// <summary>Adds the holds of rollbacks that an update lacks; the same entry when it has them all.</summary>
    /// <param name="update">The update, with the rules that were read for it earlier.</param>
    /// <param name="holds">The holds of its target now.</param>
    public static OutboxEntry WithHoldsOfNow(OutboxEntry update, IReadOnlyList<ExceptionRecord> holds)
    {
        var applied = update.Operation.Exceptions ?? [];
        ExceptionRecord[] lacking = [.. holds.Where(hold => hold.IsOfRollback && applied.All(known => known.Id != hold.Id.Value))];
        lacking = [.. lacking.Where(hold => hold.PackageNames.Any(name => SourcePatterns.Reaches(name, update.Operation.Source)))];
        if (lacking is [])
        {
            return update;
        }

        if (PatchEntries.Merge(update, lacking, applied).Value is { } merged)
        {
            return merged;
        }

        // Too many names for one job. It can't be refused here, since its agent may have it already.
        return update with
        {
            Job = (PatchJob)update.Job with { Exclusions = ["*"] },
            Operation = update.Operation with
            {
                Exclusions = ["*"],
                Exceptions = [.. lacking.Select(hold => new AppliedHold(hold.Id.Value, ["*"], hold.Reason)), .. applied],
            },
        };
    }

    private static OutboxEntry Undoing(OutboxEntry entry, ExceptionRecord? hold)
    {
        if (entry.Job is not RollBackGuest job || hold is null)
        {
            return entry;
        }

        var undone = new UndonePackages(hold.Id, entry.Operation.Type, hold.Versions);
        if (hold.Target.Node is { } node)
        {
            undone = undone with { Inside = new(hold.Target.Cluster, node) };
        }

        return entry with { Job = job with { Undoes = undone } };
    }
}
