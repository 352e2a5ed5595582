using System.Globalization;
using NannyOrleans.Protocol.Ids;
using NannyOrleans.Protocol.Inventories;

namespace NannyOrleans.Agent.Proxmox;

/// <summary>A storage of <c>/etc/pve/storage.cfg</c>.</summary>
/// <param name="Name">Its name.</param>
/// <param name="Type">Its type.</param>
/// <param name="Content">What it is for, sorted; empty when the file does not say.</param>
/// <param name="Shared">Whether all its nodes see the same content: by its type, or because the file says so.</param>
/// <param name="Disabled">Whether it is switched off.</param>
/// <param name="Pool">The pool of a ZFS storage, without the dataset below it; null for others.</param>
internal sealed record StorageCfg(string Name, string Type, IReadOnlyList<string> Content, bool Shared, bool Disabled, string? Pool)
{
    /// <summary>The nodes that have it; null for all.</summary>
    public IReadOnlyList<string>? Nodes { get; private init; }

    /// <summary>The dataset below which a local ZFS storage has its volumes; null for others.</summary>
    public string? Dataset { get; private init; }

    /// <summary>The pool of an LVM-thin storage, as <c>VG/POOL</c>; null for others.</summary>
    public string? ThinPool { get; private init; }

    /// <summary>Whether a ZFS storage makes the disks of VMs without reserving their size.</summary>
    public bool Sparse { get; private init; }

    /// <summary>Whether a snapshot of a qcow2 disk is a volume of its own.</summary>
    public bool VolumeChain { get; private init; }

    /// <summary>The directory of a storage that is one, or is mounted on one; null for others.</summary>
    public string? Path { get; private init; }

    /// <summary>The name or address of the server of a network storage; null for others.</summary>
    public string? Server { get; private init; }

    /// <summary>The most protected backups of one guest; null when root has no limit.</summary>
    public int? MaxProtectedBackups { get; private init; }

    public bool TakesBackups => Content.Contains("backup") && !Disabled;

    /// <summary>Reads the storages that <paramref name="node"/> has.</summary>
    public static IReadOnlyList<StorageCfg> Parse(string text, NodeName node) => [.. Parse(text).Where(one => one.IsOn(node)).Take(Inventory.MaxItems)];

    /// <summary>Reads the storages of all nodes.</summary>
    public static IReadOnlyList<StorageCfg> Parse(string text) => [.. ConfigSection.Parse(text).Where(section => section.Type.Length > 0).Select(Of)];

    /// <summary>Whether a node has it. All have <c>local</c>, whatever the file says.</summary>
    public bool IsOn(NodeName node) => Nodes is null || Name is "local" || Nodes.Contains(node.Value);

    /// <summary>The name in ZFS of one of its volumes; null when it is no local ZFS storage.</summary>
    public string? DatasetOf(string volume)
    {
        if (Dataset is not [not '-', ..])
        {
            return null;
        }

        // The volume of a linked clone is written base-100-disk-0/vm-101-disk-0.
        return $"{Dataset}/{volume.Split(':', '/')[^1]}";
    }

    private static StorageCfg Of(ConfigSection section) => new(
        PlainText.Of(section.Id, 200),
        PlainText.Of(section.Type, 40),
        [.. section.List("content").Take(100).Select(word => PlainText.Of(word, 200)).Order(StringComparer.Ordinal)],
        SharedTypes.Contains(section.Type) || section.IsOn("shared"),
        section.IsOn("disable"),
        section.Type is "zfspool" ? section["pool"]?.Split('/')[0] : null)
    {
        Nodes = section["nodes"] is null ? null : section.List("nodes"),
        Dataset = section.Type is "zfspool" ? section["pool"] : null,
        ThinPool = section.Type is "lvmthin" ? $"{section["vgname"]}/{section["thinpool"]}" : null,
        Sparse = section.IsOn("sparse"),
        Path = section["path"],
        Server = section["server"],
        MaxProtectedBackups = int.TryParse(section["max-protected-backups"], CultureInfo.InvariantCulture, out var most) && most >= 0
            ? most
            : null,
        VolumeChain = section.Type is "lvm" || section.IsOn("snapshot-as-volume-chain"),
    };

    // @SHARED_STORAGE of PVE::Storage::Plugin, and what later releases set by themselves.
    private static readonly string[] SharedTypes =
        ["iscsi", "iscsidirect", "nfs", "cifs", "rbd", "cephfs", "glusterfs", "zfs", "drbd", "pbs", "esxi"];
}
