using Microsoft.AspNetCore.Http.HttpResults;
using NannyOrleans.Api.Accounts;
using NannyOrleans.Api.Http;
using NannyOrleans.Domain.Operations;
using NannyOrleans.Grains.Operations;
using NannyOrleans.Protocol.Ids;

namespace NannyOrleans.Api.Operations;

/// <summary>What all kinds of operations have in common.</summary>
internal static class OperationCalls
{
    /// <summary>The operation of an id and kind, null for any, or the 404 or 403 that says why there is none. A malformed id wakes no grain.</summary>
    internal static async Task<(OperationRecord? Operation, ProblemHttpResult? Problem)> FindOperation(this IGrainFactory grains, string id, OperationKind? kind, Requester who)
    {
        if (!JobId.TryParse(id, null, out var job) || await grains.GetGrain<IOperationGrain>(job.Value).Get() is not { } operation
            || (kind is not null && (operation.Kind != kind || operation.Work is WorkKind.UpgradeCheck))
            || !who.ClusterScope.Sees(operation.Cluster))
        {
            var what = kind switch
            {
                null => "task",
                OperationKind.Patch => "update task",
                OperationKind.Reboot => "restart",
                _ => $"{kind}".ToLowerInvariant(),
            };
            return (null, TypedResults.Problem(Problems.NotFound(what, id)));
        }

        return who.Refused(operation.Cluster) is { } refused ? (null, refused) : (operation, null);
    }
}
