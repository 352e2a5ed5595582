using NannyOrleans.Domain.Batches;
using NannyOrleans.Domain.Schedules;
using NannyOrleans.Grains.Batches;
using NannyOrleans.Grains.Groups;

namespace NannyOrleans.Grains.Schedules;

// The download before a window.
internal sealed partial class ScheduleGrain
{
    private static readonly TimeSpan DownloadRest = TimeSpan.FromMinutes(1);

    // A tick comes each second. Windows and freezes are calculated for a download only after a change, or once a minute.
    private (ScheduleBook Book, ScheduleState State, DateTimeOffset At)? lastDownloadStep;

    public async Task<DownloadProgress?> Downloaded()
    {
        if (State.Download is not { IsStarted: true, IsWithdrawn: false } download)
        {
            return null;
        }

        return await BatchOf(download).Downloaded();
    }

    private async Task Download(ScheduleContext context)
    {
        if (lastDownloadStep is { } last && ReferenceEquals(last.Book, context.Book) && ReferenceEquals(last.State, State)
            && (context.Now - last.At).Duration() < DownloadRest)
        {
            return;
        }

        var before = State;
        await Store(ScheduleDownloads.Step(State, context, NewId));
        if (State.Download is { IsWithdrawn: true })
        {
            await WithdrawDownload();
        }
        else if (State.Download is { IsStarted: false } download)
        {
            await StartDownload(download, context);
        }
        else
        {
            lastDownloadStep = (context.Book, before, context.Now);
        }
    }

    // After a restart between the batch and this state, the batch is there and stays as it is.
    private async Task StartDownload(ScheduleDownload download, ScheduleContext context)
    {
        var schedule = context.Schedule;
        if (await AwaitsHosts(schedule, download.BegunAt, context.Now))
        {
            return;
        }

        var fleet = await GrainFactory.ReadMembers(await GrainFactory.ReadGroups(), schedule.Clusters);
        IEnumerable<RunTarget> selected;
        if (schedule.ApprovalLead is null)
        {
            selected = (await TargetsOf(schedule, fleet)).Value ?? [];
        }
        else
        {
            selected = State.Run!.Targets;
        }

        var batch = ScheduleDownloads.Batch(download, selected, fleet, context, NewId);
        if (batch.Targets.Count > 0)
        {
            await BatchOf(download).Start(batch);
        }

        await Store(State with { Download = download with { IsStarted = true } });
    }

    private async Task WithdrawDownload()
    {
        var download = State.Download!;
        if (!download.IsWithdrawn)
        {
            await Store(State with { Download = download with { IsWithdrawn = true } });
        }

        await BatchOf(download).Cancel();
        await Store(State with { Download = null });
    }

    private IBatchGrain BatchOf(ScheduleDownload download) => GrainFactory.GetGrain<IBatchGrain>(download.Batch.Value);
}
