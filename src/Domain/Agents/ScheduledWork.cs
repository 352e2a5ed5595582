using System.Text.Json.Serialization;

namespace NannyOrleans.Domain.Agents;

/// <summary>Says that a machine's pending work is only waiting for a maintenance window.</summary>
/// <param name="At">The start of the last window that it needs.</param>
/// <param name="Schedule">The schedule of that window.</param>
/// <param name="NeedsApproval">True if that run must be approved first.</param>
public sealed record ScheduledWork(DateTimeOffset At, string Schedule, bool NeedsApproval)
{
    /// <summary>The start of an earlier window for its security updates; absent if there is none.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public DateTimeOffset? SecurityAt { get; init; }
}
