using Microsoft.AspNetCore.Http.HttpResults;
using NannyOrleans.Api.Accounts;
using NannyOrleans.Api.Http;
using NannyOrleans.Api.Patches;
using NannyOrleans.Api.Settings;
using NannyOrleans.Contracts.Operations;
using NannyOrleans.Contracts.Upgrades;
using NannyOrleans.Domain;
using NannyOrleans.Domain.Access;
using NannyOrleans.Domain.Agents;
using NannyOrleans.Domain.Operations;
using NannyOrleans.Domain.Targets;
using NannyOrleans.Domain.Upgrades;
using NannyOrleans.Grains.Clusters;
using NannyOrleans.Grains.Fleet;
using NannyOrleans.Grains.Operations;

namespace NannyOrleans.Api.Upgrades;

/// <summary>Upgrades of agents to the server's version.</summary>
internal static class UpgradeEndpoints
{
    private const int Most = 1000;

    public static void MapUpgrades(this IEndpointRouteBuilder routes)
    {
        var agents = routes.MapGroup("/api/agents").Needs(Permissions.Administer).WithTags("Agents");
        agents.MapPost("/{id}/upgrade", One).WithName("UpgradeAgent")
            .WithSummary("Upgrade a host's agent to the server's version. The old one comes back unless the new one reports in a minute.");
        agents.MapPost("/upgrade", Many).WithName("UpgradeAgents")
            .WithSummary(
                "Upgrade the outdated agents that a filter selects, 1,000 at most: node by node in each cluster, until one fails.");
        routes.MapGet("/api/upgrades", List).Needs(Permissions.View).WithTags("Agents").WithName("ListAgentUpgrades")
            .WithSummary("List upgrades of agents, the newest 1,000.");
    }

    internal static async Task<Ok<IEnumerable<OperationView>>> List(Requester who, IGrainFactory grains)
    {
        var query = new OperationQuery(OperationKind.AgentUpgrade, 0, Most)
        {
            Clusters = who.ClusterScope.Clusters?.Select(id => id.Value).ToArray(),
        };
        var page = await grains.GetGrain<IOperationsGrain>(0).List(query);
        return TypedResults.Ok(page.Operations.Select(one => OperationView.Of(one, output: null)));
    }

    /// <param name="id">The host or machine, by its id or name.</param>
    /// <param name="who">Who asks.</param>
    /// <param name="grains">The control plane.</param>
    /// <param name="clock">The time.</param>
    internal static async Task<Results<Accepted<OperationView>, ProblemHttpResult>> One(
        string id, Requester who, IGrainFactory grains, TimeProvider clock)
    {
        var (target, problem) = await grains.ResolveAgent(id, who);
        if (target is null)
        {
            return problem!;
        }

        var started = await Start(target, who, grains, clock.GetUtcNow());
        return started.IsRefused
            ? TypedResults.Problem(started.Refusal.ToProblem())
            : TypedResults.Accepted($"/api/operations/{started.Value.Id}", OperationView.Of(started.Value, output: null));
    }

    internal static async Task<Results<Accepted<List<StartedUpgrade>>, ValidationProblem>> Many(
        JsonBody<UpgradeRequest> body, Requester who, IGrainFactory grains, TimeProvider clock, AnswerNotice notice)
    {
        var filter = body.Value.Filter;
        if ((string.IsNullOrWhiteSpace(filter) ? "It is missing: id!=null selects all." : AgentFilter.Parse(filter).Problem) is { } wrong)
        {
            return Invalid(wrong);
        }

        var selected = (await grains.List(new(filter, Sort: null, Take: 0, Deleted: false) { WithIds = true }, who.Reach)).Ids.ToHashSet();
        var fleet = await grains.ReadTopology(who.Reach);
        var outdated = fleet.Clusters.SelectMany(cluster => cluster.Nodes.Select(node => new Target(cluster.Id, cluster.Name, node, null)))
            .Concat(fleet.Standalone.Select(machine => new Target(machine.Id, machine.Node.Name.Value, machine.Node, null, machine)))
            .Where(host => selected.Contains(host.Id) && AgentUpgrades.IsOlder(host.Node.AgentVersion, ServerViews.PackageVersion))
            .ToArray();
        if (outdated.Length > Most)
        {
            return Invalid($"It selects {outdated.Length} outdated agents; the limit is {Most}. Select fewer clusters.");
        }

        if (outdated is [])
        {
            notice.NothingChanged(selected.Count is 0 ? "The filter matches nothing." : "The filter selects no outdated agent.");
        }

        var all = new List<StartedUpgrade>();
        foreach (var host in outdated)
        {
            var started = await Start(host, who, grains, clock.GetUtcNow());
            all.Add(new(host.Id, host.Node.Name.Value, started.Value?.Id.Value, started.Refusal));
        }

        return TypedResults.Accepted((string?)null, all);

        static ValidationProblem Invalid(string why) => Problems.Invalid(new Dictionary<string, string[]> { ["filter"] = [why] });
    }

    private static async Task<Outcome<OperationRecord>> Start(Target target, Requester who, IGrainFactory grains, DateTimeOffset now)
    {
        var upgrade = AgentUpgrades.Prepare(PatchStart.NewId(now), target, ServerViews.PackageVersion, who.Name, now);
        var cluster = target.Machine?.Vm?.Cluster ?? target.Cluster; // whose campaign could shut the machine down
        return upgrade.IsRefused ? upgrade.Refusal : await grains.GetGrain<IAgentUpgradesGrain>(cluster.Value).Add(upgrade.Value);
    }
}
