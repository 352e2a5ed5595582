using Microsoft.Extensions.Logging;
using NannyOrleans.Protocol.Ids;
using NannyOrleans.Protocol.Inventories;
using NannyOrleans.Protocol.Metrics;

namespace NannyOrleans.Agent.Metrics;

/// <summary>Takes and sends samples for as long as a connection stands. Whatever goes wrong with one, the next one comes, and nothing else is held up.</summary>
/// <param name="sample">Takes one.</param>
/// <param name="interval">How often.</param>
/// <param name="clock">Waits.</param>
/// <param name="logger">Hears of each trouble when it begins, not each time.</param>
internal sealed partial class MetricsReports(Func<CancellationToken, Task<NodeMetrics>> sample, TimeSpan interval, TimeProvider clock, ILogger logger)
    : IDisposable
{
    private readonly SemaphoreSlim sampling = new(1);
    private HashSet<string> known = new(StringComparer.Ordinal);
    private HashSet<Vmid> notRunning = [];

    /// <summary>Runs until cancelled.</summary>
    public async Task Run(Func<NodeMetrics, CancellationToken, Task> send, CancellationToken cancellationToken)
    {
        // Rates need two samples: the second one does not wait for its time, or a new host would show none for a whole interval.
        var wait = interval < UntilSecond ? interval : UntilSecond;
        for (var samples = 1L; ; samples++)
        {
            await ReportIf(() => true, send, cancellationToken);
            if (samples % SamplesBetweenCollections is 2)
            {
                // A host's memory is its guests'. Idle as it is, the collector would not look for days at what connecting and the
                // first inventory left, nor at the little that each sample leaves; looking takes a few milliseconds.
                GC.Collect(GC.MaxGeneration, GCCollectionMode.Aggressive, blocking: true, compacting: true);
            }

            await Task.Delay(wait, clock, cancellationToken);
            wait = interval * (0.95 + (Random.Shared.NextDouble() * 0.1)); // hosts started together drift apart
        }
    }

    /// <summary>
    /// Sends another sample if the last one didn't find this guest running. The server takes a guest's status from the last sample, so one
    /// from the middle of a reboot or rollback would make it refuse work on that guest until the next.
    /// </summary>
    public Task RefreshStatus(Vmid guest, Func<NodeMetrics, CancellationToken, Task> send, CancellationToken cancellationToken) =>
        ReportIf(() => notRunning.Contains(guest), send, cancellationToken);

    /// <inheritdoc/>
    public void Dispose() => sampling.Dispose();

    // A sample that is under way is sent first, because it may be the outdated one.
    private async Task ReportIf(Func<bool> isNeeded, Func<NodeMetrics, CancellationToken, Task> send, CancellationToken cancellationToken)
    {
        await sampling.WaitAsync(cancellationToken);
        try
        {
            if (isNeeded())
            {
                await Report(send, cancellationToken);
            }
        }
        finally
        {
            sampling.Release();
        }
    }

    private async Task Report(Func<NodeMetrics, CancellationToken, Task> send, CancellationToken cancellationToken)
    {
        try
        {
            var taken = await sample(cancellationToken);
            Say(taken.Problems ?? []);
            await send(taken, cancellationToken);
            notRunning = [.. (taken.Guests ?? []).Where(guest => guest.Status is not GuestStatus.Running).Select(guest => guest.Vmid)];
        }
        catch (Exception e) when (!cancellationToken.IsCancellationRequested)
        {
            // A lost connection ends the whole session, which says so. Anything else concerns this sample only.
            Say([$"a sample was not sent: {e.Message}"]);
        }
    }

    private void Say(IReadOnlyList<string> problems)
    {
        var now = new HashSet<string>(problems, StringComparer.Ordinal);
        foreach (var problem in problems)
        {
            if (!known.Contains(problem))
            {
                Log.Problem(logger, problem);
            }
        }

        known = now;
    }

    private const int SamplesBetweenCollections = 10;
    private static readonly TimeSpan UntilSecond = TimeSpan.FromSeconds(3);

    private static partial class Log
    {
        [LoggerMessage(3001, LogLevel.Warning, "Metrics: {Problem}", EventName = "MetricsProblem")]
        public static partial void Problem(ILogger logger, string problem);
    }
}
