using NannyOrleans.Domain.Campaigns;
using NannyOrleans.Domain.Operations;
using NannyOrleans.Protocol.Ids;

namespace NannyOrleans.Domain.Schedules;

/// <summary>Spares users the approval of a rolling update if all its nodes are known to need nothing.</summary>
public static class EmptyRollingUpdate
{
    /// <summary>Returns the run as ready and with all nodes finished, or unchanged if there is any work or doubt.</summary>
    /// <param name="run">A planned run that would ask for approval.</param>
    /// <param name="dryRuns">The dry runs of its last round. A node whose plan is not among them still needs approval.</param>
    /// <param name="plans">The plan of each cluster.</param>
    /// <param name="previous">The last rolling update of each cluster.</param>
    public static ScheduleRun SkipApproval(
        ScheduleRun run, IReadOnlyList<OperationRecord> dryRuns, IReadOnlyDictionary<ClusterId, CampaignPlan> plans,
        IEnumerable<CampaignState> previous)
    {
        // A success would tell the next ring that the versions of a halted update are good.
        if (previous.Any(campaign => !campaign.IsOver || campaign.Harm is not null) || plans.Values.Any(plan => plan.Refusal is not null))
        {
            return run;
        }

        var checks = dryRuns.ToDictionary(check => check.Id);
        if (!run.Targets.All(node => node.IsOpen ? NeedsNothing(node) : RunMachines.IsOnPurpose(node)))
        {
            return run;
        }

        return run.WithOpen(node => RunPlans.Finish(node, checks[node.Plan!.Value])) with { Status = RunStatus.Ready };

        bool NeedsNothing(RunTarget node)
        {
            // With pins, updates are pending that the earlier ring has not tested.
            if (node.Pins is not null || !checks.TryGetValue(node.Plan!.Value, out var check))
            {
                return false;
            }

            var plan = plans[node.Via.Cluster].Nodes.FirstOrDefault(planned => planned.Node == node.Via.Node);
            return plan is not null && !RunPlans.HasWork(check) && NeedsNoReboot(plan) && CanGetAllFixes(plan, check);
        }
    }

    // A reason without a reboot is a restart of Ceph's daemons, or a reboot that would lose quorum.
    private static bool NeedsNoReboot(NodePlan node) =>
        node.Forecast?.Restart is { Outlook: RebootOutlook.NotExpected or RebootOutlook.None, Reasons: [] };

    // With a broken repository, an empty list of updates proves nothing.
    private static bool CanGetAllFixes(NodePlan node, OperationRecord check) =>
        check.Findings is { Gaps: null or [], SecurityLeftOpen: null or [] }
        && node.Gates.Any(gate => gate is { Name: Gates.RepositoryGate, Verdict: GateVerdict.Pass });
}
