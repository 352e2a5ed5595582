using NannyOrleans.Domain.Nodes;
using NannyOrleans.Protocol.Ids;
using NannyOrleans.Protocol.Inventories;
using NannyOrleans.Readers;

namespace NannyOrleans.Domain.Clusters;

/// <summary>A number that several nodes each have a guest with. Its id could mean any of them, so it gets no work.</summary>
/// <param name="Vmid">The number.</param>
/// <param name="Nodes">Those nodes, in the order in which they came to list it.</param>
public sealed record DisputedNumber(Vmid Vmid, IReadOnlyList<NodeName> Nodes);

/// <summary>A number in the last reports of two nodes. Mostly its guest has migrated, and one of the reports is old.</summary>
/// <param name="Vmid">The number.</param>
/// <param name="Last">The node that has listed it last.</param>
/// <param name="Awaited">The other node, whose next report tells more.</param>
/// <param name="At">When <paramref name="Last"/> did, by the server's clock.</param>
/// <param name="Turns">How often one of them has listed it after the other.</param>
public sealed record Overlap(Vmid Vmid, NodeName Last, NodeName Awaited, DateTimeOffset At, int Turns);

/// <summary>Tells a number that two nodes claim from a guest that has migrated.</summary>
/// <param name="Disputed">The numbers that are known to be claimed twice, sorted.</param>
/// <param name="Overlaps">Those of which it is not known yet.</param>
public sealed record NumberClaims(IReadOnlyList<DisputedNumber> Disputed, IReadOnlyList<Overlap> Overlaps)
{
    /// <summary>The code of the refusal, and the kind of the alert.</summary>
    public const string Code = "number-disputed";

    // A migration makes one turn, and the way back a second one.
    private const int TurnsOfDispute = 3;

    /// <summary>Why nothing is done with a number; null when no two nodes claim it.</summary>
    public static Refusal? Refused(Vmid vmid, IReadOnlyList<NodeName>? claimedBy)
    {
        if (claimedBy is null)
        {
            return null;
        }

        var cure = "Give one of the guests another number. Or register the node that is not in the cluster as a standalone node.";
        return new(Code, $"{Sentence([vmid], claimedBy)}. Nothing is done with this number: it could reach the wrong guest. {cure}");
    }

    /// <summary>Says which nodes claim which numbers, without a full stop.</summary>
    public static string Sentence(IReadOnlyList<Vmid> numbers, IEnumerable<NodeName> nodes)
    {
        const int MostNamed = 10;
        var names = nodes.Select(node => node.Value).Order(StringComparer.Ordinal).ToArray();
        var hosts = $"{string.Join(", ", names[..^1])} and {names[^1]}";
        if (numbers is [var only])
        {
            return $"{hosts} each have a guest {only}";
        }

        return $"{hosts} each have guests {Wording.FirstOf(numbers, MostNamed)}";
    }

    /// <summary>True when two nodes are apart and were there at the same time. A host that was renamed or replaced has no rival.</summary>
    public static bool AreRivals(ClusterState cluster, IReadOnlyDictionary<NodeName, NodeKnown> known, NodeName first, NodeName second)
    {
        return AreApart(known, first, second) && WasHeardBeside(first, second) && WasHeardBeside(second, first);

        bool WasHeardBeside(NodeName node, NodeName other)
        {
            var agent = cluster.Nodes.FirstOrDefault(member => member.Node == other)?.Agent;
            return agent is null || known[node].HeardAt > JobId.Parse(agent.Value.Value).Time;
        }
    }

