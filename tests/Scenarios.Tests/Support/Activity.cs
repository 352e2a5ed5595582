namespace NannyOrleans.Scenarios.Tests.Support;

/// <summary>Counts the grain calls that are under way, timers too, so that the clock moves on only when the silo has done what is due.</summary>
internal sealed class Activity : IIncomingGrainCallFilter, IOutgoingGrainCallFilter
{
    // A grain may wait for the clock inside a call. Then the clock moves on, no faster than a real one.
    private static readonly TimeSpan LongestWait = InProcessFleet.Step;

    private static readonly TimeSpan QuietFor = TimeSpan.FromMilliseconds(50);

    private readonly Lock gate = new();
    private int underWay;
    private long begun;
    private TaskCompletionSource idle = new();

    public Task Invoke(IIncomingGrainCallContext context) => Count(context.Invoke);

    public Task Invoke(IOutgoingGrainCallContext context) => Count(context.Invoke);

    /// <summary>Runs work that counts as a call.</summary>
    public async Task Count(Func<Task> work)
    {
        lock (gate)
        {
            begun++;
            underWay++;
            if (underWay is 1)
            {
                idle = new(TaskCreationOptions.RunContinuationsAsynchronously);
            }
        }

        try
        {
            await work();
        }
        finally
        {
            lock (gate)
            {
                underWay--;
                if (underWay is 0)
                {
                    idle.SetResult();
                }
            }
        }
    }

    /// <summary>Whether no call is under way, and none has begun for a moment.</summary>
    public async Task<bool> StaysQuiet()
    {
        var before = Interlocked.Read(ref begun);
        await Task.Delay(QuietFor, CancellationToken.None);
        lock (gate)
        {
            return underWay is 0 && begun == before;
        }
    }

    /// <summary>Waits until no call is under way.</summary>
    public async Task Idle()
    {
        // A timer or one-way call that is sent and has not begun is not counted yet: it gets its turn first.
        await Task.Delay(1, CancellationToken.None);
        Task next;
        lock (gate)
        {
            next = underWay is 0 ? Task.CompletedTask : idle.Task;
        }

        await next.WaitAsync(LongestWait).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
    }
}
