using NannyOrleans.Grains.Batches;

namespace NannyOrleans.Silo.History;

/// <summary>
/// Drops operations and campaigns that ended longer ago than they are kept, and batches with their last operation; some at a time, so that nobody waits
/// for a long transaction.
/// </summary>
internal sealed partial class OperationPruning(OperationHistory history, CampaignHistory campaigns, PendingUpdates updates,
    ComplianceHistory compliance,
    IGrainFactory grains, SiloOptions options, TimeProvider clock, ILogger<OperationPruning> logger) : BackgroundService
{
    /// <summary>Operations or campaigns of one transaction.</summary>
    public const int AtOnce = 200;

    // Each machine is looked at daily; what was found stands in the list of pending updates.
    private static readonly TimeSpan ChecksKept = TimeSpan.FromDays(3);
    private static readonly TimeSpan UpdatesKept = TimeSpan.FromDays(9); // a machine is gone that a weekly look has not met

    /// <summary>Drops all that is old enough.</summary>
    /// <returns>How many were dropped.</returns>
    public async Task<int> Prune(CancellationToken cancellationToken)
    {
        var now = clock.GetUtcNow();
        var before = now - TimeSpan.FromDays(options.OperationDays);
        await compliance.Prune(before);
        return await All(() => history.Prune(before, AtOnce, batch => grains.GetGrain<IBatchGrain>(batch.Value).Forget(), cancellationToken))
            + await All(() => history.Prune(now - ChecksKept, AtOnce, _ => Task.CompletedTask, cancellationToken, checks: true))
            + await updates.Prune(now - UpdatesKept, cancellationToken)
            + await All(() => campaigns.Prune(before, AtOnce, cancellationToken));
    }

    private static async Task<int> All(Func<Task<int>> prune)
    {
        var dropped = 0;
        int last;
        do
        {
            last = await prune();
            dropped += last;
        }
        while (last is AtOnce);
        return dropped;
    }

    protected override async Task ExecuteAsync(CancellationToken stoppingToken)
    {
        using var tick = new PeriodicTimer(TimeSpan.FromHours(1), clock);
        do
        {
            try
            {
                Log.Pruned(logger, await Prune(stoppingToken));
            }
            catch (Exception failure) when (failure is not OperationCanceledException)
            {
                Log.Failing(logger, failure); // the next turn tries again
            }
        }
        while (await tick.WaitForNextTickAsync(stoppingToken));
    }

    private static partial class Log
    {
        [LoggerMessage(3110, LogLevel.Debug, "{Count} old operations and campaigns dropped")]
        public static partial void Pruned(ILogger logger, int count);

        [LoggerMessage(3111, LogLevel.Error, "Old operations and campaigns could not be dropped; the next turn tries again")]
        public static partial void Failing(ILogger logger, Exception failure);
    }
}
