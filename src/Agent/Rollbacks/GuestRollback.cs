using NannyOrleans.Agent.Backups;
using NannyOrleans.Agent.Guests;
using NannyOrleans.Agent.Jobs;
using NannyOrleans.Agent.Proxmox;
using NannyOrleans.Health.Checks;
using NannyOrleans.Protocol.Inventories;
using NannyOrleans.Protocol.Jobs;
using NannyOrleans.Protocol.Protections;

namespace NannyOrleans.Agent.Rollbacks;

/// <summary>Rolls a guest back to a snapshot of ours, once, and leaves the guest running and with HA if it was so.</summary>
internal sealed class GuestRollback(PveGuest guest, JobSteps steps)
{
    // A rollback ends by writing the snapshot's configuration, which lacks this tag. After a power cut the tag alone tells a rollback that
    // is done from one that never began.
    internal const string Tag = "nanny-rolling-back";

    private const string StoppedEarly = "stopped-before-rollback";
    private const string FoundStopped = "found-stopped";

    // Where no time was given, and for a rollback that is half done: that one must be finished, whatever the time.
    private static readonly TimeSpan UsualLockWait = TimeSpan.FromMinutes(15);

    private readonly PveNode node = guest.Node;
    private readonly GuestLock others = new(guest);
    private readonly DateTimeOffset usualEnd = guest.Node.Clock.GetUtcNow() + UsualLockWait;

    /// <summary>Runs just before the rollback command, and says why that must not run after all; null for a user's rollback.</summary>
    public Func<Task<string?>>? FindLastObstacle { get; set; }

    /// <summary>Runs after the rollback command or its refusal, before the guest is started.</summary>
    public Func<Task> AfterCommand { get; set; } = () => Task.CompletedTask;

    /// <summary>True when <see cref="ShutDown"/> has succeeded, so that the guest had to be started even without a rollback.</summary>
    public bool HasRebooted => steps.Has(FoundStopped);

    /// <summary>
    /// Shuts the guest down for <see cref="FindLastObstacle"/>. Its programs get to save their data, because the rollback may still be
    /// refused, and the guest is then started again.
    /// </summary>
    /// <param name="attempt">Counts the calls after a refusal. A restarted agent waits for the command of the same attempt.</param>
    /// <param name="mayBegin">Asked just before the command, and not again once that has been started.</param>
    /// <exception cref="StepException">The command has failed.</exception>
    public async Task ShutDown(int attempt, Func<Task<bool>> mayBegin)
    {
        var problem = await steps.Command($"shutdown{attempt}", async _ =>
        {
            if (!await mayBegin())
            {
                return null;
            }

            await steps.Once(StoppedEarly, string.Empty);
            return await guest.Command("shutdown", ["--timeout", "60", "--forceStop", "1"]);
        });
        if (problem is not null)
        {
            throw new StepException($"the guest did not shut down: {problem}");
        }
    }

    /// <summary>Does it, and says how it went.</summary>
    /// <param name="snapshot">The snapshot's name.</param>
    /// <param name="by">When it is too late to begin. Until then a lock is waited for.</param>
    /// <param name="probe">Probes the started guest; null when the guest is to stay stopped.</param>
    public async Task<Evidence> Run(string snapshot, DateTimeOffset? by, Func<Task<ProbeResult[]>>? probe)
    {
        var place = await guest.Placement();
        var kind = place.Type is GuestType.Lxc ? "ct" : "vm";
        var resource = $"{kind}:{guest.Vmid}";
        var asked = await steps.Once("ha", AskedOfHa(place));
        var managedResource = asked is "" ? null : resource;
        var hasForeignTag = !steps.Has("tagged") && place.Conf?.Tags.Contains(Tag) is true;
        var wasLeftHalfDone = await steps.Once("left-half-done", hasForeignTag ? "yes" : "no") is "yes";
        var outcome = await steps.Once("rollback", () => TryRollBack(snapshot, by, managedResource));
        await AfterCommand();
        var isStillLocked = (await guest.Placement()).Conf is { Lock: "rollback" };
        if (isStillLocked || (steps.Has("half") && !outcome.RolledBack))
        {
            var haCommand = asked is "" or "ignored" ? null : $"ha-manager set {resource} --state {asked}";
            var cure = await Cure(snapshot, place.Type, isStillLocked, start: probe is not null, haCommand);
            return outcome with { NoRollback = $"{outcome.NoRollback}; {cure}" };
        }

        await guest.UntilQuorate();
        var left = new List<ProbeResult>();
        if (steps.Has(StoppedEarly) && await guest.IsStoppedSoon())
        {
            // A backup job leaves a stopped guest stopped, however long it takes.
            await steps.Once(FoundStopped, string.Empty);
            await others.Wait(node.Clock.GetUtcNow() + CommandLimits.Backup);
        }

        // The tag of an earlier rollback keeps the snapshot that it still needs.
        if (outcome.RolledBack || !wasLeftHalfDone)
        {
            await PutBack("tags", RemoveTag);
        }

        if (probe is not null && steps.Has("tagged"))
        {
            // A backup job may reach the guest between its rollback and its start.
            var limit = outcome.RolledBack || HasRebooted ? UsualLockWait : TimeSpan.Zero;
            await PutBack($"{CheckId.Machine}", () => Start(limit));
        }

        if (asked is not "" && (await guest.Placement()).HaAsked is "ignored")
        {
            await PutBack("HA", () => node.Run("ha-manager", "set", resource, "--state", asked));
        }

        if (!outcome.RolledBack)
        {
            await PutBack("backups", async () =>
            {
                var backup = await BackupBefore(snapshot);
                outcome = outcome with { Backup = backup };
            });
        }
        else if (probe is not null && left is [])
        {
            left.AddRange(await probe());
        }

        return outcome with { StillFailing = left };

        async Task PutBack(string what, Func<Task> work)
        {
            try
            {
                await work();
            }
            catch (StepException failure)
            {
                left.Add(new(what, failure.Message));
            }
        }
    }

