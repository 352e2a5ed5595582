using System.Text.Json.Serialization;
using NannyOrleans.Domain.Alerts;
using NannyOrleans.Protocol.Ids;
using NannyOrleans.Protocol.Jobs;

namespace NannyOrleans.Domain.Notifications;

/// <summary>
/// How far one target is. A message is stored together with the cursor before it is sent, and dropped after the target has taken it.
/// </summary>
public sealed record Delivery
{
    /// <summary>The most alerts in one message, and the most notices read at once.</summary>
    public const int MostTogether = 500;

    internal static readonly TimeSpan LongestWait = TimeSpan.FromMinutes(30);
    private static readonly TimeSpan InternalErrorLasts = TimeSpan.FromHours(1);

    /// <summary>The last notice that was read.</summary>
    public long Cursor { get; init; }

    /// <summary>Alerts that wait for more of their kind.</summary>
    public IReadOnlyList<Gathering> Gathered { get; init; } = [];

    /// <summary>Messages to send, in order.</summary>
    public IReadOnlyList<Message> Outbox { get; init; } = [];

    /// <summary>Each rule's last digest.</summary>
    public IReadOnlyDictionary<string, DateTimeOffset> Digests { get; init; } = new Dictionary<string, DateTimeOffset>();

    /// <summary>The last night whose report was sent. Any later alert of that night is sent by itself.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public JobId? ReportedNight { get; init; }

    /// <summary>How the last try went.</summary>
    public DeliveryStatus Status { get; init; } = new();

    /// <summary>The first failed try since a message has arrived, or since a person has saved or tested the target.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public DateTimeOffset? TriedSince { get; init; }

    /// <summary>A mark of the target's fields at the last try. Another mark means that the target was saved since.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public string? TriedWith { get; init; }

    /// <summary>The answer to the whole text of the first message, while its shorter forms are tried.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public string? FirstRefusal { get; init; }

