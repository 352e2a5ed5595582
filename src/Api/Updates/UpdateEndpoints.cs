using System.Globalization;
using Microsoft.AspNetCore.Http.HttpResults;
using NannyOrleans.Api.Accounts;
using NannyOrleans.Domain.Access;
using NannyOrleans.Domain.Clusters;
using NannyOrleans.Domain.Updates;
using NannyOrleans.Grains.Updates;

namespace NannyOrleans.Api.Updates;

/// <summary>Updates that are not installed yet, as the last look at each machine found them.</summary>
internal static class UpdateEndpoints
{
    public static void MapUpdates(this IEndpointRouteBuilder routes)
    {
        var updates = routes.MapGroup("/api/updates").Needs(Permissions.View).WithTags("Updates");
        updates.MapGet("/", List).WithName("ListUpdates")
            .WithSummary(
                "List pending updates, machine by machine, security updates and the oldest first, 100 a page. The total is in "
                + "X-Total-Count. An empty list can also mean that nothing was checked: read update_status of the machines.")
            .Produces<IEnumerable<PendingUpdate>>().ProducesValidationProblem();
        updates.MapGet("/packages", Packages).WithName("ListUpdatePackages")
            .WithSummary("List packages with pending updates and how many machines lack each, security updates first, 100 a page. The total is in X-Total-Count.")
            .Produces<IEnumerable<PendingPackage>>().ProducesValidationProblem();
        routes.MapGroup("/api/applications").Needs(Permissions.View).WithTags("Updates").MapGet("/", Applications)
            .WithName("ListApplications")
            .WithSummary("List images and applications with their states, by machine and name, 100 a page. The total is in X-Total-Count.")
            .Produces<IEnumerable<ApplicationRow>>().ProducesValidationProblem();
    }

    /// <param name="request">What is asked for.</param>
    /// <param name="http">Gets the header.</param>
    /// <param name="who">Who asks.</param>
    /// <param name="grains">The control plane.</param>
    internal static async Task<IResult> Applications(
        [AsParameters] ApplicationListRequest request, HttpContext http, Requester who, IGrainFactory grains)
    {
        var (page, problem) = await request.Read(http, who, grains);
        return page is null ? problem! : WithTotal(page, http);
    }

    /// <param name="request">What is asked for.</param>
    /// <param name="http">Gets the header.</param>
    /// <param name="who">Who asks.</param>
    /// <param name="grains">The control plane.</param>
    /// <param name="numbers">Adds the vulnerabilities.</param>
    internal static Task<IResult> List(
        [AsParameters] UpdateListRequest request, HttpContext http, Requester who, IGrainFactory grains, UpdateNumbers numbers) =>
        Answer(request, http, who, grains, async query => await numbers.AddTo(await grains.GetGrain<IUpdatesGrain>(0).List(query)));

    /// <param name="request">What is asked for.</param>
    /// <param name="http">Gets the header.</param>
    /// <param name="who">Who asks.</param>
    /// <param name="grains">The control plane.</param>
    /// <param name="numbers">Adds the vulnerabilities.</param>
    internal static Task<IResult> Packages(
        [AsParameters] UpdateListRequest request, HttpContext http, Requester who, IGrainFactory grains, UpdateNumbers numbers) =>
        Answer(request, http, who, grains, async query =>
            await numbers.AddTo(await grains.GetGrain<IUpdatesGrain>(0).Packages(query), query, who.ClusterScope));

    private static async Task<IResult> Answer<T>(
        UpdateListRequest request, HttpContext http, Requester who, IGrainFactory grains, Func<PendingQuery, Task<PendingPage<T>>> list)
    {
        var (query, problem) = await request.Read(http, who, grains);
        if (query is null)
        {
            return problem!;
        }

        return WithTotal(await list(query), http);
    }

    private static Ok<IReadOnlyList<T>> WithTotal<T>(PendingPage<T> page, HttpContext http)
    {
        http.Response.Headers["X-Total-Count"] = page.Total.ToString(CultureInfo.InvariantCulture);
        return TypedResults.Ok(page.Items);
    }
}
