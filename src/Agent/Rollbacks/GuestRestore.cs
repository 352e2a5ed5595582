using NannyOrleans.Agent.Backups;
using NannyOrleans.Agent.Guests;
using NannyOrleans.Agent.Jobs;
using NannyOrleans.Agent.Linux;
using NannyOrleans.Agent.Proxmox;
using NannyOrleans.Health.Checks;
using NannyOrleans.Protocol.Ids;
using NannyOrleans.Protocol.Inventories;
using NannyOrleans.Protocol.Protections;

namespace NannyOrleans.Agent.Rollbacks;

/// <summary>
/// Restores a backup as a new guest, which takes the old one's place once its probes pass. Neither guest is ever overwritten or destroyed:
/// a damaged archive costs nothing. The one that does not count has one of the <see cref="SpareTags"/>.
/// </summary>
internal sealed class GuestRestore(PveGuest old, JobSteps steps, Func<PveGuest, Task<ProbeResult[]>> probe)
{
    private static readonly TimeSpan LockWaitBeforeTrial = TimeSpan.FromMinutes(15);

    // Once the old guest is stopped, giving up would leave two guests that start with their host, or none that runs.
    private static readonly TimeSpan LockWaitAfterTrial = TimeSpan.FromHours(12);

    private readonly PveNode node = old.Node;

    public async Task<Evidence> Run(string volume, bool wasRunning)
    {
        var storage = await steps.Once("storage", () => Check(volume));
        var oldFile = await old.Read();
        var onBoot = await steps.Once("onboot", oldFile.Conf.OnBoot ? "1" : "0");
        var number = await steps.Once("number", async () => $"{await new GuestNumbers(node).Lowest([storage])}");
        var vmid = Vmid.Parse(number, null);
        var copy = new PveGuest(node, vmid);
        var proof = new OwnGuests(node.Host, node.Name).ProofOfTrial(vmid);
        DurableFile.Write(proof, []);
        if (await steps.Command("restore", _ => Command(copy, volume, storage)) is { } problem)
        {
            File.Delete(proof);
            throw new StepException($"{problem}; guest {old.Vmid} is untouched");
        }

        var tried = await steps.Once("tried", async () => new Evidence { StillFailing = await Try(copy, storage) });
        var copyPassed = tried.StillFailing is [];
        var kept = copyPassed ? copy : old;
        var spare = copyPassed ? old : copy;
        await new GuestLock(spare).WhenFree(LockWaitAfterTrial, () => SetAside(spare, kept));
        await new GuestLock(kept).WhenFree(LockWaitAfterTrial, () => PutInPlace(kept, onBoot, wasRunning));
        File.Delete(proof);
        if (kept != copy)
        {
            throw new StepException(
                $"the restored guest {vmid} fails its health checks ({CheckText.Summarize(tried.StillFailing!)}) and stays stopped; "
                + $"guest {old.Vmid} keeps its place. Delete guest {vmid} when you do not need it");
        }

        return tried with { RolledBack = true, RestoredAs = vmid };
    }

    private static async Task SetAside(PveGuest spare, PveGuest kept)
    {
        await spare.Run("set", "--onboot", "0");
        await Stop(spare);

        // Not before: a guest that runs with this tag is one that a person has started again.
        await spare.Run("set", "--tags", await TagsWith(spare, SpareTags.SpareOf(kept.Vmid)));
        if ((await spare.Read()).Conf.SmbiosUuid is not null)
        {
            // An agent inside is linked to the one VM that has its uuid.
            await spare.Run("set", "--smbios1", $"uuid={Guid.NewGuid()}");
        }
    }

    private static async Task PutInPlace(PveGuest kept, string onBoot, bool wasRunning)
    {
        var tags = (await kept.Read()).Conf.Tags;
        var others = tags.Where(tag => !SpareTags.IsOne(tag)).ToArray();
        string[] tagOptions = [];
        if (others.Length < tags.Count)
        {
            tagOptions = others is [] ? ["--delete", "tags"] : ["--tags", string.Join(';', others)];
        }

        await kept.Run("set", ["--onboot", onBoot, .. tagOptions]);
        if (wasRunning)
        {
            await kept.Start();
        }
        else
        {
            await Stop(kept);
        }
    }

