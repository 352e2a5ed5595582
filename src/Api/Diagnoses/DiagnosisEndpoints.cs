using Microsoft.AspNetCore.Http.HttpResults;
using NannyOrleans.Api.Accounts;
using NannyOrleans.Api.Http;
using NannyOrleans.Api.Operations;
using NannyOrleans.Api.Patches;
using NannyOrleans.Api.Protections;
using NannyOrleans.Contracts.Diagnoses;
using NannyOrleans.Domain.Access;
using NannyOrleans.Domain.Clusters;
using NannyOrleans.Domain.Operations;
using NannyOrleans.Domain.Targets;
using NannyOrleans.Grains.Operations;
using NannyOrleans.Protocol.Jobs;

namespace NannyOrleans.Api.Diagnoses;

/// <summary>Why a host, guest or machine can't be patched.</summary>
internal static class DiagnosisEndpoints
{
    public static void MapDiagnoses(this IEndpointRouteBuilder routes)
    {
        routes.MapPost("/api/agents/{id}/diagnose", Start).Needs(Permissions.Operate).WithTags("Diagnoses").WithName("DiagnoseAgent")
            .WithSummary("Diagnose why a host or guest can't be updated. Changes nothing. The result is at the Location.");
        routes.MapGet("/api/diagnoses/{id}", Get).Needs(Permissions.View).WithTags("Diagnoses").WithName("GetDiagnosis")
            .WithSummary("Get one diagnosis, with its checks once it has ended.");
    }

    /// <param name="id">Its id, or any short form that means one thing alone.</param>
    /// <param name="changelog">A package: instead of the usual checks, one named changelog with the newest entries of its update.</param>
    /// <param name="who">Who asks.</param>
    /// <param name="grains">The control plane.</param>
    /// <param name="log">Queues it.</param>
    /// <param name="clock">The server's clock.</param>
    internal static async Task<Results<Accepted<DiagnosisView>, ValidationProblem, ProblemHttpResult>> Start(
        string id, string? changelog, Requester who, IGrainFactory grains, OperationLog log, TimeProvider clock)
    {
        if (changelog is not null && !PackagePattern.IsName(changelog))
        {
            return Problems.Invalid(new Dictionary<string, string[]> { ["changelog"] = ["It must be the name of one package."] });
        }

        var (found, problem) = await grains.ResolveAgent(id, who);
        if (found is null)
        {
            return problem!;
        }

        // The agent inside a VM sees more; but when that is what is wrong, the host still does.
        var inside = await grains.Inside(found);
        var target = OperationTarget.Of(inside.Node.Status is NodeStatus.Online or NodeStatus.Maintenance && who.Refused(inside.Cluster) is null ? inside : found);
        if (target.IsRefused)
        {
            return TypedResults.Problem(target.Refusal.ToProblem());
        }

        var now = clock.GetUtcNow();
        var entry = target.Value.Diagnose(PatchStart.NewId(now), who.Name, now);
        if (changelog is null && await grains.ProtectionCheck(found, who.ClusterScope) is { } protection)
        {
            entry = entry with { Operation = entry.Operation with { Diagnosis = new([protection]) } };
        }

        var queued = await log.Queue(entry with { Job = (Diagnose)entry.Job with { Changelog = changelog } });
        return queued.IsRefused
            ? TypedResults.Problem(queued.Refusal.ToProblem())
            : TypedResults.Accepted($"/api/diagnoses/{queued.Value.Id}", DiagnosisView.Of(queued.Value));
    }

    /// <param name="id">The diagnosis's id.</param>
    /// <param name="who">Who asks.</param>
    /// <param name="grains">The control plane.</param>
    internal static async Task<Results<Ok<DiagnosisView>, ProblemHttpResult>> Get(string id, Requester who, IGrainFactory grains)
    {
        var (operation, problem) = await grains.FindOperation(id, OperationKind.Diagnosis, who);
        return operation is null ? problem! : TypedResults.Ok(DiagnosisView.Of(operation));
    }
}
