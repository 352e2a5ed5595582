using NannyOrleans.Readers;

namespace NannyOrleans.Domain.Schedules;

/// <summary>
/// The times at which a schedule's windows open or a digest is sent: from words, a calendar event or a cron expression. A time that a
/// clock change skips is due right after the change. One that it repeats is due once, except in cron with a range or star in its time.
/// </summary>
public sealed class Recurrence
{
    /// <summary>The forms that are understood, for messages.</summary>
    public const string Examples =
        "'daily at 05:00', 'every Sunday at 02:00', 'first Saturday at 03:00', 'mon..fri 21:00' or '0 2 * * 0'";

    /// <summary>Why a stored text has no times.</summary>
    public const string Unreadable = "This server can't read its times. A newer release may have saved them. Enter them again.";

    internal Recurrence(RecurrencePattern pattern, TimeZoneInfo zone)
    {
        Pattern = pattern;
        Zone = zone;
    }

    /// <summary>The zone of its times.</summary>
    public TimeZoneInfo Zone { get; }

    /// <summary>True when the text itself ends with its zone.</summary>
    public bool NamesZone { get; private init; }

    /// <summary>Its meaning, such as "Every Monday to Friday at 21:00".</summary>
    public string Words
    {
        get
        {
            var words = RecurrenceWords.Of(Pattern);
            return $"{char.ToUpperInvariant(words[0])}{words[1..]}";
        }
    }

    internal RecurrencePattern Pattern { get; }

    /// <summary>Reads a text that is to be saved. It must have a coming time, unless it is the one that is stored already.</summary>
    /// <param name="text">What a person has typed.</param>
    /// <param name="stored">The text that it replaces; null when there is none.</param>
    /// <param name="zone">The zone of a text that names none.</param>
    /// <param name="now">The server's clock.</param>
    public static Reading<Recurrence> Read(string text, string? stored, TimeZoneInfo zone, DateTimeOffset now)
    {
        if (text.Trim() == stored?.Trim() && Parse(stored, zone) is { } kept)
        {
            return Reading.Of(kept);
        }

        var read = RecurrenceReader.Read(text, zone);
        if (read.Problem is null && !read.Value.After(now).Any())
        {
            return Reading.Refused<Recurrence>(
                $"This means: {read.Value.Words}. That time has passed or does not exist. Choose a date that comes, "
                + "such as 'last day of the month at 03:00'.");
        }

        return read;
    }

    /// <summary>Reads a stored text, with the times that it had when it was saved; null for a text that no release takes.</summary>
    public static Recurrence? Parse(string text, TimeZoneInfo zone)
    {
        if (AsReleased(text, zone) is { } released)
        {
            return released;
        }

        var read = RecurrenceReader.Read(text, zone);
        return read.Problem is null ? read.Value : null;
    }

    /// <summary>For a stored text that would be refused today: what it does, and how to write what may be meant. Otherwise null.</summary>
    public static string? NoticeOf(string stored)
    {
        if (Doubted(stored) is not ({ } pattern, var problem))
        {
            return null;
        }

        var notice = $"{Reading.Quote(stored)} keeps its times: {RecurrenceWords.Of(pattern)}. You may have meant other times. {problem}";
        if (RecurrenceReader.Rewritten(pattern) is { } same && !notice.Contains($"'{same}'", StringComparison.Ordinal))
        {
            return $"{notice} To keep the times without this notice, write '{same}'.";
        }

        return notice;
    }

    /// <summary>A stored text as another server takes it: one that would be refused today is written with its times spelled out.</summary>
    public static string Portable(string stored) =>
        Doubted(stored) is ({ } pattern, _) ? RecurrenceReader.Rewritten(pattern) ?? stored : stored;

    /// <summary>Lists the times after an instant, in UTC. The list ends when there are no more.</summary>
    public IEnumerable<DateTimeOffset> After(DateTimeOffset instant) => Pattern.After(instant, Zone);

    /// <summary>True when both are due on the same days at the same times of the same zone.</summary>
    public bool HasSameTimes(Recurrence other) =>
        NamesZone == other.NamesZone && Zone.Id == other.Zone.Id && Pattern.IsSameAs(other.Pattern);

    /// <summary>Reads a text as release 990dc8d did; null for one that it refused.</summary>
    internal static Recurrence? AsReleased(string text, TimeZoneInfo zone)
    {
        if (text.Length > RecurrenceReader.Longest)
        {
            return null;
        }

        var pattern = ReleasedSentences.Parse(text) ?? CronExpressions.Parse(text);
        return pattern is null ? null : new(pattern, zone);
    }

    internal Recurrence InOwnZone(TimeZoneInfo zone) => new(Pattern, zone) { NamesZone = true };

    private static (RecurrencePattern? Pattern, string? Problem) Doubted(string stored)
    {
        var problem = RecurrenceReader.Read(stored, TimeZoneInfo.Utc).Problem;
        return (problem is null ? null : AsReleased(stored, TimeZoneInfo.Utc)?.Pattern, problem);
    }
}
