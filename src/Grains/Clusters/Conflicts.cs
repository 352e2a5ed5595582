using NannyOrleans.Domain;
using NannyOrleans.Domain.Campaigns;
using NannyOrleans.Domain.HostUpgrades;
using NannyOrleans.Domain.Nodes;
using NannyOrleans.Domain.Operations;
using NannyOrleans.Grains.Campaigns;
using NannyOrleans.Grains.Fleet;
using NannyOrleans.Grains.Operations;
using NannyOrleans.Protocol.Ids;
using NannyOrleans.Protocol.Jobs;

namespace NannyOrleans.Grains.Clusters;

/// <summary>Looks for the work that <see cref="WorkConflicts"/> names as being in the way.</summary>
public static class Conflicts
{
    private const int MostDryRuns = 100;
    private const int MostSteps = 100;

    /// <summary>True while something in a cluster keeps some work from beginning.</summary>
    /// <param name="grains">The control plane.</param>
    /// <param name="asked">The work.</param>
    /// <param name="host">The host that it is for.</param>
    /// <param name="id">Its operation.</param>
    /// <param name="campaign">The cluster's rolling update.</param>
    /// <param name="clock">The server's clock.</param>
    public static async Task<bool> HasConflictInCluster(
        this IGrainFactory grains, WorkType asked, NodeKey host, JobId id, CampaignState campaign, TimeProvider clock)
    {
        var cluster = host.Cluster.Value;
        foreach (var conflict in WorkConflicts.Of(asked, ConflictScope.Cluster))
        {
            var isPresent = conflict.Present switch
            {
                WorkType.Campaign => campaign.Id is not null && !campaign.IsOver,
                WorkType.AgentUpgrade => await grains.GetGrain<IAgentUpgradesGrain>(cluster).IsUnderWay(),
                WorkType.Restart => (await grains.LookForOtherReboots(host, id, campaign, clock)).Verdict is not GateVerdict.Pass,
                _ => throw new NotSupportedException($"Nothing looks for {conflict.Present} in a cluster."),
            };
            if (isPresent)
            {
                return true;
            }
        }

        return false;
    }

    /// <summary>Says why work is refused while a person works on a host of its cluster; null when it is not.</summary>
    public static async Task<Refusal?> RefusedByHandOver(this IGrainFactory grains, OperationRecord work)
    {
        if (!HandOver.MayDisturb(work))
        {
            return null;
        }

        var refusal = HandOver.Refused(await grains.GetGrain<IClusterPatchOrchestrator>(work.Cluster.Value).Get(), work);

        // Whoever asks a second time for work that was queued before must not hear that it was refused.
        return refusal is not null && await grains.NodeOf(work).Unended(work.Id) is null ? refusal : null;
    }

    /// <summary>Says why an upgrade check is refused during a campaign; null when it is not, and for other work.</summary>
    public static async Task<Refusal?> RefusedUpgradeCheck(this IGrainFactory grains, OperationRecord work)
    {
        if (work.Work is not WorkKind.UpgradeCheck)
        {
            return null;
        }

        return UpgradeChecks.Refused(await grains.GetGrain<IClusterPatchOrchestrator>(work.Cluster.Value).Get());
    }

    /// <summary>The condition that no earlier update or restart is in the way of a person's work on a host.</summary>
    public static async Task<GateResult> LookBeforeHandOver(this IGrainFactory grains, NodeKey host)
    {
        var updates = new OperationQuery(OperationKind.Patch, 0, int.MaxValue)
        {
            Cluster = host.Cluster.Value,
            Statuses = [OperationStatus.Pending, OperationStatus.Running],
        };
        var operations = grains.GetGrain<IOperationsGrain>(0);
        var pages = await Task.WhenAll(operations.List(updates), operations.List(updates with { Kind = OperationKind.Reboot }));
        var unended = pages.SelectMany(page => page.Operations).ToList();

        // A download may wait for hours, and is listed only by its target.
        if ((await grains.ReadView(host.Cluster)).Nodes.FirstOrDefault(node => node.Name == host.Node)?.Agent is { } agent)
        {
            string[] targets = [agent.Value];
            var onTargets = await operations.List(updates with { Targets = targets });
            unended.AddRange(onTargets.Operations.Where(task => task.Work is WorkKind.Download));
        }

        return HandOver.OtherWork(host.Node, unended);
    }

