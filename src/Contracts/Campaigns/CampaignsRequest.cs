using NannyOrleans.Domain;

namespace NannyOrleans.Contracts.Campaigns;

/// <summary>What <c>POST /api/campaigns</c> takes: the clusters, and for each the same as a campaign of one.</summary>
/// <param name="Mode"><c>dry-run</c> or <c>apply</c>.</param>
public sealed record CampaignsRequest(string? Mode) : CampaignRequest(Mode), IAudited
{
    /// <summary>The most clusters of one request.</summary>
    internal const int MostClusters = 1000;

    string? IAudited.AuditTarget => Clusters is { } all ? $"{all.Count} clusters" : null;

    /// <summary>The clusters, by their ids or names.</summary>
    public IReadOnlyList<string?>? Clusters { get; init; }
}

/// <summary>What became of one of several campaigns that were asked for together.</summary>
/// <param name="Cluster">The cluster, as it was named.</param>
/// <param name="Campaign">The campaign; null when it was not started.</param>
/// <param name="Refusal">Why not; null when it was.</param>
public sealed record StartedCampaign(string Cluster, CampaignView? Campaign, Refusal? Refusal);
