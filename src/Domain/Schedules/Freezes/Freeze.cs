using System.Globalization;
using System.Text.Json.Serialization;
using NannyOrleans.Protocol.Ids;
using NannyOrleans.Readers;

namespace NannyOrleans.Domain.Schedules;

/// <summary>Times in which schedules install and restart nothing.</summary>
/// <param name="Name">Its name, which is its id.</param>
/// <param name="Periods">The frozen times, by start. With <see cref="Events"/>, only the first of them: ask <see cref="Coming"/>.</param>
public sealed record Freeze(string Name, IReadOnlyList<Period> Periods)
{
    private const int PeriodsKeptWithEvents = 100;
    private const int YearsShown = 10;

    /// <summary>Only for these schedules; empty for all.</summary>
    public IReadOnlyList<string> Schedules { get; init; } = [];

    /// <summary>Only for members of these groups, and hosts of their clusters; empty for all.</summary>
    public IReadOnlyList<string> Groups { get; init; } = [];

    /// <summary>Only in these clusters; empty for all.</summary>
    public IReadOnlyList<ClusterId> Clusters { get; init; } = [];

    /// <summary>The time zone of dates and times that name none.</summary>
    public string TimeZone { get; init; } = "UTC";

    /// <summary>The address of a calendar that is read again and again; null for none.</summary>
    public Uri? Url { get; init; }

    /// <summary>That address with user and password, encrypted; null when it has none, and where an earlier release stored it.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public string? SealedUrl { get; init; }

    /// <summary>The time at which the address was last read whole.</summary>
    public DateTimeOffset? ReadAt { get; init; }

    /// <summary>The reason why the last read failed; null when it did not.</summary>
    public string? Problem { get; init; }

    /// <summary>The time up to which <see cref="Periods"/> has all of a calendar; null for a range.</summary>
    public DateTimeOffset? KnownUntil { get; init; }

    /// <summary>All of its calendar; null for a range, and where an earlier release has stored the calendar.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public FreezeEvents? Events { get; init; }

    /// <summary>The start of a range as it was typed; null for "from now", and for a calendar.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public string? TypedFrom { get; init; }

    /// <summary>The end of a range as it was typed; null for a calendar, and where an earlier release has stored the range.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public string? TypedUntil { get; init; }

    /// <summary>The time for which a calendar counts after its address was read.</summary>
    public static readonly TimeSpan StandsFor = TimeSpan.FromDays(3);

    /// <summary>
    /// Gives the freeze with a calendar. Its first periods are stored too, for the day when the system no longer knows a time zone of
    /// <see cref="Events"/>. The time after them then counts as frozen.
    /// </summary>
    /// <param name="events">The calendar.</param>
    /// <param name="span">The time from now for which periods are stored.</param>
    public Freeze With(FreezeEvents events, Period span)
    {
        var first = events.In(span).Take(PeriodsKeptWithEvents + 1).ToArray();
        var knownUntil = first.Length > PeriodsKeptWithEvents ? first[^1].Start : span.End;
        return this with { Events = events, Periods = [.. first.Take(PeriodsKeptWithEvents)], KnownUntil = knownUntil };
    }

    /// <summary>The time from which its calendar is not known, so that all counts as frozen; null when it does not run out.</summary>
    public DateTimeOffset? RunsOutAt() => UsableEvents() is null ? KnownUntil : null;

    /// <summary>Counts its stored periods, or the parts of its calendar.</summary>
    public int Size() => Events?.Size() ?? Periods.Count;

    /// <summary>Lists the frozen times that are not over, by start. Those of series are listed for ten years.</summary>
    public IEnumerable<Period> Coming(DateTimeOffset now)
    {
        if (UsableEvents() is not { } events)
        {
            return Periods.Where(period => period.End > now);
        }

        var end = now.AddYears(YearsShown);
        return events.In(new(now, end)).Concat(events.Once.Where(period => period.Start >= end));
    }

    /// <summary>The first instant of a window that is frozen and not yet past, with the reason; null when there is none.</summary>
    public ActiveFreeze? In(Period window, DateTimeOffset now)
    {
        var start = now > window.Start ? now : window.Start;
        var rest = window with { Start = start };
        if (rest.End > KnownBefore(now))
        {
            return UnknownFrom(rest.Start);
        }

        var period = PeriodsIn(rest).FirstOrDefault();
        if (period is null)
        {
            return null;
        }

        return During(period, now);
    }