    /// <summary>Takes the report of a node, which is among <paramref name="known"/> already. Taking it twice changes nothing.</summary>
    public NumberClaims Take(ClusterState cluster, IReadOnlyDictionary<NodeName, NodeKnown> known, NodeName node, DateTimeOffset now)
    {
        if (known[node].Inventory is not { Report: { Guests: { } guests } report, GuestsAt: { } listedAt } inventory
            || listedAt != inventory.ReceivedAt)
        {
            return this;
        }

        var own = guests.Select(guest => guest.Vmid).ToHashSet();
        var members = cluster.Nodes.Select(member => member.Node).ToHashSet();
        var claims = Disputed.ToDictionary(
            number => number.Vmid,
            number => number.Nodes.Where(members.Contains).Where(claimant => claimant != node || own.Contains(number.Vmid)).ToList());
        var earlier = Overlaps.Where(IsOfNode)
            .ToDictionary(overlap => (overlap.Vmid, overlap.Last == node ? overlap.Awaited : overlap.Last));
        var overlaps = Overlaps.Where(overlap => !IsOfNode(overlap)).ToList();
        var lookedAt = InventoryMachine.LookedAt(report, listedAt);
        foreach (var other in cluster.Nodes.Select(member => member.Node).Where(other => other != node))
        {
            var theirs = known.GetValueOrDefault(other)?.Inventory;
            var shared = (theirs?.Report?.Guests ?? []).Select(guest => guest.Vmid).Where(own.Contains).ToArray();
            if (shared is [])
            {
                continue;
            }

            var isProven = AreRivals(cluster, known, node, other) || (AreApart(known, node, other) && known[other].IsOnline(now));
            foreach (var vmid in shared)
            {
                var claimants = claims.GetValueOrDefault(vmid) ?? [];
                if (claimants.Contains(node) && claimants.Contains(other))
                {
                    continue;
                }

                // A look from before the other node's report is no turn: the guest may have moved there in between.
                var turns = lookedAt < theirs!.GuestsAt ? 0 : 1;
                var overlap = Next(earlier.GetValueOrDefault((vmid, other)), new(vmid, node, other, listedAt, turns), lookedAt);

                // Without quorum a member lists what has long moved on.
                var haveQuorum = inventory.GuestsQuorate && theirs.GuestsQuorate;
                if (isProven || (haveQuorum && overlap.Turns >= TurnsOfDispute))
                {
                    claims[vmid] = [.. claimants.Union([other, node])];
                }
                else if (haveQuorum)
                {
                    overlaps.Add(overlap);
                }
            }
        }

        return new(Kept(claims.Select(claim => new DisputedNumber(claim.Key, claim.Value))), overlaps);

        bool IsOfNode(Overlap overlap) => overlap.Last == node || overlap.Awaited == node;
    }

    /// <summary>Drops the claims of a node that is forgotten.</summary>
    public NumberClaims Without(NodeName node) => new(
        Kept(Disputed.Select(number => number with { Nodes = [.. number.Nodes.Where(claimant => claimant != node)] })),
        [.. Overlaps.Where(overlap => overlap.Last != node && overlap.Awaited != node)]);

    internal static bool AreApart(IReadOnlyDictionary<NodeName, NodeKnown> known, NodeName first, NodeName second)
    {
        return Outsiders.AreApart(first, SeenBy(first), second, SeenBy(second));

        ClusterSeen? SeenBy(NodeName node) => known.GetValueOrDefault(node)?.Inventory?.Report?.Cluster;
    }

    // A report that was on its way when the other node listed the guest may be from before the migration.
    private static Overlap Next(Overlap? earlier, Overlap listed, DateTimeOffset lookedAt)
    {
        if (earlier is null)
        {
            return listed;
        }

        if (earlier.Last == listed.Last || lookedAt < earlier.At || listed.At <= earlier.At)
        {
            return earlier;
        }

        return listed with { Turns = earlier.Turns + 1 };
    }

    // The same list while nothing has changed: another one would be written to the database.
    private IReadOnlyList<DisputedNumber> Kept(IEnumerable<DisputedNumber> numbers)
    {
        DisputedNumber[] next = [.. numbers.Where(number => number.Nodes.Count > 1).OrderBy(number => number.Vmid)];
        var isSame = next.Length == Disputed.Count
            && next.Zip(Disputed).All(pair => pair.First.Vmid == pair.Second.Vmid && pair.First.Nodes.SequenceEqual(pair.Second.Nodes));
        return isSame ? Disputed : next;
    }
}
