using System.Globalization;
using NannyOrleans.Contracts.Freezes;
using NannyOrleans.Ctl.Listings;
using NannyOrleans.Readers;

namespace NannyOrleans.Ctl.Schedules;

/// <summary>Writes the range of a freeze in the forms that servers of all releases take.</summary>
internal static class FreezeRange
{
    /// <summary>Adds a range and its zone to a request.</summary>
    /// <param name="body">The request. Its <c>time_zone</c> is the one that was given, if any.</param>
    /// <param name="from">The start; null for now.</param>
    /// <param name="until">The end; null when it was left out.</param>
    /// <param name="usual">The zone that was given, else the caller's.</param>
    public static void Write(Body<FreezeSpec> body, Moment? from, Moment? until, TimeZoneInfo usual)
    {
        var zone = usual;
        if (body[spec => spec.TimeZone] is null)
        {
            // An offset, or a zone without a name that the server takes, can't be stored. The moments are right in UTC too.
            TimeZoneInfo?[] wanted = [until?.Zone, from?.Zone, usual];
            zone = wanted.FirstOrDefault(one => one is not null && Zones.Find(one.Id).Problem is null) ?? TimeZoneInfo.Utc;
        }

        body[spec => spec.TimeZone] = zone.Id;
        body[spec => spec.From] = from is null ? null : Text(from, zone);
        body[spec => spec.Until] = until is null ? null : Text(until, zone);
    }

    /// <summary>
    /// Names both zones where a range was read in the caller's, and the server's clocks differ; else null. An earlier release of
    /// <c>nannyctl</c> left the zone to the server, so a script may still mean that one.
    /// </summary>
    /// <param name="range">Its start and end, as they were read without <c>--time-zone</c>.</param>
    /// <param name="ofServer">The server's zone; null for an older server, which does not say.</param>
    public static string? OtherZone(IEnumerable<Moment?> range, string? ofServer)
    {
        if (ofServer is null)
        {
            return null;
        }

        var zone = Zones.FindStored(ofServer);
        var withoutZone = range.OfType<Moment>().Where(moment => moment is { NamesZone: false, Form: not MomentForm.FromNow });
        var differing = withoutZone.FirstOrDefault(moment => zone?.GetUtcOffset(moment.At) != moment.Zone.GetUtcOffset(moment.At));
        if (differing is null)
        {
            return null;
        }

        return $"The days and times are read in your time zone, {differing.Zone.Id}. The server's is {ofServer}. "
            + $"If you mean that one, add --time-zone {ofServer}.";
    }

    /// <summary>Says a frozen period back. One that ends at midnight ends with the last minute of the day before.</summary>
    public static string InWords(DateTimeOffset start, DateTimeOffset end, TimeZoneInfo zone)
    {
        var endsAtMidnight = TimeZoneInfo.ConvertTime(end, zone).TimeOfDay == TimeSpan.Zero;
        var last = endsAtMidnight ? end.AddSeconds(-1) : end;
        return $"from {TimeWords.Moment(start, zone)} until {TimeWords.Moment(last, zone)}";
    }

    private static string Text(Moment moment, TimeZoneInfo zone)
    {
        if (moment.WholeDay is { } day && moment.Zone.Id == zone.Id)
        {
            return day.ToString("yyyy-MM-dd", CultureInfo.InvariantCulture);
        }

        var onClock = TimeZoneInfo.ConvertTime(moment.At, zone);
        if (zone.IsAmbiguousTime(onClock))
        {
            return Times.ForServer(moment.At);
        }

        return onClock.ToString(onClock.Second is 0 ? "yyyy-MM-dd'T'HH:mm" : "yyyy-MM-dd'T'HH:mm:ss", CultureInfo.InvariantCulture);
    }
}
