namespace NannyOrleans.Domain.Schedules;

/// <summary>The frozen times of a calendar. Series are kept as rules, so one without an end never runs out.</summary>
/// <param name="Once">The events that do not repeat, and the moved and added dates of series; by start.</param>
/// <param name="Series">The events that repeat.</param>
public sealed record FreezeEvents(IReadOnlyList<Period> Once, IReadOnlyList<FreezeSeries> Series)
{
    /// <summary>Counts what is stored: each event, series, date that is left out, and clock change.</summary>
    public int Size() => Once.Count + Series.Sum(series => 1 + series.Except.Count + series.Zone.Changes.Count);

    /// <summary>Lists the periods that reach into a span, by start. Each is computed when it is taken.</summary>
    public IEnumerable<Period> In(Period span)
    {
        var sources = Series.Select(series => series.In(span)).Append(Once.Where(span.Overlaps));
        var waiting = new PriorityQueue<IEnumerator<Period>, (DateTimeOffset, DateTimeOffset)>();
        foreach (var source in sources)
        {
            Advance(source.GetEnumerator());
        }

        Period? last = null;
        while (waiting.TryDequeue(out var earliest, out _))
        {
            if (earliest.Current != last)
            {
                last = earliest.Current;
                yield return last;
            }

            Advance(earliest);
        }

        void Advance(IEnumerator<Period> periods)
        {
            if (periods.MoveNext())
            {
                waiting.Enqueue(periods, (periods.Current.Start, periods.Current.End));
            }
        }
    }

    /// <summary>Gives the same without what is over.</summary>
    public FreezeEvents From(DateTimeOffset now)
    {
        var once = Once.Where(period => period.End > now);
        var running = Series.Where(series => series.Zone.IsKnown()).Select(series => series.From(now)).OfType<FreezeSeries>();
        return new([.. once], [.. running, .. Series.Where(series => !series.Zone.IsKnown())]);
    }
}

/// <summary>An event that repeats, at most once a day.</summary>
/// <param name="FirstDay">The first day of its rule.</param>
/// <param name="Rule">Its days.</param>
/// <param name="StartsAfter">Its time of day. It is negative or more than a day where the series was moved to other days.</param>
/// <param name="Length">Its length.</param>
/// <param name="Zone">The zone of its times.</param>
public sealed record FreezeSeries(DateOnly FirstDay, DayRule Rule, TimeSpan StartsAfter, EventLength Length, EventZone Zone)
{
    /// <summary>The last day of its rule; null when it has no end.</summary>
    public DateOnly? LastDay { get; init; }

    /// <summary>The days of its rule that are left out, in order.</summary>
    public IReadOnlyList<DateOnly> Except { get; init; } = [];

    /// <summary>The period that belongs to a day of its rule.</summary>
    public Period On(DateOnly day) => Length.From(day.ToDateTime(TimeOnly.MinValue) + StartsAfter, Zone);

    /// <summary>Lists the periods that reach into a span, by start.</summary>
    public IEnumerable<Period> In(Period span)
    {
        // No zone is a whole day away from UTC.
        var from = DayOf(span.Start, StartsAfter + Length.OnClock + Length.Exact, days: -1);
        var until = DayOf(span.End, StartsAfter, days: 1);
        if (LastDay is { } last && last < until)
        {
            until = last;
        }

        return Rule.Days(FirstDay, from, until).Where(day => !Except.Contains(day)).Select(On).Where(span.Overlaps);
    }

    /// <summary>Gives the same without the left out days that are over; null when all of it is over.</summary>
    public FreezeSeries? From(DateTimeOffset now)
    {
        if (LastDay is not null && !In(new(now, DateTimeOffset.MaxValue)).Any())
        {
            return null;
        }

        return this with { Except = [.. Except.Where(day => On(day).End > now)] };
    }

    private static DateOnly DayOf(DateTimeOffset instant, TimeSpan earlier, int days)
    {
        var number = ((instant.UtcTicks - earlier.Ticks) / TimeSpan.TicksPerDay) + days;
        return DateOnly.FromDayNumber((int)Math.Clamp(number, new DateOnly(1000, 1, 1).DayNumber, new DateOnly(3000, 1, 1).DayNumber));
    }
}

/// <summary>The length of a calendar's event, in two parts that are added.</summary>
/// <param name="OnClock">The part that is counted on the clocks: a night from 22:00 ends at 06:00, also when the clocks change.</param>
/// <param name="Exact">The part that is counted in real time.</param>
public sealed record EventLength(TimeSpan OnClock, TimeSpan Exact)
{
    /// <summary>The period of this length from a time on a zone's clocks.</summary>
    public Period From(DateTime wallTime, EventZone zone)
    {
        var start = zone.ToInstant(wallTime);
        var end = zone.ToInstant(wallTime + OnClock);

        // A start that the clocks skip is read as a later time, which may be after the end.
        if (end <= start)
        {
            end = start + OnClock;
        }

        return new(start, end + Exact);
    }
}
