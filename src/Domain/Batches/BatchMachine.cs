using NannyOrleans.Domain.Nodes;
using NannyOrleans.Domain.Operations;
using NannyOrleans.Domain.Targets;
using NannyOrleans.Protocol.Ids;
using NannyOrleans.Protocol.Inventories;
using NannyOrleans.Protocol.Jobs;

namespace NannyOrleans.Domain.Batches;

/// <summary>The decisions about a batch.</summary>
public static class BatchMachine
{
    /// <summary>Takes an order. The same again changes nothing, whatever has become of it since.</summary>
    public static BatchState Start(BatchState batch, BatchState asked) => batch.Id is null ? asked : batch;

    /// <summary>Whether the batch waits for its time.</summary>
    public static bool IsEarly(BatchState batch, DateTimeOffset now) => !batch.Cancelled && now < batch.Order?.StartAt;

    /// <summary>True while targets wait, health checks are left, or the batch holds room in groups.</summary>
    public static bool HasWork(BatchState batch) => batch.TakesTurns || batch.HasChecksLeft || HasWaiting(batch);

    /// <summary>Whether targets are still to be started.</summary>
    public static bool HasWaiting(BatchState batch) => batch.Targets.Any(target => target.Step is BatchStep.Waiting);

    /// <summary>True once any target has been given to its agent.</summary>
    public static bool HasStarted(BatchState batch) => batch.Targets.Any(target => target.Step is BatchStep.Started);

    /// <summary>
    /// The next targets to start, at most <paramref name="count"/>, from a place on and round to it again: a host whose outbox is full must not
    /// hold up the others.
    /// </summary>
    public static IReadOnlyList<BatchTarget> Next(BatchState batch, int from, int count) =>
        [.. batch.Targets.Skip(from).Concat(batch.Targets.Take(from)).Where(target => target.Step is BatchStep.Waiting).Take(count)];

    /// <summary>
    /// Takes what came of starting some. A full outbox is no answer, nor is none: both are tried again later. A batch in which nothing
    /// changed is given back as it is.
    /// </summary>
    /// <param name="batch">The batch.</param>
    /// <param name="tried">For each operation why it was not started; null when it was; absent when nobody knows.</param>
    public static BatchState Tried(BatchState batch, IReadOnlyDictionary<JobId, Refusal?> tried)
    {
        var news = tried.Where(one => one.Value is not { Code: OutboxFull }).ToDictionary();
        return batch.Targets.Any(IsNews)
            ? batch with { Targets = [.. batch.Targets.Select(target => IsNews(target) ? After(target, news[target.Operation]) : target)] }
            : batch;

        bool IsNews(BatchTarget target) => target.Step is BatchStep.Waiting && news.ContainsKey(target.Operation);
    }

    /// <summary>Ends it: what has not been started never is. Repeating it changes nothing.</summary>
    public static BatchState Cancel(BatchState batch) => batch.Cancelled ? batch : batch with
    {
        Cancelled = true,
        Checks = batch.ChecksDependents && HasStarted(batch) ? batch.Checks : null, // a cancelled update has still cut them off
        Targets = [.. batch.Targets.Select(target => target.Step is BatchStep.Waiting ? After(target, new("cancelled", "The batch was cancelled before this was started.")) : target)],
    };

    /// <summary>Forbids the checks after a run to restart services, because a pause or freeze has withdrawn work of that run.</summary>
    public static BatchState ForbidRepairs(BatchState batch) =>
        batch.Checks is { Repairable: [_, ..] } checks ? batch with { Checks = checks with { Repairable = [] } } : batch;

