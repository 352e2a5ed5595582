using NannyOrleans.Agent.Linux;
using NannyOrleans.Agent.Proxmox;
using NannyOrleans.Protocol.Ids;
using NannyOrleans.Protocol.Inventories;
using NannyOrleans.Protocol.Protections;

namespace NannyOrleans.Agent.Protections;

/// <summary>
/// Restores a backup as a new guest, which takes the old one's place once its probes pass. Neither guest is ever overwritten or destroyed:
/// a damaged archive costs nothing.
/// </summary>
internal sealed class GuestRestore(PveGuest old, JobSteps steps, Func<PveGuest, Task<ProbeResult[]>> probe)
{
    private readonly PveNode node = old.Node;

    public async Task<Evidence> Run(string volume, bool wasRunning)
    {
        var storage = await steps.Once("storage", () => Check(volume));
        var onBoot = await steps.Once("onboot", (await old.Read()).Conf.OnBoot ? "1" : "0");
        var number = await steps.Once("number", async () => (await node.Ask("/cluster/nextid")).ToString());
        var copy = Vmid.TryParse(number, null, out var vmid) ? new PveGuest(node, vmid) : throw new StepException("no number is free");
        if (await steps.Command("restore", _ => Command(copy, volume, storage)) is { } problem)
        {
            throw new StepException($"{problem}; guest {old.Vmid} is untouched");
        }

        var tried = await steps.Once("tried", async () => new Evidence { StillFailing = await Try(copy) });
        var (kept, spare) = tried.StillFailing is [] ? (copy, old) : (old, copy);
        await spare.Run("set", "--onboot", "0");
        await Stop(spare);
        if ((await spare.Read()).Conf.SmbiosUuid is not null)
        {
            // An agent inside is linked to the one VM that has its uuid.
            await spare.Run("set", "--smbios1", $"uuid={Guid.NewGuid()}");
        }

        await kept.Run("set", "--onboot", onBoot);
        await (wasRunning ? kept.Start() : Stop(kept));
        return kept == copy
            ? tried with { RolledBack = true, RestoredAs = vmid }
            : throw new StepException(
                $"the restored guest {vmid} fails its probes ({ProbeResult.Summary(tried.StillFailing!)}) and stays stopped; "
                + $"guest {old.Vmid} keeps its place");
    }

    // Both have the same addresses, so only one of them may run.
    private async Task<ProbeResult[]> Try(PveGuest copy)
    {
        try
        {
            await copy.Run("set", "--onboot", "0");
            await Stop(old);
            await copy.Start();
            return (await copy.Read()).Type is GuestType.Lxc || await node.Until(() => Answers(copy), TimeSpan.FromMinutes(5))
                ? await probe(copy)
                : throw new StepException("its QEMU guest agent does not answer");
        }
        catch (StepException failure)
        {
            return [new(ProbeResult.Guest, failure.Message)];
        }
    }

    private async Task<bool> Answers(PveGuest vm) =>
        await new Programs(node.Host).Run("qm", ["guest", "cmd", $"{vm.Vmid}", "ping"], TimeSpan.FromMinutes(1), 4096, node.Stopping)
            is { Problem: null };

    private static async Task Stop(PveGuest guest) =>
        await (await guest.IsStopped() ? Task.CompletedTask : guest.Run("shutdown", "--timeout", "60", "--forceStop", "1"));

    // Gives the storage for the new volumes. A restore onto a full one exits with 0 and lacks files.
    private async Task<string> Check(string volume)
    {
        var file = await old.Read();
        if ((await old.Placement()).HaAsked is not null)
        {
            throw new StepException("HA knows the guest by its number: remove it from HA first, and add the restored one afterwards");
        }

        if (file.Conf.QemuAgent is false)
        {
            throw new StepException("without a QEMU guest agent nobody can tell whether the copy boots: restore it in Proxmox VE");
        }

        if (file.NotBackedUp.FirstOrDefault() is { } missing)
        {
            throw new StepException($"{missing.Key} is not in the backup and would come back empty: restore it in Proxmox VE");
        }

        if (!(await new GuestBackups(old, volume.Split(':')[0]).List()).Exists(one => one.Point.Name == volume))
        {
            throw new StepException("the backup is gone or damaged, or its storage does not answer");
        }

        var storage = file.Storages is [var only]
            ? only
            : throw new StepException("its volumes are not on one storage: restore it in Proxmox VE");
        var needed = file.Conf.Disks.Sum(disk => disk.SizeBytes ?? 0) + StorageRoom.Reserve;
        var (free, _) = await StorageRoom.Of(node, storage);
        return free >= needed
            ? storage
            : throw new StepException($"storage {storage} has {StorageRoom.Size(free)} free, and a copy needs {StorageRoom.Size(needed)}");
    }

    private async Task<string[]?> Command(PveGuest copy, string volume, string storage)
    {
        if ((await copy.Placement()).On is not null)
        {
            throw new StepException($"guest {copy.Vmid} is left over from a restore that was cut off, or somebody else's: look at it");
        }

        var pools = UserCfg.Pools(await node.Text("/etc/pve/user.cfg"));
        string[] pool = pools.GetValueOrDefault(old.Vmid) is { } name ? ["--pool", name] : [];
        return (await old.Read()).Type is GuestType.Lxc
            ? ["pct", "restore", $"{copy.Vmid}", volume, "--storage", storage, "--onboot", "0", .. pool]
            : ["qmrestore", volume, $"{copy.Vmid}", "--storage", storage, .. pool];
    }
}
