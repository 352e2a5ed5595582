using NannyOrleans.Readers;

namespace NannyOrleans.Domain.Schedules;

/// <summary>The time zone of a calendar's event: one that the system has, or one that the calendar defines.</summary>
/// <param name="Id">Its IANA name; null for a zone that the calendar defines.</param>
/// <param name="Changes">The clock changes of a zone that the calendar defines; empty for another.</param>
public sealed record EventZone(string? Id, IReadOnlyList<ClockChange> Changes)
{
    /// <summary>Universal time.</summary>
    public static readonly EventZone Utc = new("UTC", []);

    /// <summary>False when the system no longer has the zone.</summary>
    public bool IsKnown() => Id is null || Zones.FindStored(Id) is not null;

    /// <summary>
    /// Gives the instant of a time on its clocks, as RFC 5545 has it. A time that a clock change skips is read by the clock before the
    /// change. A time that it repeats is the earlier one.
    /// </summary>
    public DateTimeOffset ToInstant(DateTime wallTime)
    {
        var time = DateTime.SpecifyKind(wallTime, DateTimeKind.Unspecified);
        if (Id is null)
        {
            return new(time - OffsetAt(time), TimeSpan.Zero);
        }

        var zone = Zones.FindStored(Id) ?? throw new TimeZoneNotFoundException(Id);
        if (zone.IsAmbiguousTime(time))
        {
            return new(time - zone.GetAmbiguousTimeOffsets(time).Max(), TimeSpan.Zero);
        }

        return Zones.ToInstant(time, zone);
    }

    private TimeSpan OffsetAt(DateTime time)
    {
        var latest = DateTime.MinValue;
        var offset = Changes.MinBy(change => change.First)!.Before;
        foreach (var change in Changes)
        {
            if (change.LastBefore(time) is { } changed && changed >= latest)
            {
                latest = changed;
                offset = change.After;
            }
        }

        return offset;
    }
}

/// <summary>A change of the clocks, once or each year: a STANDARD or DAYLIGHT part of a calendar's VTIMEZONE.</summary>
/// <param name="First">Its first time, on the clock before it.</param>
/// <param name="Before">The offset from UTC before it.</param>
/// <param name="After">The offset from UTC after it.</param>
public sealed record ClockChange(DateTime First, TimeSpan Before, TimeSpan After)
{
    /// <summary>The most days from one time of a yearly change to the next.</summary>
    public const int MostDaysApart = 380;

    /// <summary>Its day in each year; null when it happens once.</summary>
    public DayRule? Rule { get; init; }

    /// <summary>The last day on which the rule counts; null when it has no end.</summary>
    public DateOnly? LastDay { get; init; }

    /// <summary>The last time of this change that is complete at a time on the clocks; null when there is none yet.</summary>
    public DateTime? LastBefore(DateTime time)
    {
        if (After > Before)
        {
            time -= After - Before;
        }

        if (time < First)
        {
            return null;
        }

        var until = DateOnly.FromDateTime(time - First.TimeOfDay);
        if (LastDay is { } last && last < until)
        {
            until = last;
        }

        var first = DateOnly.FromDateTime(First);
        var days = Rule?.Days(first, until.AddDays(-MostDaysApart), until) ?? [];
        return days.LastOrDefault(first).ToDateTime(TimeOnly.FromDateTime(First));
    }
}
