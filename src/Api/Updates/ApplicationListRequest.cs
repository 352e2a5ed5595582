using System.ComponentModel;
using System.Text.Json;
using Microsoft.AspNetCore.Mvc;
using NannyOrleans.Api.Accounts;
using NannyOrleans.Api.Http;
using NannyOrleans.Domain;
using NannyOrleans.Domain.Clusters;
using NannyOrleans.Domain.Guests;
using NannyOrleans.Domain.Updates;
using NannyOrleans.Domain.UpdateSourceKinds;
using NannyOrleans.Grains.Fleet;

namespace NannyOrleans.Api.Updates;

/// <summary>Which items <c>GET /api/applications</c> lists. All of it is text, so that what is wrong is named.</summary>
internal sealed record ApplicationListRequest
{
    private static readonly string[] Names = ["agent_id", "filter", "name", "source", "state", "cluster", "page", "per_page"];

    private static readonly Dictionary<string, ApplicationState> States =
        Enum.GetValues<ApplicationState>().ToDictionary(state => JsonNamingPolicy.KebabCaseLower.ConvertName(state.ToString()));

    [Description("The machine, by its id or a short form that matches only one.")]
    [FromQuery(Name = "agent_id")]
    public string? AgentId { get; init; }

    [Description("The machines that this selects, in the filter language of /api/agents.")]
    [FromQuery(Name = "filter")]
    public string? Filter { get; init; }

    [Description("The image or application, by its whole name, such as compose:shop/web.")]
    [FromQuery(Name = "name")]
    public string? Name { get; init; }

    [Description("The source: compose, podman or application. Without it: all.")]
    [FromQuery(Name = "source")]
    public string? Source { get; init; }

    [Description("The state, such as newer, or several with commas between them. Without it: all.")]
    [FromQuery(Name = "state")]
    public string? State { get; init; }

    [Description("The cluster, by its id or name.")]
    [FromQuery(Name = "cluster")]
    public string? Cluster { get; init; }

    [Description("Which page, from 1.")]
    [FromQuery(Name = "page")]
    public string? Page { get; init; }

    [Description("Rows per page, 1 to 1000. Default: 100.")]
    [FromQuery(Name = "per_page")]
    public string? PerPage { get; init; }

    /// <summary>The page that this asks for, or the answer that says why there is none.</summary>
    public async Task<(PendingPage<ApplicationRow>? Page, IResult? Problem)> Read(HttpContext http, Requester who, IGrainFactory grains)
    {
        var errors = QueryFields.Odd(http.Request.Query.Keys, Names);
        var states = (State ?? string.Empty).ToLowerInvariant()
            .Split(',', StringSplitOptions.RemoveEmptyEntries | StringSplitOptions.TrimEntries);
        if (!states.All(States.ContainsKey))
        {
            errors["state"] = [$"It must be one or more of these, with commas between them: {string.Join(", ", States.Keys)}."];
        }

        if (Source?.Trim() is SourceName.Packages)
        {
            var others = UpdateSourceList.Names(kind => kind.Facet is UpdateSourceFacet.Applications, "or");
            errors["source"] = [$"Packages are listed by /api/updates. Use {others}."];
        }

        var common = new UpdateListRequest
        {
            AgentId = AgentId,
            Filter = Filter,
            Package = Name,
            Source = Source,
            Cluster = Cluster,
            Page = Page,
            PerPage = PerPage,
        };
        var (asked, problem) = await common.Read(errors, http, who, grains);
        if (asked is null)
        {
            return (null, problem);
        }

        var clusters = (await grains.SeenClusters(who.ClusterScope)).Where(id => asked.Cluster is null || id.Value == asked.Cluster);
        var machines = asked.AgentIds;
        if (asked.AgentId is { } id)
        {
            // The items of a VM with an agent inside are those of that agent's machine.
            var found = await grains.Find(id, who.ClusterScope);
            if (found is [{ Guest.Agent: { } inside }])
            {
                found = await grains.Find(inside.Value, who.ClusterScope);
            }

            machines = [.. found.Select(target => target.Id).Where(machine => asked.AgentIds?.Contains(machine) is not false)];
            clusters = clusters.Intersect(found.Select(target => target.Cluster));
        }

        var query = new ApplicationQuery(asked.Skip, asked.Take)
        {
            AgentIds = machines,
            Source = asked.Source,
            Name = asked.Package,
            States = states is [] ? null : [.. states.Select(state => States[state])],
        };
        return (await grains.ListApplications(query, [.. clusters]), null);
    }
}
