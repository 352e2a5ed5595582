using NannyOrleans.Domain.Nodes;
using NannyOrleans.Domain.Operations;
using NannyOrleans.Protocol.Ids;
using NannyOrleans.Protocol.Inventories;
using NannyOrleans.Protocol.Jobs;

namespace NannyOrleans.Domain.Campaigns;

/// <summary>What a campaign's work is as operations and jobs of agents.</summary>
public static class CampaignJobs
{
    /// <summary>How long after it was asked for a node may begin to reboot: the conditions held when it was asked for, and nobody knows for how long.</summary>
    public static readonly TimeSpan RebootWithin = TimeSpan.FromMinutes(1);

    /// <summary>The operation and job of anything but a patch, ready to be queued at <see cref="CampaignWork.Via"/>; it may begin until its step's deadline.</summary>
    /// <param name="cluster">The cluster.</param>
    /// <param name="campaign">The campaign.</param>
    /// <param name="work">What is to be done.</param>
    /// <param name="picture">The cluster, for names.</param>
    /// <param name="now">The server's clock.</param>
    /// <exception cref="ArgumentOutOfRangeException">It is a patch.</exception>
    public static OutboxEntry Of(ClusterId cluster, CampaignState campaign, CampaignWork work, ClusterPicture picture, DateTimeOffset now)
    {
        var (order, node) = (campaign.Order!, campaign.Current!);
        var guest = work.Vmid is { } vmid ? picture.Nodes.SelectMany(one => one.Guests ?? []).FirstOrDefault(one => one.Vmid == vmid) : null;
        var move = node.Guests?.FirstOrDefault(one => one.Vmid == work.Vmid);
        var seconds = (int)CampaignMachine.Limit(order, work.Kind is NodeWork.StopGuest ? NodeStep.Drain : node.Step).TotalSeconds;
        var startBy = StartBy(campaign);
        var (job, says) = work.Kind switch
        {
            NodeWork.RemoveSnapshots => Removal(work, order, picture, seconds),
            NodeWork.RemoveKernel => (
                new RemoveKernel(work.Job, order.Limits.PatchSeconds, node.BadKernel!) { IsAutomatic = order.RemoveKernel is null },
                $"Removal of kernel {node.BadKernel}"),
            NodeWork.Reboot => (OwnReboots.CreateJob(campaign, work, picture), "Restart"),
            _ => Job(work, campaign, seconds, throughHa: move?.ThroughHa is true),
        };
        job = job with { UndoAfterSeconds = OwnReboots.CountUndoSeconds(order) };
        var isRestart = work.Kind is NodeWork.Reboot or NodeWork.RestartCeph;
        return new(
            job with { StartBy = isRestart && now + RebootWithin < startBy ? now + RebootWithin : startBy },
            new()
            {
                Id = work.Job,
                Work = work.Kind is NodeWork.Reboot ? WorkKind.Reboot : WorkKind.CampaignStep,
                Cluster = cluster,
                Vmid = job.Target,
                Type = job.Target is null ? null : guest?.Type ?? move?.Type ?? GuestType.Lxc,
                Agent = job.Target is null ? picture.Find(work.Via)?.Agent : null,
                Name = guest?.Name ?? move?.Name ?? work.Via.Value,
                Node = work.Via,
                Campaign = campaign.Id,
                Reason = says,
                RequestedBy = order.RequestedBy,
                Origin = OperationOrigin.Campaign,
                ScheduleName = order.ScheduleName,
                CreatedAt = now,
            },
            LastOutcome: null,
            Agent: null);
    }

    /// <summary>What a campaign asks of a patch of its node, or of the node's guests.</summary>
    /// <param name="campaign">The campaign.</param>
    public static PatchOrder Patch(CampaignState campaign) =>
        new(campaign.Order!, campaign.Order!.Mode, campaign.Order.Exclusions, campaign.Order.RequestedBy)
        {
            TimeoutSeconds = campaign.Order.Limits.PatchSeconds,
            WaitSeconds = Math.Min(PatchOrder.UsualWaitSeconds, campaign.Order.Limits.PatchSeconds),
            Campaign = campaign.Id,
            StartBy = StartBy(campaign),
            Origin = OperationOrigin.Campaign,
        };

