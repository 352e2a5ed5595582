using System.Globalization;
using System.Text.RegularExpressions;

namespace NannyOrleans.Readers;

/// <summary>
/// Reads moments: <c>2027-02-01</c>, <c>2027-02-01 04:00</c>, <c>1 Feb 4pm</c>, <c>sun 02:00</c>, <c>tomorrow</c>, <c>7d</c>. An offset or
/// a zone at the end of the text wins over the zone that is given. All results are in UTC.
/// </summary>
public static partial class Moments
{
    /// <summary>Forms that are understood, for help and messages.</summary>
    public const string Examples = "a date such as 2026-12-31, a time such as 2026-12-31T04:00, or a length of time such as 12h, 7d or 2w";

    /// <summary>A moment as programs write it, for messages.</summary>
    public const string Exact = "2026-01-31T12:00:00Z";

    private const int MostCharacters = 100;
    private const int Ahead = 1;
    private const int Back = -1;
    private const int FirstYear = 1900;
    private const int LastYear = 9998;
    private static readonly TimeSpan Day = TimeSpan.FromDays(1);
    private static readonly TimeSpan LastSecond = Day - TimeSpan.FromSeconds(1);
    private static readonly TimeSpan MostOffset = TimeSpan.FromHours(14);

    /// <summary>Reads a start. A day alone is its first moment. A length of time, a weekday or a time of day is ahead of now.</summary>
    public static Reading<DateTimeOffset> Read(string? text, TimeZoneInfo zone, DateTimeOffset now) =>
        Instant(text, zone, now, MomentRole.Start);

    /// <summary>Reads an end, as <see cref="Read(string?, TimeZoneInfo, DateTimeOffset)"/>, but a day alone is its last second.</summary>
    public static Reading<DateTimeOffset> ReadEnd(string? text, TimeZoneInfo zone, DateTimeOffset now) =>
        Instant(text, zone, now, MomentRole.End);

    /// <summary>Reads the end of a period that the next one can follow without a gap: a day alone is the midnight after it.</summary>
    public static Reading<DateTimeOffset> ReadPeriodEnd(string? text, TimeZoneInfo zone, DateTimeOffset now) =>
        Instant(text, zone, now, MomentRole.PeriodEnd);

    /// <summary>Reads a text that is kept and must mean the same on every day. It needs a whole date, so <c>7d</c> is refused.</summary>
    public static Reading<DateTimeOffset> ReadDate(string? text, TimeZoneInfo zone, MomentRole role = MomentRole.Start)
    {
        var reading = Understand(text, zone, DateTimeOffset.UnixEpoch, role);
        if (reading.Problem is null && reading.Value.Form is MomentForm.Date or MomentForm.DateWithYearLast)
        {
            return Reading.Of(reading.Value.At);
        }

        // The usual problem names lengths of time as a cure.
        var plain = Reading.Plain(text);
        if (reading.Problem is { } problem && problem != NoTime(plain) && Year().IsMatch(plain))
        {
            return Reading.Refused<DateTimeOffset>(problem);
        }

        return Reading.Refused<DateTimeOffset>($"{Reading.Quote(plain)} has no whole date. Write it as 2026-12-31 or 2026-12-31 04:00.");
    }

    /// <summary>Reads a day: a date, a word such as <c>yesterday</c>, or a length of time from now. A time of day is refused.</summary>
    public static Reading<DateOnly> ReadDay(string? text, TimeZoneInfo zone, DateTimeOffset now, MomentRole role)
    {
        var reading = Understand(text, zone, now, role);
        var plain = Reading.Plain(text);
        if (reading.Problem is { } problem && problem != NoTime(plain))
        {
            return Reading.Refused<DateOnly>(problem);
        }

        return reading switch
        {
            { Problem: null, Value.WholeDay: { } day } => Reading.Of(day),
            { Problem: null, Value: { Form: MomentForm.FromNow } moment } => Reading.Of(DayOf(moment.At, zone)),
            _ => Reading.Refused<DateOnly>($"{Reading.Quote(plain)} is not a day. Write a date such as 2026-12-31, without a time."),
        };
    }

    /// <summary>
    /// Reads a moment, and tells how it was written. It takes all years, since programs write 9999-12-31 for "no end": do not add to the
    /// result before its range is checked.
    /// </summary>
    public static Reading<Moment> Understand(string? text, TimeZoneInfo zone, DateTimeOffset now, MomentRole role)
    {
        var plain = Reading.Plain(text);
        if (plain.Length is 0 or > MostCharacters)
        {
            return Reading.Refused<Moment>(NoTime(plain));
        }

        if (FromNow(plain, now.ToUniversalTime(), StepOf(role)) is { } later)
        {
            return Reading.Of(new Moment(later, zone, MomentForm.FromNow));
        }

        return InZone(plain, zone, now, role) ?? Reading.Refused<Moment>(NoTime(plain));
    }

