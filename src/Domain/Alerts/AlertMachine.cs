using NannyOrleans.Protocol.Jobs;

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
    private const int MostSubjects = 500;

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
            else if (before.Quiet is not null && after.Quiet is null)
            {
                // Other rules have sent it when it began. A mute only delays this, as it does the beginning.
                if (mute is null)
                {
                    news.Add(alert with { IsRepeat = true });
                }
                else
                {
                    alert = alert with { Quiet = before.Quiet };
                }
            }

            if (alert != before)
            {
                changed.Add(alert);
            }
        }
    }

    /// <summary>True when a finding has a machine, number or version that its alert lacks. That is news.</summary>
    internal static bool HasGrown(Alert alert, Alert found)
    {
        if (alert.Subjects is not null && found.Subjects is not null)
        {
            return found.Subjects.Except(alert.Subjects).Any();
        }

        return found.Count > alert.Count || (found.Cves ?? []).Except(alert.Cves ?? []).Any();
    }

    /// <summary>True when targets hear of an alert's end, once it is settled.</summary>
    internal static bool AnnouncesEnd(Alert alert) =>
        alert is { Muted: null, Announced: not null, Kind: not "approval" } && !AlertKind.Of(alert.Kind).IsEvent;

    /// <summary>Makes <see cref="Alert.Subjects"/>.</summary>
    internal static string[]? Subjects(IEnumerable<string> all)
    {
        string[] subjects = [.. all.Distinct().Order(StringComparer.Ordinal)];
        return subjects.Length is 0 or > MostSubjects ? null : subjects;
    }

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

            latest = latest with { EndedAt = null, Returns = alert.Returns + 1 };
        }

        var isNewOutage = found.IsOutage && !alert.IsOutage;
        var announced = HasGrown(alert, found) || isNewOutage ? null : alert.Announced;
        return latest with
        {
            Severity = found.Severity,
            Code = found.Code,
            Text = found.Text,
            ClusterName = found.ClusterName,
            Cause = found.Cause,
            MachineNames = KeepIfEqual(alert.MachineNames, found.MachineNames),
            HeldCount = found.HeldCount,
            Advice = found.Advice,
            StillFails = found.StillFails,
            Quiet = QuietAlerts.Update(alert, found, now),
            Count = found.Count,
            Cves = KeepIfEqual(alert.Cves, found.Cves),
            Subjects = SubjectsAfter(alert, found),
            Announced = announced,
        };
    }

    // Another list with the same items would make it another record, to be stored at each search.
    private static IReadOnlyList<string>? KeepIfEqual(IReadOnlyList<string>? known, IReadOnlyList<string>? found) =>
        (found ?? []).SequenceEqual(known ?? []) ? known : found;

    // A hole seems closed between its installation and the report of old code. A second try has a part of its first try's packages.
    private static IReadOnlyList<string>? SubjectsAfter(Alert alert, Alert found)
    {
        var subjects = found.Subjects;
        if (subjects is not null && (alert.Kind is AlertKind.Exploited || JobCode.IsUndone(alert.Code)))
        {
            subjects = Subjects(subjects.Concat(alert.Subjects ?? [])) ?? subjects;
        }

        return KeepIfEqual(alert.Subjects, subjects);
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

        return alert.IsSettled && AnnouncesEnd(alert);
    }
}
