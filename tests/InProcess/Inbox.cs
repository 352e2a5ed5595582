using System.Collections.Concurrent;
using NannyOrleans.Domain;
using NannyOrleans.Domain.Notifications;
using NannyOrleans.Grains.Alerts;

namespace NannyOrleans.Tests.InProcess;

/// <summary>Stands for all notification targets, and keeps what they got.</summary>
internal sealed class Inbox : IMessageSender
{
    /// <summary>Each message that arrived, with the kind of its target.</summary>
    public ConcurrentQueue<(string Kind, Message Message)> Received { get; } = [];

    /// <summary>While this is set, targets refuse every message.</summary>
    public bool IsBroken { get; set; }

    /// <summary>While this is set, messages arrive and their sender never learns of it, as when it dies in that moment.</summary>
    public bool LosesAnswers { get; set; }

    /// <summary>Each message that was tried, whatever the answer was.</summary>
    public ConcurrentQueue<Message> Tried { get; } = [];

    /// <summary>Gives the refusal of a message; null to take it.</summary>
    public Func<Message, SendResult?> Refuses { get; set; } = _ => null;

    // As with real encryption, each save gives another text.
    public Outcome<StoredTarget> Seal(NotificationTarget target, StoredTarget known) =>
        known with { Shown = target, Sealed = Guid.NewGuid().ToString() };

    public Dictionary<string, string> MarkSecrets(StoredTarget target) => [];

    public Task<SendResult> Send(StoredTarget target, Message message, TimeZoneInfo zone)
    {
        Tried.Enqueue(message);
        if (Refuses(message) is { } refusal)
        {
            return Task.FromResult(refusal);
        }

        if (IsBroken)
        {
            return Task.FromResult(new SendResult(false, "503 out of order"));
        }

        Received.Enqueue((target.Shown.Kind!, message));
        if (LosesAnswers)
        {
            throw new IOException("The answer is lost.");
        }

        return Task.FromResult(new SendResult(true, "200 OK"));
    }
}
