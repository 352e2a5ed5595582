using NannyOrleans.Agent.Jobs;
using NannyOrleans.Agent.Proxmox;
using NannyOrleans.Protocol.Jobs;

namespace NannyOrleans.Agent.Guests;

/// <summary>Waits for what others do with a guest, above all a backup job.</summary>
internal sealed class GuestLock(PveGuest guest)
{
    private readonly PveNode node = guest.Node;

    /// <summary>The lock that is worth waiting for; null when there is none. That of a rollback stays until somebody removes it.</summary>
    public async Task<string?> Holder()
    {
        if ((await guest.Read()).Conf.Lock is { } held)
        {
            return held is "rollback" ? null : held;
        }

        return await HasSnapshotOfBackup() ? "backup" : null;
    }

    /// <summary>Waits until the guest is free; gives the lock that is still there at the end, else null.</summary>
    public async Task<string?> Wait(DateTimeOffset until)
    {
        string? holder = null;
        await node.Until(
            async () =>
            {
                holder = await Holder();
                return holder is null || node.Clock.GetUtcNow() > until;
            },
            until - node.Clock.GetUtcNow());
        return holder;
    }

    /// <summary>Does work that may be repeated when the guest is free, and again when a lock came first.</summary>
    public async Task WhenFree(TimeSpan limit, Func<Task> work)
    {
        var until = node.Clock.GetUtcNow() + limit;
        while (true)
        {
            await Wait(until);
            try
            {
                await work();
                return;
            }
            catch (StepException failure) when (JobCode.IsLockRefusal(failure.Message) && node.Clock.GetUtcNow() < until)
            {
                await Pause();
            }
        }
    }

    /// <summary>The time between a refused command and the next one.</summary>
    public Task Pause() => Task.Delay(TimeSpan.FromSeconds(5), node.Clock, node.Stopping);

    // vzdump unlocks a container before it removes its own snapshot, which on ZFS is in the way of each rollback.
    private async Task<bool> HasSnapshotOfBackup()
    {
        var file = await node.Read(() => GuestConfFile.Read(node.Host, node.Name, guest.Vmid));
        var present = file?.Text.Split("\n[")[0].Split('\n', StringSplitOptions.TrimEntries) ?? [];
        if (!present.Contains("parent: vzdump"))
        {
            return false;
        }

        return RunningTasks.On(node.Host).Any(task => task.Type is "vzdump");
    }
}
