using System.ComponentModel;
using Microsoft.AspNetCore.Mvc;
using NannyOrleans.Api.Http;
using NannyOrleans.Domain.Clusters;

namespace NannyOrleans.Api.Clusters;

/// <summary>Which clusters <c>GET /api/clusters</c> lists. What it does not know it passes over, as it always has.</summary>
internal sealed record ClusterListRequest
{
    /// <summary>A part of the name.</summary>
    [Description("Only clusters with this text in their name. Case is ignored.")]
    [FromQuery(Name = "name")]
    public string? Name { get; init; }

    /// <summary>In which order.</summary>
    [Description("name (default), or urgency: those without quorum first, then those with errors, security updates and other updates.")]
    [FromQuery(Name = "sort")]
    public string? Sort { get; init; }

    /// <summary>Which page.</summary>
    [Description("The page, from 1. Without page and per_page, all clusters are returned.")]
    [FromQuery(Name = "page")]
    public string? Page { get; init; }

    /// <summary>Clusters of a page.</summary>
    [Description("Clusters per page, 1 to 1000; 100 when only page is given.")]
    [FromQuery(Name = "per_page")]
    public string? PerPage { get; init; }

    /// <summary>What is wrong with each field.</summary>
    public Dictionary<string, string[]> Errors()
    {
        var errors = new Dictionary<string, string[]>();
        errors.Number("page", Page, 1, int.MaxValue / 1000);
        errors.Number("per_page", PerPage, 1, 1000);
        if (Sort is not (null or "" or "name" or "urgency"))
        {
            errors["sort"] = ["It must be name or urgency."];
        }

        return errors;
    }

    /// <summary>How many of these there are in all, and those of the page. For a request without <see cref="Errors"/>.</summary>
    public (int Total, IEnumerable<ClusterBrief> Page) Of(IReadOnlyList<ClusterBrief> all)
    {
        var named = string.IsNullOrWhiteSpace(Name)
            ? all
            : [.. all.Where(one => one.Name.Contains(Name.Trim(), StringComparison.OrdinalIgnoreCase))];
        var sorted = Sort is "urgency" ? named.OrderByDescending(one => one.Urgency) : named.AsEnumerable();
        if (string.IsNullOrEmpty(Page) && string.IsNullOrEmpty(PerPage))
        {
            return (named.Count, sorted);
        }

        var errors = new Dictionary<string, string[]>();
        var (page, size) = (errors.Number("page", Page, 1, int.MaxValue / 1000) ?? 1, errors.Number("per_page", PerPage, 1, 1000) ?? 100);
        return (named.Count, sorted.Skip((page - 1) * size).Take(size));
    }
}
