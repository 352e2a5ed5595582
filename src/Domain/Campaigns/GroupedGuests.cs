using NannyOrleans.Domain.Groups;
using NannyOrleans.Protocol.Ids;
using NannyOrleans.Protocol.Inventories;

namespace NannyOrleans.Domain.Campaigns;

/// <summary>The limited groups of a cluster's guests, which a campaign obeys when it takes a node down.</summary>
/// <param name="Of">The groups with a <see cref="Group.MaxUnavailable"/> of each guest that has any.</param>
public sealed record GroupedGuests(IReadOnlyDictionary<Vmid, IReadOnlyList<Group>> Of)
{
    /// <summary>The condition's name.</summary>
    public const string Gate = "groups";

    /// <summary>The node for which the groups have made room; null for none.</summary>
    public NodeName? Admitted { get; init; }

    /// <summary>The reason why the groups have no room.</summary>
    public string WaitsFor { get; init; } = "room in the guests' groups";

    /// <summary>The room that a campaign needs: from the check before a take-down until the guests are home. Null for none.</summary>
    public Ticket? TicketOf(CampaignState campaign, ClusterPicture picture, DateTimeOffset now)
    {
        if (campaign.IsOver || campaign.Current is not { Step: not NodeStep.Settle } node)
        {
            return null;
        }

        var isNext = (campaign.Status, node.Step) is (CampaignStatus.Running, NodeStep.Ready)
            && node.RestartedDaemons is null && picture.Find(node.Node)?.Guests is not null;
        var moves = node.Guests ?? (isNext ? GuestMoves.Of(campaign.OrderAt(node.Node), node.Node, picture, now) : []);
        string[] groups = [.. Down(moves).Select(group => group.Name).Order(StringComparer.Ordinal)];
        return groups is []
            ? null
            : new(campaign.Id!.Value, node.Node.Value, groups) { IsStarted = node.Guests is not null, IsUnordered = true };
    }

    /// <summary>True while an earlier container of one of its groups is moving: a container is down while it moves.</summary>
    internal bool HoldsBack(CampaignWork work, NodeProgress node)
    {
        return node.Work.TakeWhile(other => other.Job != work.Job).Where(other => other.End is null).SelectMany(Restarted)
            .Intersect(Restarted(work)).Any();

        IEnumerable<string> Restarted(CampaignWork one) => (node.Guests ?? [])
            .Where(move => one.Kind is NodeWork.MoveGuest && move.Vmid == one.Vmid && move.Type is GuestType.Lxc)
            .SelectMany(GroupsOf).Select(group => group.Name);
    }

    /// <summary>Says which group these moves would overdraw by themselves; null when none.</summary>
    internal string? Overdrawn(NodeName node, IReadOnlyList<GuestMove> moves) =>
        Down(moves).GroupBy(group => group.Name).FirstOrDefault(one => one.Count() > one.First().MaxUnavailable) is { } over
            ? $"{over.Count()} members of group {over.Key} would be down with {node}, and its max_unavailable is "
                + $"{over.First().MaxUnavailable}. Spread them over the nodes, or raise the limit."
            : null;

    internal GateResult Condition(CampaignState campaign, NodeName node, IReadOnlyList<GuestMove> moves)
    {
        if (Overdrawn(node, moves) is { } reason)
        {
            return new(Gate, GateVerdict.Never, reason);
        }

        return campaign.Id is null || Admitted == node || !Down(moves).Any()
            ? new(Gate, GateVerdict.Pass, $"The limits of groups allow the guests of {node} to leave.")
            : new(Gate, GateVerdict.Wait, $"Waiting for {WaitsFor}.");
    }

    // A VM runs while it moves. The campaign moves a group's containers one by one; HA moves its own all at once.
    private IEnumerable<Group> Down(IEnumerable<GuestMove> moves)
    {
        var oneByOne = moves.Where(move => move is not { Type: GuestType.Qemu, Way: GuestWay.Migrate or GuestWay.Ha })
            .ToLookup(move => move.Way is GuestWay.Migrate);
        return oneByOne[false].SelectMany(GroupsOf).Concat(oneByOne[true].SelectMany(GroupsOf).DistinctBy(group => group.Name));
    }

    private IReadOnlyList<Group> GroupsOf(GuestMove move) => Of.GetValueOrDefault(move.Vmid) ?? [];
}
