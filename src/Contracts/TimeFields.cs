using NannyOrleans.Readers;

namespace NannyOrleans.Contracts;

/// <summary>
/// Reads the times of requests. A day alone is its first moment. What can't be read is an error of its field. The server does not know
/// the caller's day, so <c>tomorrow</c> and <c>04:00</c> need a zone in the text.
/// </summary>
internal static class TimeFields
{
    /// <summary>Forms that are understood, for messages.</summary>
    public const string Examples = $"a time such as {Moments.Exact} or 2026-01-31 12:00, or a length of time such as 12h or 7d";

    /// <summary>Reads a coming time; null when there is none, or none that can be read.</summary>
    /// <param name="errors">Gets the problem.</param>
    /// <param name="field">The field's name.</param>
    /// <param name="text">Its text; null when it was left out.</param>
    /// <param name="now">The server's clock.</param>
    /// <param name="zone">The zone of a time that names none; UTC without it.</param>
    public static DateTimeOffset? TimeAhead(
        this Dictionary<string, string[]> errors, string field, string? text, DateTimeOffset now, TimeZoneInfo? zone = null) =>
        text is null ? null : errors.Noted(field, Read(text, zone, now, MomentRole.Start));

    /// <summary>Reads a time of a query, where a length of time goes back; null when there is none, or none that can be read.</summary>
    public static DateTimeOffset? TimeBack(this Dictionary<string, string[]> errors, string field, string? text, DateTimeOffset now) =>
        string.IsNullOrEmpty(text) ? null : errors.Noted(field, Read(text, zone: null, now, MomentRole.Past));

    /// <summary>The moment that <see cref="TimeAhead"/> reads, for a field that was checked.</summary>
    public static DateTimeOffset? Ahead(string? text, DateTimeOffset now) =>
        Read(text, zone: null, now, MomentRole.Start) is { Problem: null } reading ? reading.Value.At : null;

    /// <summary>Says how <see cref="TimeAhead"/> has read a field; null when the text has a whole date and its zone.</summary>
    public static string? Understood(string field, string? text, DateTimeOffset now, TimeZoneInfo? zone = null)
    {
        var reading = Read(text, zone, now, MomentRole.Start);
        if (reading.Problem is not null || reading.Value is { Form: MomentForm.Date, NamesZone: true })
        {
            return null;
        }

        return $"{field} is read as {reading.Value.InWords()}.";
    }

    private static Reading<Moment> Read(string? text, TimeZoneInfo? zone, DateTimeOffset now, MomentRole role)
    {
        var reading = Moments.Understand(text, zone ?? TimeZoneInfo.Utc, now, role);
        if (reading.Problem is not null)
        {
            return reading;
        }

        var quoted = Reading.Quote(Reading.Plain(text));
        return reading.Value switch
        {
            { Form: MomentForm.FromToday, NamesZone: false } => Reading.Refused<Moment>(
                $"It must be {Examples}. {quoted} depends on your time zone: add the zone, such as Europe/Berlin."),

            // A program that writes this form would be refused on the first twelve days of a month.
            { Form: MomentForm.DateWithYearLast } => Reading.Refused<Moment>(
                $"It must be {Examples}. {quoted} must begin with the year."),
            _ => reading,
        };
    }

    private static DateTimeOffset? Noted(this Dictionary<string, string[]> errors, string field, Reading<Moment> reading)
    {
        if (reading.Problem is { } problem)
        {
            errors[field] = [problem];
            return null;
        }

        return reading.Value.At;
    }
}
