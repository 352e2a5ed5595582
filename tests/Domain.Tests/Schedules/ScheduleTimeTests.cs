using NannyOrleans.Domain.Schedules;

namespace NannyOrleans.Domain.Tests.Schedules;

public sealed class ScheduleTimeTests
{
    [Theory]
    [InlineData("daily at 01:00", "every Sunday at 03:00", false)] // they only overlap when summer time begins
    [InlineData("daily at 01:01", "every Sunday at 03:00", true)]
    [InlineData("every Saturday at 23:00", "last Sunday at 00:30", true)]
    [InlineData("first Saturday at 23:00", "second Sunday at 00:30", true)] // in a month that begins on a Sunday
    [InlineData("first Saturday at 23:00", "third Sunday at 00:30", false)]
    [InlineData("daily at 01:00", "times of a later release", false)]
    public void Windows_overlap_by_the_times_on_the_clock(string one, string other, bool overlaps)
    {
        var found = WindowOverlaps.FindFirst(Create(one), Create(other), new(2027, 1, 5, 12, 0, 0, TimeSpan.Zero));

        Assert.Equal(overlaps, found is not null);
    }

    [Theory]
    [InlineData("UTC", "Europe/Berlin", "Europe/Berlin")]
    [InlineData("UTC", "Asia/Tokyo", "UTC")]
    [InlineData("America/New_York", "Europe/Berlin", "America/New_York")]
    public void Notifications_use_the_zone_of_all_schedules_unless_the_server_has_its_own(string ofServer, string ofSecond, string chosen)
    {
        var book = new ScheduleBook { Schedules = [Create("daily at 01:00"), Create("daily at 05:00") with { TimeZone = ofSecond }] };

        Assert.Equal(chosen, book.ChooseZone(TimeZoneInfo.FindSystemTimeZoneById(ofServer)).Id);
    }

    private static Schedule Create(string when) =>
        new() { Action = ScheduleAction.PatchGuests, When = when, TimeZone = "Europe/Berlin", Length = TimeSpan.FromHours(2) };
}
