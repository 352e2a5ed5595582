using NannyOrleans.Domain.Alerts;

namespace NannyOrleans.Contracts.Attention;

/// <summary>Everything that needs attention, as the dashboard and <c>nannyctl status</c> show it.</summary>
/// <param name="Items">The worst first. Muted and informational items are included, with <c>needs_decision</c> false.</param>
/// <param name="Count">How many items need a decision, including alerts that did not fit into the list.</param>
/// <param name="OpenAlerts">The number of open alerts. The list covers the worst 100.</param>
/// <param name="Search">The result of the last search for alerts; null when it could not be read.</param>
/// <param name="Problem">Names the data that could not be read, so that items may be missing; null when everything was read.</param>
public sealed record AttentionView(IReadOnlyList<Need> Items, int Count, int OpenAlerts, AlertSearchStatus? Search, string? Problem)
{
    /// <summary>True when an empty list means that nothing needs attention.</summary>
    public bool IsComplete => Problem is null && Search is { SucceededAt: not null, Problem: null };
}
