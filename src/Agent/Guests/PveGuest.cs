using NannyOrleans.Agent.Jobs;
using NannyOrleans.Agent.Proxmox;
using NannyOrleans.Protocol.Ids;
using NannyOrleans.Protocol.Inventories;
using NannyOrleans.Protocol.Protections;

namespace NannyOrleans.Agent.Guests;

/// <summary>A container or VM of this node. Each command asks the guest's state first, and so may be repeated.</summary>
internal sealed record PveGuest(PveNode Node, Vmid Vmid)
{
    private static readonly TimeSpan StartTimeout = TimeSpan.FromMinutes(3);

    public Task<GuestPlacement> Placement() => Node.Read(() => GuestPlacement.Read(Node.Host, Node.Name, Vmid));

    public async Task<GuestSnapshots> Read()
    {
        if (await Node.Read(() => GuestConfFile.Read(Node.Host, Node.Name, Vmid)) is not { } file)
        {
            throw new StepException($"guest {Vmid} is not on this host any more");
        }

        return new(file.Type, file.Text);
    }

    /// <summary>Reads its configuration on whichever node of the cluster has the guest now.</summary>
    public async Task<GuestSnapshots> ReadOnAnyNode()
    {
        var current = (await Placement()).On ?? Node.Name;
        return await (this with { Node = Node with { Name = current } }).Read();
    }

    public async Task<GuestProcess> Process() => await new GuestProcesses(Node.Host).Find((await Read()).Type, Vmid, Node.Stopping);

    public async Task<bool> IsStopped() => (await Process()).Status is GuestStatus.Stopped;

    public async Task<string[]> Command(string verb, params string[] arguments)
    {
        var file = await Read();
        var program = file.Type is GuestType.Lxc ? "pct" : "qm";
        return [program, verb, Vmid.ToString(), .. arguments];
    }

    public async Task Run(string verb, params string[] arguments)
    {
        var command = await Command(verb, arguments);
        await Node.Run(command[0], command[1..]);
    }

    /// <summary>Who has stopped the guest through Proxmox VE since a time; null when nobody has.</summary>
    public string? StoppedBy(DateTimeOffset? since)
    {
        var stops = RunningTasks.Recent(Tasks())
            .Where(task => task.Vmid == Vmid)
            .Where(task => task.Type is "vzstop" or "vzshutdown" or "qmstop" or "qmshutdown" or "qmpause" or "qmsuspend");
        return stops.FirstOrDefault(task => task.At.AddSeconds(1) >= since)?.User;
    }

    /// <summary>Who has rolled the guest back through Proxmox VE after a time; null when nobody has.</summary>
    public string? RolledBackBy(DateTimeOffset after) =>
        RunningTasks.Rollbacks(Tasks(), Tasks("index")).FirstOrDefault(task => task.Vmid == Vmid && task.At > after)?.User;

    /// <summary>When Proxmox VE last began to start or reboot this container, to the second; null if it has no such recent task.</summary>
    public DateTimeOffset? FindLastStart() => RunningTasks.Recent(Tasks())
        .Where(task => task.Vmid == Vmid && task.Type is "vzstart" or "vzreboot").Max(task => (DateTimeOffset?)task.At);

    /// <summary>Waits for a shutdown of this container that is still running, and says whether the container is stopped.</summary>
    public async Task<bool> IsStoppedSoon()
    {
        bool IsStopping() => RunningTasks.On(Node.Host).Any(task => task.Type is "vzshutdown" && task.Id == Vmid.ToString());
        await Node.Until(() => Task.FromResult(!IsStopping()), StartTimeout);
        return await IsStopped();
    }

    /// <summary>After a boot nothing can be changed until the node has quorum.</summary>
    public Task UntilQuorate() => Node.Until(async () => (await Placement()).Cluster.Quorate, TimeSpan.MaxValue);

    /// <summary>Starts the guest, unless it runs. HA or the host's own start may be at it too, so only its state counts.</summary>
    public async Task Start()
    {
        await UntilIdle();
        try
        {
            if (await IsStopped())
            {
                await Run("start");
            }
        }
        catch (StepException)
        {
            if (await IsStopped())
            {
                throw;
            }
        }

        if (!await Node.Until(async () => !await IsStopped(), StartTimeout))
        {
            throw new StepException($"guest {Vmid} does not start");
        }
    }

    /// <summary>Removes a lock that a command of ours has left, but never while a task works on the guest.</summary>
    public async Task Unlock(params string[] ours)
    {
        if (!await UntilIdle())
        {
            return;
        }

        var file = await Read();
        if (file.Conf.Lock is { } held && ours.Contains(held))
        {
            await Run("unlock");
        }
    }

