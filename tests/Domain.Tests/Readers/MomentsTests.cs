using System.Globalization;
using NannyOrleans.Readers;

namespace NannyOrleans.Domain.Tests.Readers;

public sealed class MomentsTests
{
    // A Wednesday, 11:00 in Berlin.
    private static readonly DateTimeOffset Now = new(2027, 1, 20, 10, 0, 0, TimeSpan.Zero);
    private static readonly TimeZoneInfo Berlin = TimeZoneInfo.FindSystemTimeZoneById("Europe/Berlin");

    [Theory]
    [InlineData("2027-02-01", "2027-01-31 23:00:00")]
    [InlineData("2027-2-1 4:00", "2027-02-01 03:00:00")]
    [InlineData(" \"2027\u201102\u201101\u00A004:00\" ", "2027-02-01 03:00:00")]
    [InlineData("2027-02-01T04:00:30.250Z", "2027-02-01 04:00:30")]
    [InlineData("2027-02-01T04:00-05:00", "2027-02-01 09:00:00")]
    [InlineData("2027-02-01 04:00 +0530", "2027-01-31 22:30:00")]
    [InlineData("2027-02-01 04:00 UTC+2", "2027-02-01 02:00:00")]
    [InlineData("2027-07-01 04:00 america/new_york", "2027-07-01 08:00:00")]
    [InlineData("Mon, 01 Feb 2027 04:00:00 GMT", "2027-02-01 04:00:00")]
    [InlineData("February 1st, 2027 at 4:30 PM", "2027-02-01 15:30:00")]
    [InlineData("13.02.2027", "2027-02-12 23:00:00")] // only one order of day and month is possible
    [InlineData("02/13/2027 12am", "2027-02-12 23:00:00")]
    [InlineData("5 Jan", "2028-01-04 23:00:00")]
    [InlineData("29 Feb", "2028-02-28 23:00:00")]
    [InlineData("sun 02:00", "2027-01-24 01:00:00")]
    [InlineData("Wednesday 09:00", "2027-01-27 08:00:00")] // today's has passed
    [InlineData("04:00", "2027-01-21 03:00:00")]
    [InlineData("04:00 2027-02-01", "2027-02-01 03:00:00")]
    [InlineData("4:30 pm on Friday", "2027-01-22 15:30:00")]
    [InlineData("3am tomorrow Asia/Tokyo", "2027-01-20 18:00:00")]
    [InlineData("tomorrow noon", "2027-01-21 11:00:00")]
    [InlineData("2027-02-01 24:00", "2027-02-01 23:00:00")]
    [InlineData("2027-03-28 02:30", "2027-03-28 01:30:00")] // the clock skips it
    [InlineData("Wednesday", "2027-01-19 23:00:00")] // today, not in a week
    [InlineData("20 Jan", "2027-01-19 23:00:00")] // today, not in a year
    [InlineData("Fri 22:00 UTC-6", "2027-01-23 04:00:00")]
    [InlineData("2027-02-01 04:00:00Z", "2027-02-01 04:00:00")]
    [InlineData("2027-02-01T04:00:00.1234567890123456+00:00", "2027-02-01 04:00:00")]
    [InlineData("2027-10-31 02:30", "2027-10-31 01:30:00")] // the clock repeats it
    [InlineData("2027-03-28 01:30 Europe/Dublin", "2027-03-28 01:30:00")]
    [InlineData("2027-10-31 01:30 Europe/Dublin", "2027-10-31 01:30:00")]
    [InlineData("7d", "2027-01-27 10:00:00")]
    [InlineData("in 1 day 2 hours", "2027-01-21 12:00:00")]
    [InlineData("3 months", "2027-04-20 10:00:00")]
    [InlineData("2h ago", "2027-01-20 08:00:00")]
    public void Reads_a_moment_as_people_type_it(string text, string utc) => Assert.Equal(utc, Utc(Moments.Read(text, Berlin, Now)));

