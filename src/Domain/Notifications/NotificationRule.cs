using System.Text.Json.Serialization;
using NannyOrleans.Domain.Alerts;
using NannyOrleans.Domain.Clusters;
using NannyOrleans.Domain.Schedules;
using NannyOrleans.Readers;

namespace NannyOrleans.Domain.Notifications;

/// <summary>Which alerts go to which targets, at once or as a digest.</summary>
public sealed record NotificationRule : AlertSelector
{
    /// <summary>What holds without <see cref="WaitSeconds"/>.</summary>
    public const int UsualWaitSeconds = 30;

    /// <summary>The least severity; any without it.</summary>
    public AlertLevel? Severity { get; init; }

    /// <summary>The targets; all without it.</summary>
    public IReadOnlyList<string>? Targets { get; init; }

    /// <summary>When a digest is sent, such as <c>daily 08:00</c> or <c>Monday 08:00</c>; without it alerts go at once.</summary>
    public string? Digest { get; init; }

    /// <summary>The digest's IANA time zone; the server's without it.</summary>
    public string? TimeZone { get; init; }

    /// <summary>How long a message waits for more alerts of its kind, ten times that for failed updates; 30 without it.</summary>
    public int? WaitSeconds { get; init; }

    /// <summary>
    /// Whether updates that failed together get one recovery notification, which waits up to eight days for the last machine. It is off
    /// for a new rule, and keeps its value if a request omits it.
    /// </summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public bool? GroupRecoveries { get; init; }

    /// <summary>
    /// Whether it only sends what is down or needs a decision, and a recovery only after an outage. It is off for a new rule, and
    /// has no effect on a digest.
    /// </summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public bool? Quiet { get; init; }

    /// <inheritdoc/>
    public override bool Matches(Alert alert)
    {
        if (!base.Matches(alert) || (alert.Announced ?? alert.Severity) < Severity.GetValueOrDefault())
        {
            return false;
        }

        return Digest is not null || (Quiet is true ? IsWorthInterrupting(alert) : !alert.IsRepeat);
    }

    /// <summary>Says that the digest's time zone is not on this server; null when it is, or when the rule needs none.</summary>
    public string? ZoneProblem(TimeZoneInfo server)
    {
        if (Digest is null || TimeZone is null || OwnZone() is not null)
        {
            return null;
        }

        return $"The server does not know the time zone {Reading.Quote(TimeZone)}, so the digest is sent by its own, {server.Id}. "
            + "Choose another time zone for the rule, or install the package tzdata-legacy on the server.";
    }

    /// <summary>True when a digest is due that follows one of an earlier time. See also <see cref="ZoneProblem"/>.</summary>
    public bool IsDue(DateTimeOffset last, DateTimeOffset now, TimeZoneInfo server)
    {
        var zone = OwnZone() ?? server;
        if (Recurrence.Parse(Digest!, zone) is not { } recurrence)
        {
            return false;
        }

        return recurrence.After(last).Take(1).Any(next => next <= now);
    }

    private bool IsWorthInterrupting(Alert alert)
    {
        // The alert that stands for this one may be outside the rule.
        var isNarrowed = Groups is [_, ..] || Kinds is [_, ..];
        var isLeftOut = alert.Quiet is not null && !(alert.Quiet is QuietReason.SameOutage && isNarrowed);
        return !isLeftOut && alert.Severity is not AlertLevel.Info && (alert.EndedAt is null || alert.EndsWithRecovery);
    }

    // Earlier releases stored the name as it was typed.
    private TimeZoneInfo? OwnZone() => TimeZone is null ? null : Zones.FindStored(TimeZone.Trim());
}