    private static string NoTime(string text) => $"{Reading.Quote(text)} is not a time. It can be {Examples}.";

    private static int StepOf(MomentRole role) => role is MomentRole.Past ? Back : Ahead;

    private static DateOnly DayOf(DateTimeOffset at, TimeZoneInfo zone) =>
        DateOnly.FromDateTime(TimeZoneInfo.ConvertTime(at, zone).DateTime);

    private static Reading<DateTimeOffset> Instant(string? text, TimeZoneInfo zone, DateTimeOffset now, MomentRole role)
    {
        var reading = Understand(text, zone, now, role);
        if (reading.Problem is { } problem)
        {
            return Reading.Refused<DateTimeOffset>(problem);
        }

        if (reading.Value.At.Year is < FirstYear or > LastYear)
        {
            var quoted = Reading.Quote(Reading.Plain(text));
            return Reading.Refused<DateTimeOffset>($"There is no day {quoted} here. Write a year from {FirstYear} to {LastYear}.");
        }

        return Reading.Of(reading.Value.At);
    }

    private static DateTimeOffset? FromNow(string text, DateTimeOffset now, int step)
    {
        if (text.Equals("now", StringComparison.OrdinalIgnoreCase))
        {
            return now;
        }

        var distance = Distance().Match(text);
        if (!distance.Success || (distance.Groups["ahead"].Success && distance.Groups["back"].Success))
        {
            return null;
        }

        if (distance.Groups["ahead"].Success || distance.Groups["back"].Success)
        {
            step = distance.Groups["ahead"].Success ? Ahead : Back;
        }

        var length = distance.Groups["length"].Value;
        if (Months().Match(length) is { Success: true } months)
        {
            var count = Number(months, "count") * (months.Groups["years"].Success ? 12 : 1);
            return now.AddMonths(step * count);
        }

        return Lengths.Read(length) is { Problem: null } span ? now + (step * span.Value) : null;
    }

    private static Reading<Moment>? InZone(string text, TimeZoneInfo zone, DateTimeOffset now, MomentRole role)
    {
        if (Offset().Match(text) is { Success: true } offset)
        {
            return AtOffset(offset, now, role);
        }

        var plain = OnClock(text, zone, now, role);
        if (plain is not null || ZoneName().Match(text) is not { Success: true } named)
        {
            return plain;
        }

        var name = named.Groups["zone"].Value;
        var found = Zones.Find(name);
        if (found.Problem is null)
        {
            return WithOwnZone(OnClock(named.Groups["rest"].Value, found.Value, now, role));
        }

        // The last word of "Friday evening" is not meant as a zone.
        var isMeantAsZone = name.Contains('/') || name.Any(char.IsUpper) || Zones.IsAbbreviation(name);
        return isMeantAsZone && OnClock(named.Groups["rest"].Value, zone, now, role) is not null
            ? Reading.Refused<Moment>(found.Problem)
            : null;
    }

    private static Reading<Moment>? AtOffset(Match offset, DateTimeOffset now, MomentRole role)
    {
        var shift = new TimeSpan(Number(offset, "hours"), Number(offset, "minutes"), 0);
        if (shift > MostOffset)
        {
            return null;
        }

        var isWest = offset.Groups["sign"].Value is "-";
        var reading = OnClock(offset.Groups["rest"].Value, Zones.OfOffset(isWest ? -shift : shift), now, role);

        // "Friday 22:00-06:00" is a range, not an offset.
        var canBeRange = isWest && !offset.Groups["utc"].Success && reading is { Problem: null, Value.Form: MomentForm.FromToday };
        return canBeRange ? null : WithOwnZone(reading);
    }

    private static Reading<Moment>? WithOwnZone(Reading<Moment>? reading) =>
        reading is { Problem: null } ? Reading.Of(reading.Value with { NamesZone = true }) : reading;

    private static Reading<Moment>? OnClock(string text, TimeZoneInfo zone, DateTimeOffset now, MomentRole role)
    {
        var dayText = text.ToLowerInvariant();
        if (!DayAndTime().IsMatch(dayText))
        {
            dayText = TimeFirst().Replace(dayText, "${day} ${time}");
        }

        TimeSpan? time = null;
        if (DayAndTime().Match(dayText) is { Success: true } both)
        {
            dayText = both.Groups["day"].Value;
            time = TimeOfDay(both);
            if (time is null)
            {
                return Reading.Refused<Moment>($"{Reading.Quote(text)} has no possible time of day. Write it as 04:00 or 16:30.");
            }
        }

        var step = StepOf(role);
        var today = DayOf(now, zone);
        if (Days.Read(dayText, today, step) is not { } days)
        {
            return null;
        }

        if (days.Problem is { } problem)
        {
            return Reading.Refused<Moment>(problem);
        }

        if (time is not { } typed)
        {
            var whole = Days.Nearest(days.Value, today, step);
            return Reading.Of(new Moment(At(whole, TimeOfDayAlone(role), zone), zone, FormOf(dayText)) { WholeDay = whole });
        }

        var moments = days.Value.Select(day => At(day, typed, zone)).ToArray();
        var nearest = moments.FirstOrDefault(moment => step is Ahead ? moment > now : moment <= now, moments[0]);
        return Reading.Of(new Moment(nearest, zone, FormOf(dayText)));
    }

