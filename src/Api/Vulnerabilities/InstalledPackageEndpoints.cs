using System.ComponentModel;
using Microsoft.AspNetCore.Mvc;
using NannyOrleans.Api.Accounts;
using NannyOrleans.Api.Http;
using NannyOrleans.Domain.Access;
using NannyOrleans.Domain.Targets;
using NannyOrleans.Domain.Vulnerabilities;
using NannyOrleans.Grains.Clusters;
using NannyOrleans.Grains.Fleet;
using NannyOrleans.Grains.Operations;
using NannyOrleans.Protocol.Ids;

namespace NannyOrleans.Api.Vulnerabilities;

/// <summary>The search in the installed packages of all machines.</summary>
internal static class InstalledPackageEndpoints
{
    private const int ClustersAtOnce = 64;

    private static readonly string[] Names = ["name", "below", "agent_id"];

    public static void MapInstalledPackages(this IEndpointRouteBuilder routes) =>
        routes.MapGroup("/api/installed-packages").Needs(Permissions.View).WithTags("Updates").MapGet("/", Find)
            .WithName("FindInstalledPackages")
            .WithSummary("Find the machines that have a package, or list the packages of one. Machines that are not known are named.")
            .Produces<PackageAnswers>().ProducesValidationProblem();

    /// <param name="request">What is asked for.</param>
    /// <param name="http">Has the names of the parameters.</param>
    /// <param name="who">Who asks.</param>
    /// <param name="grains">The control plane.</param>
    internal static async Task<IResult> Find(
        [AsParameters] InstalledPackageRequest request, HttpContext http, Requester who, IGrainFactory grains)
    {
        var errors = QueryFields.Odd(http.Request.Query.Keys, Names);
        var hasMachine = !string.IsNullOrWhiteSpace(request.AgentId);
        var query = PackageQuestions.Read(request.Name, request.Below, hasMachine, errors);
        if (errors.Count > 0)
        {
            return Problems.Invalid(errors);
        }

        if (!hasMachine)
        {
            var part = await grains.SeenClusters(who.ClusterScope);
            var hidden = new PackageAnswers([], await HiddenVms.Of(part, who.ClusterScope, grains));
            return TypedResults.Ok(PackageQuestions.Merge([await Search(grains, query, part), hidden]));
        }

        // A misspelled name would look like a machine without the package.
        var (target, problem) = await grains.Resolve(request.AgentId!.Trim(), who);
        if (target is null)
        {
            return problem!;
        }

        var machine = await grains.Inside(target);
        if (WhyNoList(machine, who) is { } reason)
        {
            var name = new MachineName(target.Id, target.Guest?.Name ?? target.Node.Name.Value, target.Cluster, target.IsHost);
            return TypedResults.Ok(new PackageAnswers([], [new(name, reason)]));
        }

        return TypedResults.Ok(await Search(grains, query with { AgentIds = new[] { machine.Id } }, [machine.Cluster]));
    }

    // A cluster's answer leaves these out, which would read as "it does not have the package".
    private static string? WhyNoList(Target machine, Requester who) => machine switch
    {
        { Guest.DeletedAt: not null } => "It was deleted.",
        { Guest.Template: true } => "It is a template, and templates are not checked. Check a guest that was made from it.",
        { Guest.ReplacedBy: { } copy } => $"It was restored as guest {copy}. Ask for that one.",
        { Guest.Agent: not null } => "The agent inside it is not known now. Try again in a moment.",
        _ when !who.ClusterScope.Sees(machine.Cluster) => HiddenVms.Reason,
        _ => null,
    };

    // Some clusters at a time: a wide search must not hold the answers of all of them at once.
    private static async Task<PackageAnswers> Search(IGrainFactory grains, PackageQuery query, ClusterId[] part)
    {
        var merged = new PackageAnswers([], []);
        foreach (var some in part.Chunk(ClustersAtOnce))
        {
            ClusterId[] clusters = [.. some.Where(id => !id.IsMachine)];
            var inside = clusters is [] ? [] : await grains.Links().Inside(clusters);
            var links = clusters.Zip(inside).ToDictionary(cluster => cluster.First, cluster => cluster.Second.Links);
            var answers = await Task.WhenAll(
                some.Select(id => grains.GetGrain<IClusterGrain>(id.Value).FindPackages(query, links.GetValueOrDefault(id) ?? [])));
            merged = PackageQuestions.Merge([merged, .. answers]);
        }

        return merged;
    }
}

/// <summary>What <c>GET /api/installed-packages</c> looks for.</summary>
internal sealed record InstalledPackageRequest
{
    [Description("A package or source package; * stands for any text. It may have the version: openssl<3.5.4.")]
    [FromQuery(Name = "name")]
    public string? Name { get; init; }

    [Description("Only versions lower than this one. If it has no epoch, epochs are not compared.")]
    [FromQuery(Name = "below")]
    public string? Below { get; init; }

    [Description("The machine, by its id or a short form that matches only one. Without a name: all its packages.")]
    [FromQuery(Name = "agent_id")]
    public string? AgentId { get; init; }
}
