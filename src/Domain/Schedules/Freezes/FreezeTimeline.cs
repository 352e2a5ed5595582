namespace NannyOrleans.Domain.Schedules;

/// <summary>
/// The periods of a freeze in a span of time that has not begun, listed once for all windows in it. It answers as
/// <see cref="Freeze.In"/> does, which reads all periods for each window.
/// </summary>
internal sealed class FreezeTimeline
{
    private readonly Freeze freeze;
    private readonly DateTimeOffset now;
    private readonly long knownBefore;
    private readonly ActiveFreeze unknown;
    private readonly long[] starts;
    private readonly long[] ends;
    private readonly ActiveFreeze?[] worded;

    public FreezeTimeline(Freeze freeze, Period span, DateTimeOffset now)
    {
        this.freeze = freeze;
        this.now = now;
        knownBefore = freeze.KnownBefore(now).UtcTicks;
        unknown = freeze.UnknownFrom(now);

        // A period that lies within an earlier one is never the first of a window. Without those, the ends are in order too.
        var periods = new List<Period>();
        foreach (var period in freeze.PeriodsIn(span))
        {
            if (periods.Count is 0 || period.End > periods[^1].End)
            {
                periods.Add(period);
            }
        }

        starts = [.. periods.Select(period => period.Start.UtcTicks)];
        ends = [.. periods.Select(period => period.End.UtcTicks)];
        worded = new ActiveFreeze?[periods.Count];
        IsEverywhere = freeze is { Groups: [], Clusters: [] };
    }

    /// <summary>True when the freeze is for all machines.</summary>
    public bool IsEverywhere { get; }

    /// <summary>True when it reaches into no window that ends by a time.</summary>
    public bool IsEmptyUntil(DateTimeOffset end) => starts.Length is 0 && end.UtcTicks <= knownBefore;

    /// <summary>Gives the ticks from which a window is frozen; <see cref="long.MaxValue"/> when it is not.</summary>
    /// <param name="start">The window's start, in ticks.</param>
    /// <param name="end">Its end.</param>
    /// <param name="place">The place of the window before it, at first 0. It is moved to the first period that is not over.</param>
    public long FrozenFrom(long start, long end, ref int place)
    {
        if (end > knownBefore)
        {
            return start;
        }

        while (place < ends.Length && ends[place] <= start)
        {
            place++;
        }

        return place < starts.Length && starts[place] < end ? starts[place] : long.MaxValue;
    }

    /// <summary>Gives the freeze of a window that <see cref="FrozenFrom"/> has found frozen.</summary>
    public ActiveFreeze In(Period window, int place)
    {
        if (window.End.UtcTicks > knownBefore)
        {
            return unknown with { From = window.Start };
        }

        return worded[place] ??= freeze.During(new(new(starts[place], TimeSpan.Zero), new(ends[place], TimeSpan.Zero)), now);
    }
}
