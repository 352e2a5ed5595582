using NannyOrleans.Health.Checks;
using NannyOrleans.Readers;

namespace NannyOrleans.Health.Observations;

/// <summary>Turns what a Proxmox VE node says about its hardware and cluster into the results of health checks.</summary>
public static class NodeReader
{
    // Proxmox VE creates these when a guest starts.
    private static readonly string[] InterfacesOfGuests = ["tap", "veth", "fwpr", "fwln", "fwbr"];

    // Memory, bridge, serial, SMBus, sensor and instrumentation devices. Their drivers come and go between kernels.
    private static readonly string[] UnimportantPciClasses = ["0x05", "0x06", "0x07", "0x0c05", "0x0c80", "0x11", "0x13"];

    /// <summary>Reads the output of <c>corosync-cfgtool -s</c>. One peer is enough, because another node may be down.</summary>
    public static IEnumerable<HealthResult> ReadCorosyncLinks(string status)
    {
        foreach (var section in status.Split("LINK ID ").Skip(1))
        {
            var lines = section.Split('\n', StringSplitOptions.TrimEntries);
            var isConnected = lines.Any(line => line.Split(':', StringSplitOptions.TrimEntries) is ["nodeid", _, "connected"]);
            var id = new CheckId(CheckType.CorosyncLink, PlainText.Of(lines[0].Split(' ')[0], 10));
            yield return new(id, isConnected ? null : CheckFailure.Describe("it reaches no other node"));
        }
    }

    /// <summary>Judges a port of a bridge or bond; null for one that belongs to a guest.</summary>
    /// <param name="name">The interface.</param>
    /// <param name="master">Its bridge or bond.</param>
    /// <param name="state">Its <c>operstate</c>.</param>
    public static HealthResult? ReadNetworkPort(string name, string master, string? state)
    {
        // A bridge such as vmbr0v10 only exists once a guest has used that VLAN.
        var withoutNumber = master.AsSpan().TrimEnd("0123456789");
        var isOfVlan = withoutNumber.Length < master.Length && withoutNumber is [.., >= '0' and <= '9', 'v'];
        if (isOfVlan || InterfacesOfGuests.Any(prefix => name.StartsWith(prefix, StringComparison.Ordinal)))
        {
            return null;
        }

        var id = new CheckId(CheckType.NetworkPort, PlainText.Of($"{name} of {master}", 80));
        return new(id, state is "up" or "unknown" ? null : CheckFailure.Describe("it has no link"));
    }

    /// <summary>
    /// Judges a PCI device; null for one without a driver. Which driver it has doesn't matter, because a kernel may prefer another one.
    /// </summary>
    /// <param name="address">Its address.</param>
    /// <param name="deviceClass">Its class, as in <c>0x020000</c>.</param>
    /// <param name="driver">Its driver; null without one.</param>
    /// <param name="isFirst">True before a change. A VM's start binds <c>vfio-pci</c>, so that need not come back.</param>
    public static HealthResult? ReadPciDevice(string address, string deviceClass, string? driver, bool isFirst)
    {
        var isUnimportant = UnimportantPciClasses.Any(prefix => deviceClass.StartsWith(prefix, StringComparison.Ordinal));
        if (driver is null || isUnimportant || (isFirst && driver is "vfio-pci"))
        {
            return null;
        }

        return new(new(CheckType.PciDriver, $"PCI device {PlainText.Of(address, 20)}"));
    }
}
