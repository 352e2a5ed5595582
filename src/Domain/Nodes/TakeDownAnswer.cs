using NannyOrleans.Protocol.Inventories;

namespace NannyOrleans.Domain.Nodes;

/// <summary>How long what a host said of being taken down holds.</summary>
internal static class TakeDownAnswer
{
    /// <summary>
    /// What still holds of an answer after a report that was made without the question: nothing once the cluster has other members, and no
    /// guest's route once the guest has other disks, runs or does not, or is bound to its node by something else.
    /// </summary>
    /// <param name="answer">What the host said; null when it has said nothing.</param>
    /// <param name="before">The report that was the last one then.</param>
    /// <param name="now">The report that is the last one now.</param>
    /// <param name="guests">All guests of the host now; null when they have never been listed.</param>
    public static TakeDownSeen? After(TakeDownSeen? answer, Inventory? before, Inventory now, IReadOnlyList<GuestSeen>? guests)
    {
        if (answer is null || before?.Cluster is not { } cluster || now.Cluster is not { } today || !HasSameMembers(cluster, today))
        {
            return null;
        }

        if (ReferenceEquals(before.Guests, guests))
        {
            return answer;
        }

        var then = (before.Guests ?? []).ToDictionary(guest => guest.Vmid);
        var same = (guests ?? [])
            .Where(guest => then.TryGetValue(guest.Vmid, out var old) && IsAsBefore(old, guest))
            .Select(guest => guest.Vmid)
            .ToHashSet();
        return answer with { Guests = [.. answer.Guests.Where(route => same.Contains(route.Vmid))] };
    }

    /// <summary>What is wrong with an answer that no honest agent gives; null when nothing is.</summary>
    public static string? Problem(TakeDownSeen answer)
    {
        if (answer.Guests.Select(guest => guest.WithoutOurSnapshots).OfType<RouteWithoutSnapshots>().Any(IsOversized))
        {
            return "What was said of a guest's snapshots is too long.";
        }

        if (answer.Ceph is { } ceph && IsUnsound(ceph))
        {
            return "What was said of Ceph has a list too long, or a name that is none.";
        }

        var freed = answer.Guests.Select(guest => guest.WithoutOurSnapshots?.For(guest.Vmid)).OfType<GuestRoute>();
        return ProblemOfRoutes(answer) ?? ProblemOfRoutes(new([.. freed]));
    }

    private static bool IsUnsound(CephHostSeen ceph) =>
        ceph.Daemons.Count > Inventory.MaxItems || !ceph.Daemons.All(daemon => CephDaemon.IsName(daemon.Name))
        || ceph.SingleCopyPools?.Count > Inventory.MaxItems || ceph.SingleCopyPools?.Any(InventoryMachine.IsLongSentence) is true;

    private static bool IsOversized(RouteWithoutSnapshots route) =>
        route.Snapshots.Count > Inventory.MaxItems || route.Snapshots.Append(route.Obstacle).Any(InventoryMachine.IsLongSentence);

    private static string? ProblemOfRoutes(TakeDownSeen answer) =>
        answer.Guests.DistinctBy(guest => guest.Vmid).Count() < answer.Guests.Count ? "It is said twice where a guest could go."
        : answer.Guests.Any(guest => guest.Barred.Count > InventoryMachine.MaxMembers || guest.CopiedBytes?.Count > Inventory.MaxItems)
            ? "Where a guest could go has a list too long."
        : answer.Guests.Any(guest => guest.Replicas is { } replicas && IsOutOfBounds(replicas))
            ? "What was said of a guest's replicas is out of bounds."
        : answer.Guests.Any(guest => guest.CopiedBytes?.Any(copied => copied.Value < 0) is true) ? "A size to copy is below zero."
        : InventoryMachine.IsLongSentence(answer.CephProblem) || answer.Guests.Any(HasLongText)
            ? "What was said of taking the host down has a text too long."
        : null;

    private static bool IsOutOfBounds(ReplicaRoute replicas) =>
        replicas.Nodes.Count > InventoryMachine.MaxMembers || replicas.CopiedBytes.Count > Inventory.MaxItems
            || replicas.CopiedBytes.Values.Any(bytes => bytes < 0);

    private static bool HasLongText(GuestRoute guest) =>
        InventoryMachine.IsLongSentence(guest.Problem) || guest.Barred.Values.Any(InventoryMachine.IsLongSentence)
            || InventoryMachine.IsLongSentence(guest.BackupServerProblem);

    private static bool HasSameMembers(ClusterSeen before, ClusterSeen now) =>
        before.Members.Select(member => member.Node).ToHashSet().SetEquals(now.Members.Select(member => member.Node));

    private static bool IsAsBefore(GuestSeen before, GuestSeen now) =>
        (before.Type, before.Status, before.Pinned) == (now.Type, now.Status, now.Pinned)
            && (before.Disks ?? []).SequenceEqual(now.Disks ?? []);
}
