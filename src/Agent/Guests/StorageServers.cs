using System.Net;
using NannyOrleans.Agent.Jobs;
using NannyOrleans.Agent.Linux;
using NannyOrleans.Agent.Proxmox;
using NannyOrleans.Protocol.Inventories;

namespace NannyOrleans.Agent.Guests;

/// <summary>Finds the machine behind a storage. A backup on a storage that its own guest serves is out of reach when needed.</summary>
internal sealed class StorageServers(Host host)
{
    private string[][] Mounts => field ??= ReadTable("/proc/mounts");

    /// <summary>True for a storage on this host's own disks. A directory storage may be a share that is mounted by fstab.</summary>
    public bool IsLocal(StorageCfg storage) => storage is { Shared: false, Type: "dir" or "btrfs" } && FindNetworkMount(storage) is null;

    /// <summary>Finds the address that a storage is mounted from, or else its configured server; null for a local storage.</summary>
    public string? FindServer(StorageCfg storage)
    {
        var mountedFrom = SubKeys.Get(FindNetworkMount(storage)?[3], "addr").ToString();
        return mountedFrom is "" ? storage.Server : mountedFrom;
    }

    /// <summary>True when the storage's server has one of the guest's IP or MAC addresses.</summary>
    /// <param name="storage">The storage.</param>
    /// <param name="guest">The guest.</param>
    /// <param name="reported">The address that the guest has reported, if any.</param>
    public async Task<bool> IsServedBy(StorageCfg storage, PveGuest guest, string? reported)
    {
        if (FindServer(storage) is not { } server)
        {
            return false;
        }

        return (await Resolve(guest.Node, server)).Intersect(await ListAddresses(guest, reported)).Any();
    }

    // A server whose name doesn't resolve can't take a backup either.
    private static async Task<IPAddress[]> Resolve(PveNode node, string server)
    {
        if (IPAddress.TryParse(server, out var address))
        {
            return [address];
        }

        var end = await node.Try(["getent", "ahosts", "--", server], CommandLimits.Question);
        return ParseAddresses(end.Output.Split('\n').Select(line => line.Split(' ')[0]));
    }

    private static IPAddress[] ParseAddresses(IEnumerable<string?> texts) =>
        [.. texts.Select(text => IPAddress.TryParse(text, out var address) ? address : null).OfType<IPAddress>()];

    private async Task<IPAddress[]> ListAddresses(PveGuest guest, string? reported)
    {
        var file = await guest.Read();
        var networks = file.Conf.Networks;
        List<string?> addresses = [reported, .. file.Conf.CloudInitAddresses, .. networks.Select(network => network.Address)];

        // pvestatd queries each storage every few seconds, so its server is in the neighbour table.
        var macs = networks.Select(network => network.Mac).ToHashSet(StringComparer.OrdinalIgnoreCase);
        addresses.AddRange(ReadTable("/proc/net/arp").Where(row => macs.Contains(row[3])).Select(row => row[0]));
        if (file.Type is GuestType.Lxc && (await guest.Process()).First is { } init)
        {
            addresses.AddRange(new NetworkFiles().Addresses($"/proc/{init.Pid}/net", out _) ?? []);
        }

        return ParseAddresses(addresses);
    }

    // The columns are source, mount point, type and options. The last mount above the path is the one that is visible.
    private string[]? FindNetworkMount(StorageCfg storage)
    {
        var path = $"{storage.Path}/".Replace(" ", @"\040", StringComparison.Ordinal);
        var above = Mounts.Where(row => path.StartsWith($"{row[1].TrimEnd('/')}/", StringComparison.Ordinal));
        var mount = above.OrderBy(row => row[1].Length).LastOrDefault();
        var type = mount?[2] ?? string.Empty;
        var isRemoteFuse = type.Split('.')[0] is "fuse" && type is not "fuse.mergerfs";
        var isRemote = isRemoteFuse || type is "nfs" or "nfs4" or "cifs" or "smb3" or "ceph" or "9p" or "autofs";
        return isRemote ? mount : null;
    }

    private string[][] ReadTable(string path)
    {
        var lines = (HaFiles.Text(host, path) ?? string.Empty).Split('\n');
        return [.. lines.Select(line => line.Split(' ', StringSplitOptions.RemoveEmptyEntries)).Where(row => row.Length >= 4)];
    }
}