    /// <summary>Reads notices. An alert that several rules select is sent once.</summary>
    public Delivery Read(IReadOnlyList<Notice> notices, IReadOnlyList<NotificationRule> rules)
    {
        var gathered = Gathered.ToList();
        foreach (var (_, at, alert) in notices)
        {
            var selecting = rules.Where(rule => rule.Digest is null && rule.Matches(alert)).ToArray();
            if (selecting is [])
            {
                // A quiet rule skips most ends. A beginning that is still waiting must not be sent without its end.
                if (alert.EndedAt is not null)
                {
                    gathered = gathered.ConvertAll(gathering => gathering.Without(alert.Id));
                    gathered.RemoveAll(gathering => gathering.Alerts is []);
                }

                continue;
            }

            var waitSeconds = selecting.Min(rule => rule.WaitSeconds ?? NotificationRule.UsualWaitSeconds);
            if (alert is { Kind: AlertKind.PatchFailed, EndedAt: null, IsOutage: false })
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

    /// <summary>Makes one message of each halt and of each night that is over, and messages of the other alerts that are due.</summary>
    public Delivery Flush(DateTimeOffset now, Func<string> newId, IReadOnlyList<Alert> unsettled, NightReports reports) =>
        HaltMessages.Flush(this, now, newId, unsettled, reports).FlushWithReports(now, newId, unsettled, reports);

    /// <summary>
    /// Makes messages of what has waited long enough. An alert that has ended while it waited goes on waiting: it is sent if it comes
    /// back, and else only its end is.
    /// </summary>
    /// <param name="now">When.</param>
    /// <param name="newId">Makes the id of a message.</param>
    /// <param name="unsettled">The alerts that are not settled, as they were before the notices were read.</param>
    public Delivery Flush(DateTimeOffset now, Func<string> newId, IReadOnlyList<Alert>? unsettled = null)
    {
        var endsToSend = Gathered.SelectMany(gathering => gathering.Alerts).Where(IsEnd).ToLookup(alert => alert.Id);
        var endsToCome = (unsettled ?? []).Where(alert => IsEnd(alert) && AlertMachine.AnnouncesEnd(alert)).ToLookup(alert => alert.Id);
        var gathered = Gathered.Select(gathering => gathering.Without(endsToSend)).Where(gathering => gathering.Alerts is not []).ToList();

        // An end takes its beginning along, which would else come after it.
        var dueKeys = gathered.Where(IsDue).SelectMany(gathering => gathering.Alerts).Select(alert => alert.Key).ToHashSet();
        var waiting = new List<Gathering>();
        var messages = new List<Message>();
        foreach (var gathering in gathered)
        {
            if (!gathering.Alerts.Any(alert => dueKeys.Contains(alert.Key)))
            {
                waiting.Add(gathering);
                continue;
            }

            var toSend = IsOverdue(gathering) ? gathering.Alerts : gathering.Without(endsToCome).Alerts;
            if (toSend is not [])
            {
                messages.Add(Message.Of(newId(), toSend));
            }

            if (toSend.Count < gathering.Alerts.Count)
            {
                waiting.Add(gathering with { Alerts = [.. gathering.Alerts.Except(toSend)] });
            }
        }

        if (messages is [])
        {
            return this;
        }

        return this with { Gathered = [.. waiting], Outbox = [.. Outbox, .. messages] };

        bool IsDue(Gathering gathering) => gathering.Due <= now || IsOverdue(gathering) || gathering.Alerts.Count >= MostTogether;

        bool IsOverdue(Gathering gathering) => now - gathering.Since >= LongestWait;

        static bool IsEnd(Alert alert) => alert.EndedAt is not null;
    }

    /// <summary>Takes note of the target's fields. If they were saved since the last try, the tries start again.</summary>
    public Delivery With(string fields)
    {
        var hasNothingToTry = Outbox is [] && Status.FailingSince is null && Status.RetryAt is null;
        if (fields == TriedWith || hasNothingToTry)
        {
            return this;
        }

        // An earlier release has stored no mark.
        if (TriedWith is null)
        {
            return this with { TriedWith = fields };
        }

        return StartAgain().InForm(MessageForm.Whole) with { TriedWith = fields };
    }

    /// <summary>Takes the answer to the first message. It leaves the outbox only when the target has taken one of its forms.</summary>
    public Delivery Sent(Message first, SendResult result, DateTimeOffset now)
    {
        var form = first.Form;
        if (result.Delivered)
        {
            return Delivered(form, result, now);
        }

        var hasLasted = now - Status.FailingSince >= InternalErrorLasts;
        var mayBeTheText = result.Failure is SendFailure.Refused || (result.Failure is SendFailure.InternalError && hasLasted);
        if (!mayBeTheText)
        {
            return Failed(result, now);
        }

        // The fault is the target's. When that is repaired, it gets the whole message.
        if (form is MessageForm.Plain)
        {
            return Failed(result, now).InForm(MessageForm.Whole);
        }

        return InForm(form is MessageForm.Whole ? MessageForm.TitleAndLink : MessageForm.Plain) with
        {
            FirstRefusal = FirstRefusal ?? result.Answer,
            Status = Status with { RetryAt = now + RetryPauses.Asked(result) },
        };
    }

    /// <summary>Takes the answer to a test message. The tries start again, unless the service is gone or asks to wait.</summary>
    /// <param name="result">The answer.</param>
    /// <param name="fields">The mark of the fields that were tested.</param>
    /// <param name="now">When.</param>
    public Delivery Tested(SendResult result, string fields, DateTimeOffset now)
    {
        if (result.Failure is SendFailure.Gone)
        {
            return (With(fields) with { TriedSince = null, TriedWith = fields }).Failed(result, now);
        }

        if (!result.Delivered && RetryPauses.Asked(result) is { } asked)
        {
            return With(fields) with { TriedWith = fields, Status = Status with { RetryAt = now + asked } };
        }

        var isAtRest = Status is { FailingSince: null, RetryAt: null };
        if (isAtRest || (Outbox is [] && !result.Delivered))
        {
            return this;
        }

        return StartAgain();
    }

    internal Gathering[] SelectGathered(Func<Alert, bool> isWanted) =>
    [
        .. Gathered.Select(gathering => gathering with { Alerts = [.. gathering.Alerts.Where(isWanted)] })
            .Where(gathering => gathering.Alerts is not []),
    ];

    internal Delivery MoveToOutbox(Message message)
    {
        var sent = message.Alerts.ToHashSet();
        return this with { Gathered = SelectGathered(alert => !sent.Contains(alert)), Outbox = [.. Outbox, message] };
    }

    private Delivery FlushWithReports(DateTimeOffset now, Func<string> newId, IReadOnlyList<Alert> unsettled, NightReports reports)
    {
        // An alert whose end is here already must not be overtaken by it.
        var all = Gathered.SelectMany(gathering => gathering.Alerts, (gathering, alert) => (gathering.Since, Alert: alert)).ToArray();
        var ended = all.Where(entry => entry.Alert.EndedAt is not null).ToLookup(entry => entry.Alert.Key);
        var waiting = all
            .Select(entry => (entry.Since, entry.Alert, Night: reports.FindNight(entry.Alert)))
            .Where(entry => entry.Night is not null && entry.Night.Id != ReportedNight && !ended.Contains(entry.Alert.Key))
            .ToArray();
        var held = waiting.Select(entry => entry.Alert).ToHashSet();
        var rest = this with { Gathered = SelectGathered(alert => !held.Contains(alert)) };
        var next = rest.Flush(now, newId, unsettled);
        var messages = next.Outbox.Skip(Outbox.Count).Select(reports.AddPlan).ToList();
        foreach (var night in waiting.GroupBy(entry => entry.Night!))
        {
            if (reports.IsReady(night.Key, now) || now - night.Min(entry => entry.Since) >= NightReports.LongestWait)
            {
                Alert[] alerts = [.. night.Select(entry => entry.Alert)];
                messages.AddRange(alerts.Chunk(MostTogether).Select(part => reports.CreateMessage(newId(), night.Key, part)));
                held.ExceptWith(alerts);
                next = next with { ReportedNight = night.Key.Id };
            }
        }

        if (messages is [])
        {
            return this;
        }

        return next with { Gathered = [.. SelectGathered(held.Contains), .. next.Gathered], Outbox = [.. Outbox, .. messages] };
    }

    // While a message waits, only its arrival shows that the target works.
    private Delivery StartAgain()
    {
        var status = Status with { RetryAt = null };
        if (Outbox is [] && Status.FailingSince is not null)
        {
            status = Status.WithoutFailure() with { Answer = null };
        }

        return this with { TriedSince = null, Status = status };
    }

    private Delivery InForm(MessageForm form)
    {
        if (Outbox is not [var first, ..])
        {
            return this;
        }

        return this with { Outbox = [first with { Form = form }, .. Outbox.Skip(1)], FirstRefusal = null };
    }

    private Delivery Delivered(MessageForm form, SendResult result, DateTimeOffset now)
    {
        var status = Status.WithoutFailure() with { DeliveredAt = now, Answer = result.Answer };
        if (form is not MessageForm.Whole)
        {
            status = status with
            {
                Shortened = status.Shortened + (form is MessageForm.TitleAndLink ? 1 : 0),
                PassedOver = status.PassedOver + (form is MessageForm.Plain ? 1 : 0),
                RefusedAt = now,
                RefusedWith = FirstRefusal,
            };
        }

        return this with { Outbox = [.. Outbox.Skip(1)], Status = status, TriedSince = null, FirstRefusal = null };
    }

    // A timeout after a lasting refusal does not show that it is over.
    private Delivery Failed(SendResult result, DateTimeOffset now)
    {
        var isLasting = result.Failure is SendFailure.Gone or SendFailure.Misconfigured or SendFailure.Refused;
        var triedSince = TriedSince ?? now;
        var status = Status with
        {
            Answer = result.Answer,
            FailingSince = Status.FailingSince ?? now,
            RetryAt = now + RetryPauses.After(result, now - triedSince),
            Problem = isLasting ? result.Failure : Status.Problem,
        };
        return this with { Status = status, TriedSince = triedSince };
    }
}

/// <summary>Alerts that will be one message.</summary>
/// <param name="Since">When the first came.</param>
/// <param name="Due">When they go, unless another comes.</param>
/// <param name="Alerts">The alerts.</param>
public sealed record Gathering(DateTimeOffset Since, DateTimeOffset Due, IReadOnlyList<Alert> Alerts)
{
    /// <summary>Leaves out the beginnings of alerts that had ended before these were due.</summary>
    /// <param name="ends">Ended alerts by their ids.</param>
    internal Gathering Without(ILookup<string, Alert> ends)
    {
        return this with { Alerts = [.. Alerts.Where(alert => !HasEnded(alert))] };

        // What a rollback has taken from a guest does not come back with the alert's end.
        bool HasEnded(Alert alert) => alert is { EndedAt: null, Code: not (JobCode.RolledBack or JobCode.Reverted) }
            && ends[alert.Id].Any(end => end.Key == alert.Key && end.EndedAt < Due);
    }

    internal Gathering Without(string id) => this with { Alerts = [.. Alerts.Where(alert => alert.Id != id)] };

    // An approval goes alone, for its link.
    internal bool Takes(Alert alert)
    {
        if (Alerts.Count >= Delivery.MostTogether || alert.Kind is "approval" || alert.IsOutage != Alerts[0].IsOutage)
        {
            return false;
        }

        var first = Alerts[0];
        return first.Kind == alert.Kind && first.Code == alert.Code && first.EndedAt.HasValue == alert.EndedAt.HasValue
            && !RecoveryGroups.AreSeparate(first, alert);
    }
}