    /// <summary>What a campaign asks of the patch of one node.</summary>
    public static PatchOrder Patch(CampaignState campaign, NodeName node) =>
        Patch(campaign).LimitedTo(campaign.Order!.Fixes?.GetValueOrDefault(node));

    /// <summary>How work ended, as its operation says; null while it has not.</summary>
    /// <param name="operation">Its operation.</param>
    /// <param name="isOnWayHome">
    /// Whether it brings a guest home. A busy Backup Server then stays where it runs; on its way out the campaign waits for it at its
    /// conditions.
    /// </param>
    public static WorkEnd? End(OperationRecord operation, bool isOnWayHome = false) => operation.Status switch
    {
        _ when !operation.Status.IsFinal() => null,
        OperationStatus.Succeeded => new(true, null)
        {
            ChangedNothing = operation is { Kind: OperationKind.Patch, Mode: PatchMode.Apply, Findings: { Packages: [], Removed: [] } }
                || HasRunNoCommand(operation),
        },

        // The rest is installed, and may need the restart. The operation has its own alert.
        _ when operation.HasOnlyLeftOpen => new(true, operation.Failure!.Message)
        {
            ChangedNothing = operation.Findings is { Packages: [], Removed: [] },
        },

        // So is the rest of an update whose kernel could not be installed, and was removed again.
        _ when operation is { Evidence.FailedKernel: not null, Failure.Code: JobCode.Reverted } => new(true, operation.Failure.Message),

        // The reboot itself is done. What follows from the checks is decided when the node has reported.
        _ when operation is { Work: WorkKind.Reboot, Failure: { Code: JobCode.UnhealthyAfterReboot } worse } => new(true, worse.Message)
        {
            HasFailedChecks = true,
            NeedsPassphrase = HarmHalts.NeedsPassphrase(operation.Evidence?.StillFailing),
        },
        var status => new(
            false,
            $"{What(operation)} of {operation.Name} {(status is OperationStatus.Cancelled ? "was cancelled" : "failed")} "
            + $"(task {operation.Id}): "
            + (operation.Failure?.Message ?? "no reason is known"))
        {
            NeverRan = operation.Failure?.Code is JobCode.NeverRan or JobCode.TooLate || IsUnbegunReboot(operation)
                || (operation.Failure?.Code is RebootGates.NotReady && !isOnWayHome),
            TooLate = operation.Failure?.Code is JobCode.TooLate,
            ChangedNothing = (operation.Kind is OperationKind.Patch && ComesBeforeInstalling(operation.Failure?.Code))
                || HasRunNoCommand(operation) || operation.Failure?.Code is JobCode.Reverted,
            WrongKernel = operation.Failure?.Code is JobCode.WrongKernel,
            HasFailedChecks = operation.Failure?.Code is JobCode.ProbeFailed,
            StayedUp = operation.Failure?.Code is JobCode.ShutdownFailed or JobCode.NoFallback,
            WasLocked = operation is { Work: WorkKind.CampaignStep, Failure: { } failure } && JobCode.IsLockRefusal(failure.Message),
        },
    };

    // A schedule puts back at any time, and begins no patch in the last minutes of its window.
    private static DateTimeOffset StartBy(CampaignState campaign)
    {
        var node = campaign.Current!;
        if (campaign.Order is not { Scheduled: { } slots, WindowEnd: { } end } || CampaignMachine.IsPuttingBack(node.Step))
        {
            return node.Deadline;
        }

        if (node.Step is NodeStep.PatchGuests or NodeStep.Patch)
        {
            end = new[] { end.AddMinutes(-5), slots.First(slot => slot.Node == node.Node).StartBy }.Max();
        }

        return end < node.Deadline ? end : node.Deadline;
    }

