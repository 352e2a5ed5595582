using System.Text.Json;
using NannyOrleans.Agent.Proxmox;
using NannyOrleans.Protocol.Ids;
using NannyOrleans.Protocol.Inventories;

namespace NannyOrleans.Agent.Moves;

/// <summary>Where a VM that runs can go, by what Proxmox VE answers to <c>GET /nodes/NODE/qemu/VMID/migrate</c>.</summary>
internal static class VmRoute
{
    /// <summary>Reads the answer. What it leaves to the migration itself to refuse is told from the disks that it lists (PVE::QemuMigrate).</summary>
    /// <param name="vmid">The VM.</param>
    /// <param name="json">The answer.</param>
    /// <param name="conf">The VM's file.</param>
    /// <param name="rules">What else decides.</param>
    /// <param name="zfsSnapshots">The snapshots of its disks on local ZFS, by dataset; null when it has no such disk.</param>
    /// <param name="without">Snapshots that are taken as removed; null for none.</param>
    /// <exception cref="JsonException">It is no such answer.</exception>
    public static GuestRoute Read(
        Vmid vmid, string json, GuestConf conf, MoveRules rules, ILookup<string, string>? zfsSnapshots = null, string[]? without = null) =>
        LenientJson.Read(json, "what Proxmox VE says of moving it", root => Read(vmid, root, conf, rules, zfsSnapshots, without ?? []));

    private static GuestRoute Read(
        Vmid vmid, JsonElement root, GuestConf conf, MoveRules rules, ILookup<string, string>? zfsSnapshots, string[] without)
    {
        if (LenientJson.Property(root, "local_disks") is not { ValueKind: JsonValueKind.Array } disks)
        {
            throw new JsonException("there are no local_disks in it");
        }

        // HA moves a replicated VM anywhere, by force; others go only where their replicas are.
        var (replicas, isForced) = (rules.ReplicatedTo(vmid), rules.Ha.Manages(GuestType.Qemu, vmid) is true);
        var (everywhere, unlessReplicated, copied) = (new List<string>(), new List<string>(), new List<CopiedVolume>());
        if (LenientJson.Texts(LenientJson.Property(root, "local_resources")) is { Count: > 0 } resources)
        {
            everywhere.Add($"it uses what only this host has: {string.Join(", ", resources)}");
        }

        foreach (var disk in LenientJson.Items(disks))
        {
            Take(disk);
        }

        var route = rules.Route(GuestType.Qemu, vmid, everywhere, There, copied);
        return route with { Refusals = NodeBars.Refusals(rules.Others, LenientJson.Property(root, "not_allowed_nodes")) };

        void Take(JsonElement disk)
        {
            var volume = LenientJson.Text(disk, "volid") ?? throw new JsonException("a disk has no volid");
            var storage = volume.IndexOf(':', StringComparison.Ordinal) is > 0 and var colon && volume[0] is not '/' ? volume[..colon] : null;
            var isCloudInit = volume.Contains("-cloudinit", StringComparison.Ordinal);
            if (storage is null || (LenientJson.IsSet(disk, "cdrom") && !isCloudInit))
            {
                everywhere.Add(volume is "cdrom" ? "its CD drive is this host's own" : $"only this host has {volume}");
                return;
            }

            if (new ContainerVolume(string.Empty, storage, volume[(storage.Length + 1)..], null, null).IsLinkedClone)
            {
                everywhere.Add($"{volume} is a linked clone");
            }

            if (rules.NotCopied(storage) is { } why)
            {
                everywhere.Add(why);
            }

            var isReplicated = replicas.Count > 0 && LenientJson.IsSet(disk, "replicate") && rules.Storage(storage) is { Type: "zfspool" };
            var snapshots = LenientJson.Members(LenientJson.Property(disk, "referenced_in_snapshot")).Select(snapshot => snapshot.Name).ToList();
            var staying = snapshots.Except(without).ToArray();
            var isMemory = LenientJson.IsSet(disk, "is_vmstate");
            if (isMemory && snapshots.Count > 0 && staying is [])
            {
                return; // it goes with its snapshot
            }

            if (staying is not [] && !isCloudInit && !isMemory)
            {
                var reason = $"{volume} is in a snapshot ({string.Join(", ", staying)}) and cannot be copied while the VM runs";
                (isReplicated ? unlessReplicated : everywhere).Add(reason);
            }

            var staysAsReplica = isReplicated && (!isForced || HaKeepsToReplicas(vmid, rules));
            var dataset = rules.Storage(storage)?.DatasetOf(volume);
            if (!staysAsReplica && dataset is not null && Loss(volume, zfsSnapshots?[dataset].Except(snapshots) ?? []) is { } loss)
            {
                everywhere.Add(loss);
            }

            copied.Add(new(storage, LenientJson.Number(disk, "size") ?? 0, isReplicated));
        }

        string? There(NodeName node)
        {
            if (replicas.Count > 0 && !replicas.Contains(node.Value) && (!isForced || unlessReplicated.Count > 0))
            {
                return isForced ? string.Join("; ", unlessReplicated) : $"it is replicated to {string.Join(", ", replicas)} and moves only there while it runs";
            }

            // Before March 2025 (8.3.8 and older) nothing is said of nodes while the VM runs.
            return LenientJson.Property(root, "allowed_nodes") is { ValueKind: JsonValueKind.Array } allowed
                ? NodeBars.Of(node, allowed, LenientJson.Property(root, "not_allowed_nodes"))
                : conf.Disks.Select(disk => disk.Volume.Split(':')).Where(volume => volume is [not "" and not ['/', ..], _, ..]).Select(volume => rules.Missing(volume[0], node)).FirstOrDefault(why => why is not null);
        }
    }

    private static bool HaKeepsToReplicas(Vmid vmid, MoveRules rules)
    {
        var targets = rules.Others.Where(node => rules.Affinity.FindObstacle(GuestType.Qemu, vmid, node) is null);
        return targets.Select(node => node.Value).All(rules.ReplicatedTo(vmid).Contains);
    }

    // A live migration copies only the present contents of a disk, and then destroys the source with all its snapshots. Proxmox VE
    // refuses that only for the snapshots in the VM's file.
    private static string? Loss(string volume, IEnumerable<string> snapshots)
    {
        var names = snapshots.Where(ZfsList.IsSomebodys).ToArray();
        return names switch
        {
            [] => null,
            [var only] => $"a live migration would destroy the ZFS snapshot {only} of {volume}",
            _ => $"a live migration would destroy the {names.Length} ZFS snapshots of {volume} ({names[0]} to {names[^1]})",
        };
    }
}
