using Microsoft.AspNetCore.Http.HttpResults;
using NannyOrleans.Api.Accounts;
using NannyOrleans.Api.Audit;
using NannyOrleans.Api.Clusters;
using NannyOrleans.Api.Http;
using NannyOrleans.Contracts.Leaving;
using NannyOrleans.Domain;
using NannyOrleans.Domain.Access;
using NannyOrleans.Domain.Agents;
using NannyOrleans.Grains.Fleet;
using NannyOrleans.Grains.Requests;

namespace NannyOrleans.Api.Leaving;

/// <summary>Hosts, guests and clusters that are gone, or that have a successor.</summary>
internal static class LeavingEndpoints
{
    private const int MostCompared = 100;

    public static void MapLeaving(this IEndpointRouteBuilder routes)
    {
        var api = routes.MapGroup("/api").Needs(Permissions.Administer).WithTags("Leaving");
        api.MapDelete("/agents/{id}", ForgetAgent).WithName("ForgetAgent")
            .WithSummary(
                "Forget a host, machine or deleted guest: ends its tasks, revokes its agent, drops tags and holds. History stays.");
        api.MapDelete("/clusters/{id}", ForgetCluster).WithName("ForgetCluster")
            .WithSummary("Forget a cluster with all its hosts and guests. Nothing changes on the nodes.");
        api.MapGet("/successions", Suggest).WithName("ListSuccessions")
            .WithSummary("List new hosts that seem to replace hosts that no longer report, among the 100 newest of each.");
        api.MapPost("/agents/{id}/replace", Replace).WithName("ReplaceAgent")
            .WithSummary(
                "Replace a host that no longer reports. The new host takes over its tags, notes and holds, also those of guests. "
                + "The old host is forgotten.");
    }

    /// <param name="id">Its id or any short form; of a node without an agent also cluster id, slash and node name.</param>
    /// <param name="who">Who asks.</param>
    /// <param name="grains">The control plane.</param>
    /// <param name="note">Gets the name, which the id no longer leads to.</param>
    internal static async Task<Results<NoContent, ProblemHttpResult>> ForgetAgent(
        string id, Requester who, IGrainFactory grains, AuditNote note)
    {
        var (target, problem) = await grains.Resolve(Uri.UnescapeDataString(id), who);
        if (target is null)
        {
            return problem!;
        }

        note.Detail = $"{target.Cluster}/{target.Guest?.Name ?? target.Node.Name.Value}";
        return Answer(target.Guest is { } guest
            ? await grains.Forget(target.Cluster, guest)
            : await grains.Forget(target.Cluster, target.Node.Name));
    }

    /// <param name="id">The cluster's id or name.</param>
    /// <param name="who">Who asks.</param>
    /// <param name="grains">The control plane.</param>
    /// <param name="note">Gets the name, which the id no longer leads to.</param>
    internal static async Task<Results<NoContent, ProblemHttpResult>> ForgetCluster(
        string id, Requester who, IGrainFactory grains, AuditNote note)
    {
        var (cluster, problem) = await ClusterEndpoints.Find(id, who, grains);
        note.Detail = $"{cluster?.Name} ({cluster?.Id})";
        return cluster is null ? problem! : Answer(await grains.Forget(cluster.Id, only: null));
    }

    internal static async Task<Ok<IEnumerable<Succession>>> Suggest(Requester who, IGrainFactory grains)
    {
        var silent = await grains.List(new("proxmox_role!='guest'&&status=='offline'", "-last_seen", MostCompared, false), who.Reach);
        var newest = silent.Total is 0
            ? silent
            : await grains.List(new("proxmox_role!='guest'&&status!='offline'", "-id", MostCompared, false), who.Reach);
        return TypedResults.Ok(Succession.Of(silent.Rows, newest.Rows));
    }

    /// <param name="id">The silent host's id or name.</param>
    /// <param name="body">Its successor.</param>
    /// <param name="who">Who asks.</param>
    /// <param name="grains">The control plane.</param>
    internal static async Task<Results<NoContent, ValidationProblem, ProblemHttpResult>> Replace(
        string id, JsonBody<ReplaceRequest> body, Requester who, IGrainFactory grains)
    {
        if (string.IsNullOrWhiteSpace(body.Value.Successor))
        {
            return Problems.Invalid(new Dictionary<string, string[]> { ["successor"] = ["It is missing: the new host's id or name."] });
        }

        var (predecessor, problem) = await grains.Resolve(Uri.UnescapeDataString(id), who);
        var (successor, other) = await grains.Resolve(body.Value.Successor.Trim(), who);
        if (predecessor is null || successor is null)
        {
            return problem ?? other!;
        }

        return await grains.Replace(predecessor, successor) is { } refusal
            ? TypedResults.Problem(refusal.ToProblem())
            : TypedResults.NoContent();
    }

    private static Results<NoContent, ProblemHttpResult> Answer(Refusal? refusal) =>
        refusal is null ? TypedResults.NoContent() : TypedResults.Problem(refusal.ToProblem());
}
