namespace NannyOrleans.Domain.Alerts;

/// <summary>What one search of the fleet has found.</summary>
/// <param name="Present">All that is the matter now.</param>
/// <param name="CannotResolve">True for an alert that must not end though it is not among those: nobody can see whether it is over.</param>
public sealed record AlertFindings(IReadOnlyList<Alert> Present, Func<Alert, bool> CannotResolve);

/// <summary>What a search changes.</summary>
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

    /// <summary>Takes the findings of a search into the alerts that are not settled.</summary>
    public static AlertChanges Step(
        IReadOnlyList<Alert> known, IReadOnlyDictionary<string, DateTimeOffset> waiting, AlertFindings findings, IEnumerable<Mute> mutes,
        DateTimeOffset now, Func<string> newId)
    {
        var present = findings.Present.DistinctBy(alert => alert.Key).ToDictionary(alert => alert.Key);
        var since = present.Keys.ToDictionary(key => key, key => waiting.GetValueOrDefault(key, now));
        var due = present.Values.Where(alert => now - since[alert.Key] >= TimeSpan.FromMinutes(alert.AfterMinutes)).ToArray();
        var dueKeys = due.Select(alert => alert.Key).ToHashSet();
        var changed = new List<Alert>();
        var news = new List<Alert>();
        foreach (var alert in known)
        {
            Take(alert, Next(alert, present.GetValueOrDefault(alert.Key), dueKeys.Contains(alert.Key), findings, now));
        }

        foreach (var alert in due.ExceptBy(known.Select(alert => alert.Key), alert => alert.Key))
        {
            Take(alert, alert with { Id = newId(), BeganAt = since[alert.Key] });
        }

        return new(changed, news, since);

        void Take(Alert before, Alert after)
        {
            var mute = mutes.FirstOrDefault(mute => mute.Until > now && mute.Matches(after));
            var alert = after with { Muted = mute?.Reason };
            if (IsNews(alert))
            {
                if (alert.EndedAt is null)
                {
                    alert = alert with { Announced = alert.Severity };
                }

                news.Add(alert);
            }

            if (alert != before)
            {
                changed.Add(alert);
            }
        }
    }

    /// <summary>True when a finding has one more machine or another number than its alert. That is news.</summary>
    internal static bool HasGrown(Alert alert, Alert found) =>
        found.Count > alert.Count || (found.Cves ?? []).Except(alert.Cves ?? []).Any();

    private static Alert Next(Alert alert, Alert? found, bool isDue, AlertFindings findings, DateTimeOffset now)
    {
        if (AlertKind.Of(alert.Kind).IsEvent)
        {
            if (now - alert.BeganAt < EventLife)
            {
                return alert;
            }

            return alert with { EndedAt = now, IsSettled = true };
        }

        if (found is null)
        {
            return NotFound(alert, findings, now);
        }

        var latest = alert with { Page = found.Page, Operation = found.Operation, FailedAt = found.FailedAt };
        if (alert.EndedAt is not null)
        {
            if (!isDue)
            {
                return alert;
            }

            return latest with { EndedAt = null, Returns = alert.Returns + 1 };
        }

        var announced = HasGrown(alert, found) ? null : alert.Announced;

        // Another list with the same numbers would make it another record, to be stored at each search.
        var cves = (found.Cves ?? []).SequenceEqual(alert.Cves ?? []) ? alert.Cves : found.Cves;
        return latest with { Severity = found.Severity, Text = found.Text, Count = found.Count, Cves = cves, Announced = announced };
    }

    private static Alert NotFound(Alert alert, AlertFindings findings, DateTimeOffset now)
    {
        if (alert.EndedAt is { } ended)
        {
            return alert with { IsSettled = now - ended >= Quiet && !findings.CannotResolve(alert) };
        }

        if (findings.CannotResolve(alert))
        {
            return alert;
        }

        return alert with { EndedAt = now };
    }

    private static bool IsNews(Alert alert)
    {
        if (alert.Muted is not null)
        {
            return false;
        }

        if (alert.EndedAt is null)
        {
            return alert.Announced is null || alert.Severity > alert.Announced;
        }

        return alert is { IsSettled: true, Announced: not null, Kind: not "approval" } && !AlertKind.Of(alert.Kind).IsEvent;
    }
}
