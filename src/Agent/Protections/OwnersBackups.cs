using System.Globalization;
using NannyOrleans.Agent.Jobs;
using NannyOrleans.Agent.Linux;
using NannyOrleans.Agent.Proxmox;
using NannyOrleans.Protocol.Ids;
using NannyOrleans.Protocol.Inventories;

namespace NannyOrleans.Agent.Protections;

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

    private readonly PveNode node = guest.Node;
    private readonly BackupJobs jobs = new(guest.Node.Host, guest.Node.Name, guest.Node.Reads, guest.Node.Clock);

    // vzdump writes it again when it comes to the guest.
    private FileInfo LogOf(string kind) => new(node.Host.At($"/var/log/vzdump/{kind}-{guest.Vmid}.log"));

    private FileInfo? NewestLog => new[] { LogOf("lxc"), LogOf("qemu") }.Where(log => log.Exists).MaxBy(log => log.LastWriteTimeUtc);

    /// <summary>Lists the enabled jobs of this node, also those without this guest.</summary>
    public Task<BackupJob[]> All() => Known(jobs.Enabled(node.Stopping));

    /// <summary>An option of a job, else of <c>/etc/vzdump.conf</c>; null when neither sets it.</summary>
    public string? Option(BackupJob? job, string name)
    {
        if (job?[name] is { } own)
        {
            return own;
        }

        var lines = (HaFiles.Text(node.Host, "/etc/vzdump.conf") ?? string.Empty).Split('\n');
        var line = lines.LastOrDefault(candidate => candidate.StartsWith($"{name}:", StringComparison.Ordinal));
        return line?[(name.Length + 1)..].Trim() is [_, ..] value ? value : null;
    }

    /// <summary>The storage that a job writes to; null for one that writes to a plain directory.</summary>
    public string? StorageOf(BackupJob job)
    {
        if (job["dumpdir"] is not null)
        {
            return null;
        }

        return Option(job, "storage") ?? (Option(job, "dumpdir") is null ? "local" : null);
    }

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

        // The task of a job with several guests names none.
        var lastBackup = NewestLog?.LastWriteTimeUtc ?? DateTime.UnixEpoch;
        var isAhead = RunningTasks.On(node.Host).Any(task => task is { Type: "vzdump", Id: "" } && task.StartedAt > lastBackup);
        return isAhead ? "a backup job runs, and has not come to this guest yet" : null;
    }

    /// <summary>Lets a job that is due just now begin before a snapshot. People choose the full hour for both.</summary>
    public async Task LetJobBegin(Action<string> waitsFor, CancellationToken wanted)
    {
        BackupRun? next;
        try
        {
            next = await NextRun();
        }
        catch (StepException)
        {
            return; // an update without its snapshot is the greater danger, and a backup that meets the lock is named afterwards
        }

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

    /// <summary>Warns of what a restored guest lacks in the place of this one: jobs, and the paths that backups leave out.</summary>
    public async Task<List<string>> LackedBy(Vmid restored)
    {
        var warnings = new List<string>();
        try
        {
            var ofGuest = Array.FindAll(await All(), job => job.Includes(guest.Vmid));
            var backups = ofGuest.Where(job => !job.Includes(restored)).Select(job => $"backup job {job.Id}");
            var replications = ConfigSection.Parse(await node.Text("/etc/pve/replication.cfg"))
                .Where(job => job.Id.StartsWith($"{guest.Vmid}-", StringComparison.Ordinal)).Select(job => $"replication {job.Id}");
            Warn($"set up for guest {restored} what only the old guest has", backups.Concat(replications));
            if ((await guest.Read()).Type is GuestType.Lxc)
            {
                var paths = ofGuest.SelectMany(job => job.Values("exclude-path")).Append(Option(null, "exclude-path")).OfType<string>();
                Warn("copy from the old guest what backups leave out", paths.Distinct());
            }
        }
        catch (StepException failure)
        {
            warnings.Add($"check that guest {restored} is in your backup jobs ({failure.Message})");
        }

        return warnings;

        void Warn(string advice, IEnumerable<string> names)
        {
            if (string.Join(", ", names) is [_, ..] list)
            {
                warnings.Add(PlainText.Of($"{advice}: {list}"));
            }
        }
    }

    private DateTimeOffset GivesUpAt(BackupRun run)
    {
        var isSet = int.TryParse(Option(run.Job, "lockwait"), CultureInfo.InvariantCulture, out var minutes);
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