    private static MomentForm FormOf(string day)
    {
        if (!Year().IsMatch(day))
        {
            return MomentForm.FromToday;
        }

        return Days.HasYearLast(day) ? MomentForm.DateWithYearLast : MomentForm.Date;
    }

    private static TimeSpan TimeOfDayAlone(MomentRole role) => role switch
    {
        MomentRole.End => LastSecond,
        MomentRole.PeriodEnd => Day,
        _ => TimeSpan.Zero,
    };

    // On the first and the last days of the calendar, the result stays within it.
    private static DateTimeOffset At(DateOnly day, TimeSpan time, TimeZoneInfo zone)
    {
        var midnight = day.ToDateTime(TimeOnly.MinValue);
        if (day.Year is >= FirstYear and <= LastYear)
        {
            return Zones.ToInstant(midnight + time, zone);
        }

        var ticks = midnight.Ticks + time.Ticks - zone.BaseUtcOffset.Ticks;
        return new(Math.Clamp(ticks, DateTime.MinValue.Ticks, DateTime.MaxValue.Ticks), TimeSpan.Zero);
    }

    private static TimeSpan? TimeOfDay(Match text)
    {
        if (text.Groups["noon"].Success)
        {
            return TimeSpan.FromHours(12);
        }

        var (hour, minute, second) = (Number(text, "hour"), Number(text, "minute"), Number(text, "second"));
        if (text.Groups["half"] is { Success: true } half)
        {
            if (hour is < 1 or > 12)
            {
                return null;
            }

            hour = (hour % 12) + (half.Value is "p" ? 12 : 0);
        }

        var ticks = long.Parse(text.Groups["fraction"].Value.PadRight(7, '0').AsSpan(0, 7), CultureInfo.InvariantCulture);
        var time = new TimeSpan(hour, minute, second) + TimeSpan.FromTicks(ticks);
        return minute < 60 && second < 60 && time <= Day ? time : null;
    }

    private static int Number(Match match, string group) => int.Parse($"0{match.Groups[group].Value}", CultureInfo.InvariantCulture);

    [GeneratedRegex("[0-9]{4}")]
    private static partial Regex Year();

    // A length with colons is a time of day here.
    [GeneratedRegex(@"\A((?<ahead>in |for |\+)|(?<back>-))?(?<length>[^:]+?)(?<back> ago)?\z", RegexOptions.IgnoreCase)]
    private static partial Regex Distance();

    [GeneratedRegex(@"\A(?<count>[0-9]{1,2}) ?(mo|months?|(?<years>y|years?))\z", RegexOptions.IgnoreCase)]
    private static partial Regex Months();

    // Only after a time of day: in 2027-02-01, "-01" is no offset.
    [GeneratedRegex("""
        \A(?<rest>.*(:[0-9]{2}([.,][0-9]+)?|[0-9][ ]?[ap]m))[ ]?
        \(?(z|utc|(?<utc>utc|gmt)?(?<sign>[+-])(?<hours>[0-9]{1,2})(:?(?<minutes>[0-5][0-9]))?)\)?\z
        """, RegexOptions.IgnoreCase | RegexOptions.IgnorePatternWhitespace)]
    private static partial Regex Offset();

    [GeneratedRegex(@"\A(?<rest>.+) \(?(?<zone>[A-Za-z][A-Za-z0-9/_+-]*)\)?\z")]
    private static partial Regex ZoneName();

    [GeneratedRegex(@"\A(?<time>noon|[0-9]{1,2}((:[0-9]{2}){0,2} ?[ap]\.?m\.?|(:[0-9]{2}){1,2})),? (on )?(?<day>.+)\z")]
    private static partial Regex TimeFirst();

    [GeneratedRegex("""
        \A((?<day>.+?)(,?[ ](at[ ])?|(?<=[0-9])t))??
        ((?<noon>noon)
         |(?<hour>[0-9]{1,2})(:(?<minute>[0-9]{2})(:(?<second>[0-9]{2})([.,](?<fraction>[0-9]{1,16}))?)?|(?=[ ]?[ap]\.?m))
          ([ ]?(?<half>[ap])\.?m\.?)?)\z
        """, RegexOptions.IgnorePatternWhitespace)]
    private static partial Regex DayAndTime();
}