    /// <summary>
    /// The batch's order for one target. Schedules and plans are for containers and VMs alike, and start only the containers.
    /// </summary>
    public static PatchOrder OrderFor(BatchState batch, BatchTarget target, Target found)
    {
        var order = batch.Order!.LimitedTo(target.Fixes);
        var isMixed = target.Via is not null || target.Plan is not null;
        var ofTarget = order with
        {
            Batch = batch.Alone is null ? batch.Id : null,
            RequestedAt = batch.CreatedAt,
            StartBy = target.StartBy ?? order.StartBy,
            StartStopped = order.StartStopped && (!isMixed || found.Guest?.Type is GuestType.Lxc),
            Exclusions = [.. order.Exclusions.Union(target.Pins?.Excluded ?? [])],
            Versions = target.Pins?.Versions is [_, ..] pinned ? pinned : order.Versions,
        };
        ofTarget = ofTarget.For(target.Source ?? order.Source);
        return target.Only is { } only ? ofTarget with { Only = only, Packages = null } : ofTarget;
    }

    /// <summary>The place of one update or restart in the line of its groups.</summary>
    /// <param name="operation">The operation as it would be now.</param>
    /// <param name="order">What was asked for. For a restart only its requester and time limits count.</param>
    /// <param name="groups">The machine's groups.</param>
    public static BatchState OfOne(OperationRecord operation, PatchOrder order, IReadOnlyList<string> groups)
    {
        NodeName? node = operation.Vmid is null ? operation.Node : null;
        return new()
        {
            Id = operation.Id,
            Alone = operation,
            Order = order,
            Restart = operation.Work is WorkKind.Reboot ? operation.Reason ?? string.Empty : null,
            CreatedAt = operation.CreatedAt,
            TakesTurns = true,
            Targets = [new(operation.Id, operation.Target, operation.Cluster, operation.Vmid, node, BatchStep.Waiting, null) { Groups = groups }],
        };
    }

    /// <summary>Says of a batch of one what its operation has to show; null once that is with its host.</summary>
    public static JobReport? ReportOfOne(BatchState batch, IReadOnlyDictionary<JobId, string> waits)
    {
        var target = batch.Targets[0];
        return target switch
        {
            { Refusal: not null } when batch.Cancelled =>
                new(target.Operation, JobOutcome.Cancelled, "Cancelled while waiting for its turn."),
            { Refusal: { } refusal } => new(target.Operation, JobOutcome.Failed, refusal.Message) { Code = refusal.Code },
            { Step: BatchStep.Waiting } => new(target.Operation, JobOutcome.Accepted, waits.GetValueOrDefault(target.Operation)),
            _ => null,
        };
    }

    /// <summary>The order that a restart was asked for with.</summary>
    public static PatchOrder OrderOf(OutboxEntry restart) => new(WorkKind.Reboot, restart.Operation.RequestedBy)
    {
        TimeoutSeconds = restart.Job.TimeoutSeconds,
        WaitSeconds = (restart.Job as RebootGuest)?.WaitSeconds ?? PatchOrder.UsualWaitSeconds,
    };

    /// <summary>The restart of one target of a batch, ready to be queued.</summary>
    public static Outcome<OutboxEntry> Restart(JobId id, Target found, PatchOrder order, string reason, DateTimeOffset now)
    {
        var target = OperationTarget.Of(found);
        if (target.IsRefused)
        {
            return target.Refusal;
        }

        if (order.Origin is OperationOrigin.Schedule && found.RefuseByPolicy(WorkKind.Reboot, order.Origin) is { } byPolicy)
        {
            return byPolicy;
        }

        var entry = target.Value.Reboot(id, reason is "" ? null : reason, order.TimeoutSeconds, order.WaitSeconds, order.RequestedBy, now);
        return entry with
        {
            Job = entry.Job with { StartBy = order.StartBy },
            Operation = entry.Operation with
            {
                Batch = order.Batch,
                Origin = order.Origin,
                RequestedAt = order.RequestedAt,
                ScheduleName = order.ScheduleName,
            },
        };
    }

    /// <summary>The refusal of a host that has too many jobs waiting.</summary>
    public const string OutboxFull = "outbox-full";

    private static BatchTarget After(BatchTarget target, Refusal? refusal) =>
        target with { Step = refusal is null ? BatchStep.Started : BatchStep.Refused, Refusal = refusal };
}
