using Ical.Net.CalendarComponents;
using Ical.Net.Serialization;
using NannyOrleans.Api.Schedules;
using NannyOrleans.Domain.Schedules;
using NannyOrleans.Protocol.Ids;
using NannyOrleans.Protocol.Jobs;

namespace NannyOrleans.Api.Tests.Schedules;

public sealed class CalendarFeedTests
{
    private static readonly DateTimeOffset Now = new(2027, 2, 2, 12, 0, 0, TimeSpan.Zero);

    [Theory]
    [InlineData("night")]
    [InlineData("Größe; a, b \\ c\nUID:1 and so many more words that the line must be folded, and then even once more at an ö")]
    public void The_feed_is_what_the_library_writes(string name)
    {
        var schedule = new Schedule
        {
            Id = JobId.Parse("01M83HW1FS84TGPXTCYJ45S8G9"),
            Name = name,
            Action = ScheduleAction.PatchGuests,
            Patch = new(PatchMode.Apply, [], "admin"),
            When = "daily 12:00",
            TimeZone = "UTC",
            Length = TimeSpan.FromHours(4),
            OwnerId = "1",
            ChangedAt = Now,
        };
        var working = new ComingRun(name, schedule.Action, Now.AddDays(1), Now.AddDays(1.5)) { Targets = 100_000, Minutes = 1_000_000 };
        ComingRun[] runs = [working, new(name, schedule.Action, Now.AddDays(2), Now.AddDays(2.5)) { Skipped = 3 }];
        var calendar = new Ical.Net.Calendar();
        calendar.AddProperty("X-WR-CALNAME", "NannyOrleans");
        foreach (var run in runs)
        {
            calendar.Events.Add(new CalendarEvent
            {
                Uid = $"{schedule.Id}-{run.Start.ToUnixTimeSeconds()}",
                Summary = $"NannyOrleans: {name}",
                Description = $"Machines: {run.Targets}. Skipped: {run.Skipped}. About {run.Minutes} min.",
                Status = run.Targets is 0 ? "CANCELLED" : "CONFIRMED",
                Start = new(run.Start.UtcDateTime),
                End = new(run.End.UtcDateTime),
                DtStamp = new(Now.UtcDateTime),
            });
        }

        var feed = string.Concat(CalendarFeed.Of(runs, new() { Schedules = [schedule] }, Now));

        Assert.Equal(new CalendarSerializer().SerializeToString(calendar), feed);
    }
}
