using System.Globalization;
using NannyOrleans.Agent.Jobs;

namespace NannyOrleans.Agent.Guests;

/// <summary>
/// The volumes of one snapshot on LVM-thin. Proxmox VE rolls each back in two steps: it removes the volume, and makes it anew from the
/// snapshot. In between the snapshot is the only copy, and a second rollback fails at removing what is not there.
/// </summary>
internal sealed class ThinVolumes(string lvs, string snapshot, Func<string, bool> isOfGuest)
{
    private const string Prefix = "snap_";
    private const string Fields = "vg_name,lv_name,pool_lv,data_percent,metadata_percent,metadata_size";

    // Other guests go on writing between the look and the rollback.
    private const double FullPercent = 99;

    // LVM makes no volume in a pool with less free metadata than this, or than a quarter.
    private const double LeastFreeMetadata = 4 << 20;

    private readonly Volume[] volumes = [.. lvs.Split('\n').Select(Parse).OfType<Volume>()];

    /// <summary>The commands that make the volumes again which a rollback has removed.</summary>
    public string[][] Repairs => [.. Snapshots.Where(taken => Find(taken.Group, OriginOf(taken)) is null).Select(Repair)];

    /// <summary>A pool, as <c>VG/POOL</c>, in which LVM may remove a volume and refuse to make it again; null for none.</summary>
    public string? FullPool
    {
        get
        {
            var full = Snapshots.Select(taken => Find(taken.Group, taken.Pool)).OfType<Volume>().FirstOrDefault(IsFull);
            return full is null ? null : $"{full.Group}/{full.Name}";
        }
    }

    private IEnumerable<Volume> Snapshots => volumes.Where(volume => IsOfSnapshot(volume) && isOfGuest(OriginOf(volume)));

    /// <summary>Asks LVM, if the guest has a volume there; null when LVM does not answer.</summary>
    public static async Task<ThinVolumes?> Read(PveGuest guest, string snapshot)
    {
        try
        {
            var file = await guest.Read();
            var storages = await guest.Node.Storages();
            var thin = file.Conf.Disks.Where(disk => GuestSnapshots.TypeOf(disk, storages) is "lvmthin");
            var attached = thin.Select(disk => disk.Volume.Split(':')[^1]).ToHashSet();
            var listed = string.Empty;
            if (attached.Count > 0)
            {
                listed = await guest.Node.Run("lvs", "--noheadings", "--separator", ":", "--units", "b", "--nosuffix", "--options", Fields);
            }

            // The snapshot may have a volume that was detached since.
            return new(listed, snapshot, name => attached.Contains(name) || name.StartsWith($"vm-{guest.Vmid}-", StringComparison.Ordinal));
        }
        catch (StepException)
        {
            return null;
        }
    }

    private static Volume? Parse(string line)
    {
        if (line.Trim().Split(':') is not [var group, var name, var pool, var data, var metadata, var metadataBytes])
        {
            return null;
        }

        return new(group, name, pool, Number(data), Number(metadata), Number(metadataBytes));
    }

    // A pool that is not active has no figures.
    private static double? Number(string text) =>
        double.TryParse(text.Replace(',', '.'), NumberStyles.Float, CultureInfo.InvariantCulture, out var number) ? number : null;

    private static bool IsFull(Volume pool)
    {
        var freeMetadata = pool.MetadataBytes * (100 - pool.MetadataPercent) / 100;
        return pool.DataPercent >= FullPercent || (freeMetadata <= LeastFreeMetadata && pool.MetadataPercent >= 75);
    }

    private bool IsOfSnapshot(Volume volume) => volume.Name.Length > Prefix.Length + snapshot.Length + 1
        && volume.Name.StartsWith(Prefix, StringComparison.Ordinal)
        && volume.Name.EndsWith($"_{snapshot}", StringComparison.Ordinal);

    private string OriginOf(Volume taken) => taken.Name[Prefix.Length..^(snapshot.Length + 1)];

    private Volume? Find(string group, string name) => Array.Find(volumes, volume => volume.Group == group && volume.Name == name);

    private string[] Repair(Volume taken) => ["lvcreate", "-kn", "-n", OriginOf(taken), "-s", $"{taken.Group}/{taken.Name}"];

    private sealed record Volume(
        string Group, string Name, string Pool, double? DataPercent, double? MetadataPercent, double? MetadataBytes);
}
