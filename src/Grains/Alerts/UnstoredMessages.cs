using System.Collections.Concurrent;
using NannyOrleans.Domain.Notifications;

namespace NannyOrleans.Grains.Alerts;

/// <summary>Remembers which targets were told of a full disk. A grain can't, because a failed write ends its activation.</summary>
public sealed class UnstoredMessages(TimeProvider clock)
{
    private static readonly TimeSpan RepeatAfter = TimeSpan.FromHours(12);
    private static readonly TimeSpan RetryAfter = TimeSpan.FromMinutes(5);

    private readonly ConcurrentDictionary<string, (long At, TimeSpan Pause)> tries = [];

    internal bool IsDue(string target) => !tries.TryGetValue(target, out var last) || clock.GetElapsedTime(last.At) >= last.Pause;

    internal void Record(string target, SendResult result) =>
        tries[target] = (clock.GetTimestamp(), result.Delivered ? RepeatAfter : RetryAfter);
}
