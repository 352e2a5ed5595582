namespace NannyOrleans.Domain.Schedules;

/// <summary>Finds the freezes of one schedule's windows, which are asked for in order.</summary>
/// <param name="timelines">The freezes that are for the schedule, in the order of the book.</param>
internal sealed class FreezeSweep(FreezeTimeline[] timelines)
{
    private readonly int[] places = new int[timelines.Length];
    private readonly long[] frozenFrom = new long[timelines.Length];
    private readonly List<ActiveFreeze> found = [];

    /// <summary>
    /// Lists the freezes that reach into the next window, the earliest first. Those are left out that begin in the window after one for
    /// all machines: they change nothing.
    /// </summary>
    public ActiveFreeze[] In(Period window)
    {
        var start = window.Start.UtcTicks;
        var end = window.End.UtcTicks;
        var latest = end;
        for (var number = 0; number < timelines.Length; number++)
        {
            frozenFrom[number] = timelines[number].FrozenFrom(start, end, ref places[number]);
            if (timelines[number].IsEverywhere && frozenFrom[number] < latest)
            {
                latest = Math.Max(start, frozenFrom[number]);
            }
        }

        found.Clear();
        for (var number = 0; number < timelines.Length; number++)
        {
            if (frozenFrom[number] <= latest)
            {
                found.Add(timelines[number].In(window, places[number]));
            }
        }

        if (found.Count < 2)
        {
            return [.. found];
        }

        return [.. found.OrderBy(active => active.From.UtcTicks)];
    }
}
