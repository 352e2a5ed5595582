using System.ComponentModel;
using System.Globalization;
using Microsoft.AspNetCore.Http.HttpResults;
using NannyOrleans.Api.Accounts;
using NannyOrleans.Api.Http;
using NannyOrleans.Domain.Access;
using NannyOrleans.Domain.Alerts;
using NannyOrleans.Grains.Alerts;
using NannyOrleans.Protocol.Ids;

namespace NannyOrleans.Api.Alerts;

/// <summary>The list of alerts.</summary>
internal static class AlertEndpoints
{
    public static void MapAlerts(this IEndpointRouteBuilder routes)
    {
        var alerts = routes.MapGroup("/api/alerts").WithTags("Alerts");
        alerts.MapGet("/", List).Needs(Permissions.View).WithName("ListAlerts")
            .WithSummary("List open alerts, the worst first, or ended ones, 100 a page. The total is in X-Total-Count.");
        alerts.MapGet("/search", Search).Needs(Permissions.View).WithName("GetAlertSearch")
            .WithSummary(
                "Get the result of the last search for alerts. If it had a problem, or none has succeeded, the list may be incomplete.");
        alerts.MapPost("/{id}/seen", See).Needs(Permissions.Operate).WithName("SeeAlert")
            .WithSummary("Mark an alert as seen, so that others know who takes care of it.");
        alerts.MapAlertSettings();
    }

    internal static async Task<Results<Ok<IReadOnlyList<Alert>>, ValidationProblem>> List(
        [Description("open (default), ended or all.")] string? state,
        [Description("The page, from 1.")] string? page,
        [Description("Alerts on a page, up to 1000."), Microsoft.AspNetCore.Mvc.FromQuery(Name = "per_page")] string? size,
        HttpContext http, Requester who, IGrainFactory grains)
    {
        var errors = QueryFields.Odd(http.Request.Query.Keys, ["state", "page", "per_page"]);
        var number = errors.Number("page", page, 1, 1_000_000) ?? 1;
        var take = errors.Number("per_page", size, 1, 1000) ?? 100;
        if (state is not (null or "open" or "ended" or "all"))
        {
            errors["state"] = ["It must be open, ended or all."];
        }

        if (errors.Count > 0)
        {
            return Problems.Invalid(errors);
        }

        bool? isOpen = state switch
        {
            "all" => null,
            "ended" => false,
            _ => true,
        };
        var query = new AlertQuery(who.ClusterScope.Ids(), (number - 1) * take, take) { IsOpen = isOpen };
        var found = await grains.GetGrain<IAlertsGrain>(0).List(query);
        http.Response.Headers["X-Total-Count"] = found.Total.ToString(CultureInfo.InvariantCulture);
        return TypedResults.Ok(found.Items);
    }

    internal static async Task<Ok<AlertSearchStatus>> Search(IGrainFactory grains) =>
        TypedResults.Ok(await grains.GetGrain<IWatchGrain>(0).Status());

    internal static async Task<Results<NoContent, ProblemHttpResult>> See(
        [Description("The alert's id.")] string id, Requester who, IGrainFactory grains, AnswerNotice notice)
    {
        var alerts = grains.GetGrain<IAlertsGrain>(0);
        if (!Ulid.TryParse(id, out _))
        {
            return TypedResults.Problem(Problems.NotFound("alert", id));
        }

        var found = await alerts.List(new(who.ClusterScope.Ids(), 0, 1) { Id = id });
        if (found.Items is not [var alert])
        {
            return TypedResults.Problem(Problems.NotFound("alert", id));
        }

        var clusters = new List<ClusterId>();
        if (alert.Cluster is { } cluster)
        {
            clusters.Add(cluster);
        }

        if (who.Refused(clusters) is { } refused)
        {
            return refused;
        }

        if (alert.SeenBy is { } first)
        {
            notice.NothingChanged($"{first} has marked it as seen already.");
        }

        await alerts.See(id, who.Name);
        return TypedResults.NoContent();
    }
}
