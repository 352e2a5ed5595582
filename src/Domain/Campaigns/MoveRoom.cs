using NannyOrleans.Protocol.Ids;

namespace NannyOrleans.Domain.Campaigns;

/// <summary>What the other nodes have left for the guests of one, less what each guest takes that was given a place.</summary>
internal sealed class MoveRoom(CampaignOrder order, NodeName from, ClusterPicture picture, DateTimeOffset now)
{
    private readonly Dictionary<NodeName, long> memory = picture.Nodes
        .Where(node => node.Node != from && node.IsFresh(now) && node is { MemoryFreeBytes: not null, MemoryBytes: not null })
        .ToDictionary(node => node.Node, node => node.MemoryFreeBytes!.Value - (node.MemoryBytes!.Value / GuestMoves.MemoryReserve));

    private readonly Dictionary<(NodeName Node, string Storage), long> copied = [];

    /// <summary>Finds a guest a node, and takes what it needs there: one with its replica, else that with most memory left.</summary>
    /// <param name="guest">The guest; its memory is known.</param>
    /// <param name="refused">Nodes to which it was to move before and did not.</param>
    public MovePlace Take(GuestPicture guest, IReadOnlyList<NodeName> refused)
    {
        var fits = picture.Nodes.Where(node => node.Node != from).Select(node => Look(node, guest, refused)).ToArray();

        // From a newer release it could not come back.
        var best = fits.Where(fit => fit is { Against: null, Unknown: null })
            .OrderBy(fit => ReleaseMoves.Against(picture, fit.Node, from) is not null)
            .ThenByDescending(fit => guest.Route?.HasReplicaOn(fit.Node) is true)
            .ThenBy(fit => MigrationBoundaries.IsOlder(picture.Find(fit.Node)!, picture.Find(from)))
            .ThenByDescending(fit => memory[fit.Node])
            .ThenBy(fit => fit.Node.Value, StringComparer.Ordinal)
            .FirstOrDefault();
        if (best is null)
        {
            string[] unknown = [.. fits.Select(fit => fit.Unknown).OfType<string>()];
            return new(null, Reason([.. fits.Where(fit => fit.Against is not null).Select(fit => (fit.Node, fit.Against!))]), unknown)
            {
                Silent = [.. fits.Where(fit => fit.IsSilent).Select(fit => fit.Node)],
            };
        }

        memory[best.Node] -= guest.MemoryBytes!.Value;
        foreach (var (storage, bytes) in guest.Route?.CopiedTo(best.Node) ?? new Dictionary<string, long>())
        {
            copied[(best.Node, storage)] = copied.GetValueOrDefault((best.Node, storage)) + bytes;
        }

        return new(best.Node, string.Empty, []);
    }

    /// <summary>What is against each of several nodes, as one reason where it is the same.</summary>
    public static string Reason(IReadOnlyList<(NodeName Node, string Against)> nodes)
    {
        string[] all = [.. nodes.Select(node => node.Against).Distinct()];
        return all.Length < 2 ? string.Concat(all) : string.Join("; ", nodes.Select(node => $"{node.Node}: {node.Against}"));
    }

    // What is not known is awaited only where nothing else speaks against the node.
    private Fit Look(NodePicture node, GuestPicture guest, IReadOnlyList<NodeName> refused)
    {
        if (refused.Contains(node.Node))
        {
            return new(node.Node, "it was to migrate there and did not", null);
        }

        if (guest.Route?.Barred.GetValueOrDefault(node.Node) is { } barred)
        {
            return new(node.Node, barred, null);
        }

        if (node.WatchesOnly)
        {
            return new(node.Node, "that node is set to watch only", null);
        }

        if (!node.IsFresh(now))
        {
            return new(node.Node, "it is not known how that node is", null) { IsSilent = true };
        }

        if (ReleaseMoves.Against(picture, from, node.Node) is { } release)
        {
            var unknown = picture.Find(from)?.PveRelease is null ? from : node.Node;
            return release.Verdict is GateVerdict.Never
                ? new(node.Node, release.Reason, null)
                : new(node.Node, null, $"which Proxmox VE {unknown} runs");
        }

        if (!memory.TryGetValue(node.Node, out var free))
        {
            return new(node.Node, null, $"how much memory {node.Node} has left");
        }

        return free < guest.MemoryBytes
            ? new(node.Node, "not enough memory is left there", null)
            : Storages(node, guest.Route?.CopiedTo(node.Node));
    }

    private Fit Storages(NodePicture node, IReadOnlyDictionary<string, long>? needed)
    {
        foreach (var (name, bytes) in needed ?? new Dictionary<string, long>())
        {
            var storage = node.Storages?.FirstOrDefault(one => one.Name == name);
            if (node.Storages is not null && storage is null or { Status: "disabled" })
            {
                return new(node.Node, $"storage {name} is not there", null);
            }

            if (storage is not null && BootGates.IsDamaged(order, node, storage))
            {
                return new(node.Node, $"the pool of storage {name} is {storage.Health} there", null);
            }

            if (storage is not { UsedBytes: { } used, TotalBytes: { } total })
            {
                return new(node.Node, null, $"how much space is left on storage {name} of {node.Node}");
            }

            // One that runs full takes the guests down that are there already.
            if (total - used - (total / GuestMoves.StorageReserve) - copied.GetValueOrDefault((node.Node, name)) < bytes)
            {
                return new(node.Node, $"not enough space is left on storage {name} there", null);
            }
        }

        return new(node.Node, null, null);
    }

    private sealed record Fit(NodeName Node, string? Against, string? Unknown)
    {
        public bool IsSilent { get; init; }
    }
}

/// <summary>Where a guest has a place.</summary>
/// <param name="Node">The node; null when none can have it, for all that is known.</param>
/// <param name="Against">What is against the others; empty when it has a place.</param>
/// <param name="Unknown">What has to be known of nodes that may yet have it.</param>
internal sealed record MovePlace(NodeName? Node, string Against, IReadOnlyList<string> Unknown)
{
    /// <summary>
    /// Nodes that have not reported lately and may yet have it. Before a node is taken down that is a condition of its own.
    /// </summary>
    public IReadOnlyList<NodeName> Silent { get; init; } = [];
}