    [Theory]
    [InlineData("01.02.2027", "Write 2027-02-01 for 1 February, or 2027-01-02 for 2 January.")]
    [InlineData("1/2/2027 04:00", "can mean two days")]
    [InlineData("1.5", "is not a time")]
    [InlineData("01.02.27", "is not a time")]
    [InlineData("7", "is not a time")]
    [InlineData("1M", "is not a time")]
    [InlineData("next friday", "is not a time")]
    [InlineData("", "is not a time")]
    [InlineData("2027-02-30", "There is no day")]
    [InlineData("9999-12-31 24:00", "There is no day")]
    [InlineData("2027-02-01 25:00", "no possible time of day")]
    [InlineData("2027-02-01 13pm", "no possible time of day")]
    [InlineData("2027-02-01 04:00+15:00", "is not a time")]
    [InlineData("Tue 1 Feb 2027", "is a Monday")]
    [InlineData("Tue 1 Feb", "is a Monday")] // it is a Tuesday a year later
    [InlineData("Friday 22:00-06:00", "is not a time")]
    [InlineData("Friday evening", "is not a time")]
    [InlineData("2027-02-01T04:00:00 01:00", "is not a time")] // a plus that an address has lost
    [InlineData("1798761600", "is not a time")]
    [InlineData("0027-02-01", "There is no day")]
    [InlineData("2027-07-01 04:00 est", "America/New_York")]
    [InlineData("2027-07-01 04:00 EST", "America/New_York")]
    public void Refuses_what_it_would_have_to_guess(string text, string cure) => Assert.Contains(cure, Moments.Read(text, Berlin, Now).Problem);

    [Fact]
    public void A_day_as_an_end_includes_that_day()
    {
        Assert.Equal("2027-02-01 22:59:59", Utc(Moments.ReadEnd("2027-02-01", Berlin, Now)));
        Assert.Equal("2027-02-01 23:00:00", Utc(Moments.ReadPeriodEnd("2027-02-01", Berlin, Now)));
        Assert.Equal("2027-01-20 22:59:59", Utc(Moments.ReadEnd("20 Jan", Berlin, Now)));
        Assert.Equal("2027-02-01 03:00:00", Utc(Moments.ReadEnd("2027-02-01 04:00", Berlin, Now)));
    }

    [Theory]
    [InlineData("7d", "2027-01-13 10:00:00")]
    [InlineData("monday", "2027-01-17 23:00:00")]
    [InlineData("24 Dec", "2026-12-23 23:00:00")]
    [InlineData("18:00", "2027-01-19 17:00:00")]
    public void Looks_back_for_a_moment_of_the_past(string text, string utc) =>
        Assert.Equal(utc, Utc(Reading.Of(Moments.Understand(text, Berlin, Now, MomentRole.Past).Value!.At)));

    [Fact]
    public void Reads_its_own_words_again()
    {
        var words = TimeWords.Moment(Now, Berlin);
        Assert.Equal("Wed 20 Jan 2027, 11:00 (Europe/Berlin)", words);
        Assert.Equal(Now, Moments.Read(words, TimeZoneInfo.Utc, Now).Value);
    }

    [Theory]
    [InlineData("90s", 90)]
    [InlineData("1h30m", 5400)]
    [InlineData("1 hour and 30 minutes", 5400)]
    [InlineData("1,5 H", 5400)]
    [InlineData("01:30:00", 5400)]
    [InlineData("24:00:00", 86_400)]
    [InlineData("1.00:00:00", 86_400)]
    [InlineData("PT1H30M", 5400)]
    [InlineData("2w", 14 * 86_400)]
    public void Reads_a_length(string text, int seconds)
    {
        Assert.Equal(TimeSpan.FromSeconds(seconds), Lengths.Read(text).Value);
        Assert.Equal(TimeSpan.FromSeconds(seconds), Lengths.Read(TimeWords.Length(TimeSpan.FromSeconds(seconds))).Value);
    }

    [Theory]
    [InlineData("30", "has no unit")]
    [InlineData("1:30", "is not a length")]
    [InlineData("1,500s", "is not a length")]
    [InlineData("1h30", "is not a length")]
    [InlineData("-5m", "is not a length")]
    [InlineData("9999999999w", "more than 200 years")]
    public void Refuses_an_unclear_length(string text, string cure) => Assert.Contains(cure, Lengths.Read(text).Problem);

    [Theory]
    [InlineData("america/argentina/ushuaia", "America/Argentina/Ushuaia")] // no other test uses it, so no cache has it
    [InlineData(" America/Los Angeles ", "America/Los_Angeles")]
    [InlineData("utc", "UTC")]
    public void Finds_a_zone_in_any_letter_case(string name, string id) => Assert.Equal(id, Zones.Find(name).Value.Id);

