using System.ComponentModel;
using Microsoft.AspNetCore.Http.HttpResults;
using NannyOrleans.Api.Accounts;
using NannyOrleans.Api.Http;
using NannyOrleans.Api.Operations;
using NannyOrleans.Api.Patches;
using NannyOrleans.Contracts.Operations;
using NannyOrleans.Contracts.Protections;
using NannyOrleans.Domain.Access;
using NannyOrleans.Domain.Operations;
using NannyOrleans.Grains.Requests;

namespace NannyOrleans.Api.Protections;

/// <summary>Rolling a guest back by hand.</summary>
internal static class RollbackEndpoints
{
    public static void MapRollbacks(this IEndpointRouteBuilder routes)
    {
        var api = routes.MapGroup("/api").WithTags("Protection");
        api.MapGet("/agents/{id}/restore-points", Points).Needs(Powers.View).WithName("ListRestorePoints")
            .WithSummary("List the snapshots and backups that a guest can be rolled back to, newest first, with what each would undo.");
        api.MapPost("/rollbacks", Start).Needs(Powers.Operate).WithName("StartRollback")
            .WithSummary("Roll a guest back to a snapshot, or restore a backup as a new guest that takes its place.");
        api.MapGet("/rollbacks", List).Needs(Powers.View).WithName("ListRollbacks")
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
        return TypedResults.Ok(options.Select(option => RestorePointViews.Of(option, target.Guest!, clock.GetUtcNow())).ToArray());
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
        var id = PatchStart.NewId(now);
        var entry = await grains.PrepareRollback(id, target, to.Trim(), who.Name, now);
        if (entry.IsRefused)
        {
            return entry.Refusal.ToResult()!;
        }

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
}