    /// <summary>
    /// True when it is for a schedule. One that only checks changes nothing, so it is frozen only where it is named, or when it starts
    /// stopped containers.
    /// </summary>
    public bool IsFor(Schedule schedule)
    {
        if (Schedules.Count > 0)
        {
            return Schedules.Contains(schedule.Name);
        }

        return schedule.Action is not ScheduleAction.Check || schedule.Patch.StartStopped;
    }

    /// <summary>A period for a person, such as "20 Dec to 2 Jan", or "until 2 Jan" when it has begun.</summary>
    public string InWords(Period period, DateTimeOffset now)
    {
        var end = EndInWords(period, now);
        if (period.Start <= now)
        {
            return $"until {end}";
        }

        var start = InWords(period.Start, now, daysBackAtMidnight: 0);
        return start == end ? start : $"{start} to {end}";
    }

    /// <summary>An instant by the clocks of its time zone.</summary>
    public DateTime OnItsClock(DateTimeOffset instant) =>
        TimeZoneInfo.ConvertTime(instant, Zones.FindStored(TimeZone) ?? throw new TimeZoneNotFoundException(TimeZone)).DateTime;

    /// <summary>The time up to which a window can be judged. A calendar that was not read for too long is known for no time.</summary>
    internal DateTimeOffset KnownBefore(DateTimeOffset now)
    {
        var isStale = now - ReadAt > StandsFor;
        return isStale ? DateTimeOffset.MinValue : RunsOutAt() ?? DateTimeOffset.MaxValue;
    }

    internal IEnumerable<Period> PeriodsIn(Period span) => UsableEvents()?.In(span) ?? Periods.Where(span.Overlaps);

    internal ActiveFreeze UnknownFrom(DateTimeOffset start)
    {
        var cure = Url is null ? "Upload the calendar again." : Problem;
        return new(this, start, new("frozen", $"The calendar of freeze {Name} is not known for this time. {cure}".TrimEnd()));
    }

    internal ActiveFreeze During(Period period, DateTimeOffset now) =>
        new(this, period.Start, new("frozen", $"Frozen until {EndInWords(period, now)} ({Name}).")) { Until = period.End };

    // An update of the system's zone files may remove an old name. Then the stored periods count, and the time after them is frozen.
    private FreezeEvents? UsableEvents() => Events?.Series.All(series => series.Zone.IsKnown()) is true ? Events : null;

    // A period that ends at midnight is named by its last day.
    private string EndInWords(Period period, DateTimeOffset now) => InWords(period.End, now, daysBackAtMidnight: 1);

    private string InWords(DateTimeOffset instant, DateTimeOffset now, int daysBackAtMidnight)
    {
        const int MostDaysWithoutYear = 300;
        var local = OnItsClock(instant);
        var day = (instant - now).TotalDays > MostDaysWithoutYear ? "d MMM yyyy" : "d MMM";
        if (local.TimeOfDay == TimeSpan.Zero)
        {
            return local.AddDays(-daysBackAtMidnight).ToString(day, CultureInfo.InvariantCulture);
        }

        return $"{local.ToString($"{day} HH:mm", CultureInfo.InvariantCulture)} {TimeZone}";
    }
}

/// <summary>A freeze that reaches into a window.</summary>
/// <param name="Freeze">The freeze.</param>
/// <param name="From">The instant from which it holds; for its targets the window ends there.</param>
/// <param name="Reason">The reason of the targets that it holds back.</param>
public sealed record ActiveFreeze(Freeze Freeze, DateTimeOffset From, Refusal Reason)
{
    /// <summary>The first instant after its period; null when its calendar is not known.</summary>
    public DateTimeOffset? Until { get; init; }

    /// <summary>True when the freeze is for this target.</summary>
    public bool Covers(RunTarget target) => (Freeze.Groups is [] || Freeze.Groups.Any(target.Groups.Contains))
        && (Freeze.Clusters is [] || Freeze.Clusters.Any(target.IsIn));
}
