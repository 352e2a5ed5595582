using System.Collections.Concurrent;
using System.Globalization;
using NannyOrleans.Agent.Jobs;
using NannyOrleans.Protocol.Ids;
using NannyOrleans.Protocol.Inventories;
using NannyOrleans.Protocol.Jobs;
using static NannyOrleans.Agent.Proxmox.LenientJson;

namespace NannyOrleans.Agent.Guests;

/// <summary>
/// Keeps this host's snapshots and backups from filling a storage: one of each is made at a time, and room is set aside for each update
/// under way, since a snapshot grows with what its update writes.
/// </summary>
internal sealed class StorageRoom : IDisposable
{
    public const long GiB = 1L << 30;
    public const long Reserve = 5 * GiB;
    public const long Growth = 2 * GiB;

    private const double FullMetadataPercent = 80;

    private readonly ConcurrentDictionary<string, string[]> growing = [];

    public SemaphoreSlim Snapshots { get; } = new(1);

    public SemaphoreSlim Backups { get; } = new(1);

    /// <summary>True when our snapshots have to go before their time.</summary>
    public static bool IsShort(StorageSeen storage) => storage.TotalBytes - storage.UsedBytes < ShortBelow(storage.TotalBytes ?? 0);

    /// <summary>The free bytes below which a storage is short.</summary>
    public static long ShortBelow(long total) => total / 20;

    public static string Size(long bytes) => string.Create(CultureInfo.InvariantCulture, $"{(double)bytes / GiB:0.#} GiB");

    public static async Task<(long Free, long Total)> Of(PveNode node, string storage) =>
        await IfTold(node, storage) ?? throw new StepException($"storage {storage} does not answer");

    /// <summary>Null for a storage that is active and tells no figures, as a Backup Server does to a token for one namespace.</summary>
    public static async Task<(long Free, long Total)?> IfTold(PveNode node, string storage)
    {
        if (await PoolSpace.Read(node, storage) is { } pool)
        {
            return (pool.Free, pool.Total);
        }

        var status = await node.Ask($"storage/{storage}/status");
        if (!IsSet(status, "active"))
        {
            throw new StepException($"storage {storage} does not answer");
        }

        if (Number(status, "avail") is not { } free || Number(status, "total") is not (> 0 and var total))
        {
            return null;
        }

        return (free, total);
    }

    /// <summary>Waits until the storages have room beside the other updates; throws when they have none even without those.</summary>
    public async Task UntilEnough(PveNode node, string[] storages, SnapshotCost cost, Action<string> waitsFor, CancellationToken wanted)
    {
        foreach (var storage in storages)
        {
            await CheckMetadata(node, storage);
            while (true)
            {
                var others = Growing(storage);
                var (free, total) = await Of(node, storage);
                var needed = cost.Needed(storage, total);
                if (free >= needed + (others * Growth))
                {
                    break;
                }

                if (others is 0)
                {
                    throw new StepException($"storage {storage} has {Size(free)} free, and a snapshot needs {Size(needed)}");
                }

                waitsFor($"room on storage {storage}, which other updates use");
                await (node with { Stopping = wanted }).Until(() => Task.FromResult(Growing(storage) < others), TimeSpan.MaxValue);
            }
        }
    }

    /// <summary>
    /// Says why a guest on these storages must not download; null when it may. A download must not make a storage so short that
    /// snapshots are removed. Throws when a storage does not answer, or the metadata of its thin pool is nearly full.
    /// </summary>
    public async Task<Cause?> WhyNoDownload(PveNode node, string[] storages)
    {
        var known = await node.Storages();
        foreach (var storage in storages)
        {
            // A volume there has all its room from the start, so a full storage is no danger.
            if (known.Any(one => one.Name == storage && one.Type is "lvm" or "iscsi" or "iscsidirect"))
            {
                continue;
            }

            await CheckMetadata(node, storage);
            if (await IfTold(node, storage) is not var (free, total))
            {
                continue;
            }

            var needed = ShortBelow(total) + ((1 + Growing(storage)) * Growth);
            if (free < needed)
            {
                return new(JobCode.NoSpace, $"storage {storage} has {Size(free)} free, and a download needs {Size(needed)}");
            }
        }

        return null;
    }

    public void SetAside(JobId job, string[] storages) => growing[job.Value] = storages;

    public void Release(JobId job) => growing.TryRemove(job.Value, out _);

    public void Dispose()
    {
        Snapshots.Dispose();
        Backups.Dispose();
    }

    private int Growing(string storage) => growing.Values.Count(storages => storages.Contains(storage));

    // Full metadata stops a thin pool as full data does.
    private static async Task CheckMetadata(PveNode node, string storage)
    {
        var thinPool = (await node.Storages()).FirstOrDefault(one => one.Name == storage)?.ThinPool;
        if (thinPool is null || await PoolSpace.Read(node, storage) is { MetadataPercent: < FullMetadataPercent })
        {
            return;
        }

        foreach (var pool in Items(await node.Ask("disks/lvmthin")))
        {
            if ($"{Text(pool, "vg")}/{Text(pool, "lv")}" == thinPool
                && Number(pool, "metadata_used") < Number(pool, "metadata_size") * FullMetadataPercent / 100)
            {
                return;
            }
        }

        throw new StepException($"the metadata of thin pool {storage} is over 80 % full, or its size is unknown");
    }
}
