using System.ComponentModel;
using Microsoft.AspNetCore.Http.HttpResults;
using NannyOrleans.Api.Accounts;
using NannyOrleans.Api.Protections;
using NannyOrleans.Contracts.Dependencies;
using NannyOrleans.Domain.Access;
using NannyOrleans.Domain.Dependencies;
using NannyOrleans.Grains.Clusters;
using NannyOrleans.Grains.Fleet;

namespace NannyOrleans.Api.Clusters;

/// <summary>The discovered dependencies between guests.</summary>
internal static class DependencyEndpoints
{
    public static void MapDependencies(this IEndpointRouteBuilder routes)
    {
        routes.MapGet("/api/clusters/{id}/dependencies", ListOfCluster).Needs(Permissions.View).WithTags("Clusters")
            .WithName("ListDependencies").WithSummary("List which guests of a cluster use each other, and for what.");
        routes.MapGet("/api/agents/{id}/dependencies", GetOfGuest).Needs(Permissions.View).WithTags("Protection")
            .WithName("GetDependencies").WithSummary("Get the guests that a guest uses, and those that use it.");
    }

    internal static async Task<Results<Ok<DependencyView[]>, ProblemHttpResult>> ListOfCluster(
        [Description("The cluster: its id, or its name where only one has it.")] string id, Requester who, IGrainFactory grains)
    {
        var (cluster, problem) = await ClusterEndpoints.Find(id, who, grains);
        if (cluster is null)
        {
            return problem!;
        }

        var graph = DependencyGraph.Discover(cluster, ServerMachine.Macs);
        return TypedResults.Ok(DependencyView.Describe(graph.Dependencies, graph));
    }

    internal static async Task<Results<Ok<GuestDependenciesView>, ProblemHttpResult>> GetOfGuest(
        [Description("The guest, by its id or any short form of it.")] string id, Requester who, IGrainFactory grains)
    {
        var (target, problem) = await grains.ResolveGuest(id, who);
        if (target is not { Guest: { } guest })
        {
            return problem!;
        }

        var graph = DependencyGraph.Discover(await grains.ReadView(target.Cluster), ServerMachine.Macs);
        return TypedResults.Ok(new GuestDependenciesView(
            guest.Seen.StartupOrder,
            DependencyView.Describe(graph.ListProviders(guest.Vmid), graph),
            DependencyView.Describe(graph.ListDependents(guest.Vmid), graph)));
    }
}
