using System.Text.RegularExpressions;
using NannyOrleans.Readers;

namespace NannyOrleans.Domain.Schedules;

/// <summary>
/// Reads a recurrence that a person has typed: takes off its zone, and gives it to the reader of its notation. It accepts no text with
/// another meaning than an earlier release gave it. So a stored text needs no mark that says which release has saved it.
/// </summary>
internal static partial class RecurrenceReader
{
    /// <summary>The most characters of a text.</summary>
    public const int Longest = 200;

    /// <summary>The refusal of times that are less than a minute apart.</summary>
    public const string TooOften =
        "It comes more than once a minute, which is too often for a window. Leave out the seconds, as in '03:00' or 'every 15 minutes'.";

    /// <summary>Reads a text, in a zone unless it names one.</summary>
    public static Reading<Recurrence> Read(string text, TimeZoneInfo zone)
    {
        if (text.Length > Longest)
        {
            return Refused($"It has more than {Longest} characters. Make it shorter with ranges, such as 'mon..fri 8..17:00'.");
        }

        var plain = Reading.Plain(Setting().Replace(Reading.Plain(text), string.Empty));
        if (plain is "")
        {
            return Refused($"It is empty. It must be a time like {Recurrence.Examples}.");
        }

        var released = Recurrence.AsReleased(text, zone);
        var read = ReadWithZone(plain, zone, isReleased: released is not null);
        if (read.Problem is not null || released is null)
        {
            return read;
        }

        var meaning = RecurrenceWords.Of(read.Value.Pattern);
        var earlier = RecurrenceWords.Of(released.Pattern);
        return meaning == earlier ? read : Refused($"It has two meanings. Write '{meaning}' or '{earlier}'.");
    }

    /// <summary>The words of a meaning; null when they would not be read as that meaning.</summary>
    public static string? InReadableWords(RecurrencePattern pattern)
    {
        var words = RecurrenceWords.Of(pattern);
        var read = Read(words, TimeZoneInfo.Utc);
        return read.Problem is null && RecurrenceWords.Of(read.Value.Pattern) == words ? words : null;
    }

    /// <summary>A text with only this meaning, for one that an earlier release took; null when there is none.</summary>
    public static string? Rewritten(RecurrencePattern pattern)
    {
        var text = InReadableWords(pattern) ?? CalendarEvents.Write(pattern);
        return text?.Length <= Longest ? text : null;
    }

    private static Reading<Recurrence> ReadWithZone(string text, TimeZoneInfo zone, bool isReleased)
    {
        var whole = ReadNotation(text, zone, isReleased);
        var end = TrailingZone().Match(text);
        if (whole.Problem is null || !end.Success)
        {
            return whole;
        }

        var name = end.Groups["zone"].Value;
        var own = Zones.Find(name);
        var rest = ReadNotation(text[..end.Index], zone, isReleased: false);
        if (own.Problem is null)
        {
            return rest.Problem is null ? Reading.Of(rest.Value.InOwnZone(own.Value)) : rest;
        }

        return rest.Problem is null && LikeZone().IsMatch(name) ? Refused(own.Problem) : whole;
    }

    private static Reading<Recurrence> ReadNotation(string typed, TimeZoneInfo zone, bool isReleased)
    {
        var text = RangeMark().Replace(typed.ToLowerInvariant().Replace("\u2026", "..", StringComparison.Ordinal), "..");
        text = FullStop().Replace(text, string.Empty);

        // "sun 01" is released as 01:00, though it has the form of a calendar event.
        var calendarEvent = isReleased ? null : CalendarEvents.Read(text);
        var pattern = CronExpressions.Read(text) ?? calendarEvent ?? SentenceTimes.Read(text);
        return pattern.Problem is null ? Reading.Of(new Recurrence(pattern.Value, zone)) : Refused(pattern.Problem);
    }

    private static Reading<Recurrence> Refused(string problem) => Reading.Refused<Recurrence>(problem);

    // As it is copied from a timer's unit or from jobs.cfg.
    [GeneratedRegex(@"\A(OnCalendar ?=|schedule:? )", RegexOptions.IgnoreCase)]
    private static partial Regex Setting();

    [GeneratedRegex(@",? (in )?\(?(?<zone>[A-Za-z][A-Za-z0-9/_+:-]*)\)?\.?\z")]
    private static partial Regex TrailingZone();

    [GeneratedRegex(@"/|\A[A-Z]{3,4}(\z|[+-])")]
    private static partial Regex LikeZone();

    [GeneratedRegex(@" ?\.\. ?")]
    private static partial Regex RangeMark();

    [GeneratedRegex(@"(?<=[0-9a-z])\.\z")]
    private static partial Regex FullStop();
}
