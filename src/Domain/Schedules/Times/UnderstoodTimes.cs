using System.Globalization;
using System.Text.Json.Serialization;

namespace NannyOrleans.Domain.Schedules;

/// <summary>What the server has understood of a schedule's or digest's times.</summary>
/// <param name="Words">The meaning, such as "Every Monday to Friday at 21:00".</param>
/// <param name="TimeZone">The zone of these words.</param>
/// <param name="Next">The next three times, whether or not a pause or freeze skips them; fewer when there are no more.</param>
/// <param name="Text">All of this for a person.</param>
public sealed record UnderstoodTimes(string Words, string TimeZone, IReadOnlyList<DateTimeOffset> Next, string Text)
{
    private const int TimesShown = 3;

    /// <summary>What a person should know: its stored text may not mean what was meant, or no time is left. Missing otherwise.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public string? Notice { get; init; }

    /// <summary>Says back the times of a schedule.</summary>
    public static UnderstoodTimes Of(Schedule schedule, DateTimeOffset now)
    {
        var zone = schedule.Zone;
        if (OneTime.Parse(schedule.When) is { } only)
        {
            var words = $"Once, on {Local(only, zone)}";
            return new(words, zone.Id, only > now ? [only] : [], $"{words} ({zone.Id}).");
        }

        return Of(schedule.When, zone, now);
    }

    /// <summary>Says back a stored <see cref="Recurrence"/>.</summary>
    public static UnderstoodTimes Of(string stored, TimeZoneInfo zone, DateTimeOffset now)
    {
        if (Recurrence.Parse(stored, zone) is not { } recurrence)
        {
            return new("Not known", zone.Id, [], "Its times are not known.") { Notice = Recurrence.Unreadable };
        }

        DateTimeOffset[] next = [.. recurrence.After(now).Take(TimesShown)];
        var words = recurrence.Words;
        var id = recurrence.Zone.Id;
        if (next is [])
        {
            return new(words, id, next, $"{words} ({id}).") { Notice = "Its last time has passed. Choose new times, or delete it." };
        }

        var times = string.Join("; ", next.Select(at => Local(at, recurrence.Zone)));
        return new(words, id, next, $"{words} ({id}). Next times: {times}.") { Notice = Recurrence.NoticeOf(stored) };
    }

    private static string Local(DateTimeOffset at, TimeZoneInfo zone)
    {
        var local = TimeZoneInfo.ConvertTime(at, zone).DateTime;
        return $"{local.ToString("ddd d MMM yyyy", CultureInfo.InvariantCulture)}, {RecurrenceWords.Clock(TimeOnly.FromDateTime(local))}";
    }
}
