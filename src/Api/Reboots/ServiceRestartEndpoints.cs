using Microsoft.AspNetCore.Http.HttpResults;
using NannyOrleans.Api.Accounts;
using NannyOrleans.Api.Http;
using NannyOrleans.Api.Operations;
using NannyOrleans.Api.Patches;
using NannyOrleans.Contracts.Batches;
using NannyOrleans.Contracts.Patches;
using NannyOrleans.Contracts.Reboots;
using NannyOrleans.Domain.Access;
using NannyOrleans.Grains.Dependencies;
using NannyOrleans.Grains.Operations;

namespace NannyOrleans.Api.Reboots;

/// <summary>Restarts of the services that run old code. They are followed and cancelled below <c>/api/patches</c>.</summary>
internal static class ServiceRestartEndpoints
{
    public static void MapServiceRestarts(this IEndpointRouteBuilder routes) =>
        routes.MapPost("/api/service-restarts", Start).WithTags("Reboots").Needs(Permissions.Operate).WithName("RestartServices")
            .WithSummary(
                "Restart the services that use outdated libraries in a guest or machine; or in many, which answers a batch. Read and cancel its "
                + "task under /api/patches.")
            .AnswersOneOf(StatusCodes.Status202Accepted, typeof(PatchView), typeof(BatchView));

    internal static async Task<Results<Accepted<PatchView>, Accepted<BatchView>, ValidationProblem, ProblemHttpResult>> Start(
        JsonBody<ServiceRestartRequest> body, Requester who, IGrainFactory grains, PatchSettings settings, DependencyCache dependencies,
        OperationLog log, TimeProvider clock)
    {
        var request = body.Value.AsPatch(who.Name);
        var errors = request.Errors(settings.Sources, clock.GetUtcNow());
        if (errors.ContainsKey("agent_id"))
        {
            errors["agent_id"] = ["It is missing: the id or name of the guest or machine whose services are to be restarted."];
        }

        if (body.Value.Reason?.Length > RebootRequest.MaxReason)
        {
            errors["reason"] = [$"It may have {RebootRequest.MaxReason} characters at most."];
        }

        if (errors.Count > 0)
        {
            return Problems.Invalid(errors);
        }

        return await PatchEndpoints.StartChecked(request, who, grains, settings, dependencies, log, clock);
    }
}
