using System.Text.Json;
using NannyOrleans.Domain.Access;
using NannyOrleans.Domain.Groups;
using NannyOrleans.Domain.Operations;
using NannyOrleans.Domain.Sources;
using NannyOrleans.Protocol.Ids;

namespace NannyOrleans.Domain.Schedules;

/// <summary>A schedule as it is shown to somebody who sees only some of the clusters that it works in.</summary>
public static class ScopedSchedules
{
    // Other options can name hosts, storages, packages or scripts of any cluster.
    private static readonly string[] ShownOptions =
    [
        "source", "sources", "security_only", "reboot", "drain", .. PatchOptions.Switches.Select(option => option.Field),
        .. ScheduleSwitch.All.Select(option => option.Name),
    ];

    /// <summary>Lists the clusters, and the machines outside Proxmox VE, in which a schedule selects something.</summary>
    /// <param name="schedule">The schedule.</param>
    /// <param name="targets">Its targets as the fleet is now.</param>
    /// <param name="sources">Its sources of updates.</param>
    /// <param name="fleet">The fleet.</param>
    /// <param name="durations">The times that its work takes.</param>
    public static HashSet<ClusterId> Reached(
        Schedule schedule, IEnumerable<RunTarget> targets, IReadOnlyList<IUpdateSource> sources, IReadOnlyList<FleetMember> fleet,
        Durations durations)
    {
        // It also reaches the machines that need no restart today.
        if (schedule.Action is ScheduleAction.Reboot)
        {
            var asCheck = schedule with { Action = ScheduleAction.Check, Patch = schedule.Patch with { ChecksRestart = false } };
            targets = RunTargets.Of(asCheck, sources, fleet, durations);
        }

        var selected = targets.Where(target => IsSelected(target, schedule));
        return [.. selected.SelectMany(target => new[] { target.Via.Cluster, target.Around ?? target.Via.Cluster })];
    }

    /// <summary>True when a target is in a cluster that is seen, or is a machine that is seen.</summary>
    public static bool Sees(this ClusterScope clusterScope, RunTarget target) =>
        clusterScope.Sees(target.Via.Cluster) || (target.Around is { } around && clusterScope.Sees(around));

    /// <summary>The settings without those that can name other clusters or their machines. It must never be run or saved.</summary>
    public static Schedule Of(Schedule schedule, ClusterScope clusterScope)
    {
        var options = JsonSerializer.Deserialize<Dictionary<string, JsonElement>>(schedule.Options)!;
        return schedule with
        {
            Options = JsonSerializer.Serialize(options.Where(option => ShownOptions.Contains(option.Key)).ToDictionary()),
            Filter = null,
            Chosen = null,
            Groups = [],
            Clusters = [.. schedule.Clusters.Where(clusterScope.Sees)],
            Follows = null,
        };
    }

    /// <summary>A run with the seen machines alone; null when it was not for any of them.</summary>
    public static ScheduleRun? Of(ScheduleRun run, ClusterScope clusterScope)
    {
        RunTarget[] seen =
        [
            .. run.Targets.Where(target => clusterScope.Sees(target) && IsSelected(target, run.Schedule))
                .Select(target => target with { Reason = Of(target.Reason) }),
        ];
        var wasElsewhere = run.Schedule.Clusters.Count > 0 && !run.Schedule.Clusters.Any(clusterScope.Sees);
        if (seen.Length is 0 && (run.Targets.Count > 0 || wasElsewhere))
        {
            return null;
        }

        var reason = Of(run.Reason);
        if (reason is { Code: "frozen" })
        {
            reason = seen.Select(target => target.Reason).FirstOrDefault(own => own?.Code is "frozen");
        }

        // The machines that needed no fix were counted in all clusters.
        var seesAll = run.Schedule.Clusters.Count > 0 && run.Schedule.Clusters.All(clusterScope.Sees);
        if (!seesAll && run is { Unaffected: > 0, Targets: [] })
        {
            return null;
        }

        var results = run.CheckResults?.Where(result => clusterScope.Sees(result.Cluster)).ToArray();
        return run with
        {
            Targets = seen,
            Reason = reason,
            Unaffected = seesAll ? run.Unaffected : 0,
            CheckResults = results is [] ? null : results,
        };
    }

    /// <summary>A reason without the names and numbers that can be those of other clusters.</summary>
    public static Refusal? Of(Refusal? reason)
    {
        var message = reason?.Code switch
        {
            Ring.Stopped => "Machines have failed in the schedule that tests its updates.",
            Ring.Unknown => "Machines of the schedule that tests its updates do not report.",
            "too-many-targets" => "It selects too many machines.",
            "waiting" => "It waits for its turn.",
            "group-stopped" => "Too many machines of its group, or of a group before it, have failed.",
            _ => null,
        };
        if (message is null)
        {
            return reason;
        }

        return new(reason!.Code, message);
    }

    // A host whose guests are not known stands in for them, though the filter may be for none of them.
    private static bool IsSelected(RunTarget target, Schedule schedule) =>
        target.Reason?.Code is not RunTargets.NodeUnread || schedule is { Filter: null, Groups: [] };
}
