using NannyOrleans.Domain.Alerts;
using NannyOrleans.Readers;

namespace NannyOrleans.Contracts.Attention;

/// <summary>Everything that needs attention, as the dashboard and <c>nannyctl status</c> show it.</summary>
/// <param name="Items">The worst first. Muted and informational items are included, with <c>needs_decision</c> false.</param>
/// <param name="Count">How many items need a decision, including alerts that did not fit into the list.</param>
/// <param name="OpenAlerts">The number of open alerts. The list covers the worst 100.</param>
/// <param name="Search">The result of the last search for alerts; null when it could not be read.</param>
/// <param name="Problem">Names the data that could not be read, so that items may be missing; null when everything was read.</param>
public sealed record AttentionView(IReadOnlyList<Need> Items, int Count, int OpenAlerts, AlertSearchStatus? Search, string? Problem)
{
    /// <summary>The work that is pending; null when it could not be read.</summary>
    public PendingWork? Pending { get; init; }

    /// <summary>The answer to "do I need to do anything?".</summary>
    public string Headline => this switch
    {
        _ when Down is [var only] => $"{only} is down",
        _ when Down.Length > 1 => $"{Down.Length} machines are down",
        { Count: > 0 } => $"{Wording.Count(Count, "thing needs", "things need")} your attention",
        { IsComplete: false } or { Pending: null } => "It is not known yet whether anything needs attention",
        { Pending.Unscheduled: > 0 and var machines } =>
            $"{Wording.Count(machines, "machine needs", "machines need")} updates or a reboot that no schedule covers",
        { Pending.NotChecked: > 0 and var machines } => $"{Wording.Count(machines, "machine has", "machines have")} not been checked",
        { Pending.IsPartial: true } => "No alert needs attention",
        _ => "Nothing needs attention",
    };

    // A mute stops notifications, but the machine is still down.
    private string[] Down => [.. Items.Where(item => item.Rank is NeedRank.Unhealthy).Select(item => item.Who)];

    /// <summary>True when an empty list means that nothing needs attention.</summary>
    public bool IsComplete => Problem is null && Search is { SucceededAt: not null, Problem: null };
}
