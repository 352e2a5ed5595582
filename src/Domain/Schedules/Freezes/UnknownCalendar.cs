using NannyOrleans.Readers;

namespace NannyOrleans.Domain.Schedules;

/// <summary>Tells people that the calendar of a freeze is not known, or soon will not be. Unknown times count as frozen.</summary>
public static class UnknownCalendar
{
    /// <summary>The code of a schedule's notice.</summary>
    public const string Code = "calendar-unknown";

    private static readonly TimeSpan ReadAtLeastEvery = TimeSpan.FromDays(1);
    private static readonly TimeSpan EndsSoon = TimeSpan.FromDays(7);

    /// <summary>True when all that a freeze is for is frozen now, because its calendar is not known.</summary>
    public static bool IsOutOfDate(Freeze freeze, DateTimeOffset now) => freeze.In(new(now, now.AddTicks(1)), now) is { Until: null };

    /// <summary>True for the reason that <see cref="Freeze.In"/> gives to a time that is not known. It has the code of any freeze.</summary>
    public static bool IsCauseOf(Refusal? reason) =>
        reason?.Code is "frozen" && reason.Message.StartsWith("The calendar of freeze ", StringComparison.Ordinal);

    /// <summary>
    /// Says from when all is frozen; null for a calendar that is known. It lacks <see cref="Freeze.Problem"/>, which may name the
    /// calendar's host.
    /// </summary>
    public static string? InWords(Freeze freeze, DateTimeOffset now)
    {
        var subject = $"The calendar of freeze {freeze.Name}";
        if (freeze.ReadAt is { } readAt && (freeze.Problem is not null || now - readAt >= ReadAtLeastEvery))
        {
            var end = readAt + Freeze.StandsFor;
            var effect = now > end ? "has been frozen since" : "will be frozen from";
            return $"{subject} can't be read. It was last read on {Moment(readAt)}. All that it applies to {effect} {Moment(end)}";
        }

        if (freeze.RunsOutAt() is not { } knownUntil)
        {
            var lacksZone = IsOutOfDate(freeze, now);
            return lacksZone ? $"{subject} has a time zone that the server does not know any more. All that it applies to is frozen" : null;
        }

        if (knownUntil - now >= EndsSoon)
        {
            return null;
        }

        if (now >= knownUntil)
        {
            return $"{subject} is out of date. All that it applies to has been frozen since {Moment(knownUntil)}";
        }

        return $"{subject} ends on {Moment(knownUntil)}. From then on, all that it applies to is frozen";

        string Moment(DateTimeOffset at) => TimeWords.Moment(at, Zones.FindStored(freeze.TimeZone) ?? TimeZoneInfo.Utc);
    }

    /// <summary>The notice for a schedule that such a calendar stops or will stop, for some of its machines or all; else null.</summary>
    /// <param name="context">The schedule and its situation.</param>
    /// <param name="targets">Its machines.</param>
    public static Refusal? NoticeFor(ScheduleContext context, IEnumerable<RunTarget> targets)
    {
        var now = context.Now;
        var freezes = context.Book.Freezes.Where(freeze => freeze.IsFor(context.Schedule));
        foreach (var freeze in freezes.OrderByDescending(freeze => IsOutOfDate(freeze, now)))
        {
            if (InWords(freeze, now) is not { } text)
            {
                continue;
            }

            var notice = new Refusal(Code, $"{text}. {freeze.Problem ?? "Give the freeze its calendar again."}");
            if (freeze is { Groups: [], Clusters: [] } || targets.Any(new ActiveFreeze(freeze, now, notice).Covers))
            {
                return notice;
            }
        }

        return null;
    }
}
