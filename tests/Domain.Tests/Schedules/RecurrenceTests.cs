using NannyOrleans.Domain.Schedules;

namespace NannyOrleans.Domain.Tests.Schedules;

public sealed class RecurrenceTests
{
    [Theory] // From Monday, 23 November 2026.
    [InlineData("every Sunday at 02:00", "11-29 02:00, 12-06 02:00")]
    [InlineData(" Sundays  2am ", "11-29 02:00, 12-06 02:00")]
    [InlineData("Tue, Thu 10:30 pm", "11-24 22:30, 11-26 22:30")]
    [InlineData("daily at 3", "11-24 03:00, 11-25 03:00")]
    [InlineData("the first Saturday of a month at 03:00", "12-05 03:00, 01-02 03:00")]
    [InlineData("the second Tuesday plus three days at 22:00", "12-11 22:00, 01-15 22:00")]
    [InlineData("last Monday +2 days 0:00", "12-02 00:00, 12-30 00:00")]
    [InlineData("0 2 * * THU", "11-26 02:00, 12-03 02:00")]
    [InlineData("@hourly", "11-23 13:00, 11-23 14:00")]
    public void Times_are_read_as_people_write_them(string text, string times) => Assert.Equal(
        times, string.Join(", ", Recurrence.Parse(text, TimeZoneInfo.Utc)!.After(Some.Noon).Take(2).Select(at => $"{at:MM-dd HH:mm}")));

    [Theory]
    [InlineData(" ")]
    [InlineData("Sunday")]
    [InlineData("Sunday 24:00")]
    [InlineData("fifth Sunday 2:00")]
    [InlineData("every second Sunday at 2")] // every other one, or the month's second?
    [InlineData("@every_second")]
    [InlineData("H 2 * * *")]
    public void Other_texts_are_refused(string text) => Assert.Null(Recurrence.Parse(text, TimeZoneInfo.Utc));

    [Theory]
    [InlineData("Europe/Berlin")]
    [InlineData("America/New_York")]
    [InlineData("Australia/Lord_Howe")]
    public void Each_time_of_the_night_is_due_once_a_day_through_both_clock_changes(string name)
    {
        var (zone, first) = (TimeZoneInfo.FindSystemTimeZoneById(name), new DateTime(2027, 1, 1));
        for (var time = first; time.Hour < 4; time = time.AddMinutes(15))
        {
            var due = Recurrence.Parse($"daily {time:HH:mm}", zone)!.After(TimeZoneInfo.ConvertTimeToUtc(first, zone).AddSeconds(-1));
            var wanted = Enumerable.Range(0, 365).Select(day => time.AddDays(day))
                .Select(local =>
                    Enumerable.Range(0, 61).Select(minutes => local.AddMinutes(minutes)).First(one => !zone.IsInvalidTime(one)));
            Assert.Equal(wanted, due.Take(365).Select(at => TimeZoneInfo.ConvertTime(at, zone).DateTime));
        }
    }
}
