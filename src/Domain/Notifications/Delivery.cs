using NannyOrleans.Domain.Alerts;

namespace NannyOrleans.Domain.Notifications;

/// <summary>
/// How far one target is. A message is stored together with the cursor before it is sent, and dropped after the target has taken it.
/// </summary>
public sealed record Delivery
{
    /// <summary>The most alerts in one message, and the most notices read at once.</summary>
    public const int MostTogether = 500;

    private static readonly TimeSpan LongestWait = TimeSpan.FromMinutes(30);

    /// <summary>The last notice that was read.</summary>
    public long Cursor { get; init; }

    /// <summary>Alerts that wait for more of their kind.</summary>
    public IReadOnlyList<Gathering> Gathered { get; init; } = [];

    /// <summary>Messages to send, in order.</summary>
    public IReadOnlyList<Message> Outbox { get; init; } = [];

    /// <summary>Each rule's last digest.</summary>
    public IReadOnlyDictionary<string, DateTimeOffset> Digests { get; init; } = new Dictionary<string, DateTimeOffset>();

    /// <summary>How the last try went.</summary>
    public DeliveryStatus Status { get; init; } = new();

    /// <summary>Reads notices. An alert that several rules select is sent once.</summary>
    public Delivery Read(IReadOnlyList<Notice> notices, IReadOnlyList<NotificationRule> rules)
    {
        var gathered = Gathered.ToList();
        foreach (var (_, at, alert) in notices)
        {
            var selecting = rules.Where(rule => rule.Digest is null && rule.Matches(alert)).ToArray();
            if (selecting is [])
            {
                continue;
            }

            var waitSeconds = selecting.Min(rule => rule.WaitSeconds ?? NotificationRule.UsualWaitSeconds);
            if (alert is { Kind: AlertKind.PatchFailed, EndedAt: null })
            {
                waitSeconds *= 10;
            }

            var due = at.AddSeconds(waitSeconds);

            // An alert that begins again must not go before the message of its own end.
            var place = gathered.FindLastIndex(gathering => gathering.Takes(alert));
            var laterAlerts = gathered.Skip(place + 1).SelectMany(gathering => gathering.Alerts);
            if (place < 0 || laterAlerts.Any(later => later.Key == alert.Key))
            {
                gathered.Add(new(at, due, [alert]));
            }
            else
            {
                gathered[place] = gathered[place] with { Due = due, Alerts = [.. gathered[place].Alerts, alert] };
            }
        }

        if (notices is [])
        {
            return this;
        }

        return this with { Cursor = notices[^1].Number, Gathered = gathered };
    }

    /// <summary>Makes messages of what has waited long enough.</summary>
    public Delivery Flush(DateTimeOffset now, Func<string> newId)
    {
        // An end takes its beginning along, which would else come after it.
        var dueKeys = Gathered.Where(IsDue).SelectMany(gathering => gathering.Alerts).Select(alert => alert.Key).ToHashSet();
        var waiting = new List<Gathering>();
        var messages = new List<Message>();
        foreach (var gathering in Gathered)
        {
            if (gathering.Alerts.Any(alert => dueKeys.Contains(alert.Key)))
            {
                messages.Add(Message.Of(newId(), gathering.Alerts));
            }
            else
            {
                waiting.Add(gathering);
            }
        }

        if (messages is [])
        {
            return this;
        }

        return this with { Gathered = [.. waiting], Outbox = [.. Outbox, .. messages] };

        bool IsDue(Gathering gathering) =>
            gathering.Due <= now || now - gathering.Since >= LongestWait || gathering.Alerts.Count >= MostTogether;
    }

    /// <summary>Takes the answer to the first message. After a failure the pause doubles, from two seconds to half an hour.</summary>
    public Delivery Sent(SendResult result, DateTimeOffset now)
    {
        if (result.Delivered)
        {
            return this with { Outbox = [.. Outbox.Skip(1)], Status = new(now, result.Answer) };
        }

        var since = Status.FailingSince ?? now;
        var pauseSeconds = Math.Clamp((now - since).TotalSeconds, 2, LongestWait.TotalSeconds);
        return this with { Status = new(Status.DeliveredAt, result.Answer, since, now.AddSeconds(pauseSeconds)) };
    }
}

/// <summary>Alerts that will be one message.</summary>
/// <param name="Since">When the first came.</param>
/// <param name="Due">When they go, unless another comes.</param>
/// <param name="Alerts">The alerts.</param>
public sealed record Gathering(DateTimeOffset Since, DateTimeOffset Due, IReadOnlyList<Alert> Alerts)
{
    // An approval goes alone, for its link.
    internal bool Takes(Alert alert)
    {
        if (Alerts.Count >= Delivery.MostTogether || alert.Kind is "approval")
        {
            return false;
        }

        var first = Alerts[0];
        return first.Kind == alert.Kind && first.Code == alert.Code && first.EndedAt.HasValue == alert.EndedAt.HasValue;
    }
}

/// <summary>How sending to a target goes.</summary>
/// <param name="DeliveredAt">When it last took a message; null when never.</param>
/// <param name="Answer">Its last answer.</param>
/// <param name="FailingSince">Since when it has taken none; null when it took the last.</param>
/// <param name="RetryAt">When the next try is.</param>
public sealed record DeliveryStatus(
    DateTimeOffset? DeliveredAt = null, string? Answer = null, DateTimeOffset? FailingSince = null, DateTimeOffset? RetryAt = null);
