namespace NannyOrleans.Tests.Support;

/// <summary>Waits for real programs. A wait only fails when nothing progresses, so a slow machine just makes it longer.</summary>
internal static class Waiting
{
    // In a long run, dozens of containers share two cores. Beside the played year, a test takes several times as long as alone.
    public static readonly TimeSpan Limit = TimeSpan.FromSeconds(
        int.TryParse(Environment.GetEnvironmentVariable("NANNY_TEST_WAIT_SECONDS"), out var seconds)
            ? seconds
            : TestSize.Of(usual: 90, whenLong: 600));

    // Each question takes processor time from what is waited for, and may start a process: a long wait asks less often.
    private static readonly TimeSpan FirstPause = TimeSpan.FromMilliseconds(20);
    private static readonly TimeSpan LongestPause = TimeSpan.FromMilliseconds(TestSize.Of(usual: 400, whenLong: 200));

    private static long progressAt;

    /// <summary>Extends all waits. Each line of a <c>RunningProgram</c> does, because servers and agents log their steps.</summary>
    public static void NoteProgress() => Volatile.Write(ref progressAt, Environment.TickCount64);

    public static async Task<T> Within<T>(this Task<T> task, string waitedFor)
    {
        await ((Task)task).Within(waitedFor);
        return await task;
    }

    public static async Task Within(this Task task, string waitedFor)
    {
        var began = Environment.TickCount64;
        while (!task.IsCompleted)
        {
            var left = GetTimeLeft(began, Limit);
            if (left <= TimeSpan.Zero)
            {
                throw new TimeoutException(Describe(began, waitedFor));
            }

            await task.WaitAsync(left).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }

        await task;
    }

    /// <summary>For what has no event of its own, such as an answer of the server that changes: asks until it is the awaited one.</summary>
    public static async Task<T> Until<T>(Func<Task<T>> ask, Func<T, bool> isThere, string waitedFor, TimeSpan? limit = null)
    {
        var began = Environment.TickCount64;
        var pause = FirstPause;
        while (true)
        {
            var answer = await ask();
            if (isThere(answer))
            {
                return answer;
            }

            if (GetTimeLeft(began, limit ?? Limit) <= TimeSpan.Zero)
            {
                throw new TimeoutException($"{Describe(began, waitedFor)} The last answer was:\n{answer}");
            }

            await Task.Delay(pause, CancellationToken.None);
            if (pause < LongestPause)
            {
                pause *= 1.25;
            }
        }
    }

    /// <summary>Returns how much longer a wait may take. Extensions are limited, because a program may log a failure forever.</summary>
    public static TimeSpan GetTimeLeft(TimeSpan waited, TimeSpan sinceProgress, TimeSpan limit)
    {
        var silence = sinceProgress < waited ? sinceProgress : waited;
        var untilTooSilent = limit - silence;
        var untilTooLong = limit + (6 * Limit) - waited;
        return untilTooSilent < untilTooLong ? untilTooSilent : untilTooLong;
    }

    private static TimeSpan GetTimeLeft(long began, TimeSpan limit) =>
        GetTimeLeft(Since(began), Since(Volatile.Read(ref progressAt)), limit);

    private static TimeSpan Since(long tickCount) => TimeSpan.FromMilliseconds(Environment.TickCount64 - tickCount);

    private static string Describe(long began, string waitedFor) => $"Waited {Since(began).TotalSeconds:0} s for {waitedFor}.";
}
