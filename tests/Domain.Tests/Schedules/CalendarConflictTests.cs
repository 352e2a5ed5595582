using NannyOrleans.Domain.Access;
using NannyOrleans.Domain.Groups;
using NannyOrleans.Domain.Schedules;
using NannyOrleans.Protocol.Ids;

namespace NannyOrleans.Domain.Tests.Schedules;

public sealed class CalendarConflictTests
{
    [Theory]
    [InlineData("daily 08:00", "web", false)] // it ends as the other begins
    [InlineData("daily 08:01", "web", true)]
    [InlineData("daily 15:59", "web", true)]
    [InlineData("daily 16:00", "web", false)]
    [InlineData("daily 12:00", "db", false)]
    public void Two_windows_conflict_while_they_overlap_and_share_a_machine(string when, string guest, bool conflicts)
    {
        Preview[] both = [Of("noon", "daily 12:00", "web"), Of("other", when, guest)];

        var runs = Preview.Until(both, Some.Noon.AddDays(5)).Where(run => run.Schedule is "noon").ToArray();

        Assert.Equal(4, runs.Length);
        Assert.All(runs, run => Assert.Equal(conflicts ? ["Two schedules want web: noon and other."] : [], run.Conflicts));
    }

    [Long]
    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void Ten_times_the_hourly_schedules_take_about_ten_times_as_long(bool shareOneGuest)
    {
        var ratio = Cost.Ratio(() => MakeCalendars(schedulesInEach: 200), baseline: () => MakeCalendars(schedulesInEach: 20));

        // One large calendar against ten small ones. Comparing each schedule with each other would give 10.
        Assert.InRange(ratio, 0, 4);

        void MakeCalendars(int schedulesInEach)
        {
            var all = Enumerable.Range(0, 200).Select(number => Of($"s{number}", "0 * * * *", shareOneGuest ? "web" : $"g{number}"));
            foreach (var schedules in all.Chunk(schedulesInEach))
            {
                Assert.Equal(schedulesInEach * 719, Preview.Until(schedules, Some.Noon.AddDays(30)).ToArray().Length);
            }
        }
    }

    private static Preview Of(string name, string when, string guest)
    {
        var schedule = Scheduled.Daily with { Name = name, When = when };
        var context = new ScheduleContext(new() { Schedules = [schedule] }, schedule, new([new(Role.Administrator)]), Some.Noon);
        var target = new RunTarget(guest, guest, new(ClusterId.Parse("c0123456789abcdef"), NodeName.Parse("pve1")));
        return new(context, [target], new GroupRules([]), perHost: 4);
    }
}
