using System.Text.Json.Serialization;
using NannyOrleans.Domain.Alerts;

namespace NannyOrleans.Contracts.Attention;

/// <summary>One row of "Needs attention" and of the list of alerts: who, the cause, and the one button that helps.</summary>
/// <param name="Rank">Its place in the list.</param>
/// <param name="Who">The machine, cluster or schedule.</param>
/// <param name="Cause">What is the matter, in whole sentences.</param>
/// <param name="Help">Its button; null for none.</param>
public sealed record Need(NeedRank Rank, string Who, string Cause, NeedHelp? Help)
{
    /// <summary>The page of <see cref="Who"/>; null for none.</summary>
    public string? WhoPage { get; init; }

    /// <summary>A few words more, such as what is held.</summary>
    public string? Detail { get; init; }

    /// <summary>What to do, where the list has room for it.</summary>
    public string? Cure { get; init; }

    /// <summary>The id of the task that shows the cause; null for none.</summary>
    public string? Operation { get; init; }

    /// <summary>The alert that says the same; null while the search for alerts has not made one.</summary>
    public Alert? Alert { get; init; }

    /// <summary>False for what is muted, has ended, or is only news.</summary>
    public bool NeedsPerson => Rank is not NeedRank.Information && Alert is null or { Muted: null, EndedAt: null };

    /// <summary>True for a row of "Needs attention". Load and memory stop no update, so only the list of alerts has them.</summary>
    public bool NeedsDecision => NeedsPerson && Alert?.Kind is not ("load" or "memory");
}

/// <summary>The order of the rows. Many failed machines must not hide a lost quorum or a deadline.</summary>
[JsonConverter(typeof(JsonStringEnumConverter<NeedRank>))]
public enum NeedRank
{
    /// <summary>A cluster or host does not work.</summary>
    [JsonStringEnumMemberName("cluster")]
    Cluster,

    /// <summary>A machine has failed its health checks since an update.</summary>
    [JsonStringEnumMemberName("unhealthy")]
    Unhealthy,

    /// <summary>A rolling update has halted.</summary>
    [JsonStringEnumMemberName("halted")]
    Halted,

    /// <summary>A vulnerability that is known to be exploited has a fix.</summary>
    [JsonStringEnumMemberName("exploited")]
    Exploited,

    /// <summary>Work waits for approval.</summary>
    [JsonStringEnumMemberName("approval")]
    Approval,

    /// <summary>Something else has failed.</summary>
    [JsonStringEnumMemberName("error")]
    Error,

    /// <summary>A host asks to connect.</summary>
    [JsonStringEnumMemberName("new-host")]
    NewHost,

    /// <summary>Soon it may be worse.</summary>
    [JsonStringEnumMemberName("warning")]
    Warning,

    /// <summary>Nothing has to be done.</summary>
    [JsonStringEnumMemberName("information")]
    Information,
}

/// <summary>The button of a row: a link, or calls of the API.</summary>
/// <param name="Text">Its words.</param>
/// <param name="Page">Where it leads; null when it makes calls.</param>
public sealed record NeedHelp(string Text, string? Page)
{
    /// <summary>True when that page is not one of the dashboard's.</summary>
    public bool LeavesDashboard { get; init; }

    /// <summary>What it posts.</summary>
    public IReadOnlyList<NeedCall> Calls { get; init; } = [];
}

/// <summary>A POST that a button makes.</summary>
/// <param name="Path">The path.</param>
/// <param name="Body">The body.</param>
/// <param name="Done">What to say when it has succeeded.</param>
public sealed record NeedCall(string Path, IReadOnlyDictionary<string, string> Body, string Done);
