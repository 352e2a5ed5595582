using System.Text.Json.Serialization;
using NannyOrleans.Protocol.Ids;

namespace NannyOrleans.Domain.Updates;

/// <summary>An update that a machine has not installed.</summary>
/// <param name="AgentId">The machine's id in the API.</param>
/// <param name="Name">Its name.</param>
/// <param name="Cluster">Its cluster.</param>
/// <param name="Package">The package.</param>
/// <param name="Installed">The version it has; null when it has none, or that is not known.</param>
/// <param name="Available">The version it could have; null when that is not known.</param>
/// <param name="Security">Whether it comes from a security archive.</param>
/// <param name="Origin">The archive, as the package manager names it; null when it does not say.</param>
/// <param name="Held">Why it is held back: <c>excluded</c>, <c>held-before</c>, <c>preference</c> or <c>kept-back</c>; else null.</param>
/// <param name="Since">When an update of the installed version was first seen to be pending.</param>
/// <param name="CheckedAt">When it was last seen to be.</param>
public sealed record PendingUpdate(
    string AgentId,
    string Name,
    ClusterId Cluster,
    string Package,
    string? Installed,
    string? Available,
    bool Security,
    string? Origin,
    string? Held,
    DateTimeOffset Since,
    DateTimeOffset CheckedAt)
{
    /// <summary>True when its repository marks nothing: it may be for security.</summary>
    public bool SecurityUnknown { get; init; }

    /// <summary>The source of the update.</summary>
    public string Source { get; init; } = SourceName.Packages;

    /// <summary>The numbers of the vulnerabilities that it closes, exploited ones first, at most 50; absent when none is known.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public IReadOnlyList<string>? Cves { get; init; }

    /// <summary>How many numbers there are, with those that are left out; absent when none is known.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public int? CveCount { get; init; }

    /// <summary>The distribution's word for the worst of them; absent when it has none.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public string? Severity { get; init; }

    /// <summary>Whether one of them is known to be exploited; absent without numbers, or without a current list of such findings.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public bool? Exploited { get; init; }
}

/// <summary>An update that one or more machines have not installed.</summary>
/// <param name="Package">The package.</param>
/// <param name="Available">The version; null when that is not known.</param>
/// <param name="Security">Whether it comes from a security archive, on one of them at least.</param>
/// <param name="Machines">How many machines lack it.</param>
/// <param name="Since">Since when the first of them does.</param>
public sealed record PendingPackage(string Package, string? Available, bool Security, int Machines, DateTimeOffset Since)
{
    /// <summary>True when its repository marks nothing: it may be for security.</summary>
    public bool SecurityUnknown { get; init; }

    /// <summary>The source of the update.</summary>
    public string Source { get; init; } = SourceName.Packages;

    /// <summary>The numbers of the vulnerabilities that it closes, exploited ones first, at most 50; absent when none is known.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public IReadOnlyList<string>? Cves { get; init; }

    /// <summary>How many numbers there are, with those that are left out; absent when none is known.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public int? CveCount { get; init; }

    /// <summary>The distribution's word for the worst of them; absent when it has none.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public string? Severity { get; init; }

    /// <summary>Whether one of them is known to be exploited; absent without numbers, or without a current list of such findings.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public bool? Exploited { get; init; }
}

/// <summary>Which pending updates are asked for. Null: all.</summary>
/// <param name="Skip">So many are left out at the beginning.</param>
/// <param name="Take">So many are given at most.</param>
public sealed record PendingQuery(int Skip, int Take)
{
    /// <summary>The machine, by its id.</summary>
    public string? AgentId { get; init; }

    /// <summary>The machines, by their ids.</summary>
    public IReadOnlyList<string>? AgentIds { get; init; }

    /// <summary>The package, by its name.</summary>
    public string? Package { get; init; }

    /// <summary>The source, by its name.</summary>
    public string? Source { get; init; }

    /// <summary>Whether only security updates are wanted.</summary>
    public bool Security { get; init; }

    /// <summary>The cluster, by its id.</summary>
    public string? Cluster { get; init; }

    /// <summary>The clusters that the caller may see; null: all.</summary>
    public IReadOnlyList<string>? Clusters { get; init; }
}

/// <summary>A part of a list, and how long the whole is.</summary>
/// <typeparam name="T">What is listed.</typeparam>
/// <param name="Total">All there are.</param>
/// <param name="Items">Those of this part.</param>
public sealed record PendingPage<T>(int Total, IReadOnlyList<T> Items);
