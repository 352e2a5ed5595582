using System.ComponentModel;
using Microsoft.AspNetCore.Http.HttpResults;
using NannyOrleans.Api.Accounts;
using NannyOrleans.Contracts.Protections;
using NannyOrleans.Domain.Access;
using NannyOrleans.Domain.Operations;
using NannyOrleans.Grains.Operations;
using NannyOrleans.Health.Checks;
using NannyOrleans.Protocol.Jobs;

namespace NannyOrleans.Api.Protections;

/// <summary>What the health checks of a machine cover.</summary>
internal static class HealthCheckEndpoints
{
    // A machine that keeps failing is checked again every half hour, and those checks report only what still fails.
    private const int TasksRead = 20;

    public static void MapHealthCoverage(this IEndpointRouteBuilder routes) =>
        routes.MapGet("/api/agents/{id}/health-checks", Get).Needs(Permissions.View).WithTags("Protection").WithName("GetHealthChecks")
            .WithSummary("Get what the health checks of a machine cover, and what they do not.");

    internal static async Task<Results<Ok<HealthChecksView>, ProblemHttpResult>> Get(
        [Description("The guest or machine, by its id or any short form of it.")] string id, Requester who, IGrainFactory grains)
    {
        var (target, problem) = await grains.Resolve(id, who);
        if (target is null)
        {
            return problem!;
        }

        var ofMachine = new OperationQuery(OperationKind.ProtectionStep, 0, TasksRead) { Target = (await grains.Inside(target)).Id };
        OperationQuery[] queries =
        [
            ofMachine,
            ofMachine with { Kind = OperationKind.Patch, Mode = PatchMode.Apply },
            ofMachine with { Kind = OperationKind.Reboot },
        ];
        var pages = await Task.WhenAll(queries.Select(grains.GetGrain<IOperationsGrain>(0).List));
        var withChecks = pages.SelectMany(page => page.Operations).Where(task => task.Evidence?.Before is [_, ..]);
        if (withChecks.MaxBy(task => task.CreatedAt) is not { } newest)
        {
            return TypedResults.Ok(new HealthChecksView(null, null, [], []));
        }

        var coverage = HealthCoverage.Describe(newest.Evidence!.Before!);
        var checkedAt = newest.StartedAt ?? newest.CreatedAt;
        return TypedResults.Ok(new HealthChecksView(checkedAt, newest.Id.Value, coverage.Checked, coverage.NotChecked));
    }
}
