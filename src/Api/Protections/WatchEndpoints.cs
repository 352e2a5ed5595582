using System.ComponentModel;
using Microsoft.AspNetCore.Http.HttpResults;
using NannyOrleans.Api.Accounts;
using NannyOrleans.Api.Http;
using NannyOrleans.Api.Patches;
using NannyOrleans.Contracts.Operations;
using NannyOrleans.Contracts.Protections;
using NannyOrleans.Domain;
using NannyOrleans.Domain.Access;
using NannyOrleans.Domain.Operations;
using NannyOrleans.Domain.Protections;
using NannyOrleans.Grains.Operations;
using NannyOrleans.Grains.Requests;

namespace NannyOrleans.Api.Protections;

/// <summary>A machine whose last update is not known to be good: what is known, a look now, and a person's acceptance.</summary>
internal static class WatchEndpoints
{
    private const string Named = "The guest or machine, by its id or any short form of it.";

    public static void MapWatches(this IEndpointRouteBuilder routes)
    {
        var agent = routes.MapGroup("/api/agents/{id}").WithTags("Protection");
        agent.MapGet("/aftercare", Get).Needs(Permissions.View).WithName("GetAftercare")
            .WithSummary("Get whether a machine has been unhealthy since an update, or still waits for its second health check.");
        agent.MapPost("/probe", Probe).Needs(Permissions.Operate).WithName("ProbeAgain")
            .WithSummary("Check a machine that is marked as unhealthy, without waiting for its next health check.");
        agent.MapPost("/accept", Accept).Needs(Permissions.Operate).WithName("AcceptState")
            .WithSummary("Accept the state of a machine that is marked as unhealthy, or has an open failure. "
                + "Schedules update it again, and its snapshot is removed when it expires.");
    }

    internal static async Task<Results<Ok<AftercareView>, ProblemHttpResult>> Get(
        [Description(Named)] string id, Requester who, IGrainFactory grains)
    {
        var (target, problem) = await grains.Resolve(id, who);
        if (target is null)
        {
            return problem!;
        }

        return TypedResults.Ok(AftercareView.Of(FollowUpProbes.LedgerOf(await grains.Inside(target))));
    }

    internal static async Task<Results<Accepted<OperationView>, ProblemHttpResult>> Probe(
        [Description(Named)] string id, Requester who, IGrainFactory grains, TimeProvider clock)
    {
        var (target, problem) = await grains.Resolve(id, who);
        if (target is null)
        {
            return problem!;
        }

        return Answer(await grains.LookAgain(await grains.Inside(target), who.Name, clock.GetUtcNow()));
    }

    internal static async Task<Results<Accepted<OperationView>, ProblemHttpResult>> Accept(
        [Description(Named)] string id, Requester who, IGrainFactory grains, TimeProvider clock)
    {
        var (target, problem) = await grains.Resolve(id, who);
        if (target is null)
        {
            return problem!;
        }

        var guest = target.Guest is null ? null : target;
        if (target.Machine?.Vm is not null)
        {
            (guest, problem) = await grains.ResolveGuest(id, who);
            if (guest is null)
            {
                return problem!;
            }
        }

        var now = clock.GetUtcNow();
        return Answer(await grains.Accept(PatchStart.NewId(now), await grains.Inside(target), guest, who.Name, now));
    }

    private static Results<Accepted<OperationView>, ProblemHttpResult> Answer(Outcome<OperationRecord> outcome)
    {
        if (outcome.IsRefused)
        {
            return outcome.Refusal.ToResult()!;
        }

        return TypedResults.Accepted($"/api/operations/{outcome.Value.Id}", OperationView.Of(outcome.Value, null));
    }
}
