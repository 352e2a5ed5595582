using System.Text.Json.Serialization;
using NannyOrleans.Domain.Nodes;
using NannyOrleans.Domain.Operations;
using NannyOrleans.Protocol.Ids;
using NannyOrleans.Protocol.Jobs;

namespace NannyOrleans.Domain.Batches;

/// <summary>Patches of many targets that were asked for as one. Targets and their operations' ids are fixed from the start.</summary>
public sealed record BatchState
{
    /// <summary>The most targets.</summary>
    public const int MaxTargets = 10_000;

    /// <summary>The batch; null before it was started.</summary>
    public JobId? Id { get; init; }

    /// <summary>What is done to each target; null before it was started.</summary>
    public PatchOrder? Order { get; init; }

    /// <summary>When it was asked for, by the server's clock.</summary>
    public DateTimeOffset CreatedAt { get; init; }

    /// <summary>Whether a person has ended it: nothing more is started.</summary>
    public bool Cancelled { get; init; }

    /// <summary>True while the batch obeys groups or a schedule, and may hold room in the line of the groups.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public bool TakesTurns { get; init; }

    /// <summary>The reason of a batch that restarts its targets; null for other work.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public string? Restart { get; init; }

    /// <summary>
    /// For a batch that is only the place of one request in the line of the groups: its operation, which is there from the start and
    /// has the batch's id. Null for all other batches.
    /// </summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public OperationRecord? Alone { get; init; }

    /// <summary>The batch that downloads for one that starts later, named before it is started; null for none.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public JobId? DownloadBatch { get; init; }

    /// <summary>The health checks of other guests around the batch; null when it has none.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public RunChecks? Checks { get; init; }

    /// <summary>True until those checks have ended.</summary>
    [JsonIgnore]
    public bool HasChecksLeft => Checks is { Stage: not RunCheckStage.Done };

    /// <summary>True when its checks are the <see cref="DependentChecks"/>.</summary>
    [JsonIgnore]
    public bool ChecksDependents => Checks?.Dependents is not null;

    /// <summary>The earliest time at which a target may start.</summary>
    [JsonIgnore]
    public DateTimeOffset BeginsAt => Order?.StartAt > CreatedAt ? Order.StartAt.Value : CreatedAt;

    /// <summary>True when the batch installs or restarts.</summary>
    [JsonIgnore]
    public bool Disturbs => Work?.TakesTurns() is true;

    /// <summary>What is done to each target; null before it was started. Data format 3 tells a restart by its reason alone.</summary>
    [JsonIgnore]
    public WorkKind? Work => Restart is null ? Order?.Work : WorkKind.Reboot;

    /// <summary>True when its machines may have several targets, one for each source: see <see cref="BatchSources"/>.</summary>
    [JsonIgnore]
    public bool NamesSources => Targets.Any(target => target.Source is not null);

    /// <summary>The one source of all its targets; null for packages, and where they have several.</summary>
    public string? OtherSource()
    {
        var sources = Targets.Select(target => target.Source ?? Order?.Source).Distinct().ToArray();
        return sources is [not SourceName.Packages and var only] ? only : null;
    }

    /// <summary>All targets, in the order they were asked for.</summary>
    public IReadOnlyList<BatchTarget> Targets { get; init; } = [];
}

/// <summary>A batch that waits for its time.</summary>
/// <param name="Id">The batch.</param>
/// <param name="Mode">List or install.</param>
/// <param name="StartAt">When the batch starts.</param>
/// <param name="Total">The number of its machines.</param>
/// <param name="Clusters">Their clusters.</param>
public sealed record PlannedBatch(JobId Id, PatchMode Mode, DateTimeOffset StartAt, int Total, IReadOnlyList<ClusterId> Clusters)
{
    /// <summary>The source of its updates; absent for packages, and where it has several.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public string? Source { get; init; }

    /// <summary>True when its updates are tried on copies; absent otherwise.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public bool Rehearse { get; init; }

    /// <summary>True when it only downloads; absent otherwise.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public bool Download { get; init; }

    /// <summary>What is done to its machines.</summary>
    public WorkKind Work => StoredWork.KindOf(Mode, Source ?? SourceName.Packages, Rehearse, Download, servicesOnly: false);

    /// <summary>Sums up a batch that has a start time.</summary>
    public static PlannedBatch Of(BatchState batch) => new(
        batch.Id!.Value, batch.Order!.Mode, batch.Order.StartAt!.Value, BatchSources.ByMachine(batch).Count(),
        [.. batch.Targets.Select(target => target.Cluster).OfType<ClusterId>().Distinct()])
    {
        Source = batch.OtherSource(),
        Rehearse = batch.Order.Work.IsRehearsal(),
        Download = batch.Order.Work is WorkKind.Download,
    };
}

/// <summary>One target of a batch.</summary>
/// <param name="Operation">The id its operation has, or will have: given before anything is started, so that starting twice is starting once.</param>
/// <param name="AgentId">The target's id in the API; what was typed where that means nothing.</param>
/// <param name="Cluster">Its cluster; null where it means nothing.</param>
/// <param name="Vmid">The guest; null when it is a node.</param>
/// <param name="Node">The node; null when it is a guest, which may move.</param>
/// <param name="Step">How far it is.</param>
/// <param name="Refusal">Why it was not started; null otherwise.</param>
public sealed record BatchTarget(
    JobId Operation, string AgentId, ClusterId? Cluster, Vmid? Vmid, NodeName? Node, BatchStep Step, Refusal? Refusal)
{
    /// <summary>Its groups; null until the batch has looked.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public IReadOnlyList<string>? Groups { get; init; }

    /// <summary>The machine that is patched, which for a VM may be the agent inside; null for <see cref="AgentId"/>.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public string? Machine { get; init; }

    /// <summary>The node whose agent does a schedule's work; null in a person's batch.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public NodeKey? Via { get; init; }

    /// <summary>The last moment to begin; null for the order's.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public DateTimeOffset? StartBy { get; init; }

    /// <summary>The dry run that the installation is held to; null for none.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public JobId? Plan { get; init; }

    /// <summary>The limits that a ring sets for its dry run; null for none.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public Pins? Pins { get; init; }

    /// <summary>The fixes that it is limited to; null for what the order says.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public IReadOnlyList<WantedFix>? Fixes { get; init; }

    /// <summary>The packages that it is limited to; null for what the order says.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public IReadOnlyList<string>? Only { get; init; }

    /// <summary>The source that this task is for; null for the one source of the order.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public string? Source { get; init; }
}

/// <summary>How far the start of one target is.</summary>
[JsonConverter(typeof(JsonStringEnumConverter<BatchStep>))]
public enum BatchStep
{
    /// <summary>To be started, for all that is stored; starting it again is harmless.</summary>
    [JsonStringEnumMemberName("waiting")]
    Waiting,

    /// <summary>Its operation is there and says the rest.</summary>
    [JsonStringEnumMemberName("started")]
    Started,

    /// <summary>Final: there is no operation and there will be none.</summary>
    [JsonStringEnumMemberName("refused")]
    Refused,
}
