using Microsoft.AspNetCore.Http.HttpResults;
using NannyOrleans.Api.Accounts;
using NannyOrleans.Api.Http;
using NannyOrleans.Contracts.Batches;
using NannyOrleans.Domain.Access;
using NannyOrleans.Domain.Batches;
using NannyOrleans.Grains.Batches;
using NannyOrleans.Protocol.Ids;

namespace NannyOrleans.Api.Batches;

/// <summary>Batches: patches of many targets as one. <c>POST /api/patches</c> starts them.</summary>
internal static class BatchEndpoints
{
    /// <summary>Where they are.</summary>
    public const string Path = "/api/patches/batches";

    public static void MapBatches(this IEndpointRouteBuilder routes)
    {
        var batches = routes.MapGroup(Path).WithTags("Patches");
        batches.MapGet("/planned", Planned).Needs(Permissions.View).WithName("ListPlannedBatches")
            .WithSummary("List batches that wait for their start_at, the next one first.");
        batches.MapGet("/{id}", Get).Needs(Permissions.View).WithName("GetBatch")
            .WithSummary("Get a batch: how many machines have each status, and each machine with its task or the reason why it has none.");
        batches.MapPost("/{id}/cancel", Cancel).Needs(Permissions.Operate).WithName("CancelBatch")
            .WithSummary("Cancel a batch. Tasks that have not started are not run.");
    }

    internal static async Task<Ok<IEnumerable<PlannedBatch>>> Planned(Requester who, IGrainFactory grains)
    {
        var unfinished = await grains.GetGrain<IUnfinishedBatchesGrain>(0).All();
        var planned = await Task.WhenAll(unfinished.Select(id => grains.GetGrain<IBatchGrain>(id.Value).Planned()));
        var seen = planned.OfType<PlannedBatch>().Where(one => one.Clusters.All(who.ClusterScope.Sees));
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

        var view = BatchViews.Of(progress);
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

        return TypedResults.Accepted($"{Path}/{batch}", BatchViews.Of(progress) with { Notice = notice.Text });
    }

    // It is one thing: who does not see all of it does not see it, and who may not touch all of it may not touch it.
    private static async Task<(BatchProgress? Progress, ProblemHttpResult? Problem)> Find(string id, Requester who, IGrainFactory grains)
    {
        if (!JobId.TryParse(id, null, out var batch) || await grains.GetGrain<IBatchGrain>(batch.Value).Get() is not { } progress
            || progress.Batch.Targets.Any(target => target.Cluster is { } cluster && !who.ClusterScope.Sees(cluster)))
        {
            return (null, TypedResults.Problem(Problems.NotFound("batch", id)));
        }

        var refused = progress.Batch.Targets.Select(target => target.Cluster).OfType<ClusterId>().Distinct().Select(who.Refused).FirstOrDefault(refusal => refusal is not null);
        return refused is null ? (progress, null) : (null, refused);
    }
}
