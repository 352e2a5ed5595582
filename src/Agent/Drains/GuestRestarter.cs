using NannyOrleans.Agent.Guests;
using NannyOrleans.Agent.Proxmox;
using NannyOrleans.Protocol.Ids;
using NannyOrleans.Protocol.Inventories;

namespace NannyOrleans.Agent.Drains;

/// <summary>Records the guests that a drain stops, and starts them again.</summary>
internal sealed class GuestRestarter(PveNode node, DrainJournal journal)
{
    // A guest that can't start needs a person, who must not find it being started again every minute.
    private const int MostStarts = 3;

    /// <summary>Describes a guest for the record; null when it is not running here.</summary>
    public async Task<StoppedGuest?> FindRunning(Vmid vmid)
    {
        var guest = new PveGuest(node, vmid);
        var place = await guest.Placement();
        if (place.Conf is null || await guest.Process() is not { Status: not GuestStatus.Stopped } process)
        {
            return null;
        }

        return new(vmid, process.First) { ThroughHa = place.HaManaged };
    }

    /// <summary>Makes recorded guests due to be started.</summary>
    public void MarkDue(bool includingHa) => journal.Change(record => record with
    {
        Guests = [.. record.Guests.Select(guest => guest with { IsDue = guest.IsDue || includingHa || !guest.ThroughHa })],
    });

    /// <summary>Starts the guests that are due and can be started now. Returns why some are still stopped; null when none is.</summary>
    public async Task<string?> StartDue()
    {
        await ForgetStarted();
        var (ordinary, waiting) = (new List<Vmid>(), new List<Vmid>());
        foreach (var stopped in journal.Read().Guests.Where(guest => guest.IsDue))
        {
            var guest = new PveGuest(node, stopped.Vmid);
            var place = await guest.Placement();
            if (!place.Cluster.Quorate || place.Conf?.Lock is not null)
            {
                waiting.Add(stopped.Vmid);
            }
            else if (stopped.ThroughHa)
            {
                await node.Run("ha-manager", "set", HaFiles.Sid(place.Type, stopped.Vmid), "--state", "started");
            }
            else if (await guest.IsStopped())
            {
                ordinary.Add(stopped.Vmid);
            }
        }

        var problem = ordinary is [] ? null : await Start(ordinary);
        await ForgetStarted();
        return problem ?? (waiting is [] ? null : $"guest {string.Join(", ", waiting)} starts when it is unlocked and there is quorum");
    }

    /// <summary>Removes the guests from the record that somebody has started again, migrated or deleted.</summary>
    public async Task ForgetStarted()
    {
        var record = journal.Read();
        var done = new List<StoppedGuest>();
        foreach (var stopped in record.Guests)
        {
            if (await NeedsNoStart(stopped, isOverdue: record.UndoAt <= node.Clock.GetUtcNow()))
            {
                done.Add(stopped);
            }
        }

        if (done is not [])
        {
            journal.Change(now => now with { Guests = [.. now.Guests.Where(guest => !done.Contains(guest))] });
        }
    }

    /// <summary>
    /// After a reboot was called off, forgets the running guests whose turn to shut down had not come. If one of those stops later, that is
    /// the owner's doing.
    /// </summary>
    public async Task ForgetUnasked()
    {
        var running = new Dictionary<Vmid, int>();
        foreach (var stopped in journal.Read().Guests.Where(guest => !guest.ThroughHa))
        {
            if (await FindRunning(stopped.Vmid) is not null)
            {
                running[stopped.Vmid] = (await new PveGuest(node, stopped.Vmid).Placement()).Conf?.StartupOrder ?? int.MaxValue;
            }
        }

        var unasked = running.Where(guest => guest.Value < running.Values.Max()).Select(guest => guest.Key).ToHashSet();
        journal.Change(record => record with { Guests = [.. record.Guests.Where(guest => !unasked.Contains(guest.Vmid))] });
    }

    private async Task<string?> Start(List<Vmid> vmids)
    {
        var said = await new OrderedPower(node).Start(vmids);
        var failed = new List<Vmid>();
        foreach (var vmid in vmids)
        {
            if (await FindRunning(vmid) is null)
            {
                failed.Add(vmid);
            }
        }

        journal.Change(record => record with
        {
            Guests =
            [
                .. record.Guests.Select(guest => failed.Contains(guest.Vmid) ? guest with { FailedStarts = guest.FailedStarts + 1 } : guest)
                    .Where(guest => guest.FailedStarts < MostStarts),
            ],
        });
        return failed is [] ? null : $"guest {string.Join(", ", failed)} did not start: {said}";
    }

    private async Task<bool> NeedsNoStart(StoppedGuest stopped, bool isOverdue)
    {
        var guest = new PveGuest(node, stopped.Vmid);
        var place = await guest.Placement();
        if (stopped.ThroughHa)
        {
            return !place.HaManaged || place.HaAsked is not "stopped";
        }

        if (place.Conf is null || place.HaManaged)
        {
            return true;
        }

        return await guest.Process() is { First: { } process } && (process != stopped.Process || isOverdue);
    }
}
