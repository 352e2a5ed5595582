using System.Globalization;
using NannyOrleans.Readers;

namespace NannyOrleans.Api.Config;

/// <summary>
/// The ends of holds and accepted risks. From version 2 of the document on, a day alone is included, as for a freeze and in
/// <c>nannyctl</c>. In version 1 they end before that day, and files of that version keep their meaning.
/// </summary>
internal static class FileEnds
{
    private const int IncludedFrom = 2;

    /// <summary>An end with its time of day. Version 1 leaves out a midnight.</summary>
    public static string Write(DateTimeOffset end, int version)
    {
        var isDay = version < IncludedFrom && end.UtcDateTime.TimeOfDay == TimeSpan.Zero;
        return end.UtcDateTime.ToString(isDay ? "yyyy-MM-dd" : "yyyy-MM-dd'T'HH:mm:ss.FFFFFFF'Z'", CultureInfo.InvariantCulture);
    }

    /// <summary>Replaces a day alone in a field by the moment that it means. Any other text is left to the field's checks.</summary>
    public static void SpellOut(Entry entry, string field, int version)
    {
        var role = version >= IncludedFrom ? MomentRole.End : MomentRole.Start;
        var end = Moments.Understand(entry.Text(field), TimeZoneInfo.Utc, DateTimeOffset.UnixEpoch, role);
        if (end is not { Problem: null, Value: { Form: MomentForm.Date, WholeDay: not null } })
        {
            return;
        }

        entry.Fields[field] = Write(end.Value.At, version);
        if (version < IncludedFrom)
        {
            entry.WarningOfChange = $"It ends before the day in {field}. To include that day, as a freeze does, "
                + $"write 'version: {IncludedFrom}' at the top of the file.";
        }
    }
}
