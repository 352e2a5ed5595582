using System.Text.Json.Serialization;
using NannyOrleans.Domain;
using NannyOrleans.Domain.Batches;
using NannyOrleans.Domain.Operations;
using NannyOrleans.Protocol.Jobs;

namespace NannyOrleans.Contracts.Batches;

/// <summary>A batch as shown.</summary>
public sealed record BatchView(
    string Id,
    PatchMode Mode,
    IReadOnlyList<string> Exclusions,
    string RequestedBy,
    DateTimeOffset CreatedAt,
    bool Done,
    bool Cancelled,
    int Total,
    IReadOnlyDictionary<string, int> Counts,
    IReadOnlyList<BatchTargetView> Targets)
{
    /// <summary>What is done to its machines.</summary>
    public WorkKind Work { get; init; }

    /// <summary>The number of its machines, where each has a target for each of its sources; absent otherwise.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public int? Machines { get; init; }

    /// <summary>When the batch starts; null for at once.</summary>
    public DateTimeOffset? StartAt { get; init; }

    /// <summary>True when it restarts services and installs nothing; absent otherwise.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public bool ServicesOnly => StoredWork.FieldsOf(Work).ServicesOnly;

    /// <summary>The source of its updates; absent for packages, and where it has several.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public string? Source { get; init; }

    /// <summary>True when its updates are tried on copies; absent otherwise.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public bool Rehearse => StoredWork.FieldsOf(Work).Rehearse;

    /// <summary>True when it downloads updates and installs nothing; absent otherwise.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public bool Download => StoredWork.FieldsOf(Work).Download;

    /// <summary>How far the download before its <c>start_at</c> is; absent when there is none.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public DownloadProgress? DownloadBefore { get; init; }

    /// <summary>What the request that this answers has not done, such as that it changed nothing; absent otherwise.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public string? Notice { get; init; }
}

/// <summary>One target of a batch as shown.</summary>
/// <param name="AgentId">The target's id; what was typed where that means nothing.</param>
/// <param name="OperationId">Its operation; null while or where there is none.</param>
/// <param name="Status">The operation's status, <c>waiting</c> before there is one, <c>refused</c>, or <c>dropped</c> once it is too old to be kept.</param>
/// <param name="Refusal">Why there is no operation; null otherwise.</param>
public sealed record BatchTargetView(string AgentId, string? OperationId, string Status, Refusal? Refusal)
{
    /// <summary>The group or earlier source that the target waits for; null when none.</summary>
    public string? WaitingFor { get; init; }

    /// <summary>The source that this task is for; absent where the request has one <c>source</c>.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public string? Source { get; init; }

    /// <summary>The view of a target and its operation's status.</summary>
    internal static BatchTargetView Of(BatchTarget target, OperationStatus? status) => new(
        target.AgentId,
        target.Step is BatchStep.Started ? target.Operation.Value : null,
        target.Step switch
        {
            BatchStep.Refused => "refused",
            BatchStep.Waiting => "waiting",
            _ => status?.ToString().ToLowerInvariant() ?? "dropped",
        },
        target.Refusal)
    {
        Source = target.Source,
    };
}
