using NannyOrleans.Agent.Jobs;
using NannyOrleans.Agent.Protections;
using NannyOrleans.Agent.Proxmox;
using NannyOrleans.Protocol.Ids;
using static NannyOrleans.Agent.Proxmox.LenientJson;

namespace NannyOrleans.Agent.Rehearsals;

/// <summary>Finds a number for a copy, and the volumes that a number owns.</summary>
internal sealed class CopyNumbers(PveNode node)
{
    /// <summary>
    /// Finds a free number that owns no volume on these storages: any volume that it owns afterwards is the copy's, and may be removed.
    /// Nothing is reserved by this.
    /// </summary>
    public async Task<Vmid> Free(string[] storages)
    {
        if (!Vmid.TryParse((await node.Ask("/cluster/nextid")).ToString(), null, out var next))
        {
            throw new StepException("no guest number is free");
        }

        var volumes = await Volumes(storages);
        var places = ClusterFiles.ParseVmList(await node.Text("/etc/pve/.vmlist"));
        var pools = UserCfg.Pools(await node.Text("/etc/pve/user.cfg"));
        for (var number = next.Value; number <= Vmid.Largest; number++)
        {
            var vmid = new Vmid(number);
            if (!places.ContainsKey(vmid) && !pools.ContainsKey(vmid) && !volumes.Exists(volume => volume.Owner == vmid))
            {
                return vmid;
            }
        }

        throw new StepException("no guest number is free");
    }

    /// <summary>Lists the disks of guests on some storages. Backups are not among them.</summary>
    public async Task<List<OwnedVolume>> Volumes(string[] storages)
    {
        var volumes = new List<OwnedVolume>();
        foreach (var storage in storages)
        {
            foreach (var row in Items(await node.Ask($"storage/{storage}/content")))
            {
                var isDisk = Text(row, "content") is "rootdir" or "images";
                if (isDisk && Text(row, "volid") is { } id && Vmid.TryParse(Property(row, "vmid")?.ToString(), null, out var owner))
                {
                    volumes.Add(new(id, owner));
                }
            }
        }

        return volumes;
    }
}

/// <summary>A disk on a storage, with the guest that its name says.</summary>
internal sealed record OwnedVolume(string Id, Vmid Owner);
