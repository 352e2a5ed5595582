using System.ComponentModel;
using Microsoft.AspNetCore.Http.HttpResults;
using Microsoft.AspNetCore.Mvc;
using NannyOrleans.Api.Accounts;
using NannyOrleans.Api.Clusters;
using NannyOrleans.Api.Http;
using NannyOrleans.Api.Operations;
using NannyOrleans.Api.Patches;
using NannyOrleans.Contracts.HostUpgrades;
using NannyOrleans.Domain;
using NannyOrleans.Domain.Access;
using NannyOrleans.Domain.Clusters;
using NannyOrleans.Domain.HostUpgrades;
using NannyOrleans.Domain.Operations;
using NannyOrleans.Domain.Targets;
using NannyOrleans.Grains.Fleet;
using NannyOrleans.Grains.Operations;

namespace NannyOrleans.Api.HostUpgrades;

/// <summary>Proxmox's own check for the upgrade from Proxmox VE 8 to 9.</summary>
internal static class UpgradeCheckEndpoints
{
    private const int StartedAtOnce = 50;

    public static void MapUpgradeChecks(this IEndpointRouteBuilder routes)
    {
        routes.MapGet("/api/upgrade-checks", Get).Needs(Permissions.View).WithTags("Host upgrades").WithName("GetUpgradeChecks")
            .WithSummary("Get the last result of pve8to9 for all nodes, a cluster or one node. Failures come first.");
        routes.MapPost("/api/upgrade-checks", Start).Needs(Permissions.Operate).WithTags("Host upgrades").WithName("StartUpgradeChecks")
            .WithSummary("Run pve8to9 --full on all nodes, a cluster or one node. It installs nothing.");
    }

    /// <param name="cluster">Only this cluster, by its id or name.</param>
    /// <param name="agentId">Only this host, by its id or name.</param>
    /// <param name="who">Who asks.</param>
    /// <param name="grains">The control plane.</param>
    /// <param name="clock">The server's clock.</param>
    internal static async Task<Results<Ok<UpgradeReport>, ValidationProblem, ProblemHttpResult>> Get(
        string? cluster,
        [FromQuery(Name = "agent_id"), Description("Only this host, by its id or name.")] string? agentId,
        Requester who,
        IGrainFactory grains,
        TimeProvider clock)
    {
        var request = new UpgradeCheckRequest(cluster, agentId);
        if (request.Errors() is { Count: > 0 } errors)
        {
            return Problems.Invalid(errors);
        }

        var (chosen, problem) = await Choose(request, who, grains);
        if (chosen is null)
        {
            return problem!;
        }

        var clusters = chosen.Clusters.Select(view => view.Overview);
        return TypedResults.Ok(UpgradeReport.Of(chosen.Hosts, clusters, await NewestChecks(chosen, grains), clock.GetUtcNow()));
    }

    internal static async Task<Results<Accepted<List<StartedCheck>>, ValidationProblem, ProblemHttpResult>> Start(
        JsonBody<UpgradeCheckRequest> body, Requester who, IGrainFactory grains, OperationLog log, TimeProvider clock)
    {
        if (body.Value.Errors() is { Count: > 0 } errors)
        {
            return Problems.Invalid(errors);
        }

        var (chosen, problem) = await Choose(body.Value, who, grains);
        if (chosen is null)
        {
            return problem!;
        }

        var newest = await NewestChecks(chosen, grains);
        var started = new List<StartedCheck>();
        foreach (var hosts in chosen.Hosts.Chunk(StartedAtOnce))
        {
            started.AddRange(await Task.WhenAll(hosts.Select(async host =>
            {
                var check = await Queue(host, newest.GetValueOrDefault(host.Id), who, log, clock.GetUtcNow());
                return new StartedCheck(
                    host.Node.Agent?.Value, host.Node.Name.Value, host.ClusterName, check.Value?.Id.Value, check.Refusal);
            })));
        }

        return TypedResults.Accepted("/api/upgrade-checks", started);
    }

    private static async Task<(Chosen? Chosen, ProblemHttpResult? Problem)> Choose(
        UpgradeCheckRequest request, Requester who, IGrainFactory grains)
    {
        if (request.AgentId is not null)
        {
            var (host, unknown) = await grains.ResolveAgent(request.AgentId, who);
            if (host is not { IsHost: true })
            {
                return (null, unknown ?? TypedResults.Problem(Problems.NotFound("host", request.AgentId)));
            }

            return (new([await grains.ReadView(host.Cluster)], [host]), null);
        }

        if (request.Cluster is not null)
        {
            var (cluster, unknown) = await ClusterEndpoints.Find(request.Cluster, who, grains);
            return cluster is null ? (null, unknown) : (AllOf([cluster]), null);
        }

        return (AllOf((await grains.ReadTopology(who.Reach)).Clusters), null);
    }

    private static Chosen AllOf(IReadOnlyList<ClusterView> clusters) =>
        new(clusters, [.. clusters.SelectMany(cluster => cluster.Nodes.Select(node => new Target(cluster.Id, cluster.Name, node, null)))]);

    private static async Task<Dictionary<string, OperationRecord>> NewestChecks(Chosen chosen, IGrainFactory grains)
    {
        // A replaced agent has a last check too. An older silo answers with ordinary diagnoses.
        var query = new OperationQuery(OperationKind.Diagnosis, 0, (2 * chosen.Hosts.Count) + 100)
        {
            NewestUpgradeChecks = true,
            Clusters = chosen.Clusters.Select(cluster => cluster.Id.Value).ToArray(),
            Target = chosen.Hosts is [var only] ? only.Id : null,
        };
        var page = await grains.GetGrain<IOperationsGrain>(0).List(query);
        return page.Operations.Where(check => check.Work is WorkKind.UpgradeCheck)
            .DistinctBy(check => check.Target).ToDictionary(check => check.Target);
    }

    private static async Task<Outcome<OperationRecord>> Queue(
        Target host, OperationRecord? last, Requester who, OperationLog log, DateTimeOffset now)
    {
        var entry = UpgradeChecks.Prepare(PatchStart.NewId(now), host, who.Name, now);
        if (entry.IsRefused)
        {
            return entry.Refusal;
        }

        if (last is not null && UpgradeChecks.IsUnderWay(last, now))
        {
            return last;
        }

        return await log.Queue(entry.Value);
    }

    private sealed record Chosen(IReadOnlyList<ClusterView> Clusters, IReadOnlyList<Target> Hosts);
}
