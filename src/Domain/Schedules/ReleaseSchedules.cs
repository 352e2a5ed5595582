using NannyOrleans.Protocol.Jobs;

namespace NannyOrleans.Domain.Schedules;

/// <summary>The rules of schedules with release upgrades or rehearsals. Each upgrade needs a person's word.</summary>
internal static class ReleaseSchedules
{
    /// <summary>Lists the fields that a schedule may not have for that reason, each with its cure.</summary>
    public static IEnumerable<(string Field, string Cure)> Faults(Schedule schedule)
    {
        if (schedule.Patch.Rehearse)
        {
            yield return ("options.rehearse", "A schedule does not rehearse. For a rehearsal at a later time, use start_at.");
        }

        if (schedule.Patch.Source is not SourceName.Release)
        {
            yield break;
        }

        if (schedule.Action is not ScheduleAction.PatchGuests || schedule.Patch.Mode is not PatchMode.Apply)
        {
            yield return ("options.source", "The source release is for the action patch-guests.");
            yield break;
        }

        if (OneTime.Parse(schedule.When) is null && schedule.ApprovalLead is null)
        {
            yield return (
                "approval_hours",
                "This schedule would upgrade from one release to the next, and each new container too, without a person. "
                + "Set approval_hours, or give it one window.");
        }

        if (schedule.Follows is not null)
        {
            yield return ("follows", "The upgrade of one container tests nothing for another. Remove this field, and rehearse instead.");
        }

        if (schedule.CancelsAtEnd)
        {
            yield return ("at_end", "A release upgrade that is cancelled leaves its container between two releases. Use finish.");
        }
    }
}
