using NannyOrleans.Domain.Agents;
using NannyOrleans.Domain.Clusters;
using NannyOrleans.Domain.Groups;
using NannyOrleans.Domain.Guests;
using NannyOrleans.Domain.Nodes;
using NannyOrleans.Domain.Targets;
using NannyOrleans.Protocol.Inventories;
using NannyOrleans.Protocol.Jobs;

namespace NannyOrleans.Domain.Schedules;

/// <summary>Selects the machines of a schedule from the fleet as it is now.</summary>
public static class RunTargets
{
    /// <summary>Lists a schedule's targets. One that can't be worked on is skipped, with the reason.</summary>
    public static RunTarget[] Of(Schedule schedule, IReadOnlyList<FleetMember> fleet, Durations durations)
    {
        var test = schedule.Filter is null ? (_ => true) : AgentFilter.Parse(schedule.Filter).Test!;
        var isCampaign = schedule.Action is ScheduleAction.Campaign;
        var inCluster = fleet.Where(_ => isCampaign).GroupBy(one => one.Home)
            .ToDictionary(all => all.Key, all => all.SelectMany(one => one.Groups).Distinct().ToArray());
        return
        [
            .. from one in fleet
               where IsMeant(schedule.Action, one) && one.IsIn(schedule.Clusters) && one.Rows.Any(test)
               where schedule.Groups is [] || schedule.Groups.Any(one.Groups.Contains)
               let via = new NodeKey(one.Target.Cluster, one.Target.Node.Name)
               let route = PatchRoutes.Of(one.Target)
               select new RunTarget(one.Target.Id, one.Name, via)
               {
                   Vmid = one.Target.Guest?.Vmid,
                   Around = one.Target.Machine?.Vm?.Cluster,
                   System = SystemOf(route.Value),
                   CanPin = route.Value?.Family is PlatformFamily.Debian or PlatformFamily.Rhel or PlatformFamily.Suse,
                   Groups = isCampaign ? inCluster[one.Home] : one.Groups,
                   Takes = durations.For(isCampaign ? via.ToString() : one.Target.Id),
               }.Skip(Unfit(schedule, one.Target) ?? (schedule.Action is ScheduleAction.Reboot ? null : route.Refusal)),
            .. from one in fleet
               where schedule.Action is ScheduleAction.PatchGuests && one.IsIn(schedule.Clusters)
               where one.Target is { IsHost: true, Node.Guests: null }
               select new RunTarget(one.Target.Id, one.Name, new(one.Home, one.Target.Node.Name))
                   .Skip(new("node-unread", $"The guests of {one.Name} are not known, so none of them was selected.")),
        ];
    }

    /// <summary>
    /// Gives each target its last moment to begin, and skips those that would not be over by the window's end or by a freeze.
    /// </summary>
    public static RunTarget Fit(RunTarget target, Period window, IReadOnlyList<Frost> frosts, DateTimeOffset now)
    {
        var frost = frosts.FirstOrDefault(one => one.Covers(target));
        var startBy = (frost?.From ?? window.End).AddSeconds(-Math.Max(1, target.Takes.LongSeconds));
        var minutes = Math.Ceiling(target.Takes.LongSeconds / 60d);
        return now <= startBy
            ? target with { StartBy = startBy }
            : target.Skip(frost?.Reason ?? new(JobCode.TooLate, $"The work may take {minutes} min, more than the window has left."));
    }

    // Without what an update itself changes: Rocky 9.4 is Rocky 9, Alpine 3.21.2 is 3.21, and a rolling release's date is nothing.
    private static string SystemOf(PatchRoute? route)
    {
        var release = (route?.OsVersion?.Split('.') ?? []).TakeWhile(part => part.Length <= 4);
        return $"{route?.OsId} {string.Join('.', release.Take(route?.Family is PlatformFamily.Rhel ? 1 : 2))}";
    }

    private static bool IsMeant(ScheduleAction action, FleetMember one) => action switch
    {
        ScheduleAction.PatchGuests => one.Target is { Guest: not null } or { Machine.Vm: not null },
        ScheduleAction.PatchMachines => one.Target.Machine is { Vm: null },
        ScheduleAction.Reboot => (one.Rows[0].RebootRequired ?? one.Target.Machine?.Node.Patches?.RebootRequired) is true,
        ScheduleAction.Campaign => one.Target.IsHost,
        _ => true,
    };

    private static Refusal? Unfit(Schedule schedule, Target target) => target switch
    {
        { IsHost: true } when schedule.Action is ScheduleAction.Reboot => new("is-host", "Hosts are restarted by a rolling update."),
        _ when !Succession.IsReporting(target.Node) => new("agent-offline", $"The agent of {target.Node.Name} does not report."),
        { Guest: { Type: GuestType.Lxc, Status: GuestStatus.Stopped } } when schedule.Patch.StartStopped => null,
        { Guest: { Status: GuestStatus.Stopped or GuestStatus.Paused } guest } => new("not-running", $"{guest.Name} is not running."),
        _ => null,
    };
}
