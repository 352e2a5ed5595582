using System.Text.Json.Serialization;
using NannyOrleans.Domain;
using NannyOrleans.Domain.Campaigns;
using NannyOrleans.Domain.Clusters;
using NannyOrleans.Protocol.Ids;

namespace NannyOrleans.Contracts.Campaigns;

/// <summary>A campaign as shown.</summary>
/// <param name="Id">Its id.</param>
/// <param name="Cluster">Its cluster.</param>
/// <param name="Status">How far it is.</param>
/// <param name="Reason">Why it is paused, halted or aborted; null otherwise.</param>
/// <param name="Current">The node it is at; null when all have ended.</param>
/// <param name="StartedAt">When it was started.</param>
/// <param name="EndedAt">When it ended; null while it has not.</param>
/// <param name="Nodes">Its nodes in the order they are walked, each with its step.</param>
/// <param name="CephFlags">Ceph's flags that it has set and not taken off yet.</param>
/// <param name="Order">What was asked for.</param>
public sealed record CampaignView(
    JobId Id, ClusterId Cluster, CampaignStatus Status, string? Reason, NodeName? Current, DateTimeOffset StartedAt, DateTimeOffset? EndedAt,
    IReadOnlyList<NodeProgress> Nodes, IReadOnlyList<string> CephFlags, CampaignOrder Order)
{
    /// <summary>The OSDs that have its <see cref="CephFlags"/>; null without flags, and when they are the whole cluster's.</summary>
    public IReadOnlyList<string>? CephOsds { get; init; }

    /// <summary>The guests at which it has halted, each of which can be skipped; empty otherwise.</summary>
    public IReadOnlyList<FailedGuest> HaltedAt { get; init; } = [];

    /// <summary>Whether the host at which it has halted can be skipped; absent unless it has halted.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public HaltedHost? HaltedHost { get; init; }

    /// <summary>What a node's update has broken, until a user resumes or starts another rolling update; absent otherwise.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public UpdateHarm? Harm { get; init; }

    /// <summary>The host that it keeps emptied while it waits for a person, and whether that may restart; absent otherwise.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public HeldHost? HeldHost { get; init; }

    /// <summary>The cluster's votes when the campaign last saw them change; absent before it has seen any.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public VotesView? Votes { get; init; }

    /// <summary>What the request that this answers has not done, such as that it changed nothing; absent otherwise.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public string? Notice { get; init; }

    /// <summary>The view of a campaign that was started.</summary>
    public static CampaignView Of(ClusterId cluster, CampaignState campaign) => new(
        campaign.Id!.Value, cluster, campaign.Status, campaign.Reason, campaign.IsOver ? null : campaign.Current?.Node, campaign.StartedAt, campaign.EndedAt,
        campaign.Nodes, campaign.CephFlags, campaign.Order!)
    {
        CephOsds = campaign.CephOsds,
        Harm = campaign.Harm,
        Votes = campaign.Votes,
        HeldHost = HeldHost.Of(campaign),
        HaltedAt = GuestSkips.HaltedAt(campaign),
        HaltedHost = campaign is { Status: CampaignStatus.Halted, Current: { } node } ? new(node.Node, HostSkips.Obstacle(campaign)) : null,
    };
}

/// <summary>The host at which a campaign has halted.</summary>
/// <param name="Node">The host.</param>
/// <param name="Unskippable">Why it can't be skipped; null when it can, if the cluster is healthy then.</param>
public sealed record HaltedHost(NodeName Node, Refusal? Unskippable);
