using NannyOrleans.Domain;
using NannyOrleans.Domain.Batches;
using NannyOrleans.Domain.Operations;
using NannyOrleans.Protocol.Ids;
using Orleans.Concurrency;

namespace NannyOrleans.Grains.Batches;

/// <summary>One batch of patches; key: its id. It starts its targets' operations and then only asks them.</summary>
[GrainInterfaceType("batch")]
public interface IBatchGrain : IGrainWithStringKey
{
    /// <summary>Takes the order; stored when this returns, started from then on. The same again changes nothing.</summary>
    [Alias("Start")]
    Task Start(BatchState asked);

    /// <summary>Goes on where it was, after a restart.</summary>
    [Alias("Resume")]
    Task Resume();

    /// <summary>The batch in short while it waits for its time; null otherwise.</summary>
    [AlwaysInterleave]
    [Alias("Planned")]
    Task<PlannedBatch?> Planned();

    /// <summary>Starts nothing more; stored when this returns. Null when there is none of this id.</summary>
    [Alias("Cancel")]
    Task<BatchProgress?> Cancel();

    /// <summary>Ends the operation of this id while it waits in a batch of one; null when it does not wait here.</summary>
    [Alias("CancelAlone")]
    Task<OperationRecord?> CancelAlone();

    /// <summary>Takes back some operations unless they have begun; stored when this returns. Idempotent.</summary>
    /// <param name="reasons">The reason for each.</param>
    /// <param name="alsoRunning">True to cancel those that have begun, too.</param>
    [Alias("Withdraw")]
    Task Withdraw(Dictionary<JobId, Refusal> reasons, bool alsoRunning);

    /// <summary>Forgets the batch: its operations are dropped for their age. One that still has something to start stays.</summary>
    [Alias("Forget")]
    Task Forget();

    /// <summary>How far the download is that the server has started before this batch; null when there is none.</summary>
    [AlwaysInterleave]
    [Alias("DownloadBefore")]
    Task<DownloadProgress?> DownloadBefore();

    /// <summary>How far this batch is as such a download; null for any other batch. It may be some seconds old.</summary>
    [AlwaysInterleave]
    [Alias("Downloaded")]
    Task<DownloadProgress?> Downloaded();

    /// <summary>How far it is; null when there is none of this id.</summary>
    [AlwaysInterleave]
    [Alias("Get")]
    Task<BatchProgress?> Get();
}

/// <summary>A batch and what has become of its operations.</summary>
/// <param name="Batch">The batch.</param>
/// <param name="Statuses">For each target in order its operation's status; null when there is no operation: not yet, never, or not any more.</param>
public sealed record BatchProgress(BatchState Batch, IReadOnlyList<OperationStatus?> Statuses)
{
    /// <summary>The reasons of the targets that wait for a group, by operation; null when not known.</summary>
    public IReadOnlyDictionary<JobId, string>? Waits { get; init; }

    /// <summary>True when all targets have ended, and so have the checks of a scheduled run. Those of dependents may go on.</summary>
    [System.Text.Json.Serialization.JsonIgnore]
    public bool IsDone => (!Batch.HasChecksLeft || Batch.ChecksDependents) && Batch.Targets.Zip(Statuses).All(one =>
        one.First.Step is BatchStep.Refused || (one.First.Step is BatchStep.Started && one.Second?.IsFinal() is not false));
}
