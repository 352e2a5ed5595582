namespace NannyOrleans.Domain.Schedules;

/// <summary>
/// Says when a recurring time is due while clocks change. It asks a zone only for the offsets of instants: the framework's answers about
/// skipped times are wrong for Europe/Dublin, whose winter time is the exception, and Cronos then finds the same time for ever.
/// </summary>
internal static class ClockChanges
{
    /// <summary>The most by which clocks are set back.</summary>
    public static readonly TimeSpan Longest = TimeSpan.FromHours(2);

    /// <summary>True when clocks change on a day or next to it.</summary>
    public static bool IsNear(DateOnly day, TimeZoneInfo zone)
    {
        var start = new DateTimeOffset(day, TimeOnly.MinValue, TimeSpan.Zero);
        return zone.GetUtcOffset(start.AddDays(-1)) != zone.GetUtcOffset(start.AddDays(2));
    }

    /// <summary>The instants of a time on a zone's clocks, in order: two for a repeated time, and the change for a skipped one.</summary>
    public static DateTimeOffset[] InstantsOf(DateTime wallTime, TimeZoneInfo zone)
    {
        var asUtc = new DateTimeOffset(wallTime, TimeSpan.Zero);
        var before = zone.GetUtcOffset(asUtc.AddDays(-1));
        var after = zone.GetUtcOffset(asUtc.AddDays(1));
        if (before == after)
        {
            return [asUtc - before];
        }

        TimeSpan[] offsets = [before, after];
        DateTimeOffset[] instants =
            [.. offsets.Where(offset => zone.GetUtcOffset(asUtc - offset) == offset).Select(offset => asUtc - offset)];
        if (instants is not [])
        {
            return instants;
        }

        var change = (asUtc - after).AddSeconds(-wallTime.Second);
        while (zone.GetUtcOffset(change) != after)
        {
            change = change.AddMinutes(1);
        }

        return [change];
    }
}
