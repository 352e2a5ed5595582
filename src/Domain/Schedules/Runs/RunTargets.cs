using NannyOrleans.Domain.Agents;
using NannyOrleans.Domain.Clusters;
using NannyOrleans.Domain.Groups;
using NannyOrleans.Domain.Guests;
using NannyOrleans.Domain.Nodes;
using NannyOrleans.Domain.Operations;
using NannyOrleans.Domain.Protections;
using NannyOrleans.Domain.Sources;
using NannyOrleans.Domain.Targets;
using NannyOrleans.Protocol.Ids;
using NannyOrleans.Protocol.Inventories;
using NannyOrleans.Protocol.Jobs;

namespace NannyOrleans.Domain.Schedules;

/// <summary>Selects the machines of a schedule from the fleet as it is now.</summary>
public static class RunTargets
{
    /// <summary>The code with which a schedule of restarts skips a Proxmox VE host.</summary>
    public const string IsHost = "is-host";

    /// <summary>The code with which a host is listed in place of its guests, while those are not known.</summary>
    public const string NodeUnread = "node-unread";

    /// <summary>Lists the targets of a schedule with one source.</summary>
    public static RunTarget[] Of(Schedule schedule, IUpdateSource source, IReadOnlyList<FleetMember> fleet, Durations durations) =>
        Of(schedule, [source], fleet, durations);

    /// <summary>
    /// Lists a schedule's targets: each machine once for each source that it has. One that can't be worked on is skipped, with the reason.
    /// </summary>
    public static RunTarget[] Of(
        Schedule schedule, IReadOnlyList<IUpdateSource> sources, IReadOnlyList<FleetMember> fleet, Durations durations)
    {
        var filter = FilterOf(schedule);
        var groupsByCluster = GroupsByCluster(fleet);
        var isExploitedOnly = schedule.IsExploitedOnly;
        var targets = new List<RunTarget>();
        var unreadHosts = new List<RunTarget>();
        foreach (var member in fleet.Where(member => member.IsIn(schedule.Clusters)))
        {
            if (IsMeant(schedule, member) && IsChosen(schedule, filter, member) && IsAllowed(schedule, member))
            {
                var groups = schedule.Action is ScheduleAction.Campaign ? groupsByCluster[member.Home] : member.Groups;
                var present = sources.Where(source => source.IsOn(member.Target));
                var tasks = present.Select(source => TargetOf(schedule, source, member, durations) with { Groups = groups });
                targets.AddRange(isExploitedOnly ? WithFixes(tasks, schedule, member) : tasks);
            }

            if (schedule.Action is ScheduleAction.PatchGuests && member.Target is { IsHost: true, Node.Guests: null })
            {
                var unread = new Refusal(NodeUnread, $"The guests of {member.Name} are not known, so none of them was selected.");
                unreadHosts.Add(new RunTarget(member.Target.Id, member.Name, new(member.Home, member.Target.Node.Name)).Skip(unread));
            }
        }

        return [.. targets, .. unreadHosts];
    }

    /// <summary>Lists the guests that a nightly run leaves out, except ignored ones, as skipped targets with the reason.</summary>
    public static IEnumerable<RunTarget> ListLeftOut(Schedule schedule, IReadOnlyList<FleetMember> fleet)
    {
        var filter = FilterOf(schedule);
        foreach (var member in fleet.Where(member => member.IsIn(schedule.Clusters) && member.Target.Policy is not UpdatePolicy.Ignored))
        {
            if (NightlyRuns.ExplainLeftOut(schedule, member) is { } reason
                && IsMeant(schedule, member) && IsChosen(schedule, filter, member))
            {
                var machine = member.Target;
                var target = new RunTarget(machine.Id, member.Name, new(machine.Cluster, machine.Node.Name))
                {
                    Vmid = machine.Guest?.Vmid,
                    Around = machine.Machine?.Vm?.Cluster,
                    Groups = member.Groups,
                };
                yield return target.Skip(reason);
            }
        }
    }

