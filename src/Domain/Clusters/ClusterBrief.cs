using System.Text.Json.Serialization;
using NannyOrleans.Domain.Verdicts;
using NannyOrleans.Protocol.Ids;

namespace NannyOrleans.Domain.Clusters;

/// <summary>What a cluster is found and sorted by.</summary>
/// <param name="Id">Its id.</param>
/// <param name="Name">Its name.</param>
public sealed record ClusterBrief(ClusterId Id, string Name)
{
    /// <summary>True unless it is known to have quorum.</summary>
    public bool LacksQuorum { get; init; }

    /// <summary>The number of its alerts that are errors.</summary>
    public int Errors { get; init; }

    /// <inheritdoc cref="ClusterOverview.Patches"/>
    public PatchCounts? Patches { get; init; }

    /// <inheritdoc cref="ClusterOverview.Verdicts"/>
    public VerdictCounts? Verdicts { get; init; }

    /// <summary>How much it wants a person: the one with the greatest value first.</summary>
    [JsonIgnore]
    public (bool NoQuorum, int Errors, int? Urgent, int? Security, int? Pending, int? NeedsWork, int? Unknown) Urgency =>
        (LacksQuorum, Errors, Verdicts?.Urgent, Patches?.Security, Patches?.Pending, Verdicts?.NeedsWork, Patches?.Unknown);
}