    // Empty for a guest without HA.
    internal static string AskedOfHa(GuestPlacement place)
    {
        if (!place.HaManaged)
        {
            return string.Empty;
        }

        return place.HaAsked ?? string.Empty;
    }

    private async Task<Evidence> TryRollBack(string snapshot, DateTimeOffset? by, string? resource)
    {
        try
        {
            for (var round = 1; ; round++)
            {
                var step = round is 1 ? "rollback" : $"rollback-round{round}";
                var problem = await steps.Command(step, wasCutOff => Command(snapshot, by, wasCutOff, resource));
                if (problem is null)
                {
                    var pending = await steps.Once("pending", string.Empty);
                    return new() { RolledBack = true, DiscardedPending = pending is "" ? null : pending };
                }

                if (await steps.Once($"{step}-met-lock", () => MetLock(problem, by)) is "no")
                {
                    return new() { NoRollback = problem };
                }
            }
        }
        catch (StepException failure)
        {
            return new() { NoRollback = failure.Message };
        }
    }

    // A lock may come between our look and the command. On ZFS the command then blames the backup's snapshot, and names no lock.
    private async Task<string> MetLock(string problem, DateTimeOffset? by)
    {
        var hasBegun = (await guest.Read()).Conf.Lock is "rollback";
        var isRefused = JobCode.IsLockRefusal(problem) || await others.Holder() is not null;
        if (hasBegun || !isRefused || node.Clock.GetUtcNow() > WaitUntil(by))
        {
            return "no";
        }

        await others.Pause();
        return "yes";
    }

    private DateTimeOffset WaitUntil(DateTimeOffset? by)
    {
        if (by is null || (steps.Has("half") && by < usualEnd))
        {
            return usualEnd;
        }

        return by.Value;
    }

    // The command stops the guest itself, after asking the storages: a rollback that is refused leaves the guest running.
    private async Task<string[]?> Command(string snapshot, DateTimeOffset? by, bool wasCutOff, string? resource)
    {
        var file = await guest.Read();
        var isTagged = file.Conf.Tags.Contains(Tag);
        if (wasCutOff && !isTagged)
        {
            return null;
        }

        await steps.Once("pending", string.Join(", ", file.PendingKeys));

        // Somebody may have removed the lock of a rollback that was cut off. A missing volume still tells of it.
        var lacksVolume = isTagged && await ThinVolumes.Read(guest, snapshot) is { Repairs: [_, ..] };
        if (steps.Has("half") || lacksVolume || (wasCutOff && file.Conf.Lock is "rollback"))
        {
            await steps.Once("half", "the volumes are of different ages");
            await PrepareAgain(snapshot, WaitUntil(by));
            return await guest.Command("rollback", snapshot);
        }

        while (!await TryPrepare(snapshot, by, resource))
        {
            await others.Pause();
        }

        if (FindLastObstacle is not null && await FindLastObstacle() is { } obstacle)
        {
            throw new StepException(obstacle);
        }

        return await guest.Command("rollback", snapshot);
    }

    // False when a lock came first.
    private async Task<bool> TryPrepare(string snapshot, DateTimeOffset? by, string? resource)
    {
        if (await Obstacle(snapshot, by) is { } obstacle)
        {
            throw new StepException(obstacle);
        }

        if (resource is not null)
        {
            // HA would start the guest in the middle, fail, and move it away.
            await node.Run("ha-manager", "set", resource, "--state", "ignored");
            await node.Until(async () => (await guest.Placement()).HaState is null or "ignored", TimeSpan.FromSeconds(30));
        }

        try
        {
            await steps.Once("tagged", Tag);
            await SetTag(on: true);
            return true;
        }
        catch (StepException failure) when (JobCode.IsLockRefusal(failure.Message) && node.Clock.GetUtcNow() <= WaitUntil(by))
        {
            return false;
        }
    }

