using System.ComponentModel;
using Microsoft.AspNetCore.Mvc;
using NannyOrleans.Api.Accounts;
using NannyOrleans.Api.Http;
using NannyOrleans.Domain.Agents;
using NannyOrleans.Domain.Sources;
using NannyOrleans.Domain.Updates;
using NannyOrleans.Grains.Fleet;
using NannyOrleans.Protocol.Ids;

namespace NannyOrleans.Api.Updates;

/// <summary>Which pending updates <c>GET /api/updates</c> lists. All of it is text, so that what is wrong is named.</summary>
internal sealed record UpdateListRequest
{
    private static readonly string[] Names = ["agent_id", "filter", "package", "source", "security", "cluster", "page", "per_page"];

    /// <summary>The machine.</summary>
    [Description("The machine, by its id or a short form that matches only one.")]
    [FromQuery(Name = "agent_id")]
    public string? AgentId { get; init; }

    /// <summary>Which machines.</summary>
    [Description("The machines that this selects, in the filter language of /api/agents.")]
    [FromQuery(Name = "filter")]
    public string? Filter { get; init; }

    /// <summary>The package.</summary>
    [Description("The package, by its whole name.")]
    [FromQuery(Name = "package")]
    public string? Package { get; init; }

    [Description("The source of the updates, such as packages. Without it: all.")]
    [FromQuery(Name = "source")]
    public string? Source { get; init; }

    /// <summary>Whether only security updates are wanted.</summary>
    [Description("true: only security updates.")]
    [FromQuery(Name = "security")]
    public string? Security { get; init; }

    /// <summary>The cluster.</summary>
    [Description("The cluster, by its id or name.")]
    [FromQuery(Name = "cluster")]
    public string? Cluster { get; init; }

    /// <summary>Which page.</summary>
    [Description("Which page, from 1.")]
    [FromQuery(Name = "page")]
    public string? Page { get; init; }

    /// <summary>Updates of a page.</summary>
    [Description("Updates per page, 1 to 1000. Default: 100.")]
    [FromQuery(Name = "per_page")]
    public string? PerPage { get; init; }

    /// <summary>The query this is, or the answer that says why it is none.</summary>
    public Task<(PendingQuery? Query, IResult? Problem)> Read(HttpContext http, Requester who, IGrainFactory grains) =>
        Read(QueryFields.Odd(http.Request.Query.Keys, Names), http, who, grains);

    /// <summary>The same for a list with more fields, whose errors are known.</summary>
    public async Task<(PendingQuery? Query, IResult? Problem)> Read(
        Dictionary<string, string[]> errors, HttpContext http, Requester who, IGrainFactory grains)
    {
        if (Security is not (null or "" or "true" or "false"))
        {
            errors["security"] = ["It must be true or false."];
        }

        var source = NullIfEmpty(Source);
        if (source is not null && http.RequestServices.GetRequiredService<UpdateSources>().Find(source).Refusal is { } unknown)
        {
            errors["source"] = [unknown.Message];
        }

        var filter = NullIfEmpty(Filter);
        if (filter is not null && AgentFilter.Parse(filter).Problem is { } wrong)
        {
            errors["filter"] = [wrong];
        }

        var perPage = errors.Number("per_page", PerPage, 1, 1000) ?? 100;
        var page = errors.Number("page", Page, 1, int.MaxValue / 1000) ?? 1;
        if (errors.Count > 0)
        {
            return (null, Problems.Invalid(errors));
        }

        var (machine, cluster) = (NullIfEmpty(AgentId), NullIfEmpty(Cluster));
        if (machine is not null)
        {
            // A misspelled name would look like a machine without updates.
            var (one, problem) = await grains.Resolve(machine, who);
            if (one is null)
            {
                return (null, problem);
            }

            machine = one.Id;
        }

        if (cluster is not null && !ClusterId.TryParse(cluster, null, out _)
            && (await grains.ReadClusters(who.ClusterScope)).Where(known => known.Name == cluster).ToArray() is [var named])
        {
            cluster = named.Id.Value;
        }

        var selected = new AgentQuery(filter, Sort: null, Take: 0, Deleted: false) { WithIds = true };
        return (
            new((page - 1) * perPage, perPage)
            {
                AgentId = machine,
                AgentIds = filter is null ? null : (await grains.List(selected, who.ClusterScope)).Ids,
                Package = NullIfEmpty(Package),
                Source = source,
                Security = Security is "true",
                Cluster = cluster,
                Clusters = who.ClusterScope.Clusters is { } seen ? [.. seen.Select(known => known.Value)] : null,
            },
            null);
    }

    private static string? NullIfEmpty(string? text) => string.IsNullOrWhiteSpace(text) ? null : text.Trim();
}
