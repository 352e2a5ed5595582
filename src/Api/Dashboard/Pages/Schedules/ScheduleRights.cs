using NannyOrleans.Contracts.Schedules;
using NannyOrleans.Domain.Access;
using NannyOrleans.Protocol.Ids;

namespace NannyOrleans.Api.Dashboard.Pages.Schedules;

/// <summary>Which buttons of a schedule a person is shown. The API decides.</summary>
internal static class ScheduleRights
{
    public static bool May(this ScheduleView schedule, Permissions power, Rights rights) =>
        !schedule.Partial && rights.OnAll([.. schedule.Spec.Clusters!.Select(id => ClusterId.Parse(id!))]).HasFlag(power);
}
