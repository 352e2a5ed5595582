using System.Globalization;
using System.Text.RegularExpressions;

namespace NannyOrleans.Domain.Updates;

/// <summary>How often updates are looked for, and at which hours of the server's time.</summary>
/// <param name="Every">A day, or a week.</param>
/// <param name="From">When it may begin; null: at any time.</param>
/// <param name="To">When no further machine is begun with.</param>
public sealed partial record CheckRhythm(TimeSpan Every, TimeOnly? From = null, TimeOnly? To = null)
{
    /// <summary>
    /// What a setting may be: <c>off</c>, <c>daily</c>, <c>weekly</c>, and of the latter two also with hours, such as <c>daily
    /// 22:00-06:00</c>.
    /// </summary>
    public const string Pattern = "^(off|(daily|weekly)( ([01][0-9]|2[0-3]):[0-5][0-9]-([01][0-9]|2[0-3]):[0-5][0-9])?)$";

    private static readonly TimeSpan Day = TimeSpan.FromDays(1);
    private static readonly TimeSpan Spread = TimeSpan.FromHours(4);

    /// <summary>The rhythm that a setting of this <see cref="Pattern"/> means; null when nothing is looked for.</summary>
    public static CheckRhythm? Parse(string text)
    {
        if (!Form().IsMatch(text))
        {
            throw new FormatException($"'{text}' must be off, daily or weekly, or with hours: daily 22:00-06:00.");
        }

        var parts = text.Split(' ', '-');
        var every = parts[0] switch { "daily" => Day, "weekly" => 7 * Day, _ => TimeSpan.Zero };
        return every == TimeSpan.Zero ? null
            : parts is [_, var from, var to] ? new(
                every, TimeOnly.Parse(from, CultureInfo.InvariantCulture), TimeOnly.Parse(to, CultureInfo.InvariantCulture))
            : new(every);
    }

    /// <summary>Whether a machine that was looked at so long ago is due at a time of day.</summary>
    /// <param name="ago">The time since its last check.</param>
    /// <param name="time">The time of day.</param>
    /// <param name="place">Its host's place among all hosts, from 0 up to 1: a fleet must not ask its mirrors in the same minute.</param>
    public bool IsDue(TimeSpan ago, TimeOnly time, double place = 0)
    {
        if (From is not { } from || To is not { } to)
        {
            return ago >= Every - (place * Spread);
        }

        // From one opening to the next, not from look to look: else each look would be a little later than the last, until it fell out of
        // the hours. Hosts begin in the first half of the hours, so that the last one has time for its guests.
        var (length, open) = (from == to ? Day : to - from, time - from);
        return open >= place * length / 2 && open < length && ago > Every - Day + open;
    }

    [GeneratedRegex(Pattern)]
    private static partial Regex Form();
}
