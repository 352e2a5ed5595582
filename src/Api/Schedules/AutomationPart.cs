using NannyOrleans.Contracts.Schedules;
using NannyOrleans.Domain.Schedules;
using NannyOrleans.Domain.Settings;

namespace NannyOrleans.Api.Schedules;

/// <summary>One schedule of the recommended setup, as a checkbox of the Automation form.</summary>
/// <param name="Name">The schedule's name.</param>
/// <param name="Title">Its work, in the words of the form.</param>
/// <param name="Field">The field that turns it on.</param>
/// <param name="TimeField">The field that moves it.</param>
/// <param name="Read">Reads <paramref name="Field"/>.</param>
/// <param name="Describes">True when the checkbox's label is true of a stored schedule and its time.</param>
internal sealed record AutomationPart(
    string Name, string Title, string Field, string TimeField, Func<AutomationSpec, bool?> Read,
    Func<Schedule, WhenChoice, bool> Describes)
{
    public static readonly AutomationPart Weekly = new(
        Setup.Guests, "the weekly update", "weekly_updates", "weekly_when", spec => spec.WeeklyUpdates,
        (schedule, when) => when.Every is "week" && schedule.Action is ScheduleAction.PatchGuests && schedule.InstallsAll(false));

    public static readonly AutomationPart Nightly = new(
        Coverage.NightlyName, "the guests' security updates", "nightly_security", "nightly_when", spec => spec.NightlySecurity,
        (schedule, when) => when.Every is "day" && schedule.Action is ScheduleAction.PatchGuests && schedule.Patch.SecurityOnly
            && schedule.InstallsAll(isForSecurity: true))
    {
        Offer = OfferNames.Nightly,
    };

    public static readonly AutomationPart Reboots = new(
        Coverage.RebootsName, "the guests' reboots", "reboot_guests", "weekly_when", spec => spec.RebootGuests,
        (schedule, when) => when.Every is "week" && schedule.RebootsOldCode)
    {
        Offer = OfferNames.GuestReboots,
    };

    public static readonly AutomationPart Nodes = new(
        Setup.Nodes, "the node update", "node_updates", "node_when", spec => spec.NodeUpdates,
        (schedule, when) => when.Every is not "day" && schedule.Action is ScheduleAction.Campaign && schedule.InstallsAll(false));

    public static readonly AutomationPart NodeSecurity = new(
        NightlyNodeRuns.Name, "the nodes' security fixes", "node_security", "nightly_when", spec => spec.NodeSecurity,
        (schedule, when) => when.Every is "day" && schedule.InstallsDebianFixes)
    {
        Offer = OfferNames.NodeSecurity,
    };

    public static readonly IReadOnlyList<AutomationPart> All = [Weekly, Nightly, Reboots, Nodes, NodeSecurity];

    /// <summary>The offer that creates the same schedule; null for none.</summary>
    public string? Offer { get; private init; }
}