    /// <summary>
    /// Gives each target its last moment to begin, and skips those that would not be over by the window's end or by a freeze.
    /// </summary>
    public static RunTarget Fit(RunTarget target, Period window, IReadOnlyList<ActiveFreeze> freezes, DateTimeOffset now)
    {
        var active = freezes.FirstOrDefault(freeze => freeze.Covers(target));
        var end = active?.From ?? window.End;
        var startBy = end.AddSeconds(-Math.Max(1, target.Takes.LongSeconds));
        if (now <= startBy)
        {
            return target with { StartBy = startBy };
        }

        var minutes = Math.Ceiling(target.Takes.LongSeconds / 60d);
        return target.Skip(active?.Reason ?? new(JobCode.TooLate, $"It may take {minutes} min. Less time is left in the window."));
    }

    /// <summary>Lists the machines that a schedule may change, also those that need nothing now.</summary>
    internal static IEnumerable<FleetMember> Chosen(Schedule schedule, IEnumerable<FleetMember> fleet)
    {
        var filter = FilterOf(schedule);
        return fleet
            .Where(member => member.IsIn(schedule.Clusters) && CanBeMeant(schedule.Action, member) && IsChosen(schedule, filter, member))
            .Where(member => !member.Target.Node.WatchesOnly && member.Target.Policy is UpdatePolicy.Automatic)
            .Where(member => schedule.Campaign?.Nodes?.Contains(member.Target.Node.Name) is not false);
    }

    // These are not even listed as skipped, because the same lines in every run would hide the skips that matter.
    private static bool IsAllowed(Schedule schedule, FleetMember member)
    {
        var changes = schedule.Action is not ScheduleAction.Check;
        return member.Target.Policy.Refuse(member.Name, changes, isUnattended: true) is null
            && NightlyRuns.ExplainLeftOut(schedule, member) is null;
    }

    private static bool IsChosen(Schedule schedule, Func<AgentRow, bool>? filter, FleetMember member) =>
        (filter is null || member.Rows.Any(filter)) && (schedule.Groups is [] || schedule.Groups.Any(member.Groups.Contains));

    // A cluster's rolling update is refused when none of its hosts is among the schedule's own.
    private static IEnumerable<RunTarget> WithFixes(IEnumerable<RunTarget> tasks, Schedule schedule, FleetMember member) => tasks
        .Where(task => schedule.Campaign?.Nodes?.Contains(task.Via.Node) is not false)
        .Select(task => ExploitedFixes.Choose(task, schedule, member));

    // Null for a schedule without one. One that does not parse selects nothing.
    internal static Func<AgentRow, bool>? FilterOf(Schedule schedule)
    {
        if (schedule.Filter is null)
        {
            return null;
        }

        return AgentFilter.ParseStored(schedule.Filter).Test ?? (_ => false);
    }

    // A rolling update takes down all guests of its cluster, so the groups of all of them count.
    private static Dictionary<ClusterId, string[]> GroupsByCluster(IReadOnlyList<FleetMember> fleet) => fleet
        .GroupBy(member => member.Home)
        .ToDictionary(members => members.Key, members => members.SelectMany(member => member.Groups).Distinct().ToArray());

