using NannyOrleans.Domain.Batches;
using NannyOrleans.Domain.Groups;
using NannyOrleans.Protocol.Ids;
using NannyOrleans.Readers;

namespace NannyOrleans.Domain.Schedules;

/// <summary>A schedule's part in the health checks around its run: where they happen, what they may repair, and their summary.</summary>
public static class RunHealth
{
    private const int MostResults = 100;
    private const int MostNamed = 3;

    /// <summary>Lists the clusters in which a batch may change a guest. All their guests are checked.</summary>
    public static ClusterId[] FindClusters(BatchState batch, ScheduleRun run)
    {
        if (!batch.Disturbs)
        {
            return [];
        }

        var guests = run.Open.Where(target => target.Vmid is not null || target.Around is not null);
        return [.. guests.Select(target => target.Around ?? target.Via.Cluster).Distinct()];
    }

    /// <summary>Returns the checks for a batch that starts now; null when no agent in its clusters can do them.</summary>
    public static RunChecks? Begin(ScheduleRun run, IReadOnlyList<FleetMember> fleet, ScheduleContext context)
    {
        var guests = fleet.Where(member => member.Guest is not null && member.Target.Node.Means is { ChecksClients: true }).ToArray();
        if (guests is [])
        {
            return null;
        }

        // A schedule only speaks for the guests that it selects, including those that need nothing tonight.
        var schedule = run.Schedule;
        var restartsServices = schedule.Action is ScheduleAction.Reboot || schedule.Patch.RestartServices;
        var freezes = context.Book.ActiveFreezes(schedule, run.Window, context.Now);
        var repairable = RunTargets.Chosen(schedule, guests)
            .Where(member => restartsServices || context.Groups.RestartsServices(member.Groups))
            .Where(MayChange);
        return new(RunCheckStage.Before, context.Now) { Repairable = [.. repairable.Select(member => member.Guest!.Id)] };

        bool MayChange(FleetMember member)
        {
            var target = new RunTarget(member.Target.Id, member.Name, new(member.Target.Cluster, member.Target.Node.Name))
            {
                Around = member.Around?.Cluster,
                Groups = member.Groups,
            };
            return context.Forbids(target) is null && !freezes.Any(freeze => freeze.Covers(target));
        }
    }

    /// <summary>Adds the results of one batch. They replace those that an earlier batch has for the same guests.</summary>
    public static ScheduleRun AddResults(ScheduleRun run, IEnumerable<RunCheckResult> results)
    {
        var all = results.UnionBy(run.CheckResults ?? [], result => result.AgentId);
        RunCheckResult[] kept = [.. all.OrderBy(result => result.IsRepaired).Take(MostResults)];
        return kept is [] ? run : run with { CheckResults = kept };
    }

    /// <summary>Returns the end of a run's summary; empty when all checks have passed.</summary>
    public static string Summarize(ScheduleRun run)
    {
        var names = (run.CheckResults ?? []).ToLookup(result => result.IsRepaired, result => result.Name);
        var text = string.Empty;
        if (names.Contains(false))
        {
            text += $"; health checks failed afterwards on {Wording.FirstOf([.. names[false]], MostNamed)}";
        }

        if (names.Contains(true))
        {
            text += $"; broken services were restarted on {Wording.FirstOf([.. names[true]], MostNamed)}";
        }

        return text;
    }
}