    [Theory]
    [InlineData("EST", "America/New_York")]
    [InlineData("vienna", "Europe/Vienna")]
    [InlineData("Europe", "IANA")]
    [InlineData("localtime", "IANA")]
    [InlineData("UTC+2", "IANA")]
    [InlineData("../../etc/localtime", "IANA")]
    public void Refuses_a_zone_with_the_cure(string name, string cure) => Assert.Contains(cure, Zones.Find(name).Problem);

    [Fact]
    public void A_stored_zone_may_stay_though_a_new_thing_cannot_have_it()
    {
        Assert.Equal("EST", Zones.Find("est", stored: "EST").Value.Id);
        Assert.NotNull(Zones.Find("MST", stored: "EST").Problem);
    }

    [Fact]
    public void Its_words_tell_the_two_hours_of_a_clock_change_apart()
    {
        var first = new DateTimeOffset(2027, 10, 31, 0, 30, 0, TimeSpan.Zero);
        Assert.Equal("Sun 31 Oct 2027, 02:30 (UTC+02:00)", TimeWords.Moment(first, Berlin));
        Assert.All([first, first.AddHours(1)], at => Assert.Equal(at, Moments.Read(TimeWords.Moment(at, Berlin), Berlin, Now).Value));
    }

    [Theory]
    [InlineData("7d")]
    [InlineData("tomorrow")]
    [InlineData("1 Feb")]
    [InlineData("Mon 1 Feb")]
    [InlineData("soon")]
    public void A_text_that_is_kept_needs_a_whole_date(string text) =>
        Assert.Contains("has no whole date", Moments.ReadDate(text, Berlin).Problem);

    [Theory]
    [InlineData("9999-12-31T23:59:59Z", 9999)]
    [InlineData("9999-12-31 24:00 America/New_York", 9999)]
    [InlineData("0001-01-01", 1)]
    public void Programs_may_write_the_ends_of_the_calendar(string text, int year)
    {
        var moment = Moments.Understand(text, Berlin, Now, MomentRole.End).Value;
        Assert.Equal(year, moment.At.Year);
        Assert.Contains($"{year:0000}", moment.InWords());
    }

    [Fact]
    public void A_day_has_no_time()
    {
        Assert.Equal(new DateOnly(2027, 1, 19), Moments.ReadDay("yesterday", Berlin, Now, MomentRole.Past).Value);
        Assert.Equal(new DateOnly(2026, 12, 21), Moments.ReadDay("30d", Berlin, Now, MomentRole.Past).Value);
        Assert.Contains("is not a day", Moments.ReadDay("2027-01-01 04:00", Berlin, Now, MomentRole.Past).Problem);
        Assert.Contains("two days", Moments.ReadDay("01.02.2026", Berlin, Now, MomentRole.Past).Problem);
    }

    [Theory]
    [InlineData("85%", "disk_percent", 85)]
    [InlineData(" 85 % ", "/limits/0/disk_percent", 85)]
    [InlineData("240", "window_minutes", 240)]
    [InlineData("1,5h", "window_minutes", 90)]
    [InlineData("30m", "limits.gate_seconds", 1800)]
    [InlineData("2 weeks", "--days", 14)]
    [InlineData("-1", "tries", -1)] // the range is the server's
    public void Reads_a_number_with_the_unit_of_its_setting(string text, string setting, int number) =>
        Assert.Equal(number, Amounts.Read(text, setting).Value);

    [Theory]
    [InlineData("10 GiB", "disk_percent", "such as 85 or 85%")]
    [InlineData("0.85", "disk_percent", "such as 85 or 85%")]
    [InlineData("50%", "max_unavailable", "such as 10")]
    [InlineData("1,000", "--limit", "such as 10")]
    [InlineData("36h", "keep_days", "whole number of days")]
    [InlineData("1M", "keep_days", "whole number of days")]
    [InlineData("99999999999", "wait_seconds", "too large")]
    public void Refuses_a_number_in_another_unit(string text, string setting, string cure) =>
        Assert.Contains(cure, Amounts.Read(text, setting).Problem);

    private static string Utc(Reading<DateTimeOffset> reading) =>
        reading.Value.UtcDateTime.ToString("yyyy-MM-dd HH:mm:ss", CultureInfo.InvariantCulture);
}
