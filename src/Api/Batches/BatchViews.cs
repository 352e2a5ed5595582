using NannyOrleans.Contracts.Batches;
using NannyOrleans.Domain.Batches;
using NannyOrleans.Domain.Operations;
using NannyOrleans.Grains.Batches;

namespace NannyOrleans.Api.Batches;

/// <summary>Makes the answers about batches.</summary>
internal static class BatchViews
{
    /// <summary>The view of a batch and its operations.</summary>
    public static BatchView Of(BatchProgress progress)
    {
        var batch = progress.Batch;
        BatchTargetView[] targets =
        [
            .. batch.Targets.Zip(progress.Statuses, (target, status) =>
                BatchTargetView.Of(target, status) with { WaitingFor = progress.Waits?.GetValueOrDefault(target.Operation) }),
        ];

        // Released programs know a restart of services as an installation that excludes all.
        var exclusions = batch.Work is WorkKind.ServiceRestart ? ["*"] : batch.Order!.Exclusions;
        return new(
            batch.Id!.Value.Value, batch.Order!.Mode, exclusions, batch.Order.RequestedBy, batch.CreatedAt,
            progress.IsDone, batch.Cancelled, targets.Length,
            targets.CountBy(target => target.Status).OrderBy(count => count.Key, StringComparer.Ordinal).ToDictionary(), targets)
        {
            Machines = batch.NamesSources ? BatchSources.ByMachine(batch).Count() : null,
            StartAt = batch.Order.StartAt,
            Work = batch.Work!.Value,
            Source = batch.OtherSource(),
        };
    }
}
