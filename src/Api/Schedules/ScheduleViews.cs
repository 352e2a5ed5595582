using NannyOrleans.Contracts.Schedules;
using NannyOrleans.Domain;
using NannyOrleans.Domain.Access;
using NannyOrleans.Domain.Schedules;
using NannyOrleans.Grains.Schedules;

namespace NannyOrleans.Api.Schedules;

/// <summary>Makes the answers about schedules.</summary>
internal static class ScheduleViews
{
    public static async Task<ScheduleView> Of(Preview preview, ClusterScope clusterScope, IGrainFactory grains)
    {
        var schedule = preview.Context.Schedule;
        var runs = await grains.SeenRuns(schedule, preview.IsPartial ? clusterScope : ClusterScope.All, count: 2);
        var shown = preview.IsPartial ? ScopedSchedules.Of(schedule, clusterScope) : schedule;
        var (unfrozen, frozen) = preview.FirstUnfrozen(preview.Context.Now);
        var notice = preview.Context.Halt ?? preview.Context.Ring;
        ComingRun? next = null;
        Refusal? calendarNotice = null;
        if (preview.Next is { } window)
        {
            next = preview.Of(window);
            calendarNotice = UnknownCalendar.NoticeFor(preview.Context, preview.TargetsOf(window));
        }

        if (next?.Freeze is { Until: null, SkipsAll: true })
        {
            notice ??= calendarNotice;
        }

        var current = runs.FirstOrDefault(run => run.EndedAt is null);
        var last = runs.FirstOrDefault(run => run.EndedAt is not null);
        return new(schedule.Name, ScheduleSpec.Of(shown), schedule.Patch.RequestedBy, notice, next, current, last)
        {
            Understood = UnderstoodTimes.Of(schedule, preview.Context.Now),
            Unprotected = preview.Gaps,
            WaysBack = preview.WaysBack,
            LeftOut = preview.LeftOut,
            Frozen = frozen,
            CalendarNotice = calendarNotice,
            NextUnfrozen = unfrozen,
            Partial = preview.IsPartial,
            Download = preview.IsPartial ? null : await grains.RunsOf(schedule).Downloaded(),
        };
    }
}
