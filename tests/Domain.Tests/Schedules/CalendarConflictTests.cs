using System.Diagnostics;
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
        var few = Fastest(20);
        var many = Fastest(200);
        TestContext.Current.TestOutputHelper!.WriteLine($"20: {few.TotalMilliseconds:F0} ms, 200: {many.TotalMilliseconds:F0} ms");

        Assert.InRange(many / few, 0, 40);

        TimeSpan Fastest(int count) => Enumerable.Range(0, 5).Min(_ => Time(count));

        TimeSpan Time(int count)
        {
            var all = Enumerable.Range(0, count).Select(number => Of($"s{number}", "0 * * * *", shareOneGuest ? "web" : $"g{number}"));
            var watch = Stopwatch.StartNew();
            Assert.Equal(count * 719, Preview.Until([.. all], Some.Noon.AddDays(30)).ToArray().Length);
            return watch.Elapsed;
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
