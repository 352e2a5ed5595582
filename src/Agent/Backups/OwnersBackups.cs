using System.Globalization;
using NannyOrleans.Agent.Guests;
using NannyOrleans.Agent.Jobs;
using NannyOrleans.Agent.Linux;
using NannyOrleans.Agent.Proxmox;
using NannyOrleans.Protocol.Protections;

namespace NannyOrleans.Agent.Backups;

/// <summary>
/// Keeps our work on a guest out of the way of the owner's backup jobs. vzdump does not wait for a locked guest: that guest has no backup
/// from that run. Not for use from two places at once.
/// </summary>
internal sealed class OwnersBackups(PveGuest guest)
{
    /// <summary>The time that a command of ours gets to end and to give up its lock.</summary>
    public static readonly TimeSpan Margin = TimeSpan.FromMinutes(3);

    private const int UsualLockWaitMinutes = 180;
    private static readonly TimeSpan SnapshotTime = TimeSpan.FromMinutes(1);
    private static readonly TimeSpan BackupWait = TimeSpan.FromMinutes(15);

    // The usual time from the start of an update to its verdict, with some slack.
    private static readonly TimeSpan UpdateTime = TimeSpan.FromMinutes(15);

    // Counted from the job's start, so that the waits of a run's guests don't add up.
    private static readonly TimeSpan LongestJobWait = TimeSpan.FromHours(1);

    private readonly PveNode node = guest.Node;
    private readonly BackupJobs jobs = guest.Node.BackupJobs;

    /// <summary>When our own backup of the guest ended, whose log says nothing about the owner's job.</summary>
    public DateTimeOffset? OwnBackupEnded { get; set; }

    // vzdump writes it again when it comes to the guest.
    private FileInfo LogOf(string kind) => new(node.Host.At($"/var/log/vzdump/{kind}-{guest.Vmid}.log"));

    private FileInfo? NewestLog => new[] { LogOf("lxc"), LogOf("qemu") }.Where(log => log.Exists).MaxBy(log => log.LastWriteTimeUtc);

    /// <summary>Lists the enabled jobs of this node, also those without this guest.</summary>
    public Task<BackupJob[]> All() => Known(jobs.Enabled(node.Stopping));

    /// <summary>The next run that includes the guest; null when there is none.</summary>
    public async Task<BackupRun?> NextRun() =>
        (await Known(jobs.NextRuns(job => job.Includes(guest.Vmid), node.Stopping))).FirstOrDefault();

    /// <summary>Says why the guest must not be locked for so long now; null when it may.</summary>
    public async Task<string?> Obstacle(TimeSpan lockTime)
    {
        if (await NextRun() is not { } next)
        {
            return null;
        }

        if (next.At < node.Clock.GetUtcNow() + lockTime)
        {
            return next.Text;
        }

        return FindStartOfPendingJob() is null ? null : "a backup job runs, and has not come to this guest yet";
    }

    /// <summary>
    /// Waits until a job that is running or about to start has saved the guest. It uses at most half of the time until
    /// <paramref name="startBy"/>, because a job that always overlaps the maintenance window must not prevent all updates.
    /// </summary>
    public async Task WaitForJob(DateTimeOffset? startBy, JobProgress progress)
    {
        if (await TryNextRun() is not { } next)
        {
            return;
        }

        var now = node.Clock.GetUtcNow();
        var latest = (now + ((startBy - now) / 2)) ?? DateTimeOffset.MaxValue;
        var leavesNoGap = next.Following - next.At <= UpdateTime;
        var isDue = next.At < now + UpdateTime && next.At < latest && !leavesNoGap;
        if ((isDue ? next.At : FindStartOfPendingJob()) is not { } start)
        {
            return;
        }

        progress.WaitsFor(isDue ? $"the backup job {next.Job.Id}" : "a running backup job");
        await node.Until(IsOver, UpdateTime + LongestJobWait);

        async Task<bool> IsOver()
        {
            var time = node.Clock.GetUtcNow();
            if (progress.Cancelled.IsCancellationRequested || time > latest || time > start + LongestJobWait)
            {
                return true;
            }

            return time > start + BackupJobs.StartDelay && FindStartOfPendingJob() is null
                && (await guest.Placement()).Conf?.Lock is null;
        }
    }

