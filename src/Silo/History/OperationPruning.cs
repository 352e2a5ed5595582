using NannyOrleans.Grains.Alerts;
using NannyOrleans.Grains.Batches;
using NannyOrleans.Grains.Recurring;
using NannyOrleans.Protocol.Ids;

namespace NannyOrleans.Silo.History;

/// <summary>
/// Drops operations and campaigns that ended longer ago than they are kept, and batches with their last operation; some at a time, so that nobody waits
/// for a long transaction.
/// </summary>
internal sealed partial class OperationPruning(
    OperationHistory history, CampaignHistory campaigns, PendingUpdates updates, ComplianceHistory compliance, IGrainFactory grains,
    SiloOptions options, Passes passes, ILogger<OperationPruning> logger, PackageListPruning? lists = null)
    : RecurringService("pruning", passes)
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
        var now = Clock.GetUtcNow();
        var before = now - TimeSpan.FromDays(options.OperationDays);
        await compliance.Prune(before);
        return await All(() => history.Prune(before, AtOnce, ForgetBatch, cancellationToken))
            + await All(() => history.Prune(now - ChecksKept, AtOnce, ForgetBatch, cancellationToken, checks: true))
            + await updates.Prune(now - UpdatesKept, cancellationToken)
            + await All(() => campaigns.Prune(before, AtOnce, cancellationToken));
    }

    private Task ForgetBatch(JobId batch) => grains.GetGrain<IBatchGrain>(batch.Value).Forget();

    private async Task ForgetEmptyBatches(DateTimeOffset before)
    {
        var batches = grains.GetGrain<IUnfinishedBatchesGrain>(0);
        foreach (var batch in await batches.EmptyBefore(before))
        {
            await ForgetBatch(batch);
            await batches.DropEmpty(batch);
        }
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

    protected override TimeSpan Period => TimeSpan.FromHours(1);

    protected override async Task Pass(CancellationToken stopping)
    {
        var dropped = await Prune(stopping);
        Log.Pruned(logger, dropped);
        await ForgetEmptyBatches(Clock.GetUtcNow() - TimeSpan.FromDays(options.OperationDays));
        await grains.Alerting().ForgetRemovedTargets();
        if (lists is not null)
        {
            await lists.Prune(stopping);
        }
    }

    private static partial class Log
    {
        [LoggerMessage(3110, LogLevel.Debug, "{Count} old operations and campaigns dropped")]
        public static partial void Pruned(ILogger logger, int count);
    }
}
