using System.Globalization;

namespace NannyOrleans.Lab.Cluster;

/// <summary>One storage of <c>storage.cfg</c> as one node sees it.</summary>
/// <param name="Id">Its name.</param>
/// <param name="Type">dir, lvmthin, zfspool, nfs, pbs, ...</param>
/// <param name="Content">As configured.</param>
/// <param name="IsShared">Whether all nodes see the same.</param>
/// <param name="IsEnabled">Not switched off in the file.</param>
/// <param name="Total">Bytes; null when it cannot be reached, which leaves it without figures everywhere.</param>
/// <param name="Used">Bytes.</param>
public sealed record StorageSeen(string Id, string Type, string Content, bool IsShared, bool IsEnabled, long? Total, long Used);

/// <summary>The storages of a lab: several types, one of which does not answer.</summary>
public static class Storages
{
    private const long Gib = 1L << 30;
    private static readonly string[] AlwaysShared =
        ["nfs", "cifs", "pbs", "iscsi", "iscsidirect", "cephfs", "rbd", "zfs", "glusterfs", "esxi"];

    /// <summary>Whether all nodes see the same on a storage.</summary>
    public static bool IsShared(ConfigSection storage) => AlwaysShared.Contains(storage.Type) || storage["shared"] is "1";

    /// <summary>What <c>storage.cfg</c> has. Every node has <c>local</c>, whether the file says so or not.</summary>
    public static IReadOnlyList<ConfigSection> ReadFile(string etcPve)
    {
        var storages = ConfigSection.ReadFile($"{etcPve}/storage.cfg");
        return storages.Any(s => s.Id is "local")
            ? storages
            : [.. storages, new("dir", "local", [new("path", "/var/lib/vz"), new("content", "backup,vztmpl,iso,rootdir,images")])];
    }

    /// <summary>Why a node does not have a storage, in Proxmox VE's words; null when it has.</summary>
    public static string? Refusal(IReadOnlyList<ConfigSection> config, string id, string node)
    {
        if (config.FirstOrDefault(s => s.Id == id) is not { } storage) { return $"storage '{id}' does not exist"; }
        if (storage["disable"] is not (null or "0")) { return $"storage '{id}' is disabled"; }
        return storage["nodes"] is { } nodes && !nodes.Split(',').Contains(node)
            ? $"storage '{id}' is not available on node '{node}'"
            : null;
    }

    /// <summary>What a lab's <c>storage.cfg</c> starts with.</summary>
    public static string Config(string firstNode) => $"""
        dir: local
        	path /var/lib/vz
        	content iso,vztmpl,backup,rootdir,images

        lvmthin: local-lvm
        	thinpool data
        	vgname pve
        	content rootdir,images

        zfspool: local-zfs
        	pool rpool/data
        	content images,rootdir
        	nodes {firstNode}
        	sparse 1

        nfs: backup-nas
        	export /export/pve
        	path /mnt/pve/backup-nas
        	server 10.99.0.5
        	content backup,iso
        	prune-backups keep-all=1

        pbs: backup-pbs
        	datastore lab
        	server 10.99.0.6
        	content backup
        	fingerprint 00:00:00:00:00:00:00:00:00:00:00:00:00:00:00:00:00:00:00:00:00:00:00:00:00:00:00:00:00:00:00:00
        	prune-backups keep-all=1
        	username backup@pbs


        """;

    /// <summary>Those of a file that <paramref name="node"/> has. A <c>dir</c> has the figures of <paramref name="disk"/>; a backup server never answers.</summary>
    public static IReadOnlyList<StorageSeen> Read(string config, string node, (long Total, long Used) disk)
    {
        var seen = new List<StorageSeen>();
        foreach (var storage in ConfigSection.Read(config).Where(s => s.Type.Length > 0))
        {
            if (storage["nodes"] is { } nodes && !nodes.Split(',').Contains(node)) { continue; }
            (long Total, long Used)? figures = storage.Type switch
            {
                _ when storage["lab-used"] is { } used => (100 * Gib, Bytes(used)),
                "dir" => disk,
                "lvmthin" => (100 * Gib, 37 * Gib),
                "zfspool" => (200 * Gib, 25 * Gib),
                "nfs" => (1000 * Gib, 730 * Gib),
                _ => null,
            };
            var isEnabled = storage["disable"] is null or "0";
            var (content, total) = (storage["content"] ?? "images", isEnabled ? figures?.Total : null);
            seen.Add(new(storage.Id, storage.Type, content, IsShared(storage), isEnabled, total, figures?.Used ?? 0));
        }

        return seen;
    }

    /// <summary>Bytes of a size as conf files write it, such as <c>size=8G</c>.</summary>
    public static long Bytes(string size)
    {
        if (size.Length is 0) { return 0; }
        var shift = size[^1] switch { 'T' => 40, 'G' => 30, 'M' => 20, 'K' => 10, _ => 0 };
        return double.TryParse(size.TrimEnd('T', 'G', 'M', 'K'), CultureInfo.InvariantCulture, out var number) ? (long)(number * (1L << shift)) : 0;
    }
}
