using System.Text.Json.Serialization;
using NannyOrleans.Domain.Campaigns;
using NannyOrleans.Protocol.Ids;

namespace NannyOrleans.Contracts.Campaigns;

/// <summary>A rolling update that starts later, as shown.</summary>
/// <param name="Id">Its id until it starts. The rolling update itself gets another.</param>
/// <param name="Cluster">Its cluster.</param>
/// <param name="Status">Whether it still waits.</param>
/// <param name="Reason">Why it did not start, or what stands in its way now; null when nothing does.</param>
/// <param name="StartAt">When it starts.</param>
/// <param name="WindowEnd">A host that would not be done by then is skipped.</param>
/// <param name="Schedule">The name of the schedule that starts it.</param>
/// <param name="Order">What was asked for.</param>
public sealed record PlannedCampaign(
    JobId Id, ClusterId Cluster, PlannedStatus Status, string? Reason, DateTimeOffset StartAt, DateTimeOffset WindowEnd, string Schedule,
    CampaignOrder Order);

/// <summary>How a rolling update stands that was to start later.</summary>
[JsonConverter(typeof(JsonStringEnumConverter<PlannedStatus>))]
public enum PlannedStatus
{
    /// <summary>It waits for its time.</summary>
    [JsonStringEnumMemberName("waiting")]
    Waiting,

    /// <summary>Its time has come, and it could not start.</summary>
    [JsonStringEnumMemberName("not-started")]
    NotStarted,
}
