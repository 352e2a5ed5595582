using NannyOrleans.Domain.Groups;
using NannyOrleans.Domain.Operations;
using NannyOrleans.Domain.Protections;
using NannyOrleans.Protocol.Jobs;
using NannyOrleans.Protocol.Protections;

namespace NannyOrleans.Domain.Schedules;

/// <summary>The rules of schedules with release upgrades or rehearsals. Each upgrade needs a person's word.</summary>
internal static class ReleaseSchedules
{
    /// <summary>The protection that a schedule asks for on one machine. Of a release upgrade, the one that is forced.</summary>
    public static Protection? ProtectionOf(Schedule schedule, FleetMember member, IReadOnlyDictionary<string, Protection> scopes)
    {
        if (!schedule.Patch.Work.IsOfRelease() || member.Guest is not { } guest)
        {
            return schedule.Patch.Protection;
        }

        return ProtectionScopes.OfReleaseUpgrade(schedule.Patch.Protection, ProtectionScopes.Of(scopes, guest.Id, member.Groups));
    }

    /// <summary>Lists the fields that a schedule may not have for that reason, each with its cure.</summary>
    public static IEnumerable<(string Field, string Cure)> Faults(Schedule schedule)
    {
        if (schedule.Patch.Work.IsRehearsal())
        {
            yield return ("options.rehearse", "A schedule does not rehearse. For a rehearsal at a later time, use start_at.");
        }

        if (!schedule.Patch.Work.IsOfRelease())
        {
            yield break;
        }

        if (schedule.Action is not ScheduleAction.PatchGuests || schedule.Patch.Mode is not PatchMode.Apply)
        {
            yield return ("options.source", "The source release is for the action patch-guests.");
            yield break;
        }

        // Also with one window: its containers, and the release that each has, are only read when that opens.
        if (schedule.ApprovalLead is null)
        {
            yield return (
                "approval_hours",
                "This schedule would upgrade from one release to the next, and each new container too, without asking you. "
                + "Set approval_hours. For one upgrade at a later time, you can also use start_at.");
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
