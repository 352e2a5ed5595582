using Microsoft.AspNetCore.Http.HttpResults;
using NannyOrleans.Api.Accounts;
using NannyOrleans.Api.Batches;
using NannyOrleans.Api.Http;
using NannyOrleans.Api.Operations;
using NannyOrleans.Contracts.Batches;
using NannyOrleans.Contracts.Patches;
using NannyOrleans.Domain.Access;
using NannyOrleans.Domain.Operations;
using NannyOrleans.Grains.Dependencies;
using NannyOrleans.Grains.Operations;
using NannyOrleans.Grains.Requests;

namespace NannyOrleans.Api.Patches;

/// <summary>Patch operations.</summary>
internal static class PatchEndpoints
{
    public static void MapPatches(this IEndpointRouteBuilder routes)
    {
        var patches = routes.MapGroup("/api/patches").WithTags("Patches");
        patches.MapPost("/", Start).Needs(Permissions.Operate).WithName("StartPatch")
            .WithSummary(
                "Check for updates or install them on one machine. With agent_ids, a filter or several sources it returns a batch.")
            .AnswersOneOf(StatusCodes.Status202Accepted, typeof(PatchView), typeof(BatchView));
        patches.MapGet("/", List).Needs(Permissions.View).WithName("ListPatches")
            .WithSummary("List update tasks, running and ended, newest first, 100 a page. The total is in X-Total-Count.")
            .Produces<IEnumerable<PatchView>>().ProducesValidationProblem();
        patches.MapGet("/{id}", Get).Needs(Permissions.View).WithName("GetPatch")
            .WithSummary("Get one update task, with its result once it has ended.");
        patches.MapPost("/{id}/cancel", Cancel).Needs(Permissions.Operate).WithName("CancelPatch")
            .WithSummary("Cancel an update task. One that was not sent never runs. A running one may finish its current package.");
        patches.MapGet("/{id}/output", OutputStream.Get).Needs(Permissions.View).WithName("GetPatchOutput")
            .WithSummary("Get the output of an update task so far; follow=true streams it as server-sent events (output, status, end).")
            .Produces<OutputView>().ProducesProblem(StatusCodes.Status404NotFound).ProducesValidationProblem();
    }

    internal static async Task<Results<Accepted<PatchView>, Accepted<BatchView>, ValidationProblem, ProblemHttpResult>> Start(
        JsonBody<PatchRequest> body, Requester who, IGrainFactory grains, PatchSettings settings, DependencyCache dependencies,
        OperationLog log, TimeProvider clock, AnswerNotice notice)
    {
        var errors = body.Value.Errors(settings.Sources, clock.GetUtcNow());
        if (errors.Count > 0)
        {
            return Problems.Invalid(errors);
        }

        notice.SayTime("start_at", body.Value.StartAt, clock.GetUtcNow());
        return await StartChecked(body.Value.Resolved(settings.Sources), who, grains, settings, dependencies, log, clock);
    }

    /// <summary>Starts what a request without errors asks for.</summary>
    internal static async Task<Results<Accepted<PatchView>, Accepted<BatchView>, ValidationProblem, ProblemHttpResult>> StartChecked(
        PatchRequest request, Requester who, IGrainFactory grains, PatchSettings settings, DependencyCache dependencies, OperationLog log,
        TimeProvider clock)
    {
        var id = PatchStart.NewId(clock.GetUtcNow());

        if (request.IsBatch)
        {
            var (batch, wrong) = await BatchStart.Start(
                request, id, request.BatchOrder(who.Name, clock.GetUtcNow()), who, grains, settings.Sources, clock.GetUtcNow());
            return batch is not null
                ? TypedResults.Accepted($"{BatchEndpoints.Path}/{id}", batch)
                : wrong is ProblemHttpResult failed ? failed : (ValidationProblem)wrong!;
        }

        var (target, problem) = await grains.Resolve(request.AgentId!.Trim(), who);
        if (target is null)
        {
            return problem!;
        }

        // The agent inside a VM is a machine of its own.
        target = await grains.Inside(target);
        var around = request.Protection is null ? null : target.Machine?.Vm?.Cluster;
        if (who.Refused([target.Cluster, around ?? target.Cluster]) is { } refused)
        {
            return refused;
        }

        try
        {
            var queued = await grains.Start(settings, dependencies, log, id, request, target, who.Name, clock);
            return queued.IsRefused
                ? TypedResults.Problem(queued.Refusal.ToProblem())
                : TypedResults.Accepted($"/api/patches/{queued.Value.Id}", PatchView.Of(queued.Value, output: null));
        }
        catch (Exception failure) when (Problems.IsUnavailable(failure))
        {
            // It may be stored and run all the same; whoever just tried again would patch twice.
            return TypedResults.Problem(Problems.UnknownOutcome(id));
        }
    }

    /// <param name="query">What is asked for.</param>
    /// <param name="http">Gets the headers.</param>
    /// <param name="who">Who asks.</param>
    /// <param name="grains">The control plane.</param>
    internal static async Task<IResult> List([AsParameters] OperationListRequest query, HttpContext http, Requester who, IGrainFactory grains)
    {
        var (page, errors) = await query.Answer(OperationKind.Patch, http, who, grains);
        return page is null ? Problems.Invalid(errors) : TypedResults.Ok(page.Operations.Select(operation => PatchView.Of(operation, output: null)));
    }

    /// <param name="id">The operation's id, as the request for it was answered with.</param>
    /// <param name="who">Who asks.</param>
    /// <param name="grains">The control plane.</param>
    internal static async Task<Results<Ok<PatchView>, ProblemHttpResult>> Get(string id, Requester who, IGrainFactory grains)
    {
        var (operation, problem) = await grains.FindOperation(id, OperationKind.Patch, who);
        if (operation is null)
        {
            return problem!;
        }

        var plan = operation is { Failure.Code: OperationMachine.PlanChanged, Plan: { } run } ? await grains.GetGrain<IOperationGrain>(run.Value).Get() : null;
        return TypedResults.Ok(PatchView.Of(operation, await grains.GetGrain<IOperationGrain>(operation.Id.Value).GetOutput(), plan));
    }

    /// <param name="id">The operation's id.</param>
    /// <param name="who">Who wants it.</param>
    /// <param name="grains">The control plane.</param>
    /// <param name="notice">Says when it was cancelled before.</param>
    internal static async Task<Results<Accepted<PatchView>, ProblemHttpResult>> Cancel(
        string id, Requester who, IGrainFactory grains, AnswerNotice notice)
    {
        var (operation, problem) = await grains.FindOperation(id, OperationKind.Patch, who);
        if (operation is null)
        {
            return problem!;
        }

        var cancelled = await grains.Cancel(operation);
        if (operation.CancelRequested && !cancelled.IsRefused)
        {
            notice.NothingChanged("It is being cancelled already.");
        }

        return cancelled.IsRefused
            ? TypedResults.Problem(cancelled.Refusal.ToProblem())
            : TypedResults.Accepted($"/api/patches/{operation.Id}", PatchView.Of(cancelled.Value, output: null));
    }
}
