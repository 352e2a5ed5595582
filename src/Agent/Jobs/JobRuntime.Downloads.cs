using NannyOrleans.Agent.Journal;
using NannyOrleans.Protocol.Ids;
using NannyOrleans.Protocol.Jobs;

namespace NannyOrleans.Agent.Jobs;

// Downloads stand in no queue, so nothing waits behind one. They begin when their machine is free, and end when it is needed.
internal sealed partial class JobRuntime
{
    /// <summary>The most downloads that run at a time on this host.</summary>
    public const int DownloadsAtOnce = 2;

    // By machine, as the queues are.
    private readonly Dictionary<Vmid, RunningDownload> downloading = [];

    /// <summary>Downloads updates for a later installation.</summary>
    public IJobHandler<PatchJob>? Downloads { get; init; }

    // Called under the gate. A download that an earlier agent has begun has its place before that is left.
    private async Task Download(JournalEntry entry, Job job, CancellationTokenSource cancel)
    {
        var machine = job.Target ?? default;
        var download = new RunningDownload(cancel);
        var turn = TakeDownloadTurn(entry, machine, download);
        try
        {
            await RunAfter(turn, entry, job, cancel);
        }
        finally
        {
            lock (gate)
            {
                if (downloading.GetValueOrDefault(machine) == download)
                {
                    downloading.Remove(machine);
                }
            }

            download.Ended.SetResult();
        }
    }

    private async Task TakeDownloadTurn(JournalEntry entry, Vmid machine, RunningDownload download)
    {
        var hasBegun = entry.Started is not null;
        var isWaitReported = false;
        while (!download.Cancel.IsCancellationRequested || hasBegun)
        {
            List<Task> inTheWay;
            lock (gate)
            {
                inTheWay = hasBegun ? [] : InTheWayOfDownload(machine);
                if (inTheWay is [])
                {
                    downloading[machine] = download;
                    return;
                }

                if (!isWaitReported)
                {
                    isWaitReported = true;
                    Progress(entry, CancellationToken.None).WaitsFor("other downloads or tasks on this host");
                }
            }

            await Task.WhenAny(inTheWay);
        }
    }

    /// <summary>The work of which some must end before a machine's download begins; empty when it may begin now.</summary>
    private List<Task> InTheWayOfDownload(Vmid machine)
    {
        if (!alone.IsCompleted)
        {
            return [alone];
        }

        if (queues.GetValueOrDefault(machine) is { IsCompleted: false } work)
        {
            return [work];
        }

        var others = new List<Task>();
        if (downloading.Count >= DownloadsAtOnce || downloading.ContainsKey(machine))
        {
            foreach (var other in downloading.Values)
            {
                others.Add(other.Ended.Task);
            }
        }

        return others;
    }

    /// <summary>Cancels the running download of a job's machine. The task completes when that has ended.</summary>
    private Task EndDownloadFor(Job job)
    {
        // The host's other jobs, such as a mail, need neither its package manager nor its restart.
        var needsMachine = job.Target is not null || job is PatchHost or RebootHost or UpgradeAgent;
        if (!needsMachine || downloading.GetValueOrDefault(job.Target ?? default) is not { } download)
        {
            return Task.CompletedTask;
        }

        // Not noted on disk: a restarted agent finds both jobs, and comes here again.
        download.Cancel.Cancel();
        return download.Ended.Task;
    }

    private sealed class RunningDownload(CancellationTokenSource cancel)
    {
        public CancellationTokenSource Cancel => cancel;

        public TaskCompletionSource Ended { get; } = new(TaskCreationOptions.RunContinuationsAsynchronously);
    }
}
