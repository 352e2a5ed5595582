using Microsoft.AspNetCore.Http.HttpResults;
using NannyOrleans.Api.Accounts;
using NannyOrleans.Api.Audit;
using NannyOrleans.Api.Http;
using NannyOrleans.Api.Operations;
using NannyOrleans.Api.Patches;
using NannyOrleans.Contracts.Reboots;
using NannyOrleans.Domain.Access;
using NannyOrleans.Domain.Operations;
using NannyOrleans.Domain.Targets;
using NannyOrleans.Grains.Operations;
using NannyOrleans.Grains.Requests;
using NannyOrleans.Protocol.Jobs;

namespace NannyOrleans.Api.Reboots;

/// <summary>Restarts of hosts, guests and machines.</summary>
internal static class RebootEndpoints
{
    public static void MapReboots(this IEndpointRouteBuilder routes)
    {
        var reboots = routes.MapGroup("/api/reboots").WithTags("Reboots");
        reboots.MapPost("/", Start).Needs(Permissions.Operate).WithName("StartReboot")
            .WithSummary(
                "Reboot a host, guest or machine. Waits while packages are being changed there. If a condition is not met, the answer "
                + "is 409 cluster-not-ready, and gates lists the conditions.");
        reboots.MapGet("/", List).Needs(Permissions.View).WithName("ListReboots")
            .WithSummary("List reboots, running and ended, newest first, 100 a page. The total is in X-Total-Count.")
            .Produces<IEnumerable<RebootView>>().ProducesValidationProblem();
        reboots.MapGet("/{id}", Get).Needs(Permissions.View).WithName("GetReboot")
            .WithSummary("Get one reboot: whether it is over, and how it ended.");
        reboots.MapPost("/{id}/cancel", Cancel).Needs(Permissions.Operate).WithName("CancelReboot")
            .WithSummary("Cancel a reboot that has not begun.");
    }

    internal static async Task<Results<Accepted<RebootView>, ValidationProblem, ProblemHttpResult>> Start(
        JsonBody<RebootRequest> body, Requester who, IGrainFactory grains, OperationLog log, AuditNote note, TimeProvider clock)
    {
        var (ask, now, person) = (body.Value, clock.GetUtcNow(), who.Name);
        if (ask.Problems() is { Count: > 0 } errors)
        {
            return Problems.Invalid(errors);
        }

        var (found, problem) = await grains.Resolve(ask.AgentId!.Trim(), who);
        if (found is null)
        {
            return problem!;
        }

        if (found.Guest is { } guest && GuestMachine.Template(guest) is { } template)
        {
            return TypedResults.Problem(template.ToProblem());
        }

        var target = await grains.Inside(found);
        if (who.Refused(target.Cluster) is { } refused)
        {
            return refused;
        }

        var restarted = OperationTarget.Of(target);
        if (restarted.IsRefused)
        {
            return TypedResults.Problem(restarted.Refusal.ToProblem());
        }

        var id = PatchStart.NewId(now);
        var entry = restarted.Value.Reboot(id, ask.Reason, ask.TimeoutSeconds ?? OperationTarget.UsualRebootSeconds, ask.WaitSeconds ?? PatchOrder.UsualWaitSeconds, person, now);
        if (ask.Force && entry.Job is RebootHost && who.Refused(target.Cluster, Permissions.Force) is { } mayNot)
        {
            return mayNot;
        }

        // Most guests have no conditions, so "force" without the permission is no mistake there. It only counts for nothing.
        var force = ask.Force && who.Refused(target.Cluster, Permissions.Force) is null;
        try
        {
            var (started, gates) =
                await log.Start(entry.Operation, () => grains.StartReboot(entry, target, force, clock, who.ClusterScope));
            if (started.IsRefused)
            {
                return TypedResults.Problem(started.Refusal.ToProblem(gates));
            }

            note.Detail = started.Value.Forced ? $"forced operation {id}" : null;
            return TypedResults.Accepted($"/api/reboots/{id}", RebootView.Of(started.Value));
        }
        catch (Exception failure) when (Problems.IsUnavailable(failure))
        {
            return TypedResults.Problem(Problems.UnknownOutcome(id, "/api/reboots"));
        }
    }

    /// <param name="query">What is asked for.</param>
    /// <param name="http">Gets the headers.</param>
    /// <param name="who">Who asks.</param>
    /// <param name="grains">The control plane.</param>
    internal static async Task<IResult> List([AsParameters] OperationListRequest query, HttpContext http, Requester who, IGrainFactory grains)
    {
        var (page, errors) = await query.Answer(OperationKind.Reboot, http, who, grains);
        return page is null ? Problems.Invalid(errors) : TypedResults.Ok(page.Operations.Select(RebootView.Of));
    }

    /// <param name="id">The restart's id.</param>
    /// <param name="who">Who asks.</param>
    /// <param name="grains">The control plane.</param>
    internal static async Task<Results<Ok<RebootView>, ProblemHttpResult>> Get(string id, Requester who, IGrainFactory grains)
    {
        var (operation, problem) = await grains.FindOperation(id, OperationKind.Reboot, who);
        return operation is null ? problem! : TypedResults.Ok(RebootView.Of(operation));
    }

    /// <param name="id">The restart's id.</param>
    /// <param name="who">Who wants it.</param>
    /// <param name="grains">The control plane.</param>
    /// <param name="notice">Says when it was cancelled before.</param>
    internal static async Task<Results<Accepted<RebootView>, ProblemHttpResult>> Cancel(
        string id, Requester who, IGrainFactory grains, AnswerNotice notice)
    {
        var (operation, problem) = await grains.FindOperation(id, OperationKind.Reboot, who);
        if (operation is null)
        {
            return problem!;
        }

        var cancelled = await grains.Cancel(operation);
        if (operation.CancelRequested && !cancelled.IsRefused)
        {
            notice.NothingChanged("It is being cancelled already.");
        }

        return cancelled.IsRefused ? TypedResults.Problem(cancelled.Refusal.ToProblem()) : TypedResults.Accepted($"/api/reboots/{operation.Id}", RebootView.Of(cancelled.Value));
    }
}