    /// <summary>Says why some work is refused on a guest; null when nothing is in its way.</summary>
    /// <param name="grains">The control plane.</param>
    /// <param name="asked">The work.</param>
    /// <param name="guest">The guest's id.</param>
    /// <param name="inside">The id of the agent inside it, which installs its updates; the guest's own where there is none.</param>
    public static Task<Refusal?> ConflictOnGuest(this IGrainFactory grains, WorkType asked, string guest, string inside) =>
        FindConflict(grains, asked, guest, inside, countsCancelled: false);

    /// <summary>Names the work that may need a guest's restore points; null for none. Cancelled work needs them until its end.</summary>
    public static Task<Refusal?> WorkOnRestorePoints(this IGrainFactory grains, string guest, string inside) =>
        FindConflict(grains, WorkType.Rollback, guest, inside, countsCancelled: true);

    /// <summary>Refuses a user's revert while a rollback of the guest has not ended; null when there is none.</summary>
    public static async Task<Refusal?> RefuseDuringRollback(this IGrainFactory grains, string guest)
    {
        var unended = await grains.GetGrain<IOperationsGrain>(0).List(UnendedRollbacks(guest));
        return unended.Operations is [var rollback, ..] ? WorkConflicts.RefuseSecondUndo(rollback) : null;
    }

    /// <summary>Refuses a user's rollback while a revert in the machine has not ended; null when there is none.</summary>
    public static async Task<Refusal?> RefuseDuringRevert(this IGrainFactory grains, string machine)
    {
        var query = UnendedRollbacks(machine) with { Kind = OperationKind.ProtectionStep, Take = MostSteps };
        var unended = await grains.GetGrain<IOperationsGrain>(0).List(query);
        var revert = unended.Operations.FirstOrDefault(task => task.Work is WorkKind.Revert && !task.CancelRequested);
        return revert is null ? null : WorkConflicts.RefuseSecondUndo(revert);
    }

    private static OperationQuery UnendedRollbacks(string guest) =>
        new(OperationKind.Rollback, 0, 1) { Target = guest, Statuses = [OperationStatus.Pending, OperationStatus.Running] };

    private static async Task<Refusal?> FindConflict(
        IGrainFactory grains, WorkType asked, string guest, string inside, bool countsCancelled)
    {
        var rollbacks = UnendedRollbacks(guest);
        foreach (var conflict in WorkConflicts.Of(asked, ConflictScope.Machine))
        {
            var query = conflict.Present switch
            {
                WorkType.Rollback => rollbacks,
                WorkType.Update => rollbacks with { Kind = OperationKind.Patch, Mode = PatchMode.Apply, Target = inside },
                WorkType.Rehearsal => rollbacks with { Kind = OperationKind.Patch, Mode = PatchMode.DryRun, Take = MostDryRuns },
                _ => throw new NotSupportedException($"Nothing looks for {conflict.Present} on a guest."),
            };
            var unended = await grains.GetGrain<IOperationsGrain>(0).List(query);

            // An update that hangs is cancelled first, and the rollback then waits in the outbox for its end.
            var other = unended.Operations.FirstOrDefault(task => conflict.Present is not WorkType.Rehearsal || task.Work.IsRehearsal());
            var isCancelled = other is { CancelRequested: true } && conflict.Present is WorkType.Update or WorkType.Rehearsal;
            if (other is not null && (countsCancelled || !isCancelled))
            {
                var advice = isCancelled ? "Wait for it." : "Wait for it, or cancel it.";
                return new(conflict.Refusal!, $"{conflict.Present} {other.Id} has not ended. {advice}");
            }
        }

        return null;
    }
}
