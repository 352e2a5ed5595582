using NannyOrleans.Agent.Guests;
using NannyOrleans.Agent.Linux;
using NannyOrleans.Agent.Proxmox;
using NannyOrleans.Protocol.Ids;

namespace NannyOrleans.Agent.Backups;

/// <summary>
/// The storages for the backups of a guest whose protection names none: those of its backup jobs, or without a job the host's own. Any
/// other storage may be off site, unencrypted or billed by size, so only the owner can choose it.
/// </summary>
internal sealed class BackupTargets(Host host, IReadOnlyList<BackupJob> jobs)
{
    private readonly VzdumpSettings settings = new(host);
    private readonly StorageServers servers = new(host);

    public string[] ListJobStorages(Vmid vmid) => [.. jobs.Where(job => job.Includes(vmid)).Select(settings.StorageOf).OfType<string>()];

    /// <summary>Lists the storages for a guest without a job, best first, except those from whose job the owner has excluded it.</summary>
    /// <param name="vmid">The guest.</param>
    /// <param name="storages">The node's storages.</param>
    /// <param name="previous">The storage of our last backup of it, which stays in use even if it is remote.</param>
    public StorageCfg[] ListWithoutJob(Vmid vmid, IEnumerable<StorageCfg> storages, string? previous)
    {
        var excluded = jobs.Where(job => job.Excludes(vmid)).Select(settings.StorageOf).ToHashSet();
        var allowed = storages.Where(storage => storage.TakesBackups && !excluded.Contains(storage.Name))
            .Where(storage => storage.Name == previous || servers.IsLocal(storage));

        // "local" is on the root file system, so a disk that the owner has added for backups comes before it.
        return [.. allowed.OrderBy(storage => storage.Name != previous).ThenBy(storage => storage.Name is "local")];
    }
}
