using NannyOrleans.Domain.Batches;
using NannyOrleans.Domain.Operations;
using NannyOrleans.Grains.Changes;
using NannyOrleans.Protocol.Ids;

namespace NannyOrleans.Grains.Batches;

// The download before a batch that starts later, and the progress of such a download.
internal sealed partial class BatchGrain
{
    private readonly HashSet<JobId> madeUp = [];
    private bool hasStartedDownload;

    // Each search for alerts asks for it.
    private (DownloadProgress Progress, DateTimeOffset At)? lastProgress;

    public async Task<DownloadProgress?> DownloadBefore()
    {
        if (stored.State is not { DownloadBatch: { } download, Cancelled: false })
        {
            return null;
        }

        return await GrainFactory.GetGrain<IBatchGrain>(download.Value).Downloaded();
    }

    public async Task<DownloadProgress?> Downloaded()
    {
        var batch = stored.State;
        if (batch is not { Id: { } id, Order: { Download: true, KeepDownloadUntil: not null } })
        {
            return null;
        }

        var now = clock.GetUtcNow();
        if (lastProgress is { } last && (now - last.At).Duration() < LifeOf(last.Progress))
        {
            return last.Progress;
        }

        var statuses = await history.StatusesOf(id);
        IReadOnlyList<OperationRecord> unsuccessful = [];
        if (statuses.Values.Any(status => status is OperationStatus.Failed or OperationStatus.Interrupted))
        {
            var query = new OperationQuery(OperationKind.Patch, 0, BatchState.MaxTargets)
            {
                Batch = id,
                Statuses = [OperationStatus.Failed, OperationStatus.Interrupted],
            };
            unsuccessful = (await history.List(query)).Operations;
            await FindMadeUp(unsuccessful, batch.CreatedAt);
        }

        var progress = DownloadProgress.Of(batch, statuses, unsuccessful, madeUp);
        if (progress.Text != lastProgress?.Progress.Text)
        {
            changes.Say(new(ChangeKind.Schedules));
            changes.Say(new(ChangeKind.Batch, Id: id.Value));
        }

        lastProgress = (progress, now);
        return progress;
    }

    private static TimeSpan LifeOf(DownloadProgress progress) => progress switch
    {
        { Waiting: > 0 } => TimeSpan.FromSeconds(10),
        { Failed: > 0 } => TimeSpan.FromMinutes(1),
        _ => TimeSpan.MaxValue,
    };

    private async Task FindMadeUp(IEnumerable<OperationRecord> unsuccessful, DateTimeOffset since)
    {
        var open = unsuccessful.Where(download => DownloadProgress.IsFailure(download) && !madeUp.Contains(download.Id)).ToArray();
        foreach (var some in open.Chunk(PerTick))
        {
            var query = new OperationQuery(OperationKind.Patch, 0, BatchState.MaxTargets)
            {
                Targets = [.. some.Select(download => download.Target).Distinct()],
                Statuses = [OperationStatus.Succeeded],
                Since = since,
            };
            var later = (await history.List(query)).Operations.ToLookup(task => task.Target);
            foreach (var download in some.Where(failed => later[failed.Target].Any(task => DownloadProgress.MakesUpFor(task, failed))))
            {
                madeUp.Add(download.Id);
            }
        }
    }

    // Its id is stored first, and starting it a second time changes nothing. A failure here must not delay the batch itself.
    private async Task StartDownload()
    {
        try
        {
            var now = clock.GetUtcNow();
            await Store(BatchDownloads.Plan(stored.State, now, NewId));
            if (!hasStartedDownload && stored.State.DownloadBatch is { } download)
            {
                await GrainFactory.GetGrain<IBatchGrain>(download.Value).Start(BatchDownloads.Before(stored.State, now, NewId));
                hasStartedDownload = true;
            }
        }
        catch (Exception failure)
        {
            LogNotAdvanced(this.GetPrimaryKeyString(), failure);
        }
    }

    private async Task CancelDownload()
    {
        if (stored.State.DownloadBatch is { } download)
        {
            await GrainFactory.GetGrain<IBatchGrain>(download.Value).Cancel();
        }
    }

    private JobId NewId() => JobId.Parse(Ulid.NewUlid(clock.GetUtcNow()).ToString());
}
