using System.Text.Json;
using NannyOrleans.Domain.Batches;
using NannyOrleans.Domain.Campaigns;
using NannyOrleans.Domain.Guests;
using NannyOrleans.Domain.Operations;
using NannyOrleans.Domain.Updates;
using NannyOrleans.Protocol.Ids;
using NannyOrleans.Protocol.Jobs;
using NannyOrleans.Readers;

namespace NannyOrleans.Domain.Schedules;

/// <summary>Turns a run into a batch or campaigns, and their results into those of its targets.</summary>
public static class RunWork
{
    /// <summary>The reason of a node that was updated, but left without the reboot that it needs.</summary>
    internal const string NotRebooted = "not-rebooted";

    /// <summary>The batch of a run's present dry runs or work.</summary>
    public static BatchState Batch(ScheduleRun run, DateTimeOffset now) => new()
    {
        Id = run.Batch,
        Order = run.Schedule.Patch with
        {
            Work = WorkOf(run),
            StartAt = run.StartedAt,
            StartBy = run.Window.End,
            ApprovedBy = run.AnsweredBy,
            ScheduleName = run.Schedule.Name,
            Origin = OperationOrigin.Schedule,
            IsScheduledCheck = run.Schedule.Action is ScheduleAction.Check,
            ExploitedOnly = run.Schedule.Patch.ExploitedOnly || run.Schedule.IsExploitedOnly, // an older silo drops the first
            RestartsNoService = run.Schedule.Patch.RestartsNoService || RestartsNoService(run.Schedule),
            RebootsServer = run.Schedule.RebootsServer is true,
        },
        Restart = run.Schedule.RestartReason,
        CreatedAt = now,
        TakesTurns = true,
        Targets = [.. run.Open.Where(target => target.Work is not null).Select(InBatch)],
    };

    /// <summary>The order of the campaign over some hosts of one cluster.</summary>
    public static CampaignOrder Campaign(ScheduleRun run, IReadOnlyList<RunTarget> hosts)
    {
        var order = run.Schedule.Campaign!;
        var nodes = hosts.Select(host => host.Via.Node).ToHashSet();
        Dictionary<NodeName, JobId>? plans = null;
        if (run.Schedule.NeedsPlan)
        {
            plans = hosts.ToDictionary(host => host.Via.Node, host => host.Plan!.Value);
        }

        var coversDowntime = order is { AcceptNewerVersions: true, Reboot: RebootPolicy.IfNeeded };
        NodeName[] withoutReboot =
            [.. hosts.Where(host => coversDowntime && host.RebootOutlook is RebootOutlook.None).Select(host => host.Via.Node)];
        var scheduled = order with
        {
            ApprovedBy = run.AnsweredBy,
            ScheduleName = run.Schedule.Name,
            Nodes = order.Nodes?.Where(nodes.Contains).ToArray(),
            WindowEnd = hosts.Min(host => host.StartBy!.Value.AddSeconds(host.Takes.LongSeconds)), // earlier where a freeze begins
            Scheduled = [.. hosts.Select(host => new ScheduledNode(host.Via.Node, host.StartBy!.Value, host.IsFirst))],
            WithoutReboot = withoutReboot is [] ? null : withoutReboot,
            Plans = plans,
            ExploitedOnly = order.ExploitedOnly || run.Schedule.IsExploitedOnly,
            RestartsNoService = order.RestartsNoService || RestartsNoService(run.Schedule),
        };
        return ExploitedFixes.Limit(scheduled, hosts);
    }

    /// <summary>Shows how far the targets of a running batch are.</summary>
    /// <param name="run">The run.</param>
    /// <param name="batch">Its batch.</param>
    /// <param name="statuses">The status of each target of the batch.</param>
    /// <param name="waits">What its targets wait for.</param>
    /// <param name="unsuccessful">Its operations that have failed or were called off, for their reasons.</param>
    public static ScheduleRun Progress(
        ScheduleRun run, BatchState batch, IReadOnlyList<OperationStatus?> statuses, IReadOnlyDictionary<JobId, string>? waits,
        IReadOnlyDictionary<JobId, OperationRecord> unsuccessful)
    {
        var known = batch.Targets.Zip(statuses).ToDictionary(pair => pair.First.Operation);
        return run.WithOpen(target =>
        {
            var (inBatch, status) = known[target.Work!.Value];
            if (inBatch.Refusal is { } refusal)
            {
                return target.Skip(refusal) with { Work = null };
            }

            if (unsuccessful.TryGetValue(inBatch.Operation, out var ended))
            {
                return EndedBy(target, ended);
            }

            var waitsFor = waits?.GetValueOrDefault(inBatch.Operation);
            if (status is null && waitsFor is not null)
            {
                return target with { Work = null, Reason = new("waiting", $"Waiting for {waitsFor}.") };
            }

            return status switch
            {
                null => target with { Work = null },
                OperationStatus.Pending or OperationStatus.Running => target with { Status = TargetStatus.Running },
                OperationStatus.Succeeded => target with { Status = TargetStatus.Succeeded },
                OperationStatus.Cancelled => target with { Status = TargetStatus.Skipped },
                _ => target with { Status = TargetStatus.Failed },
            };
        });
    }

