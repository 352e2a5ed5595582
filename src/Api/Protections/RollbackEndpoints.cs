using System.ComponentModel;
using Microsoft.AspNetCore.Http.HttpResults;
using NannyOrleans.Api.Accounts;
using NannyOrleans.Api.Http;
using NannyOrleans.Api.Operations;
using NannyOrleans.Api.Patches;
using NannyOrleans.Contracts.Operations;
using NannyOrleans.Contracts.Protections;
using NannyOrleans.Domain;
using NannyOrleans.Domain.Access;
using NannyOrleans.Domain.Nodes;
using NannyOrleans.Domain.Operations;
using NannyOrleans.Grains.FeatureLevels;
using NannyOrleans.Grains.Requests;

namespace NannyOrleans.Api.Protections;

/// <summary>Rolling a guest back by hand, and removing its restore points.</summary>
internal static class RollbackEndpoints
{
    public static void MapRollbacks(this IEndpointRouteBuilder routes)
    {
        var api = routes.MapGroup("/api").WithTags("Protection");
        api.MapGet("/agents/{id}/restore-points", Points).Needs(Permissions.View).WithName("ListRestorePoints")
            .WithSummary("List the snapshots and backups that a guest can be rolled back to, newest first, with what each would undo.");
        api.MapPost("/agents/{id}/restore-points/remove", Remove).Needs(Permissions.Operate).WithName("RemoveRestorePoint")
            .WithSummary("Remove a snapshot or backup that NannyOrleans has made. Asking again gives the same task.");
        api.MapPost("/rollbacks", Start).Needs(Permissions.Operate).WithName("StartRollback")
            .WithSummary("Roll a guest back to a snapshot, or restore a backup as a new guest that takes its place.");
        api.MapGet("/rollbacks", List).Needs(Permissions.View).WithName("ListRollbacks")
            .WithSummary("List rollbacks, newest first, 100 a page. The total is in X-Total-Count.")
            .Produces<IEnumerable<OperationView>>().ProducesValidationProblem();
    }

    internal static async Task<Results<Ok<RestorePointView[]>, ProblemHttpResult>> Points(
        [Description("The guest, by its id or any short form of it.")] string id, Requester who, IGrainFactory grains, TimeProvider clock)
    {
        var (target, problem) = await grains.ResolveGuest(id, who);
        if (target is null)
        {
            return problem!;
        }

        var options = await grains.RollbackOptions(target);
        return TypedResults.Ok(options.Select(option => RestorePointViews.Of(option, options, target.Guest!, clock.GetUtcNow())).ToArray());
    }

    internal static async Task<Results<Accepted<OperationView>, ValidationProblem, ProblemHttpResult>> Remove(
        [Description("The guest, by its id or any short form of it.")] string id, JsonBody<PointRemovalRequest> body, Requester who,
        IGrainFactory grains, OperationLog log, TimeProvider clock)
    {
        if (body.Value.Name?.Trim() is not { Length: > 0 } name)
        {
            return Problems.Invalid(new Dictionary<string, string[]> { ["name"] = ["Name one of the guest's restore points."] });
        }

        var (target, problem) = await grains.ResolveGuest(id, who);
        if (target is null)
        {
            return problem!;
        }

        if (await grains.RefusedByOlderRelease("The removal of a restore point") is { } tooEarly)
        {
            return tooEarly.ToResult()!;
        }

        if (await grains.FindRemoval(target, name) is { } earlier)
        {
            return TypedResults.Accepted($"/api/operations/{earlier.Id}", OperationView.Of(earlier, null));
        }

        var now = clock.GetUtcNow();
        return await Queue(await grains.PrepareRemoval(PatchStart.NewId(now), target, name, who.Name, now), log);
    }

    internal static async Task<Results<Accepted<OperationView>, ValidationProblem, ProblemHttpResult>> Start(
        JsonBody<RollbackRequest> body, Requester who, IGrainFactory grains, OperationLog log, TimeProvider clock)
    {
        if (body.Value is not { AgentId: { Length: > 0 } named, To: { Length: > 0 } to })
        {
            var field = string.IsNullOrEmpty(body.Value.AgentId) ? "agent_id" : "to";
            return Problems.Invalid(new Dictionary<string, string[]> { [field] = ["Name the guest, and one of its restore points."] });
        }

        var (target, problem) = await grains.ResolveGuest(named.Trim(), who);
        if (target is null)
        {
            return problem!;
        }

        var now = clock.GetUtcNow();
        var movesJobs = body.Value.MoveBackupJobs is true;
        var lastChange = string.IsNullOrWhiteSpace(body.Value.LastChange) ? null : body.Value.LastChange.Trim();
        var rollback = await grains.PrepareRollback(PatchStart.NewId(now), target, to.Trim(), who.Name, now, movesJobs, lastChange);
        return await Queue(rollback, log);
    }

    internal static async Task<IResult> List(
        [AsParameters] OperationListRequest query, HttpContext http, Requester who, IGrainFactory grains)
    {
        var (page, errors) = await query.Answer(OperationKind.Rollback, http, who, grains);
        if (page is null)
        {
            return Problems.Invalid(errors);
        }

        return TypedResults.Ok(page.Operations.Select(operation => OperationView.Of(operation, null)));
    }

    internal static async Task<Results<Accepted<OperationView>, ValidationProblem, ProblemHttpResult>> Queue(
        Outcome<OutboxEntry> entry, OperationLog log)
    {
        if (entry.IsRefused)
        {
            return entry.Refusal.ToResult()!;
        }

        var id = entry.Value.Operation.Id;
        try
        {
            var queued = await log.Queue(entry.Value);
            if (queued.IsRefused)
            {
                return queued.Refusal.ToResult()!;
            }

            return TypedResults.Accepted($"/api/operations/{id}", OperationView.Of(queued.Value, null));
        }
        catch (Exception failure) when (Problems.IsUnavailable(failure))
        {
            return TypedResults.Problem(Problems.UnknownOutcome(id, "/api/operations"));
        }
    }
}
