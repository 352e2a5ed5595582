using NannyOrleans.Domain.Groups;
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

    /// <summary>False for a guest on which the run could only fail or be skipped, every night. The weekly run covers those.</summary>
    internal static bool CanUpdate(Schedule schedule, FleetMember member)
    {
        var row = member.Rows[0];
        var marksNoSecurityUpdates = row.PlatformFamily is "alpine" or "arch" || row is { PendingUpdates: > 0, SecurityUpdates: null };
        var staysStopped = member.Target.Guest?.Status is GuestStatus.Stopped && !schedule.Patch.StartStopped;
        return row.UpdateStatus is not null && !marksNoSecurityUpdates && !staysStopped;
    }

    /// <summary>Refuses a guest whose host would remove the weekly restore point, and make a backup every night.</summary>
    internal static Refusal? RefuseOldAgent(Schedule schedule, FleetMember member)
    {
        if (!schedule.IsNightly || member.Guest?.Node is not { Means.KeepsWeeklyPoints: false } host)
        {
            return null;
        }

        return new(JobCode.UnsupportedJob, $"The agent on {host.Name} is too old for nightly runs. Upgrade it.");
    }
}
