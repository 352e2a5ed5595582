using System.Text.RegularExpressions;

namespace NannyOrleans.Protocol.Jobs;

/// <summary>The packages of a Proxmox VE node that are only reverted when a user names and forces them.</summary>
public static partial class NodePackages
{
    /// <summary>Says why going back to the previous version is dangerous, as a sentence; null when it isn't.</summary>
    public static string? FindRevertRisk(string package, string previous, string installed)
    {
        var name = package.Split(':')[0];
        if (name is "pve-qemu-kvm")
        {
            var isSameQemu = previous.Split('.').Take(2).SequenceEqual(installed.Split('.').Take(2));
            return isSameQemu ? null : "An older QEMU refuses to start VMs that use the newer machine type.";
        }

        return name switch
        {
            _ when Cluster().IsMatch(name) => "It restarts the cluster services, and the old version may not read their configuration.",
            _ when Zfs().IsMatch(name) => "The old ZFS tools would run against the module of the new kernel.",
            _ when Ceph().IsMatch(name) => "Ceph's daemons may have converted their stores.",
            _ when BootLoader().IsMatch(name) => "Secure Boot may have revoked the old boot loader.",
            _ when Network().IsMatch(name) => "A mistake would cut the node off from the network.",
            _ when Kernel().IsMatch(name) => "Reverting it leaves the kernel installed. Use nannyctl revert-kernel instead.",
            _ => null,
        };
    }

    [GeneratedRegex(
        "^(corosync|libcorosync|lib(knet|nozzle|cfg|cmap|cpg|quorum|votequorum|sam)[0-9]|pve-cluster$|pve-ha-manager$"
        + "|libpve-(cluster|notify)-)")]
    private static partial Regex Cluster();

    [GeneratedRegex("^(zfs|spl$|lib(zfs|zpool|nvpair|uutil)|python3-pyzfs$|libpam-zfs$)")]
    private static partial Regex Zfs();

    [GeneratedRegex("^(ceph|radosgw|rbd-|lib(ceph|rados|rbd|rgw|sqlite3-mod-ceph)|python3-(ceph|rados|rbd|rgw))")]
    private static partial Regex Ceph();

    [GeneratedRegex("^(grub|shim|systemd-boot|proxmox-grub$|proxmox-secure-boot)")]
    private static partial Regex BootLoader();

    [GeneratedRegex("^(ifupdown2$|openvswitch|python3-openvswitch$|frr($|-))")]
    private static partial Regex Network();

    [GeneratedRegex("^(proxmox|pve)-((kernel|headers)-[0-9]|default-(kernel|headers)$)")]
    private static partial Regex Kernel();
}
