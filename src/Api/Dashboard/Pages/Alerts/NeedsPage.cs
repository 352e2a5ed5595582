using Microsoft.AspNetCore.Components;
using NannyOrleans.Api.Dashboard.Calls;
using NannyOrleans.Api.Dashboard.Shell;
using NannyOrleans.Contracts.Attention;
using NannyOrleans.Grains.Changes;

namespace NannyOrleans.Api.Dashboard.Pages.Alerts;

/// <summary>A page that shows "Needs you", the list that the server builds.</summary>
public abstract class NeedsPage : LivePage
{
    /// <summary>The topics that announce changed settings.</summary>
    protected static IReadOnlyList<Topic> SettingTopics { get; } =
        [new(ChangeKind.Schedules), new(ChangeKind.Alerts), new(ChangeKind.Fleet), new(ChangeKind.Advisories), new(Topic.People)];

    /// <summary>Where the reader is.</summary>
    [CascadingParameter]
    protected TimeZoneInfo? Zone { get; set; }

    /// <summary>The server's list.</summary>
    protected Reading<AttentionView> Attention { get; } = new();

    /// <summary>All rows, the worst first; null before they are read.</summary>
    protected IReadOnlyList<Need>? Rows { get; private set; }

    /// <summary>How many things need a person.</summary>
    protected int NeedCount => Attention.Value?.Count ?? 0;

    /// <summary>Why rows may be missing because something could not be read; null when all was.</summary>
    protected string? UnreadNeeds => Attention.Problem?.All ?? Attention.Value?.Problem;

    /// <summary>True when a list without rows means that nothing needs a person.</summary>
    protected bool AreNeedsWhole => Attention is { Problem: null, Value.IsComplete: true };

    /// <inheritdoc/>
    protected override IEnumerable<Topic> Topics =>
        [.. SettingTopics, new(Topic.Cluster), new(Topic.Metrics), new(Topic.Campaign), new(Topic.Holds)];

    /// <summary>Makes the call of a row's button.</summary>
    protected Task Call(NeedCall call) => Do(HttpMethod.Post, call.Path, call.Body, call.Done);

    /// <summary>Reads the list, and shows it once the page's other reads have completed too.</summary>
    protected async Task LoadNeeds(params Task[] otherReads)
    {
        await Task.WhenAll([Read(Attention, "/api/attention"), .. otherReads]);
        Rows = Attention.Value?.Items ?? [];
    }
}
