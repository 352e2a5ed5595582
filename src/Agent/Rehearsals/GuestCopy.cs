using NannyOrleans.Agent.Guests;
using NannyOrleans.Agent.Jobs;
using NannyOrleans.Agent.Proxmox;
using NannyOrleans.Protocol.Ids;

namespace NannyOrleans.Agent.Rehearsals;

/// <summary>The copy of one rehearsal. A person's guest may have its number at any time, so each command asks for the mark first.</summary>
internal sealed record GuestCopy(PveNode Node, CopyMark Mark)
{
    /// <summary>How long another's lock is waited for. A backup job for all guests takes the copy along.</summary>
    public static readonly TimeSpan LockWait = TimeSpan.FromMinutes(15);

    public PveGuest Guest => new(Node, Mark.Copy);

    public PveGuest Original => new(Node, Mark.Original);

    /// <inheritdoc cref="OwnGuests.ProofOf"/>
    public string Proof => new OwnGuests(Node.Host, Node.Name).ProofOf(Mark);

    /// <summary>The file of a container of this node; null when there is none.</summary>
    public Task<string?> FileOf(Vmid vmid) => Node.Read(() => PveFiles.ReadContainer(Node.Host, Node.Name, vmid));

    /// <summary>The copy's file; null when the container of that number is not this copy.</summary>
    public async Task<string?> Read()
    {
        var text = await FileOf(Mark.Copy);
        return text is not null && CopyMark.OfCopy(Mark.Copy, text) == Mark ? text : null;
    }

    /// <summary>The mark that the original's snapshot has; null when there is no such snapshot.</summary>
    public async Task<CopyMark?> MarkOfSnapshot()
    {
        var text = await FileOf(Mark.Original) ?? string.Empty;
        return CopyMark.OfSnapshots(Mark.Original, text).Find(mark => mark.Job == Mark.Job);
    }

    /// <summary>Takes the copy off the network, and away from the host's devices and scripts.</summary>
    public Task Isolate() => new GuestLock(Guest).WhenFree(LockWait, async () =>
    {
        await Guest.Run("set", CopyIsolation.Options(await ReadOrThrow()));
        await ThrowUnlessHarmless();
    });

    /// <summary>Starts the copy, unless it runs.</summary>
    public async Task Start()
    {
        await ThrowUnlessHarmless();
        if (await Guest.IsStopped())
        {
            await new GuestLock(Guest).WhenFree(LockWait, async () =>
            {
                await ThrowUnlessHarmless();
                await Guest.Start();
            });
        }
    }

    /// <summary>Shuts the copy down, unless it is stopped.</summary>
    public Task ShutDown() => new GuestLock(Guest).WhenFree(LockWait, async () =>
    {
        await ReadOrThrow();
        if (!await Guest.IsStopped())
        {
            await Guest.Run("shutdown", "--timeout", "60", "--forceStop", "1");
        }
    });

    /// <summary>Throws unless the container is this copy, and nothing in it can reach the host or the network.</summary>
    public async Task ThrowUnlessHarmless()
    {
        var danger = CopyIsolation.Danger(Mark.Copy, await ReadOrThrow());
        if (UserCfg.Pools(await Node.Text("/etc/pve/user.cfg")).TryGetValue(Mark.Copy, out var pool))
        {
            danger ??= $"it is in pool {pool}";
        }

        if ((await Guest.Placement()).HaAsked is not null)
        {
            danger ??= "HA manages it";
        }

        if (danger is not null)
        {
            throw new StepException($"the copy {Mark.Copy} is not safe to use: {danger}");
        }
    }

    private async Task<string> ReadOrThrow() =>
        await Read() ?? throw new StepException($"the copy {Mark.Copy} is gone, or its description was changed");
}