    // Packages are listed and downloaded before the first one is unpacked. A full disk, for one, can come at any time.
    private static bool ComesBeforeInstalling(string? code) => code is "no-repositories" or "repository-unreachable" or "repository-changed"
        or "repository-inconsistent" or "release-mismatch" or "subscription-required" or "clock" or "signature" or "would-remove"
        or "would-change-excluded" or "no-advisories" or "unsupported-option" or OperationMachine.PlanChanged
        or JobCode.ScriptRefused or JobCode.ScriptUnavailable or JobCode.InvalidJob or JobCode.UnsupportedJob or JobCode.WatchOnly;

    // An agent looks before it acts. It reports no start when all was as asked already, or when it could not look.
    private static bool HasRunNoCommand(OperationRecord operation) =>
        operation is { Work: WorkKind.CampaignStep, StartedAt: null }
        && (operation.Status is OperationStatus.Succeeded or OperationStatus.Cancelled || operation.Failure?.Code is JobCode.StateUnknown);

    private static string What(OperationRecord operation) => operation.Kind switch
    {
        OperationKind.Patch => "The update",
        OperationKind.Reboot => "The reboot",
        _ => operation.Reason ?? "Step",
    };

    // The node is up, and its guests are away for nothing. Of one that was given up nobody knows.
    private static bool IsUnbegunReboot(OperationRecord operation) =>
        operation is { Work: WorkKind.Reboot, Status: OperationStatus.Failed, StartedAt: null, Failure.Code: not JobCode.Timeout }
        && operation.Failure.Code is not (JobCode.WrongKernel or JobCode.NoFallback);

    private static (Job Job, string Says) Removal(CampaignWork work, CampaignOrder order, ClusterPicture picture, int seconds)
    {
        var vmid = work.Vmid!.Value;
        var job = new RemoveRestorePoints(work.Job, seconds, vmid, SnapshotClearing.Removable(picture, work.Via, vmid) ?? [])
        {
            ForMove = true,
            Protection = new(new(), order.RequestedBy),
        };
        return (job, "Removal of the snapshots");
    }

    private static (Job Job, string Says) Job(CampaignWork work, CampaignState campaign, int seconds, bool throughHa) => work.Kind switch
    {
        NodeWork.CephFlagsOn or NodeWork.CephFlagsOff => (
            new SetCephFlag(work.Job, seconds, SetCephFlag.Allowed, work.Kind is NodeWork.CephFlagsOn) { Osds = campaign.CephOsds },
            $"Ceph's flag {SetCephFlag.Allowed} {(work.Kind is NodeWork.CephFlagsOn ? "on" : "off")}"),
        NodeWork.RestartCeph => (new RestartCeph(work.Job, seconds, work.Daemon!), $"Restart of Ceph's {work.Daemon}"),
        NodeWork.MaintenanceOn or NodeWork.MaintenanceOff => (
            new SetMaintenance(work.Job, seconds, campaign.Current!.Node, work.Kind is NodeWork.MaintenanceOn),
            $"Maintenance mode of {campaign.Current.Node} {(work.Kind is NodeWork.MaintenanceOn ? "on" : "off")}"),
        NodeWork.MoveGuest => (new MigrateGuest(work.Job, seconds, work.Vmid!.Value, work.Target!.Value), $"Migration to {work.Target}"),
        NodeWork.StopGuest or NodeWork.StartGuest => (
            new PowerGuest(work.Job, seconds, work.Vmid!.Value, work.Kind is NodeWork.StartGuest) { ThroughHa = throughHa },
            work.Kind is NodeWork.StartGuest ? "Start" : "Shutdown"),
        _ => throw new ArgumentOutOfRangeException(nameof(work), work.Kind, "A patch has a script."),
    };
}
