using NannyOrleans.Domain;
using NannyOrleans.Domain.Schedules;

namespace NannyOrleans.Api.Freezes;

/// <summary>Reads the text of an .ics file as the events and series of a freeze.</summary>
internal sealed class CalendarFile
{
    /// <summary>The most that a calendar may have, counted as <see cref="FreezeEvents.Size"/> does.</summary>
    public const int MostSize = 5000;

    private const int MostSeries = 500;
    private const string Smaller = "Keep a calendar for freezes alone.";
    private static readonly TimeSpan MostTime = TimeSpan.FromSeconds(10);

    private readonly HashSet<Period> once = [];
    private readonly List<FreezeSeries> series = [];
    private readonly TimeProvider clock;
    private readonly DateTimeOffset now;
    private readonly long began;

    private CalendarFile(TimeProvider clock)
    {
        this.clock = clock;
        now = clock.GetUtcNow();
        began = clock.GetTimestamp();
    }

    /// <summary>Gives a freeze with all that is still to come in a calendar.</summary>
    /// <param name="freeze">The freeze.</param>
    /// <param name="text">The calendar.</param>
    /// <param name="years">The years for which periods are stored beside the events.</param>
    /// <param name="clock">The server's clock.</param>
    public static Outcome<Freeze> Read(Freeze freeze, string text, int years, TimeProvider clock)
    {
        var file = new CalendarFile(clock);
        try
        {
            var events = file.Read(text, new(freeze.TimeZone, []));
            return freeze.With(events, new(file.now, file.now.AddYears(years)));
        }
        catch (Exception failure) when (failure is FormatException or InvalidDataException)
        {
            return new Refusal("unreadable-calendar", failure.Message);
        }
        catch (TimeZoneNotFoundException)
        {
            var problem = $"The server does not know the time zone {freeze.TimeZone} any more. "
                + "Save the freeze with another zone, and give it its calendar again.";
            return new Refusal("unreadable-calendar", problem);
        }
    }

    private static IEnumerable<CalendarEntry> EntriesOf(CalendarPart calendar, EventZone ofFreeze)
    {
        var zones = new CalendarZones(calendar, ofFreeze);
        return calendar.Parts.Where(part => part.Kind is "VEVENT").Select(part => new CalendarEntry(part, zones));
    }

    private FreezeEvents Read(string text, EventZone ofFreeze)
    {
        var entries = CalendarOutline.Read(text).SelectMany(calendar => EntriesOf(calendar, ofFreeze));
        foreach (var same in entries.GroupBy(entry => entry.Uid))
        {
            CheckTime();
            Add(PastEvents.Without([.. same], now, CheckTime));
        }

        var events = new FreezeEvents([.. once.OrderBy(period => period.Start).ThenBy(period => period.End)], series);
        if (events.Size() > MostSize)
        {
            throw TooLarge();
        }

        return events;
    }

    // The events of one UID: usually one event, or a series and its changes.
    private void Add(CalendarEntry[] entries)
    {
        var changes = entries.Where(entry => entry.Replaces is not null).ToArray();
        var ranges = changes.Where(change => change.ChangesRange)
            .OrderBy(change => CalendarTime.Parse(change.Replaces!.Value)?.OnClock).ToArray();
        var wholes = entries.Where(entry => entry is { Replaces: null, IsCancelled: false }).ToArray();
        EventLength? usual = null;
        foreach (var entry in wholes)
        {
            CalendarSeries? dates = null;
            About(entry, () => dates = new(entry, now, CheckTime));
            foreach (var range in ranges)
            {
                About(range, () => dates!.ChangeFrom(range));
            }

            foreach (var change in changes)
            {
                About(change, () => dates!.RemoveDateOf(change));
            }

            usual = dates!.Times.Length;
            Keep(dates.Once, dates.Series);
        }

        // Some programs copy the rule of a series into its changes.
        var rules = entries.Where(entry => entry.Replaces is null).SelectMany(entry => entry.Part.All("RRULE"));
        var copied = rules.Select(rule => rule.Value).ToHashSet();
        foreach (var change in changes.Where(change => !change.IsCancelled))
        {
            About(change, () => AddChange(change, usual, copied));
        }
    }

    private void AddChange(CalendarEntry change, EventLength? usual, HashSet<string> copiedRules)
    {
        if (change.Part.First("RDATE") is null && change.Part.All("RRULE").All(rule => copiedRules.Contains(rule.Value)))
        {
            Keep([change.Times(usual).Period], []);
            return;
        }

        var dates = new CalendarSeries(change, now, CheckTime);
        Keep(dates.Once, dates.Series);
    }

    private void Keep(IEnumerable<Period> periods, IEnumerable<FreezeSeries> rules)
    {
        foreach (var period in periods)
        {
            CheckTime();
            if (period.End > now)
            {
                once.Add(period);
            }
        }

        series.AddRange(rules.Select(rule => rule.From(now)).OfType<FreezeSeries>());
        if (once.Count > MostSize || series.Count > MostSeries)
        {
            throw TooLarge();
        }
    }

    private void About(CalendarEntry entry, Action read)
    {
        CheckTime();
        try
        {
            read();
        }
        catch (FormatException wrong)
        {
            throw new FormatException($"{entry.Title}, {wrong.Message}", wrong);
        }
        catch (ArgumentOutOfRangeException wrong)
        {
            throw new FormatException($"{entry.Title}, line {entry.Part.Begin.Number}: Its dates are too far away. Correct them.", wrong);
        }
    }

    private void CheckTime()
    {
        if (clock.GetElapsedTime(began) > MostTime)
        {
            throw new InvalidDataException($"Reading the calendar takes more than {MostTime.Seconds} seconds. {Smaller}");
        }
    }

    private static InvalidDataException TooLarge() =>
        new($"The calendar has more than {MostSize} coming events and deleted dates, or more than {MostSeries} series. {Smaller}");
}
