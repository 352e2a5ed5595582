using NannyOrleans.Protocol.Protections;
using NannyOrleans.Readers;

namespace NannyOrleans.Health.Comparisons;

/// <summary>Describes for people what the isolation of a guest means for its failed update.</summary>
public static class IsolationText
{
    /// <summary>Says what a rollback has discarded.</summary>
    public static string DescribeLoss(this IsolationReport? isolation) => isolation is { IsLossless: true }
        ? "Its clients were kept out, so none of their data was lost."
        : "Changes since the snapshot are lost.";

    /// <summary>Names the connections whose blocking may have caused the failure, after a space; null when there are none.</summary>
    public static string? DescribeBlocked(this IsolationReport? isolation)
    {
        if (isolation?.Blocked is not [_, ..] blocked)
        {
            return null;
        }

        return $" The isolation blocked the new version's connections to {Wording.FirstOf(blocked, 3)}. "
            + "If it needs them to start, update it once without isolation.";
    }
}
