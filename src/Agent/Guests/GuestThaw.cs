using NannyOrleans.Agent.Jobs;
using NannyOrleans.Agent.Proxmox;
using NannyOrleans.Protocol.Inventories;
using NannyOrleans.Protocol.Protections;

namespace NannyOrleans.Agent.Guests;

/// <summary>Looks after a guest whose snapshot or backup broke off. Both freeze it, and thaw it only at their own end.</summary>
internal sealed class GuestThaw(PveGuest guest)
{
    private static readonly TimeSpan Limit = TimeSpan.FromSeconds(30);

    private readonly PveNode node = guest.Node;

    /// <summary>
    /// Waits while another has frozen a VM, as a replication does without a lock. Older releases of Proxmox VE would thaw it at the end
    /// of our snapshot.
    /// </summary>
    public async Task UntilOthersHaveThawed(Action<string> waitsFor, CancellationToken wanted)
    {
        var channel = new GuestChannel(node.Host, guest.Vmid, node.Clock) { WaitsFor = waitsFor };
        if ((await guest.Read()).Conf.QemuAgent is true && !await channel.UntilThawed(wanted))
        {
            throw new StepException(GuestExec.Frozen.Text);
        }
    }

    /// <summary>Tries to thaw the guest, and leaves a note for a person: nobody knows for how long it stood still.</summary>
    /// <param name="about">The name of our snapshot.</param>
    /// <param name="reason">Why it broke off.</param>
    /// <param name="wasBackup">True when that was a backup, whose lock the guest still has.</param>
    public async Task Run(string about, string reason, bool wasBackup = false)
    {
        node.Notes.Write(new(guest.Vmid, ProtectionNote.Frozen, about, $"it may be frozen: {reason}"));
        var file = await guest.Read();
        var isLockedByAnother = !wasBackup && file.Conf.Lock is not null && file.HalfDone != about;
        if (file.Type is GuestType.Lxc)
        {
            // pct resume is something else: it restores a checkpoint.
            await node.Try(["lxc-unfreeze", "-n", $"{guest.Vmid}"], Limit);
        }
        else if (file.Conf.QemuAgent is true && !isLockedByAnother)
        {
            await node.Try(["qm", "guest", "cmd", $"{guest.Vmid}", "fsfreeze-thaw"], Limit);
        }
    }

    /// <summary>True when the guest is known not to be frozen.</summary>
    public async Task<bool> IsThawed()
    {
        if (await guest.IsStopped())
        {
            return true;
        }

        var file = await guest.Read();
        if (file.Type is GuestType.Lxc)
        {
            var state = await node.Try(["lxc-info", "-n", $"{guest.Vmid}", "-sH"], Limit);
            return state.Output.Trim() is "RUNNING";
        }

        // Without a guest agent nothing has frozen its file systems.
        if (file.Conf.QemuAgent is not true)
        {
            return true;
        }

        var status = await node.Try(["qm", "guest", "cmd", $"{guest.Vmid}", "fsfreeze-status"], Limit);
        return status.Output.Contains("thawed", StringComparison.Ordinal);
    }
}
