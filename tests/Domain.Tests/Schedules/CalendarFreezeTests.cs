using System.Text.Json;
using NannyOrleans.Domain.Access;
using NannyOrleans.Domain.Groups;
using NannyOrleans.Domain.Schedules;
using NannyOrleans.Protocol.Ids;

namespace NannyOrleans.Domain.Tests.Schedules;

/// <summary>The calendar goes through the freezes once, and sums up like windows once.</summary>
public sealed class CalendarFreezeTests
{
    private static readonly ClusterId[] Clusters = [ClusterId.Parse("c0123456789abcdef"), ClusterId.Parse("c0000000000000001")];

    [Fact]
    public void Each_window_of_the_calendar_is_as_if_it_were_asked_for_alone()
    {
        var seen = new HashSet<string>();
        for (var seed = 0; seed < 40; seed++)
        {
            var random = new Random(seed);
            var book = new ScheduleBook { Freezes = [.. Enumerable.Range(0, random.Next(6)).Select(number => Any(random, number))] };
            var length = TimeSpan.FromMinutes(random.Next(10, 200));

            foreach (var run in Preview.Until([Hourly(book, length)], Some.Noon.AddDays(2)))
            {
                var alone = Hourly(book, length).Of(new(run.Start, run.End));
                Assert.Equal(JsonSerializer.Serialize(alone), JsonSerializer.Serialize(run));
                seen.Add($"{run.Targets} {run.Freeze is not null} {run.Freeze?.Until is not null}");
            }
        }

        // Free, partly frozen, frozen, and frozen by a calendar that is not known.
        Assert.Superset(new HashSet<string> { "2 False False", "1 True True", "0 True True", "0 True False" }, seen);
    }

    [Long]
    [Fact]
    public void A_hundred_times_the_frozen_periods_take_about_as_long()
    {
        Assert.InRange(Cost.Ratio(() => MakeCalendarWithPeriods(20_000), baseline: () => MakeCalendarWithPeriods(200)), 0, 5);

        static void MakeCalendarWithPeriods(int count)
        {
            var step = TimeSpan.FromDays(30) / count;
            var periods = Enumerable.Range(0, count)
                .Select(number => new Period(Some.Noon + (number * step), Some.Noon + ((number + 1) * step)));
            var book = new ScheduleBook { Freezes = [new("many", [.. periods])] };
            Preview[] all = [.. Enumerable.Range(0, 100).Select(_ => Hourly(book, TimeSpan.FromMinutes(30)))];
            Assert.Equal(100 * 719, Preview.Until(all, Some.Noon.AddDays(30)).Count(run => run.Freeze is not null));
        }
    }

    private static Freeze Any(Random random, int number)
    {
        var starts = Enumerable.Range(0, random.Next(1, 15)).Select(_ => Some.Noon.AddMinutes(10 * random.Next(-10, 300))).Order();
        return new($"f{number}", [.. starts.Select(start => new Period(start, start.AddMinutes(10 * random.Next(1, 30))))])
        {
            Clusters = random.Next(2) is 0 ? [] : [Clusters[random.Next(2)]],
            Schedules = random.Next(8) is 0 ? ["other"] : [],
            KnownUntil = random.Next(4) is 0 ? Some.Noon.AddHours(random.Next(48)) : null,
            ReadAt = random.Next(12) is 0 ? Some.Noon.AddDays(-4) : null,
        };
    }

    private static Preview Hourly(ScheduleBook book, TimeSpan length)
    {
        var schedule = Scheduled.Daily with { When = "0 * * * *", Length = length };
        var context = new ScheduleContext(book, schedule, new([new(Role.Administrator)]), Some.Noon);
        var targets = Clusters.Select(cluster => new RunTarget($"{cluster}-web", $"web {cluster}", new(cluster, NodeName.Parse("pve1"))));
        return new(context, [.. targets], new GroupRules([]), perHost: 4);
    }
}