    /// <summary>Removes a snapshot of ours that was left half done, with its lock; true when there was one.</summary>
    public async Task<bool> Mend()
    {
        var file = await Read();
        if (file.HalfDone is null || !await UntilIdle())
        {
            return false;
        }

        var fileWhenIdle = await Read();
        if (fileWhenIdle.HalfDone is not { } half)
        {
            return false;
        }

        await new SnapshotRemoval(this, half).Finish();
        return true;
    }

    /// <summary>
    /// Makes a snapshot of ours one that nothing removes. Does nothing if it is gone or not ours. Proxmox VE refuses while the
    /// guest is locked: this throws then, but the snapshot is safe, and the sweep marks it later.
    /// </summary>
    public async Task Keep(string snapshot)
    {
        Node.Notes.Write(new(Vmid, ProtectionNotes.ToKeep, snapshot, string.Empty));
        await Describe(snapshot, kept: true);
        Node.Notes.Remove(Vmid, ProtectionNotes.ToKeep, snapshot);
    }

    /// <summary>Gives a kept snapshot its end back. Does nothing if it is gone or not ours.</summary>
    public Task Release(string snapshot)
    {
        Node.Notes.Remove(Vmid, ProtectionNotes.ToKeep, snapshot);
        return Describe(snapshot, kept: false);
    }

    /// <summary>Removes some of our snapshots, but no kept one, and none during a rollback.</summary>
    public async Task Remove(Func<RestorePoint, bool> isUnwanted)
    {
        await Mend();
        foreach (var snapshot in (await Read()).Ours().Where(isUnwanted))
        {
            // Asked for each: a removal may take an hour.
            if (!MayRemove(await Read(), snapshot))
            {
                continue;
            }

            try
            {
                await new SnapshotRemoval(this, snapshot.Name).Run();
            }
            catch (StepException)
            {
                if (!await Mend())
                {
                    throw;
                }
            }
        }
    }

    /// <summary>Removes one of our snapshots. If that fails, the sweep keeps trying.</summary>
    public async Task RemoveSoon(string snapshot)
    {
        Node.Notes.Write(new(Vmid, ProtectionNotes.ToRemove, snapshot, string.Empty));
        await Remove(point => point.Name == snapshot);
        Node.Notes.Remove(Vmid, ProtectionNotes.ToRemove, snapshot);
    }

    /// <summary>Whether nothing needs this snapshot of ours beyond its end.</summary>
    public bool MayRemove(GuestSnapshots file, RestorePoint snapshot) =>
        !snapshot.Kept && !file.IsRollingBack && file.Ours().Contains(snapshot)
        && !Node.Notes.Has(Vmid, ProtectionNotes.ToKeep, snapshot.Name);

    /// <summary>Adds to our snapshots' descriptions that no agent removes them. Proxmox VE refuses while the guest is locked.</summary>
    public async Task NoteThatAgentIsGone()
    {
        var file = await Read();
        foreach (var point in file.Ours())
        {
            var description = GuestSnapshots.Description(point.Until!.Value, point.Owner!, point.Kept);
            await SetDescription(file.Type, point.Name, description + GuestSnapshots.WithoutAgent);
        }
    }

    private async Task Describe(string snapshot, bool kept)
    {
        var file = await Read();
        var point = Array.Find(file.Ours(), candidate => candidate.Name == snapshot);
        if (point is null || point.Kept == kept)
        {
            return;
        }

        await SetDescription(file.Type, snapshot, GuestSnapshots.Description(point.Until!.Value, point.Owner!, kept));
    }

    private async Task SetDescription(GuestType type, string snapshot, string description)
    {
        var kind = type is GuestType.Lxc ? "lxc" : "qemu";
        await Node.Run("pvesh", "set", $"/nodes/{Node.Name}/{kind}/{Vmid}/snapshot/{snapshot}/config", "--description", description);
    }

    private string Tasks(string list = "active") => HaFiles.Text(Node.Host, $"/var/log/pve/tasks/{list}") ?? string.Empty;

    private Task<bool> UntilIdle() => Node.Until(IsIdle, StartTimeout);

    private async Task<bool> IsIdle()
    {
        var isLocked = (await Read()).Conf.Lock is not null;
        var running = RunningTasks.Read(Tasks(), process => process.IsAlive()).Tasks;
        return !running.Any(task => KeepsBusy(task, isLocked));
    }

    private bool KeepsBusy(RunningTask task, bool isLocked)
    {
        if (task.Id == Vmid.ToString())
        {
            return task.WorksOnGuests || task.Type is "vzstart" or "qmstart";
        }

        return isLocked && task is { Id: "", Type: "vzdump" };
    }
}