    private async Task<string?> Obstacle(string snapshot, DateTimeOffset? by)
    {
        if (await others.Wait(WaitUntil(by)) is { } holder)
        {
            return $"the guest was still locked ({holder}) when the time for a rollback was over";
        }

        var file = await guest.Read();
        var storages = await node.Storages();
        var point = Array.Find(file.Ours(storages), candidate => candidate.Name == snapshot);
        var now = node.Clock.GetUtcNow();
        var obstacle = point switch
        {
            null => $"snapshot {snapshot} is gone",
            _ when now > by || now < point.At =>
                "the snapshot is too old for an automatic rollback, and the guest would lose its work since the snapshot",
            _ when file.Conf.Lock is "rollback" => "the guest is locked (rollback)",

            // A backup job has come just now. The command meets its lock, and is repeated.
            _ when file.Conf.Lock is not null => null,
            _ => point.Obstacle,
        };

        // Where LVM does not answer, Proxmox VE refuses by itself before it stops the guest.
        return obstacle ?? FullPool(await ThinVolumes.Read(guest, snapshot));
    }

    private static string? FullPool(ThinVolumes? thin)
    {
        if (thin?.FullPool is not { } pool)
        {
            return null;
        }

        return $"thin pool {pool} is full, and a rollback could leave the guest without its disk: make room in the pool first";
    }

    // The lock goes last: it keeps the guest from starting.
    private async Task PrepareAgain(string snapshot, DateTimeOffset until)
    {
        await others.Wait(until);
        var thin = await ThinVolumes.Read(guest, snapshot) ?? throw new StepException("LVM does not list its volumes");
        if (FullPool(thin) is { } full)
        {
            throw new StepException(full);
        }

        foreach (var repair in thin.Repairs)
        {
            await node.Run(repair[0], repair[1..]);
        }

        await guest.Unlock("rollback");
    }

    private async Task<string> Cure(string snapshot, GuestType type, bool isLocked, bool start, string? haCommand)
    {
        const int MostRepairs = 10;
        var program = type is GuestType.Lxc ? "pct" : "qm";
        var cure = "its volumes may be of different ages, so it stays stopped.";
        var commands = new List<string>();
        var thin = await ThinVolumes.Read(guest, snapshot);
        if (thin is null)
        {
            cure += $" If lvs lists snap_VOLUME_{snapshot} without VOLUME, first run lvcreate -kn -n VOLUME -s VG/snap_VOLUME_{snapshot}.";
        }
        else if (thin.Repairs is [_, ..] repairs)
        {
            cure += " A volume is missing, and the snapshot is its only copy: do not remove the snapshot.";
            commands.AddRange(repairs.Take(MostRepairs).Select(repair => string.Join(' ', repair)));
        }

        if (thin?.FullPool is { } pool)
        {
            cure += $" First make room in thin pool {pool}.";
        }

        if (isLocked)
        {
            commands.Add($"{program} unlock {guest.Vmid}");
        }

        commands.Add($"{program} rollback {guest.Vmid} {snapshot}{(start ? " --start 1" : string.Empty)}");
        if (haCommand is not null)
        {
            commands.Add(haCommand);
        }

        return $"{cure} Run on {node.Name}: `{string.Join(" && ", commands)}`";
    }

    private async Task Start(TimeSpan lockWait)
    {
        if (await guest.IsStopped())
        {
            await others.WhenFree(lockWait, guest.Start);
        }
    }

    private async Task RemoveTag()
    {
        try
        {
            await SetTag(on: false);
        }
        catch (StepException failure) when (JobCode.IsLockRefusal(failure.Message))
        {
            throw new StepException($"the guest is locked: remove its tag {Tag} afterwards, or its snapshots stay");
        }
    }

    // What a person is offered instead.
    private async Task<RestorePoint?> BackupBefore(string snapshot)
    {
        var file = await guest.Read();
        var made = Array.Find(file.Ours(), point => point.Name == snapshot)?.At;
        var archives = await new GuestBackups(guest).List();
        return archives.Find(archive => archive.Point.At <= made) is { } before ? await new RestoreSpace(guest).Describe(before) : null;
    }

    private async Task SetTag(bool on)
    {
        var tags = (await guest.Read()).Conf.Tags;
        if (tags.Contains(Tag) == on)
        {
            return;
        }

        var wantedTags = on ? tags.Append(Tag) : tags.Except([Tag]);
        var wanted = string.Join(';', wantedTags);
        if (wanted is "")
        {
            await guest.Run("set", "--delete", "tags");
        }
        else
        {
            await guest.Run("set", "--tags", wanted);
        }
    }
}
