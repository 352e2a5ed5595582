using Microsoft.AspNetCore.Http.HttpResults;
using NannyOrleans.Api.Accounts;
using NannyOrleans.Contracts.Operations;
using NannyOrleans.Domain.Access;
using NannyOrleans.Grains.Operations;

namespace NannyOrleans.Api.Operations;

/// <summary>Whatever a message or a campaign names by its id: patches, restarts, diagnoses, and what a campaign does beside them.</summary>
internal static class OperationEndpoints
{
    public static void MapOperations(this IEndpointRouteBuilder routes) => routes.MapGet("/api/operations/{id}", Get).Needs(Permissions.View).WithTags("Operations")
        .WithName("GetOperation").WithSummary("Get any task by its id, with the output of its commands. That includes steps of a rolling update, such as a migration.");

    /// <param name="id">The operation's id.</param>
    /// <param name="who">Who asks.</param>
    /// <param name="grains">The control plane.</param>
    internal static async Task<Results<Ok<OperationView>, ProblemHttpResult>> Get(string id, Requester who, IGrainFactory grains)
    {
        var (operation, problem) = await grains.FindOperation(id, kind: null, who);
        return operation is null ? problem! : TypedResults.Ok(OperationView.Of(operation, await grains.GetGrain<IOperationGrain>(operation.Id.Value).GetOutput()));
    }
}
