using NannyOrleans.Api.Dashboard.Shell;
using NannyOrleans.Domain.Alerts;

namespace NannyOrleans.Api.Dashboard.Pages.Alerts;

/// <summary>One row of "Needs you" and of the list of alerts: who, the cause, and the one button that helps.</summary>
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

    /// <summary>The alert that says the same; null while the search for alerts has not made one.</summary>
    public Alert? Alert { get; init; }

    /// <summary>False for what is muted, has ended, or is only news.</summary>
    public bool NeedsPerson => Rank is not NeedRank.Information && Alert is null or { Muted: null, EndedAt: null };

    /// <summary>True for a row of "Needs you". Load and memory stop no update, so only the list of alerts has them.</summary>
    public bool NeedsDecision => NeedsPerson && Alert?.Kind is not ("load" or "memory");

    /// <summary>How it is meant.</summary>
    public Mood Mood => Rank switch
    {
        _ when !NeedsPerson => Mood.Neutral,
        NeedRank.Cluster or NeedRank.Halted or NeedRank.Exploited or NeedRank.Error => Mood.Bad,
        _ => Mood.Warning,
    };
}

/// <summary>The order of the rows. Many failed machines must not hide a lost quorum or a deadline.</summary>
public enum NeedRank
{
    /// <summary>A cluster or host does not work.</summary>
    Cluster,

    /// <summary>A rolling update has halted.</summary>
    Halted,

    /// <summary>A vulnerability that is known to be exploited has a fix.</summary>
    Exploited,

    /// <summary>Work waits for approval.</summary>
    Approval,

    /// <summary>Something else has failed.</summary>
    Error,

    /// <summary>A host asks to connect.</summary>
    NewHost,

    /// <summary>Soon it may be worse.</summary>
    Warning,

    /// <summary>Nothing has to be done.</summary>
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
public sealed record NeedCall(string Path, object Body, string Done);
