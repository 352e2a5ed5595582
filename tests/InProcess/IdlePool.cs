using System.Collections.Concurrent;
using System.Diagnostics.Metrics;

namespace NannyOrleans.Tests.InProcess;

/// <summary>Detects the moment when nothing in this process can continue without the test or a clock.</summary>
/// <remarks>
/// Grain calls, one-way calls, timers that have fired, background passes, SQLite and tasks that nobody awaits all run on the thread pool.
/// When it is empty and no query waits for PostgreSQL, all of them have ended or are waiting. Other sockets, child processes and dedicated
/// threads are invisible here.
/// </remarks>
internal static class IdlePool
{
    private static readonly ConcurrentQueue<TaskCompletionSource> Waiters = [];
    private static readonly ConcurrentQueue<TaskCompletionSource> LastWaiters = [];
    private static readonly SemaphoreSlim WaiterCount = new(0);
    private static readonly MeterListener Npgsql = new();
    private static int connectionsInUse;

    static IdlePool()
    {
        Npgsql.InstrumentPublished = (instrument, listener) =>
        {
            if (instrument.Meter.Name is "Npgsql" && instrument.Name is "db.client.connection.count")
            {
                listener.EnableMeasurementEvents(instrument);
            }
        };
        Npgsql.SetMeasurementEventCallback<int>(CountConnections);
        Npgsql.Start();

        // It can't be one of the pool's own threads, which would keep the pool busy.
        new Thread(ReleaseWaiters) { IsBackground = true, Name = nameof(IdlePool) }.Start();
    }

    /// <summary>Completes when the pool is idle.</summary>
    public static Task Next() => Enqueue(Waiters);

    /// <summary>Completes when the pool is idle and nobody waits for <see cref="Next"/>, so the test is blocked too.</summary>
    public static Task NextStandstill() => Enqueue(LastWaiters);

    /// <summary>Describes the pool's load, for a timeout's message.</summary>
    public static string Describe() =>
        $"{CountBusyThreads()} busy threads, {ThreadPool.PendingWorkItemCount} queued items, {connectionsInUse} open queries";

    private static Task Enqueue(ConcurrentQueue<TaskCompletionSource> queue)
    {
        var waiter = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        queue.Enqueue(waiter);
        WaiterCount.Release();
        return waiter.Task;
    }

    // One at a time, because each may start new work.
    private static void ReleaseWaiters()
    {
        while (true)
        {
            WaiterCount.Wait();
            var spin = default(SpinWait);
            while (!IsIdle())
            {
                spin.SpinOnce();
            }

            if (Waiters.TryDequeue(out var waiter) || LastWaiters.TryDequeue(out waiter))
            {
                waiter.SetResult();
            }
        }
    }

    // The counters can't be read at once. An item that leaves the queue between two readings is either still running at the last one, or
    // has been counted as completed.
    private static bool IsIdle()
    {
        var completed = ThreadPool.CompletedWorkItemCount;
        if (CountBusyThreads() > 0 || ThreadPool.PendingWorkItemCount > 0)
        {
            return false;
        }

        connectionsInUse = 0;
        Npgsql.RecordObservableInstruments();
        return connectionsInUse is 0 && CountBusyThreads() is 0 && ThreadPool.CompletedWorkItemCount == completed;
    }

    private static int CountBusyThreads()
    {
        ThreadPool.GetMaxThreads(out var most, out _);
        ThreadPool.GetAvailableThreads(out var available, out _);
        return most - available;
    }

    private static void CountConnections(Instrument instrument, int count, ReadOnlySpan<KeyValuePair<string, object?>> tags, object? state)
    {
        foreach (var tag in tags)
        {
            if (tag.Value is "used")
            {
                connectionsInUse += count;
            }
        }
    }
}