    /// <summary>Gives the end of each target of an ended batch.</summary>
    public static Func<RunTarget, RunTarget> Results(BatchState batch, IReadOnlyList<OperationRecord> operations)
    {
        var ended = operations.ToDictionary(operation => operation.Id);
        var refused = batch.Targets.ToDictionary(inBatch => inBatch.Operation, inBatch => inBatch.Refusal);
        return target =>
        {
            var work = target.Work!.Value;
            if (ended.TryGetValue(work, out var found))
            {
                return EndedBy(target, found);
            }

            var reason = refused[work] ?? new Refusal("result-lost", "Its task is not kept any more.");
            return target.Skip(reason) with { Work = null };
        };
    }

    /// <summary>Gives the progress or end of a host in its campaign. A halted campaign is left to a person.</summary>
    public static RunTarget Result(RunTarget host, CampaignState campaign, DateTimeOffset now)
    {
        var isLeft = campaign.IsOver || campaign.Status is CampaignStatus.Halted
            || (campaign.Status is CampaignStatus.Paused && now >= campaign.Order!.WindowEnd);
        var stopped = new Refusal("campaign-stopped", campaign.Reason ?? "The rolling update was stopped.");
        return campaign.Nodes.FirstOrDefault(node => node.Node == host.Via.Node) switch
        {
            null => host.Skip(new("left-out", "This node is not among the schedule's nodes (option nodes).")),
            { Step: NodeStep.Done, Rebooted: true } node =>
                host with { Status = TargetStatus.Succeeded, Reason = null, WasRebooted = true, Reboot = DescribeReboot(node) },
            { Step: NodeStep.Done, MissesReboot: true, Note: { } note } =>
                host with { Status = TargetStatus.Succeeded, Reason = new(NotRebooted, note) },
            { Step: NodeStep.Done } => host with { Status = TargetStatus.Succeeded, Reason = null },
            { Step: NodeStep.Pending or NodeStep.Skipped, WaitsForOthers: true } node
                when isLeft && campaign.Status is not CampaignStatus.Completed =>
                host.Skip(stopped with { Message = $"{PostponedReboots.DescribeUnfinished(node)} {stopped.Message}" }),
            { Step: NodeStep.Skipped, Note: { } note } => host.Skip(new(JobCode.TooLate, note)),
            { Step: NodeStep.Failed, Note: { } note } when !stopped.Message.StartsWith(note, StringComparison.Ordinal) =>
                host with { Status = TargetStatus.Failed, Reason = new("node-failed", note) },
            _ when campaign.Status is CampaignStatus.Aborted => host.Skip(host.Reason ?? stopped), // an abort notes its own reason
            { Step: NodeStep.Pending } when isLeft => host.Skip(stopped),
            { Step: NodeStep.Pending, IsPostponed: false } => host,
            _ when isLeft => host with { Status = TargetStatus.Failed, Reason = stopped },
            _ => host with { Status = TargetStatus.Running },
        };
    }

    private static string DescribeReboot(NodeProgress node)
    {
        var stopped = (node.Guests ?? []).Count(guest => guest.Way is GuestWay.ShutDown or GuestWay.Leave);
        var kernel = node.Kernel is null ? null : $"It runs kernel {node.Kernel}.";
        var guests = stopped is 0 ? null : $"{Wording.Count(stopped, "guest was", "guests were")} shut down and started again.";
        return $"{kernel} {guests}".Trim();
    }

    private static WorkKind WorkOf(ScheduleRun run)
    {
        var work = run.Schedule.Patch.Work;
        if (run.Status is RunStatus.Planning)
        {
            return work.IsOfRelease() ? WorkKind.ReleasePlan : WorkKind.Check;
        }

        return run.Schedule.Action is ScheduleAction.Reboot ? WorkKind.Reboot : work;
    }

    private static RunTarget EndedBy(RunTarget target, OperationRecord operation)
    {
        if (operation.Status is OperationStatus.Succeeded)
        {
            return target with { Status = TargetStatus.Succeeded, Reason = null, Packages = operation.Findings?.Packages.Count };
        }

        if (operation.CompletedAt is null)
        {
            return target with { Status = TargetStatus.Failed, Reason = new("interrupted", "Its host has not reported the end.") };
        }

        if (IsUntried(operation))
        {
            return target.Skip(target.Reason ?? operation.Failure);
        }

        return target with { Status = TargetStatus.Failed, Reason = operation.Failure };
    }

    /// <summary>True for work that has ended before it changed anything, and that a run counts as skipped.</summary>
    internal static bool IsUntried(OperationRecord operation) => operation.Status is OperationStatus.Cancelled
        || operation.Failure?.Code is JobCode.TooLate or JobCode.Locked or JobCode.HaMoving or JobCode.NeverRan
            or OperationMachine.PlanChanged or RebootGates.NotReady or JobCode.WatchOnly or UpdatePolicies.RefusalCode
            or MinimumAge.RefusalCode;

    private static BatchTarget InBatch(RunTarget target)
    {
        NodeName? node = target.Vmid is null ? target.Via.Node : null;
        var step = target.Reason is null ? BatchStep.Waiting : BatchStep.Refused;
        return new BatchTarget(target.Work!.Value, target.Id, target.Via.Cluster, target.Vmid, node, step, target.Reason)
        {
            Groups = target.Groups,
            Via = target.Via,
            StartBy = target.StartBy,
            Plan = target.Plan,
            Pins = target.Pins,
            Fixes = target.Fixes,
            Only = target.SecondTryOf,
            Source = target.Source,
        };
    }

    // Earlier releases have stored "restart_services": false only among the options as they were sent.
    private static bool RestartsNoService(Schedule schedule)
    {
        using var options = JsonDocument.Parse(schedule.Options);
        return options.RootElement.TryGetProperty("restart_services", out var wish) && wish.ValueKind is JsonValueKind.False;
    }
}
