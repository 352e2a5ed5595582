using NannyOrleans.Contracts.Campaigns;
using NannyOrleans.Contracts.PackageHolds;
using NannyOrleans.Domain.Access;
using NannyOrleans.Domain.Agents;
using NannyOrleans.Domain.Alerts;
using NannyOrleans.Domain.Clusters;
using NannyOrleans.Domain.Operations;
using NannyOrleans.Domain.Schedules;

namespace NannyOrleans.Api.Attention;

/// <summary>The inputs of "Needs you". An alert comes seconds or hours after its cause, so the causes are read too.</summary>
internal sealed record NeedFacts
{
    /// <summary>The open alerts, the worst first.</summary>
    public IReadOnlyList<Alert> Alerts { get; init; } = [];

    /// <summary>The most urgent clusters.</summary>
    public IReadOnlyList<ClusterOverview> Clusters { get; init; } = [];

    /// <summary>The names of clusters, by id.</summary>
    public IReadOnlyDictionary<string, string> ClusterNames { get; init; } = new Dictionary<string, string>();

    /// <summary>The rolling updates that have not ended.</summary>
    public IReadOnlyList<CampaignView> Campaigns { get; init; } = [];

    /// <summary>True when those are all, and were read just now.</summary>
    public bool HasAllCampaigns { get; init; }

    /// <summary>The newest run of each schedule that requires approval.</summary>
    public IReadOnlyList<(string Schedule, RunSummary Run)> Runs { get; init; } = [];

    /// <summary>Machines whose last check or update has failed.</summary>
    public IReadOnlyList<AgentRow> Failed { get; init; } = [];

    /// <summary>How many of those there are in all.</summary>
    public int FailedTotal { get; init; }

    /// <summary>The rollbacks of the last day, newest first.</summary>
    public IReadOnlyList<OperationRecord> Rollbacks { get; init; } = [];

    /// <summary>Machines outside Proxmox VE that do not report.</summary>
    public IReadOnlyList<AgentRow> Silent { get; init; } = [];

    /// <summary>The machines that alerts are about.</summary>
    public IReadOnlyList<AgentRow> Machines { get; init; } = [];

    /// <summary>The holds, read only if an update was rolled back; null when they are not known.</summary>
    public IReadOnlyList<HoldView>? Holds { get; init; }

    /// <summary>What the person who looks may do.</summary>
    public Rights Rights { get; init; } = Rights.None;

    /// <summary>The server's clock.</summary>
    public DateTimeOffset Now { get; init; }
}