    /// <summary>Lets a job that is due just now begin before a snapshot. People choose the full hour for both.</summary>
    public async Task LetJobBegin(Action<string> waitsFor, CancellationToken wanted)
    {
        var next = await TryNextRun();
        if (next is null || next.At > node.Clock.GetUtcNow() + SnapshotTime)
        {
            return;
        }

        waitsFor($"the backup job {next.Job.Id}");
        var waiting = guest with { Node = node with { Stopping = wanted } };
        var begun = next.At + BackupJobs.StartDelay;
        await waiting.Node.Until(() => Task.FromResult(node.Clock.GetUtcNow() > begun), SnapshotTime + BackupJobs.StartDelay);
        await new GuestLock(waiting).Wait(node.Clock.GetUtcNow() + BackupWait);
    }

    /// <summary>
    /// Shortens the time limit of a backup of ours, and says why; to zero when none may begin. A node makes one backup at a time, and a
    /// job that has waited for its <c>lockwait</c> gives up all its guests.
    /// </summary>
    public async Task<(TimeSpan Limit, string? Reason)> LimitOfBackup(TimeSpan usual)
    {
        try
        {
            var first = (await Known(jobs.NextRuns(_ => true, node.Stopping))).MinBy(GivesUpAt);
            var left = first is null ? usual : GivesUpAt(first) - Margin - node.Clock.GetUtcNow();
            return left < usual ? (left, $"{first!.Text}, and would not wait for it") : (usual, null);
        }
        catch (StepException unknown)
        {
            return (TimeSpan.Zero, unknown.Message);
        }
    }

    /// <summary>Warns of a backup of the guest that has failed at one of these locks since a time; null when none has.</summary>
    public string? FailedAt(DateTimeOffset since, params string[] locks)
    {
        if (NewestLog is not { Length: < 1 << 20 } log || log.LastWriteTimeUtc < since)
        {
            return null;
        }

        var text = HaFiles.Text(node.Host, $"/var/log/vzdump/{log.Name}") ?? string.Empty;
        if (!locks.Any(held => text.Contains($" is locked ({held})", StringComparison.Ordinal)))
        {
            return null;
        }

        return $"a backup of guest {guest.Vmid} has failed because this task had locked it: run that backup again";
    }

    /// <summary>Raises an alert if the owner's job saved the guest while it had a bad update, and returns the alert's text.</summary>
    /// <param name="since">When the update began.</param>
    /// <param name="until">When it was rolled back; null if the guest still has it.</param>
    public async Task<string?> ReportBackupOfBadUpdate(DateTimeOffset? since, DateTimeOffset? until)
    {
        if (since is null || NewestLog is not { } log || log.LastWriteTimeUtc < since || (await guest.Placement()).Conf is not { } conf)
        {
            return null;
        }

        // A backup that is still running is in no list yet.
        var volume = string.Empty;
        if (until is not null || conf.Lock is not "backup")
        {
            var archives = await new GuestBackups(guest).List();
            var during = archives.Where(archive => archive.Point.At.AddSeconds(1) > since && (until is null || archive.Point.At <= until));
            volume = during.FirstOrDefault(archive => !BackupRetention.IsOurs(archive))?.Point.Name;
        }

        if (volume is null)
        {
            return null;
        }

        var backup = volume is "" ? "the backup that ran during the update" : $"backup {volume}";
        var text = $"{backup} may contain the bad update, so restoring it could bring the fault back";
        node.Notes.Write(new(guest.Vmid, ProtectionNote.BadUpdateSaved, volume, text));
        return text;
    }

    // The task of a job with several guests names none, so the guest's log tells whether the job has reached it.
    private DateTimeOffset? FindStartOfPendingJob()
    {
        var lastBackup = NewestLog?.LastWriteTimeUtc ?? DateTime.UnixEpoch;
        if (lastBackup <= OwnBackupEnded)
        {
            lastBackup = DateTime.UnixEpoch;
        }

        var pending = RunningTasks.On(node.Host).Where(task => task is { Type: "vzdump", Id: "" } && task.StartedAt > lastBackup);
        return pending.FirstOrDefault()?.StartedAt;
    }

    private async Task<BackupRun?> TryNextRun()
    {
        try
        {
            return await NextRun();
        }
        catch (StepException)
        {
            return null; // a missing update or snapshot is the greater danger, and a backup that overlaps is reported afterwards
        }
    }

    private DateTimeOffset GivesUpAt(BackupRun run)
    {
        var lockWait = new VzdumpSettings(node.Host).Option(run.Job, "lockwait");
        var isSet = int.TryParse(lockWait, CultureInfo.InvariantCulture, out var minutes);
        return run.At.AddMinutes(isSet ? Math.Clamp(minutes, 0, 1_000_000) : UsualLockWaitMinutes);
    }

    private static async Task<T> Known<T>(Task<T> answer)
    {
        try
        {
            return await answer;
        }
        catch (UnreadableException e)
        {
            throw new StepException(PlainText.Of(e.Message, 600));
        }
    }
}
