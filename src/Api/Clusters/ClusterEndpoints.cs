using System.Globalization;
using Microsoft.AspNetCore.Http.HttpResults;
using NannyOrleans.Api.Accounts;
using NannyOrleans.Api.Http;
using NannyOrleans.Contracts.Clusters;
using NannyOrleans.Domain.Access;
using NannyOrleans.Domain.Clusters;
using NannyOrleans.Domain.Verdicts;
using NannyOrleans.Grains.Compliance;
using NannyOrleans.Grains.Fleet;
using NannyOrleans.Protocol.Ids;

namespace NannyOrleans.Api.Clusters;

/// <summary>Proxmox VE clusters.</summary>
internal static class ClusterEndpoints
{
    /// <summary>The days of the history of verdicts, today among them.</summary>
    public const int HistoryDays = 30;

    public static void MapClusters(this IEndpointRouteBuilder routes)
    {
        var clusters = routes.MapGroup("/api/clusters").Needs(Permissions.View).WithTags("Clusters");
        clusters.MapGet("/", List).WithName("ListClusters")
            .WithSummary("List clusters: quorum, votes, HA, Ceph, storages, and what nodes and guests have and use. All of them, or a page; the total is in X-Total-Count.")
            .Produces<IEnumerable<ClusterOverview>>().ProducesValidationProblem();
        routes.MapGet("/api/summary", Summary).Needs(Permissions.View).WithTags("Clusters").WithName("GetSummary")
            .WithSummary("Get all clusters and machines in a few numbers: quorum, pending updates, restarts needed.");
        routes.MapGet("/api/summary/history", History).Needs(Permissions.View).WithTags("Clusters").WithName("GetSummaryHistory")
            .WithSummary("Get the machines by status on each of the 29 days before today. A day that was not recorded is missing.");
        clusters.MapGet("/{id}", Get).WithName("GetCluster").WithSummary("Get one cluster, by its id or name.")
            .ProducesProblem(StatusCodes.Status404NotFound).ProducesProblem(StatusCodes.Status409Conflict);
        clusters.MapGet("/{id}/nodes", Nodes).WithName("ListNodes").WithSummary("List a cluster's hosts, without their guests.")
            .ProducesProblem(StatusCodes.Status404NotFound).ProducesProblem(StatusCodes.Status409Conflict);
        clusters.MapGet("/{id}/guests", Guests).WithName("ListGuests")
            .WithSummary("List a cluster's guests, including those deleted in the last 30 days.")
            .ProducesProblem(StatusCodes.Status404NotFound).ProducesProblem(StatusCodes.Status409Conflict);
    }

    /// <param name="request">Which of them.</param>
    /// <param name="http">Gets the header.</param>
    /// <param name="who">Who asks.</param>
    /// <param name="grains">The control plane.</param>
    internal static async Task<IResult> List(
        [AsParameters] ClusterListRequest request, HttpContext http, Requester who, IGrainFactory grains)
    {
        if (request.Errors() is { Count: > 0 } errors)
        {
            return Problems.Invalid(errors);
        }

        var (total, page) = request.Of(await grains.ReadClusters(who.ClusterScope));
        http.Response.Headers["X-Total-Count"] = total.ToString(CultureInfo.InvariantCulture);
        return TypedResults.Ok(await grains.ReadOverviews(page.Select(cluster => cluster.Id)));
    }

    /// <param name="who">Who asks.</param>
    /// <param name="grains">The control plane.</param>
    internal static async Task<Ok<FleetSummary>> Summary(Requester who, IGrainFactory grains) =>
        TypedResults.Ok(await grains.ReadSummary(who.ClusterScope));

    /// <param name="who">Who asks.</param>
    /// <param name="grains">The control plane.</param>
    /// <param name="clock">The server's clock.</param>
    internal static async Task<Ok<IReadOnlyList<VerdictDay>>> History(Requester who, IGrainFactory grains, TimeProvider clock)
    {
        var today = DateOnly.FromDateTime(clock.GetUtcNow().UtcDateTime);
        var days = await grains.GetGrain<IComplianceGrain>(0).Verdicts(today.AddDays(1 - HistoryDays), today, who.ClusterScope.Ids());
        return TypedResults.Ok(days);
    }

    /// <param name="id">The cluster: its id, or its name where only one has it.</param>
    /// <param name="who">Who asks.</param>
    /// <param name="grains">The control plane.</param>
    internal static async Task<Results<Ok<ClusterOverview>, ProblemHttpResult>> Get(string id, Requester who, IGrainFactory grains)
    {
        var (cluster, problem) = await Find(id, who, grains);
        return cluster is null ? problem! : TypedResults.Ok(cluster.Overview);
    }

    /// <param name="id">The cluster: its id, or its name where only one has it.</param>
    /// <param name="who">Who asks.</param>
    /// <param name="grains">The control plane.</param>
    internal static async Task<Results<Ok<IEnumerable<NodeView>>, ProblemHttpResult>> Nodes(string id, Requester who, IGrainFactory grains)
    {
        var (cluster, problem) = await Find(id, who, grains);
        return cluster is null ? problem! : TypedResults.Ok(cluster.Nodes.Select(node => node with { Guests = null }));
    }

    /// <param name="id">The cluster: its id, or its name where only one has it.</param>
    /// <param name="who">Who asks.</param>
    /// <param name="grains">The control plane.</param>
    internal static async Task<Results<Ok<IEnumerable<PlacedGuestView>>, ProblemHttpResult>> Guests(string id, Requester who, IGrainFactory grains)
    {
        var (cluster, problem) = await Find(id, who, grains);
        return cluster is null ? problem! : TypedResults.Ok(cluster.Nodes.SelectMany(node => (node.Guests ?? []).Select(guest => new PlacedGuestView(node.Name, guest))));
    }

    /// <summary>The cluster that an id or a name means, or the 404 or 409 that says why there is not exactly one, or the 403 of what is seen and may not be touched.</summary>
    internal static async Task<(ClusterView? Cluster, ProblemHttpResult? Problem)> Find(string id, Requester who, IGrainFactory grains)
    {
        if (!ClusterId.TryParse(id, null, out var cluster))
        {
            var named = (await grains.ReadClusters(who.ClusterScope)).Where(one => one.Name == id).ToArray();
            if (named.Length > 1)
            {
                return (null, TypedResults.Problem(Problems.Ambiguous(id, named)));
            }

            if (named is not [var only])
            {
                return (null, TypedResults.Problem(Problems.NotFound("cluster", id)));
            }

            cluster = only.Id;
        }

        return cluster.IsMachine || await grains.ReadCluster(cluster, who.ClusterScope) is not { } view ? (null, TypedResults.Problem(Problems.NotFound("cluster", id)))
            : who.Refused(cluster) is { } refused ? (null, refused)
            : (view, null);
    }
}
