using Microsoft.Extensions.Logging;
using NannyOrleans.Agent.Guests;
using NannyOrleans.Agent.Jobs;
using NannyOrleans.Agent.Journal;
using NannyOrleans.Agent.Proxmox;
using NannyOrleans.Protocol.Ids;
using NannyOrleans.Protocol.Jobs;

namespace NannyOrleans.Agent.Rehearsals;

/// <summary>
/// Removes the copies, locks and snapshots of rehearsals that no job looks after any more, and ends their pauses of HA, with or without a
/// server. Its first round is at the agent's start.
/// </summary>
internal sealed partial class CopySweep(PveNode node, JobJournal journal, JobRuntime jobs, ILogger logger)
{
    // After a boot, pmxcfs and quorum come within seconds, and a guest may be waiting for its lock to go.
    private static readonly TimeSpan Retry = TimeSpan.FromSeconds(15);

    /// <summary>Lists the marks on a node's containers and their snapshots. Blocks for as long as pmxcfs does.</summary>
    /// <exception cref="IOException">The containers cannot be listed.</exception>
    public static List<CopyMark> Marks(PveNode node)
    {
        var files = PveFiles.Read(node.Host, node.Name);
        var marks = new List<CopyMark>();
        foreach (var (name, text) in files.Lxc ?? throw new IOException(files.Problems[0]))
        {
            if (text is null || !Vmid.TryParse(Path.GetFileNameWithoutExtension(name), null, out var vmid))
            {
                continue;
            }

            marks.AddRange(CopyMark.OfSnapshots(vmid, text));
            if (CopyMark.OfCopy(vmid, text) is { } mark)
            {
                marks.Add(mark);
            }
        }

        return [.. marks.Distinct()];
    }

    public async Task Run(TimeSpan interval)
    {
        var pause = Retry;
        while (!node.Stopping.IsCancellationRequested)
        {
            var isClean = await Sweep();
            var wait = isClean || interval < pause ? interval : pause;
            pause = isClean ? Retry : wait * 2;
            await Task.Delay(wait, node.Clock, node.Stopping).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }
    }

    /// <summary>One round; true when nothing is left. From files alone: no command runs while there is nothing to remove.</summary>
    public async Task<bool> Sweep()
    {
        List<CopyMark> left = [];
        var isClean = await Try(async () => left = await Left());
        if (left is [])
        {
            return await ResumeHa() && isClean;
        }

        foreach (var mark in left)
        {
            // A copy that can't be destroyed must not keep its original locked. Nor does the lock wait for a job that waits for it.
            var removal = new CopyRemoval(new(node, mark));
            var isRemoved = await Try(() => removal.Destroy());
            await Try(removal.Unlock);
            await ResumeHa();
            if (isRemoved)
            {
                LogRemoved(mark.Original, mark.Job);
            }

            await jobs.WhenIdle(mark.Original, () => Try(removal.RemoveSnapshot));
        }

        return await ResumeHa() && await Try(async () => left = await Left()) && left is [];
    }

    // True when no pause is left. Not during a job: a rollback takes the state ignored for the owner's, and relies on it.
    private async Task<bool> ResumeHa()
    {
        List<HaPause> left = [];
        var isKnown = await Try(async () =>
        {
            foreach (var pause in LeftPauses())
            {
                await jobs.WhenIdle(pause.Guest.Vmid, () => Try(pause.End));
            }

            left = LeftPauses();
        });
        return isKnown && left is [];
    }

    private List<HaPause> LeftPauses() => HaPause.All(node).FindAll(pause => HasEnded(pause.Job));

    private bool HasEnded(JobId job) => journal.Find(job)?.Outcome is not (JobOutcome.Accepted or JobOutcome.Running);

    private async Task<List<CopyMark>> Left()
    {
        var marks = await node.Read(() => Marks(node));
        return marks.FindAll(mark => HasEnded(mark.Job));
    }

    private async Task<bool> Try(Func<Task> work)
    {
        try
        {
            await work();
            return true;
        }
        catch (OperationCanceledException) when (node.Stopping.IsCancellationRequested)
        {
            return false; // the next agent goes on
        }
        catch (Exception e) when (e is StepException or IOException or UnauthorizedAccessException)
        {
            LogNotRemoved(e.Message);
            return false;
        }
    }

    [LoggerMessage(2043, LogLevel.Information, "Guest {Vmid}: no copy is left of rehearsal {Job}", EventName = "CopyRemoved")]
    private partial void LogRemoved(Vmid vmid, JobId job);

    [LoggerMessage(2044, LogLevel.Warning, "The cleanup after rehearsals has failed, retrying: {Reason}", EventName = "CopyNotRemoved")]
    private partial void LogNotRemoved(string reason);
}
