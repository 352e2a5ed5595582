using System.Text.Json;
using NannyOrleans.Agent.Proxmox;
using NannyOrleans.Protocol.Ids;
using NannyOrleans.Protocol.Inventories;

namespace NannyOrleans.Agent.Moves;

/// <summary>
/// Where a container that runs can go. Proxmox VE tells that only by trying, some of it after it has shut the container down: these are its checks
/// (PVE::LXC::Migrate).
/// </summary>
internal static class ContainerRoute
{
    /// <summary>Reads it from the container's file.</summary>
    /// <param name="vmid">The container.</param>
    /// <param name="text">Its file.</param>
    /// <param name="rules">What else decides.</param>
    /// <param name="others">Proxmox VE's answer to <c>GET /nodes/NODE/lxc/VMID/migrate</c>; null when it was not asked.</param>
    /// <param name="without">Snapshots that are taken as removed; null for none.</param>
    /// <exception cref="JsonException"><paramref name="others"/> is no such answer.</exception>
    public static GuestRoute Read(Vmid vmid, string text, MoveRules rules, string? others, string[]? without = null)
    {
        var everywhere = new List<string>();
        var copied = new List<CopiedVolume>();
        var volumes = ContainerVolume.Of(text).Where(volume => volume.Snapshot is not { } name || without?.Contains(name) is not true)
            .ToArray();
        if (GuestConf.Parse(GuestType.Lxc, text).Pins.Reason(null, null) is { } pinned)
        {
            everywhere.Add(pinned);
        }

        foreach (var volume in volumes)
        {
            var storage = rules.Storage(volume.Storage);
            if (storage is null or { Disabled: true })
            {
                everywhere.Add($"there is no storage {volume.Storage}, which {volume.Key} is on");
            }
            else if (storage.Content.Count > 0 && !storage.Content.Any(type => type is "rootdir" or "ct-vol") && volume.Snapshot is null)
            {
                everywhere.Add($"storage {volume.Storage}, which {volume.Key} is on, is not for containers");
            }

            if (storage is not { Shared: false })
            {
                continue;
            }

            if (volume.IsLinkedClone)
            {
                everywhere.Add($"{volume.Key} is a linked clone");
            }

            if (rules.NotCopied(volume.Storage) is { } why)
            {
                everywhere.Add(why);
            }

            if (volume.Snapshot is { } snapshot && storage.Type is not ("zfspool" or "btrfs"))
            {
                everywhere.Add($"snapshot {snapshot} of {volume.Key} cannot leave storage {volume.Storage}");
            }

            if (volume.Snapshot is null)
            {
                // On ZFS the size is only a quota.
                var held = DatasetOf(volume, rules) is { } dataset ? rules.ZfsSizes?.GetValueOrDefault(dataset)?.CopyBytes : null;
                copied.Add(new(volume.Storage, held ?? volume.SizeBytes ?? 0, volume.MayBeReplicated && storage.Type is "zfspool"));
            }
        }

        var used = volumes.Select(volume => volume.Storage).Distinct().ToList();
        return others is null
            ? rules.Route(GuestType.Lxc, vmid, everywhere, There, copied)
            : LenientJson.Read(others, "what Proxmox VE says of moving it", WithAnswer);

        GuestRoute WithAnswer(JsonElement root)
        {
            var allowed = LenientJson.Property(root, "allowed-nodes") ?? throw new JsonException("there are no allowed-nodes in it");
            var notAllowed = LenientJson.Property(root, "not-allowed-nodes");
            var route = rules.Route(GuestType.Lxc, vmid, everywhere, node => There(node) ?? NodeBars.Of(node, allowed, notAllowed), copied);
            return route with { Refusals = NodeBars.Refusals(rules.Others, notAllowed) };
        }

        string? There(NodeName node) => used.Select(storage => rules.Missing(storage, node)).FirstOrDefault(why => why is not null);
    }

    /// <summary>The names in ZFS of the volumes of a container's file that are on a local pool.</summary>
    public static IEnumerable<string> Datasets(string text, MoveRules rules) =>
        ContainerVolume.Of(text).Select(volume => DatasetOf(volume, rules)).OfType<string>();

    private static string? DatasetOf(ContainerVolume volume, MoveRules rules) => rules.Storage(volume.Storage)?.DatasetOf(volume.Name);
}
