namespace NannyOrleans.Domain.Alerts;

/// <summary>What one look at the fleet has found.</summary>
/// <param name="Present">All that is the matter now.</param>
/// <param name="Lasts">True for an alert that must not end though it is not among those: nobody can see whether it is over.</param>
public sealed record AlertLook(IReadOnlyList<Alert> Present, Func<Alert, bool> Lasts);

/// <summary>What a look changes.</summary>
/// <param name="Changed">The alerts to store.</param>
/// <param name="News">Those of them that targets hear of.</param>
/// <param name="Waiting">Since when each key has been the matter.</param>
public sealed record AlertChanges(
    IReadOnlyList<Alert> Changed, IReadOnlyList<Alert> News, IReadOnlyDictionary<string, DateTimeOffset> Waiting);

/// <summary>Decides when alerts begin, end and are announced.</summary>
public static class AlertMachine
{
    /// <summary>An alert that is back within this time is the same one, and its end is announced only after it.</summary>
    public static readonly TimeSpan Quiet = TimeSpan.FromMinutes(15);

    /// <summary>How long an event is listed as open.</summary>
    public static readonly TimeSpan EventLife = TimeSpan.FromDays(1);

    /// <summary>Takes a look into the alerts that are not settled.</summary>
    public static AlertChanges Step(
        IReadOnlyList<Alert> known, IReadOnlyDictionary<string, DateTimeOffset> waiting, AlertLook look, IEnumerable<Mute> mutes,
        DateTimeOffset now, Func<string> newId)
    {
        var present = look.Present.DistinctBy(one => one.Key).ToDictionary(one => one.Key);
        var since = present.Keys.ToDictionary(key => key, key => waiting.GetValueOrDefault(key, now));
        var fresh = present.Values.Where(IsDue).ExceptBy(known.Select(one => one.Key), one => one.Key)
            .Select(one => (Before: one, After: one with { Id = newId(), BeganAt = since[one.Key] }));
        var (changed, news) = (new List<Alert>(), new List<Alert>());
        foreach (var (before, after) in known.Select(one => (Before: one, After: Next(one))).Concat(fresh))
        {
            var alert = after with { Muted = mutes.FirstOrDefault(mute => mute.Until > now && mute.Matches(after))?.Reason };
            if (IsNews(alert))
            {
                news.Add(alert = alert.EndedAt is null ? alert with { Announced = alert.Severity } : alert);
            }

            changed.AddRange(alert == before ? [] : [alert]);
        }

        return new(changed, news, since);

        bool IsDue(Alert one) => now - since[one.Key] >= TimeSpan.FromMinutes(one.AfterMinutes);

        Alert Next(Alert alert) => (present.GetValueOrDefault(alert.Key), alert.EndedAt) switch
        {
            _ when AlertKind.Of(alert.Kind).IsEvent =>
                now - alert.BeganAt < EventLife ? alert : alert with { EndedAt = now, IsSettled = true },
            ({ } seen, null) => alert with
            {
                Severity = seen.Severity,
                Text = seen.Text,
                Page = seen.Page,
                Count = seen.Count,
                Announced = seen.Count > alert.Count ? null : alert.Announced,
            },
            ({ } seen, _) => IsDue(seen) ? alert with { EndedAt = null, Returns = alert.Returns + 1, Page = seen.Page } : alert,
            (null, null) => look.Lasts(alert) ? alert : alert with { EndedAt = now },
            (null, { } ended) => alert with { IsSettled = now - ended >= Quiet },
        };
    }

    private static bool IsNews(Alert alert) => alert switch
    {
        { Muted: not null } => false,
        { EndedAt: null } => alert.Announced is null || alert.Severity > alert.Announced,
        _ => alert is { IsSettled: true, Announced: not null, Kind: not "approval" } && !AlertKind.Of(alert.Kind).IsEvent,
    };
}
