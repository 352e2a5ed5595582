using NannyOrleans.Protocol.Ids;

namespace NannyOrleans.Domain.Campaigns;

/// <summary>What one move of a guest copies.</summary>
/// <param name="Bytes">The bytes of the volumes that are copied whole.</param>
/// <param name="IsToReplica">Whether the target has a replica of it.</param>
public sealed record MoveCopy(double Bytes, bool IsToReplica)
{
    /// <summary>The rate at which disks are taken to be copied: that of a network of 1 Gbit/s.</summary>
    public const int MebibytesPerSecond = 100;

    private const int MostMinutes = 1_000_000;

    /// <summary>How long the copying takes at that rate.</summary>
    public int Minutes => (int)Math.Min(MostMinutes, Math.Round(Bytes / (MebibytesPerSecond << 20) / 60));

    /// <summary>What a move copies; null when the guest's host has not said. Where HA chooses the target, the worst one counts.</summary>
    internal static MoveCopy? Of(GuestMove move, NodeName from, ClusterPicture picture)
    {
        var route = picture.Find(from)?.Guests?.FirstOrDefault(guest => guest.Vmid == move.Vmid)?.Route;
        if (move.RemovesSnapshots)
        {
            route = route?.WithoutOurSnapshots?.For(move.Vmid);
        }

        if (route is not { Problem: null })
        {
            return null;
        }

        var allowed = picture.Nodes.Select(node => node.Node).Where(node => node != from && !route.Barred.ContainsKey(node));
        var targets = move.Target is { } target ? [target] : allowed;
        return targets
            .Select(node => new MoveCopy(route.CopiedTo(node)?.Values.Sum(bytes => (double)bytes) ?? 0, route.HasReplicaOn(node)))
            .MaxBy(copy => copy.Bytes);
    }
}
