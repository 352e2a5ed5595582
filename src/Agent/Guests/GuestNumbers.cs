using System.Globalization;
using NannyOrleans.Agent.Jobs;
using NannyOrleans.Agent.Proxmox;
using NannyOrleans.Protocol.Ids;
using static NannyOrleans.Agent.Proxmox.LenientJson;

namespace NannyOrleans.Agent.Guests;

/// <summary>
/// Finds a number for a guest that we make, and the volumes that a number owns. Proxmox VE's next free number is usually that of a deleted
/// guest, whose last backups a job for all guests would prune once it has taken the new guest along. Nothing is reserved here.
/// </summary>
internal sealed class GuestNumbers(PveNode node)
{
    // Proxmox VE's default for the upper end of next-id, which is not part of the range.
    private const int DefaultUpper = 1_000_000;

    // What these say of a number would apply to the guest: a job, HA, a pool, or a permission, which Proxmox VE removes with the guest.
    private static readonly string[] FilesWithNumbers = ["jobs.cfg", "vzdump.cron", "replication.cfg", "ha/resources.cfg", "user.cfg"];

    /// <summary>
    /// Finds the number for a copy, far from those that people use. It owns no volume on these storages: any volume that it owns
    /// afterwards is the copy's, and may be removed.
    /// </summary>
    public Task<Vmid> Highest(string[] storages) => Unused(storages, fromTop: true);

    /// <summary>Finds the number for a guest that stays.</summary>
    public Task<Vmid> Lowest(string[] storages) => Unused(storages, fromTop: false);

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

    private async Task<Vmid> Unused(string[] storages, bool fromTop)
    {
        var nextId = ReadNextId(await node.Text("/etc/pve/datacenter.cfg"));
        var (lower, upper) = Range(nextId);
        var taken = (await Volumes(storages)).Select(volume => volume.Owner).ToHashSet();
        taken.UnionWith(await WithBackups());
        taken.UnionWith(await NamedInFiles());
        taken.UnionWith(ClusterFiles.ParseVmList(await node.Text("/etc/pve/.vmlist")).Keys);
        var mayReuse = SubKeys.Get(nextId, "unique") is "" or "0";
        var used = mayReuse ? [] : ReadUsed(await node.Text("/etc/pve/virtual-guest/used-guest-ids"));
        for (var offset = 0; offset < upper - lower; offset++)
        {
            var vmid = new Vmid(fromTop ? upper - 1 - offset : lower + offset);
            if (!taken.Contains(vmid) && !used.Exists(range => range.First <= vmid.Value && vmid.Value <= range.Last))
            {
                return vmid;
            }
        }

        throw new StepException($"no guest number from {lower} to {upper - 1} is unused");
    }

    private static string ReadNextId(string datacenter)
    {
        const string Key = "next-id:";
        var line = Array.Find(datacenter.Split('\n'), candidate => candidate.StartsWith(Key, StringComparison.Ordinal));
        return line?[Key.Length..].Trim() ?? string.Empty;
    }

    private static (int Lower, int Upper) Range(string range)
    {
        var lower = int.TryParse(SubKeys.Get(range, "lower"), CultureInfo.InvariantCulture, out var first) ? first : Vmid.Smallest;
        var upper = int.TryParse(SubKeys.Get(range, "upper"), CultureInfo.InvariantCulture, out var end) ? end : DefaultUpper;
        return (Math.Max(lower, Vmid.Smallest), Math.Clamp(upper, Vmid.Smallest, Vmid.Largest + 1));
    }

    // With next-id's unique and enforce, Proxmox VE refuses every ID that it has recorded here, one ID or range in each line.
    private static List<(int First, int Last)> ReadUsed(string text)
    {
        var ranges = new List<(int, int)>();
        foreach (var ends in text.Split('\n').Select(line => line.Split('-')))
        {
            if (int.TryParse(ends[0], CultureInfo.InvariantCulture, out var first)
                && int.TryParse(ends[^1], CultureInfo.InvariantCulture, out var last))
            {
                ranges.Add((first, last));
            }
        }

        return ranges;
    }

    // Any run of digits counts. A number that is skipped for nothing does no harm.
    private async Task<List<Vmid>> NamedInFiles()
    {
        var named = new List<Vmid>();
        foreach (var file in FilesWithNumbers)
        {
            var text = await node.Text($"/etc/pve/{file}");
            var digits = string.Concat(text.Select(letter => char.IsAsciiDigit(letter) ? letter : ' '));
            foreach (var word in digits.Split(' ', StringSplitOptions.RemoveEmptyEntries))
            {
                if (Vmid.TryParse(word, null, out var vmid))
                {
                    named.Add(vmid);
                }
            }
        }

        return named;
    }

    private async Task<List<Vmid>> WithBackups()
    {
        var owners = new List<Vmid>();
        foreach (var storage in (await node.Storages()).Where(storage => storage.Content.Contains("backup") && !storage.Disabled))
        {
            try
            {
                foreach (var row in Items(await node.Ask($"storage/{storage.Name}/content", "--content", "backup")))
                {
                    if (Vmid.TryParse(Property(row, "vmid")?.ToString(), null, out var owner))
                    {
                        owners.Add(owner);
                    }
                }
            }
            catch (StepException)
            {
                // Many backup servers are switched on only at night. Their numbers are not known then.
            }
        }

        return owners;
    }
}

/// <summary>A disk on a storage, with the guest that its name says.</summary>
internal sealed record OwnedVolume(string Id, Vmid Owner);