    private static async Task<string> TagsWith(PveGuest guest, string mark, string? without = null)
    {
        var tags = (await guest.Read()).Conf.Tags.Where(tag => !SpareTags.IsOne(tag) && tag != without);
        return string.Join(';', tags.Append(mark));
    }

    private Task<string> TrialTags() => TagsWith(old, SpareTags.OnTrialFor(old.Vmid), without: GuestRollback.Tag);

    // Groups and schedules go by the name and tags of today, not by those in the backup.
    private async Task TakeNameAndTags(PveGuest copy)
    {
        var file = await old.Read();
        string[] name = [];
        if (file.Conf.Name is { } present && present != (await copy.Read()).Conf.Name)
        {
            name = [file.Type is GuestType.Lxc ? "--hostname" : "--name", present];
        }

        await copy.Run("set", ["--onboot", "0", "--tags", await TrialTags(), .. name, .. file.PassedThroughOptions]);
    }

    // Both have the same addresses, so only one of them may run.
    private async Task<ProbeResult[]> Try(PveGuest copy, string storage)
    {
        try
        {
            // The space was only estimated, and health checks wouldn't notice missing files.
            if (await StorageRoom.IfTold(node, storage) is { Free: < StorageRoom.GiB })
            {
                throw new StepException($"storage {storage} is full, so files may be missing");
            }

            await new GuestLock(copy).WhenFree(LockWaitBeforeTrial, () => TakeNameAndTags(copy));
            await new GuestLock(old).WhenFree(LockWaitBeforeTrial, () => Stop(old));
            await new GuestLock(copy).WhenFree(LockWaitBeforeTrial, copy.Start);
            var isContainer = (await copy.Read()).Type is GuestType.Lxc;
            if (!isContainer && !await node.Until(() => Answers(copy), TimeSpan.FromMinutes(5)))
            {
                throw new StepException("its QEMU guest agent does not answer");
            }

            return await probe(copy);
        }
        catch (StepException failure)
        {
            return [CheckId.Machine.FailWith(failure.Message)];
        }
    }

    private async Task<bool> Answers(PveGuest vm)
    {
        string[] arguments = ["guest", "cmd", $"{vm.Vmid}", "ping"];
        var end = await new Programs(node.Host).Run("qm", arguments, TimeSpan.FromMinutes(1), 4096, node.Stopping);
        return end is { Problem: null };
    }

    private static async Task Stop(PveGuest guest)
    {
        if (!await guest.IsStopped())
        {
            await guest.Run("shutdown", "--timeout", "60", "--forceStop", "1");
        }
    }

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
            throw new StepException("without a QEMU guest agent it is not possible to check that the copy boots: restore it in Proxmox VE");
        }

        if (file.NotBackedUp.FirstOrDefault() is { } missing)
        {
            throw new StepException($"{missing.Key} is not in the backup and would come back empty: restore it in Proxmox VE");
        }

        var backupStorage = volume.Split(':')[0];
        var archives = await new GuestBackups(old, backupStorage).List();
        if (archives.Find(listed => listed.Point.Name == volume) is not { } archive)
        {
            throw new StepException("the backup is gone or damaged, or its storage does not answer");
        }

        if (file.Storages is not [var storage])
        {
            throw new StepException("its volumes are not on one storage: restore it in Proxmox VE");
        }

        var needed = await new RestoreSpace(old).Estimate(archive, storage);
        var (free, _) = await StorageRoom.Of(node, storage);
        if (free < needed)
        {
            throw new StepException($"storage {storage} has {StorageRoom.Size(free)} free, and a copy needs {StorageRoom.Size(needed)}");
        }

        return storage;
    }

    private async Task<string[]?> Command(PveGuest copy, string volume, string storage)
    {
        if ((await copy.Placement()).On is not null)
        {
            throw new StepException($"guest {copy.Vmid} is left over from an interrupted restore, or was made by somebody else: check it");
        }

        var pools = UserCfg.Pools(await node.Text("/etc/pve/user.cfg"));
        string[] pool = [];
        if (pools.GetValueOrDefault(old.Vmid) is { } name)
        {
            pool = ["--pool", name];
        }

        var file = await old.Read();
        if (file.Type is GuestType.Lxc)
        {
            return ["pct", "restore", $"{copy.Vmid}", volume, "--storage", storage, "--onboot", "0", "--tags", await TrialTags(), .. pool];
        }

        return ["qmrestore", volume, $"{copy.Vmid}", "--storage", storage, .. pool];
    }
}
