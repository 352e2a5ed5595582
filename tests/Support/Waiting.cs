namespace NannyOrleans.Tests.Support;

/// <summary>Waiting with an end, and with words for it when it comes.</summary>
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

    public static async Task<T> Within<T>(this Task<T> task, string waitedFor)
    {
        await ((Task)task).Within(waitedFor);
        return await task;
    }

    public static async Task Within(this Task task, string waitedFor)
    {
        try
        {
            await task.WaitAsync(Limit);
        }
        catch (TimeoutException) when (!task.IsCompleted)
        {
            throw new TimeoutException($"Waited {Limit.TotalSeconds} s for {waitedFor}.");
        }
    }

    /// <summary>For what has no event of its own, such as an answer of the server that changes: asks until it is the awaited one.</summary>
    public static async Task<T> Until<T>(Func<Task<T>> ask, Func<T, bool> isThere, string waitedFor, TimeSpan? atMost = null)
    {
        using var limit = new CancellationTokenSource(atMost ?? Limit);
        var pause = FirstPause;
        while (true)
        {
            var answer = await ask();
            if (isThere(answer))
            {
                return answer;
            }

            if (limit.IsCancellationRequested)
            {
                throw new TimeoutException($"Waited {(atMost ?? Limit).TotalSeconds} s for {waitedFor}. The last answer was:\n{answer}");
            }

            await Task.Delay(pause, CancellationToken.None);
            if (pause < LongestPause)
            {
                pause *= 1.25;
            }
        }
    }
}
