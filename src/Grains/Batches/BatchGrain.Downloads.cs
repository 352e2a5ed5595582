using NannyOrleans.Domain.Batches;
using NannyOrleans.Domain.Operations;
using NannyOrleans.Domain.Schedules;
using NannyOrleans.Grains.Changes;
using NannyOrleans.Grains.Groups;
using NannyOrleans.Grains.Schedules;
using NannyOrleans.Protocol.Ids;

namespace NannyOrleans.Grains.Batches;

// The download before a batch that starts later, and the progress of such a download.
internal sealed partial class BatchGrain
{
    private static readonly TimeSpan HoldStandsFor = TimeSpan.FromMinutes(1);

    private readonly HashSet<JobId> madeUp = [];
    private bool hasStartedDownload;

    // A tick comes each second. Freezes are calculated only after a change, or once a minute.
    private (long Revision, DateTimeOffset At, bool IsHeld)? lastHold;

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
        if (batch is not { Id: { } id, Order: { Work: WorkKind.Download, KeepDownloadUntil: not null } })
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
            if (stored.State.DownloadBatch is null && !BatchDownloads.IsDue(stored.State, now))
            {
                return;
            }

            if (await IsDownloadHeld(now))
            {
                await WithdrawDownload();
                return;
            }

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

    private async Task<bool> IsDownloadHeld(DateTimeOffset now)
    {
        if (lastHold is { } last && (now - last.At).Duration() < HoldStandsFor && await GrainFactory.Book().Changed(last.Revision) is null)
        {
            return last.IsHeld;
        }

        var book = await GrainFactory.Book().Get();
        var isHeld = book.PausedBy is not null;
        var freezes = DownloadFreezes.Holding(book, schedule: null, stored.State.Order!.StartAt!.Value, now);
        if (!isHeld && freezes is not [])
        {
            ClusterId[] clusters = [.. stored.State.Targets.Select(target => target.Cluster).OfType<ClusterId>().Distinct()];
            var fleet = await GrainFactory.ReadMembers(await GrainFactory.ReadGroups(), clusters);
            isHeld = DownloadFreezes.CoverAny(freezes, stored.State, fleet);
        }

        lastHold = (book.Revision, now, isHeld);
        return isHeld;
    }

    // Another one begins after the freeze or the pause, if there is still time.
    private async Task WithdrawDownload()
    {
        if (stored.State.DownloadBatch is not null)
        {
            await CancelDownload();
            await Store(stored.State with { DownloadBatch = null });
            hasStartedDownload = false;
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
