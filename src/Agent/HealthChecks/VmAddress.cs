using System.Net;
using NannyOrleans.Agent.Linux;
using NannyOrleans.Health.Checks;
using NannyOrleans.Protocol.Inventories;
using NannyOrleans.Protocol.Protections;

namespace NannyOrleans.Agent.HealthChecks;

/// <summary>Decides where a host sends the probes of a VM. The VM says its address itself, and may name another machine's.</summary>
internal static class VmAddress
{
    /// <summary>
    /// Returns the address in the order, or else the earlier one, because a VM that has just started hasn't reported it yet.
    /// </summary>
    public static string? Find(ProtectionOrder order, IReadOnlyList<HealthResult>? before) =>
        order.Address ?? before?.FirstOrDefault(result => result.Id == CheckId.Machine)?.Run;

    /// <summary>Adds the address to the results before a change.</summary>
    public static HealthResult[] Note(IEnumerable<HealthResult> results, IPAddress address) =>
        [.. results.Select(result => result.Id == CheckId.Machine ? result with { Run = $"{address}" } : result)];

    /// <summary>False for an address of the host or of another neighbour, and when the host's tables can't be read.</summary>
    public static bool MayBeOfVm(Host host, IPAddress address, IReadOnlyList<GuestNetwork> networks)
    {
        var text = $"{(address.IsIPv4MappedToIPv6 ? address.MapToIPv4() : address)}".Split('%')[0];
        var ofHost = new NetworkFiles().Addresses(host.At("/proc/net"), out _);
        var neighbours = new HostTexts(host).Read("/proc/net/arp", []);
        if (ofHost is null || neighbours is null || ofHost.Contains(text))
        {
            return false;
        }

        var macs = new List<string>();
        foreach (var line in neighbours.Split('\n'))
        {
            // IP address, HW type, flags (0x0: never answered), HW address
            if (line.Split(' ', StringSplitOptions.RemoveEmptyEntries) is [var seen, _, not "0x0", var mac, ..] && seen == text)
            {
                macs.Add(mac);
            }
        }

        return macs is [] || networks.Any(network => macs.Contains(network.Mac, StringComparer.OrdinalIgnoreCase));
    }
}
