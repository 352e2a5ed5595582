using Microsoft.Extensions.Time.Testing;

namespace NannyOrleans.Tests.InProcess;

/// <summary>A clock that moves only when a test moves it, and that nobody can wait for in a loop.</summary>
/// <remarks>
/// Orleans waits for a reminder until the clock has reached its time. A delay of less than a millisecond ends at once, so that loop never
/// ends when the clock stands just before that time. Such a reader is told a millisecond more.
/// </remarks>
internal sealed class SteppedClock(DateTimeOffset start) : FakeTimeProvider(start)
{
    private const int ReadsOfLoop = 200_000;

    [ThreadStatic]
    private static (DateTimeOffset At, int Count) reads;

    public override DateTimeOffset GetUtcNow()
    {
        var now = base.GetUtcNow();
        reads = (now, reads.At == now ? reads.Count + 1 : 1);
        if (reads.Count < ReadsOfLoop)
        {
            return now;
        }

        reads = default;
        return now.AddMilliseconds(1);
    }
}