    private static RunTarget TargetOf(Schedule schedule, IUpdateSource source, FleetMember member, Durations durations)
    {
        var machine = member.Target;
        var via = new NodeKey(machine.Cluster, machine.Node.Name);
        var route = PatchRoutes.Of(machine);
        var durationKey = schedule.Action is ScheduleAction.Campaign ? via.ToString() : Durations.KeyOf(machine.Id, source.Name);
        var target = new RunTarget(machine.Id, member.Name, via)
        {
            Source = schedule.Patch.SourceNames() is [SourceName.Packages] ? null : source.Name,
            Vmid = machine.Guest?.Vmid,
            Around = machine.Machine?.Vm?.Cluster,
            Takes = schedule.InstallsDebianFixes ? Durations.OfDebianFixes : durations.For(durationKey),
        };
        if (!route.IsRefused)
        {
            target = target with { System = source.SystemOf(route.Value), CanPin = source.CanPin(route.Value) };
        }

        // A machine whose system is not known can still be restarted.
        var cannotPatch = schedule.Action is ScheduleAction.Reboot ? null : route.Refusal;
        if (schedule.RebootsOldCode)
        {
            cannotPatch = OldCodeReboots.Refused(member);
        }

        if (schedule.Action is not ScheduleAction.Reboot && machine.Guest is { } guest)
        {
            cannotPatch ??= GuestAgents.LeftOutOfRun(guest, changes: schedule.Action is not ScheduleAction.Check);
        }

        var isUnhealthy = schedule.Action is ScheduleAction.Check ? null : FollowUpProbes.WatchOf(machine)?.LeftAlone(member.Name);
        var watchOnly = schedule.Action is ScheduleAction.Check ? null : machine.WatchOnly;
        var refusal = watchOnly ?? NotAllowed(schedule, source, member) ?? isUnhealthy ?? Unfit(schedule, machine) ?? cannotPatch;
        return target.Skip(refusal ?? NightlyRuns.RefuseOldAgent(schedule, member) ?? NightlyNodeRuns.RefuseOldAgent(schedule, member));
    }

    // Its installation would be refused in every run.
    private static Refusal? NotAllowed(Schedule schedule, IUpdateSource source, FleetMember member)
    {
        if (!source.Kind.NeedsCommands || schedule.Patch.Mode is not PatchMode.Apply)
        {
            return null;
        }

        if (member.Target.Access is not { AllowsCommands: true })
        {
            return new(
                JobCode.CommandsNotAllowed,
                $"Commands are not allowed in {member.Name}, so its applications are left out. "
                + "An administrator can allow them in the guest settings: allow_commands.");
        }

        var node = member.Target.Node;
        if (node.Means is { RunsUpdateCommands: false })
        {
            return new(
                JobCode.CommandsNotAllowed,
                $"The agent of {node.Name} does not allow commands, so the applications of {member.Name} are left out. "
                + "Set update_commands: true in its configuration.");
        }

        return null;
    }

    /// <summary>True for a machine of the kind that an action is for, also while it needs no restart.</summary>
    internal static bool CanBeMeant(ScheduleAction action, FleetMember member) =>
        action is ScheduleAction.Reboot ? !member.Target.IsHost : IsMeant(action, member);

    private static bool IsMeant(Schedule schedule, FleetMember member)
    {
        if (schedule.RebootsOldCode)
        {
            return !member.Target.IsHost && member.Rows[0].Facets?.Restart.NeedsWork is true;
        }

        return IsMeant(schedule.Action, member);
    }

    private static bool IsMeant(ScheduleAction action, FleetMember member) => action switch
    {
        not ScheduleAction.Reboot when member.Target.Guest is { IsImage: true } => false,
        ScheduleAction.PatchGuests => member.Target is { Guest: not null } or { Machine.Vm: not null },
        ScheduleAction.PatchMachines => member.Target.Machine is { Vm: null },
        ScheduleAction.Reboot => (member.Rows[0].RebootRequired ?? member.Target.Machine?.Node.Patches?.RebootRequired) is true,
        ScheduleAction.Campaign => member.Target.IsHost,
        _ => true,
    };

    private static Refusal? Unfit(Schedule schedule, Target target) => target switch
    {
        { IsHost: true } when schedule.Action is ScheduleAction.Reboot => new(IsHost, "Nodes are rebooted by a rolling update."),
        _ when !target.Node.IsReporting => new("agent-offline", $"The agent of {target.Node.Name} does not report."),
        { Guest: { Type: GuestType.Lxc, Status: GuestStatus.Stopped } } when schedule.Patch.StartStopped && !target.Node.WatchesOnly =>
            null,
        { Guest: { Status: GuestStatus.Stopped or GuestStatus.Paused } guest } => new("not-running", $"{guest.Name} is not running."),
        _ => null,
    };
}
