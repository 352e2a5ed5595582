using NannyOrleans.Domain.Groups;
using NannyOrleans.Domain.Guests;
using NannyOrleans.Domain.Operations;
using NannyOrleans.Domain.UpdateSourceKinds;

namespace NannyOrleans.Domain.Schedules;

/// <summary>What checks have found on machines beside packages: projects with images, and helper scripts.</summary>
public static class FoundSources
{
    /// <summary>The sources that people are told of when they are found.</summary>
    public static IEnumerable<UpdateSourceKind> Kinds => UpdateSourceList.FoundByCheck.Where(kind => kind.FoundNoun is not null);

    /// <summary>Counts a source's projects or helper scripts on one machine. An engine without a project counts as nothing.</summary>
    public static int Count(FleetMember member, UpdateSourceKind kind)
    {
        var target = member.Target;
        var updates = target.Guest?.Updates ?? target.Node.Updates;
        if (target.IsHost || !MachineSources.IsSeen(updates, kind.Name) || MachineSources.IsSwitchedOff(target.Access, kind.Name))
        {
            return 0;
        }

        // A guest has one helper script at most.
        if (kind.NeedsCommands)
        {
            return 1;
        }

        return (updates.Of(kind.Name)?.Applications ?? []).DistinctBy(item => item.Name.Split('/')[0]).Count();
    }

    /// <summary>Names the sources of a schedule's machines that it does not update. Empty unless it installs packages.</summary>
    public static string[] LeftOutBy(Schedule schedule, IEnumerable<FleetMember> fleet)
    {
        var own = schedule.Patch.SourceNames();
        if (schedule.Action is not (ScheduleAction.PatchGuests or ScheduleAction.PatchMachines) || !own.Contains(SourceName.Packages))
        {
            return [];
        }

        var machines = RunTargets.Chosen(schedule, fleet).ToArray();
        var found = Kinds.Where(kind => machines.Any(member => Count(member, kind) > 0));
        return [.. found.Select(kind => kind.Name).Except(own)];
    }
}
