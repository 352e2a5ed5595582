using System.Text.Json.Serialization;
using Microsoft.AspNetCore.Http.HttpResults;
using NannyOrleans.Api.Accounts;
using NannyOrleans.Api.Http;
using NannyOrleans.Domain;
using NannyOrleans.Domain.Access;
using NannyOrleans.Domain.Batches;
using NannyOrleans.Domain.Operations;
using NannyOrleans.Grains.Batches;
using NannyOrleans.Protocol.Ids;
using NannyOrleans.Protocol.Jobs;

namespace NannyOrleans.Api.Batches;

/// <summary>Batches: patches of many targets as one. <c>POST /api/patches</c> starts them.</summary>
internal static class BatchEndpoints
{
    /// <summary>Where they are.</summary>
    public const string Path = "/api/patches/batches";

    public static void MapBatches(this IEndpointRouteBuilder routes)
    {
        var batches = routes.MapGroup(Path).WithTags("Patches");
        batches.MapGet("/planned", Planned).Needs(Powers.View).WithName("ListPlannedBatches")
            .WithSummary("List batches that wait for their start_at, the next one first.");
        batches.MapGet("/{id}", Get).Needs(Powers.View).WithName("GetBatch")
            .WithSummary("Get a batch: how many machines have each status, and each machine with its task or the reason why it has none.");
        batches.MapPost("/{id}/cancel", Cancel).Needs(Powers.Operate).WithName("CancelBatch")
            .WithSummary("Cancel a batch. Tasks that have not started are not run.");
    }

    internal static async Task<Ok<IEnumerable<PlannedBatch>>> Planned(Requester who, IGrainFactory grains)
    {
        var unfinished = await grains.GetGrain<IUnfinishedBatchesGrain>(0).All();
        var planned = await Task.WhenAll(unfinished.Select(id => grains.GetGrain<IBatchGrain>(id.Value).Planned()));
        var seen = planned.OfType<PlannedBatch>().Where(one => one.Clusters.All(who.Sight.Sees));
        return TypedResults.Ok<IEnumerable<PlannedBatch>>(seen.OrderBy(one => one.StartAt));
    }

    /// <param name="id">The batch's id, as the request for it was answered with.</param>
    /// <param name="who">Who asks.</param>
    /// <param name="grains">The control plane.</param>
    internal static async Task<Results<Ok<BatchView>, ProblemHttpResult>> Get(string id, Requester who, IGrainFactory grains)
    {
        var (progress, problem) = await Find(id, who, grains);
        if (progress is null)
        {
            return problem!;
        }

        var view = BatchView.Of(progress);
        if (progress.Batch.DownloadBatch is not null)
        {
            view = view with { DownloadBefore = await grains.GetGrain<IBatchGrain>(view.Id).DownloadBefore() };
        }

        return TypedResults.Ok(view);
    }

    /// <param name="id">The batch's id.</param>
    /// <param name="who">Who ends it.</param>
    /// <param name="grains">The control plane.</param>
    /// <param name="notice">Says when nothing was cancelled.</param>
    internal static async Task<Results<Accepted<BatchView>, ProblemHttpResult>> Cancel(
        string id, Requester who, IGrainFactory grains, AnswerNotice notice)
    {
        var (found, problem) = await Find(id, who, grains);
        if (found is null)
        {
            return problem!;
        }

        var batch = found.Batch.Id!.Value;
        if (await grains.GetGrain<IBatchGrain>(batch.Value).Cancel() is not { } progress)
        {
            return TypedResults.Problem(Problems.NotFound("batch", id));
        }

        if (found.IsDone)
        {
            notice.Say("The batch had ended already, so nothing was cancelled.");
        }
        else if (found.Batch.Cancelled)
        {
            notice.NothingChanged("The batch is being cancelled already.");
        }

        return TypedResults.Accepted($"{Path}/{batch}", BatchView.Of(progress) with { Notice = notice.Text });
    }

    // It is one thing: who does not see all of it does not see it, and who may not touch all of it may not touch it.
    private static async Task<(BatchProgress? Progress, ProblemHttpResult? Problem)> Find(string id, Requester who, IGrainFactory grains)
    {
        if (!JobId.TryParse(id, null, out var batch) || await grains.GetGrain<IBatchGrain>(batch.Value).Get() is not { } progress
            || progress.Batch.Targets.Any(target => target.Cluster is { } cluster && !who.Sight.Sees(cluster)))
        {
            return (null, TypedResults.Problem(Problems.NotFound("batch", id)));
        }

        var refused = progress.Batch.Targets.Select(target => target.Cluster).OfType<ClusterId>().Distinct().Select(who.Refused).FirstOrDefault(refusal => refusal is not null);
        return refused is null ? (progress, null) : (null, refused);
    }
}

/// <summary>A batch as shown.</summary>
internal sealed record BatchView(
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

    /// <summary>The view of a batch and its operations.</summary>
    public static BatchView Of(BatchProgress progress)
    {
        var batch = progress.Batch;
        BatchTargetView[] targets =
        [
            .. batch.Targets.Zip(progress.Statuses, (target, status) =>
                BatchTargetView.Of(target, status) with { WaitingFor = progress.Waits?.GetValueOrDefault(target.Operation) }),
        ];

        // Released programs know a restart of services as an installation that excludes all.
        var exclusions = batch.Work is WorkKind.ServiceRestart ? ["*"] : batch.Order!.Exclusions;
        return new(
            batch.Id!.Value.Value, batch.Order!.Mode, exclusions, batch.Order.RequestedBy, batch.CreatedAt,
            progress.IsDone, batch.Cancelled, targets.Length,
            targets.CountBy(target => target.Status).OrderBy(count => count.Key, StringComparer.Ordinal).ToDictionary(), targets)
        {
            Machines = batch.NamesSources ? BatchSources.ByMachine(batch).Count() : null,
            StartAt = batch.Order.StartAt,
            Work = batch.Work!.Value,
            Source = batch.OtherSource(),
        };
    }
}

/// <summary>One target of a batch as shown.</summary>
/// <param name="AgentId">The target's id; what was typed where that means nothing.</param>
/// <param name="OperationId">Its operation; null while or where there is none.</param>
/// <param name="Status">The operation's status, <c>waiting</c> before there is one, <c>refused</c>, or <c>dropped</c> once it is too old to be kept.</param>
/// <param name="Refusal">Why there is no operation; null otherwise.</param>
internal sealed record BatchTargetView(string AgentId, string? OperationId, string Status, Refusal? Refusal)
{
    /// <summary>The group or earlier source that the target waits for; null when none.</summary>
    public string? WaitingFor { get; init; }

    /// <summary>The source that this task is for; absent where the request has one <c>source</c>.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public string? Source { get; init; }

    /// <summary>The view of a target and its operation's status.</summary>
    public static BatchTargetView Of(BatchTarget target, OperationStatus? status) => new(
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
