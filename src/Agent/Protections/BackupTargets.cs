using NannyOrleans.Agent.Linux;
using NannyOrleans.Agent.Proxmox;
using NannyOrleans.Protocol.Ids;

namespace NannyOrleans.Agent.Protections;

/// <summary>
/// The storages for the backups of a guest whose protection names none: those of its backup jobs, or without a job the host's own. Any
/// other storage may be off site, unencrypted or billed by size, so only the owner can choose it.
/// </summary>
internal sealed class BackupTargets(Host host, IReadOnlyList<BackupJob> jobs)
{
    private readonly VzdumpSettings settings = new(host);
    private readonly StorageServers servers = new(host);

    public string[] ListJobStorages(Vmid vmid) => [.. jobs.Where(job => job.Includes(vmid)).Select(settings.StorageOf).OfType<string>()];

    /// <summary>Lists the local backup storages, except those from whose job the owner has excluded the guest.</summary>
    public StorageCfg[] ListLocal(Vmid vmid, IEnumerable<StorageCfg> storages)
    {
        var excluded = jobs.Where(job => job.Excludes(vmid)).Select(settings.StorageOf).ToHashSet();
        return [.. storages.Where(storage => storage.TakesBackups && !excluded.Contains(storage.Name) && servers.IsLocal(storage))];
    }
}
