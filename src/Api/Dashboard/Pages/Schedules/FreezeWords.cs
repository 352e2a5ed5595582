using System.Globalization;
using NannyOrleans.Api.Dashboard.Shell;
using NannyOrleans.Domain.Schedules;

namespace NannyOrleans.Api.Dashboard.Pages.Schedules;

/// <summary>The times of a freeze as people say them.</summary>
internal static class FreezeWords
{
    /// <summary>The next period, and how many follow.</summary>
    public static string Dates(IReadOnlyList<Period> periods, TimeZoneInfo? zone)
    {
        if (periods is not [var next, ..])
        {
            return "has no coming dates";
        }

        var start = TimeZoneInfo.ConvertTime(next.Start, zone ?? TimeZoneInfo.Utc);
        var end = TimeZoneInfo.ConvertTime(next.End, zone ?? TimeZoneInfo.Utc);

        // Who freezes until midnight has named the day before it.
        var last = end.TimeOfDay == TimeSpan.Zero ? end.AddDays(-1) : end;
        var more = periods.Count > 1 ? $", and {Show.Count(periods.Count - 1, "more period")}" : null;
        return $"{Day(start)} to {Day(last)}{more}";
    }

    private static string Day(DateTimeOffset at) =>
        at.ToString(at.TimeOfDay == TimeSpan.Zero ? "d MMM yyyy" : "d MMM yyyy HH:mm", CultureInfo.InvariantCulture);
}
