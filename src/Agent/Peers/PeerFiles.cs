using System.Net;
using System.Text;
using NannyOrleans.Agent.Proxmox;

namespace NannyOrleans.Agent.Peers;

/// <summary>Parses the files that name a container's DNS servers, gateway and file servers. Only IP addresses are taken.</summary>
internal static class PeerFiles
{
    private const int MostAddresses = 8;

    /// <summary>Finds the <c>nameserver</c> lines of <c>resolv.conf</c>.</summary>
    public static List<string> FindResolvers(string resolvConf) =>
        Normalize(SplitRows(resolvConf).Where(row => row is ["nameserver", _, ..]).Select(row => row[1]));

    /// <summary>Finds the gateways of the default routes in <c>/proc/net/route</c>.</summary>
    public static List<string> FindGateways(string routes)
    {
        // The columns are interface, destination, gateway, four others, and the mask.
        var defaults = SplitRows(routes).Where(row => row is [_, "00000000", _, _, _, _, _, "00000000", ..]);
        return Normalize(defaults.Select(row => KernelAddress.Parse(Encoding.ASCII.GetBytes(row[2]))?.ToString()));
    }

    /// <summary>Finds the NFS and CIFS servers in <c>/proc/PID/mounts</c>, which also lists the shares that the host has bound.</summary>
    public static List<string> FindFileServers(string mounts)
    {
        var shares = SplitRows(mounts).Where(row => row is [_, _, "nfs" or "nfs4" or "cifs" or "smb3", _, ..]);
        return Normalize(shares.Select(row => SubKeys.Get(row[3], "addr").ToString()));
    }

    /// <summary>Returns the valid addresses in their usual spelling, without loopback addresses.</summary>
    public static List<string> Normalize(IEnumerable<string?> texts)
    {
        var addresses = new List<string>();
        foreach (var text in texts)
        {
            if (addresses.Count < MostAddresses && IPAddress.TryParse(text, out var address) && IsRoutable(address)
                && !addresses.Contains(address.ToString()))
            {
                addresses.Add(address.ToString());
            }
        }

        return addresses;
    }

    private static bool IsRoutable(IPAddress address) => !IPAddress.IsLoopback(address) && !address.IsIPv6LinkLocal
        && !address.Equals(IPAddress.Any) && !address.Equals(IPAddress.IPv6Any);

    private static IEnumerable<string[]> SplitRows(string text) =>
        text.Split('\n').Select(line => line.Split((char[]?)null, StringSplitOptions.RemoveEmptyEntries));
}
