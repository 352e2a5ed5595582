using NannyOrleans.Domain.Groups;
using NannyOrleans.Domain.Guests;
using NannyOrleans.Domain.Targets;
using NannyOrleans.Protocol.Inventories;
using NannyOrleans.Protocol.Jobs;

namespace NannyOrleans.Domain.Schedules;

/// <summary>The rules of a schedule that installs security updates between the weekly runs.</summary>
public static class NightlyRuns
{
    /// <summary>The option of such a schedule, and its key in <see cref="ScheduleBook.Answers"/>.</summary>
    public const string Option = "nightly";

    /// <summary>Its window opens this long before the time of the weekly runs, and ends at that time, so they never overlap.</summary>
    public static readonly TimeSpan Lead = TimeSpan.FromHours(2);

    /// <summary>The code of a guest that a nightly run lists as skipped, but that needs nobody's attention.</summary>
    public const string LeftOut = "not-nightly";

    /// <summary>Says why the run leaves out a guest on which it could only fail or be skipped, every night; null for any other.</summary>
    internal static Refusal? ExplainLeftOut(Schedule schedule, FleetMember member)
    {
        if (!schedule.IsNightly)
        {
            return null;
        }

        var machine = member.Target;
        var row = member.Rows[0];
        if (machine.Policy.Refuse(member.Name, changes: true, isUnattended: true) is { } byPolicy)
        {
            return byPolicy;
        }

        if (machine.Guest?.Status is GuestStatus.Stopped && !schedule.Patch.StartStopped)
        {
            return new(LeftOut, $"{member.Name} is not running.");
        }

        if (row.UpdateStatus is null)
        {
            return new(LeftOut, PatchRoutes.Of(machine).Refusal?.Message ?? $"{member.Name} can't be checked for updates.");
        }

        // Custom scripts and the checks of earlier releases don't say, so there an unknown count has to stand for it.
        var marksNoFixes = (machine.Guest?.Updates ?? machine.Node.Updates).Patches?.MarksNoFixes
            ?? row is { PendingUpdates: > 0, SecurityUpdates: null };
        if (marksNoFixes || row.PlatformFamily is "alpine" or "arch")
        {
            return new(LeftOut, "Its repositories don't tell security updates from others, so it waits for the run with all updates.");
        }

        return null;
    }

    /// <summary>Refuses a guest whose host would remove the weekly snapshot.</summary>
    internal static Refusal? RefuseOldAgent(Schedule schedule, FleetMember member)
    {
        if (!schedule.IsNightly || member.Guest?.Node is not { Means.KeepsWeeklyPoints: false } host)
        {
            return null;
        }

        return new(JobCode.UnsupportedJob, $"The agent on {host.Name} is too old for nightly runs. Upgrade it.");
    }
}
