using NannyOrleans.Protocol.Protections;

namespace NannyOrleans.Agent.Guests;

/// <summary>Keeps the first snapshot of a run or batch from its later tasks. It is the way back to before all of them.</summary>
internal static class BatchKeeping
{
    /// <summary>The name of that snapshot; null when there is none to keep.</summary>
    public static string? FirstOf(ProtectionOrder order, IEnumerable<RestorePoint> snapshots)
    {
        if (order.SameBatch is not { } updates || order.Policy.KeepDays is 0)
        {
            return null;
        }

        var names = updates.Select(RestorePoint.NameFor).ToHashSet();
        return snapshots.Where(snapshot => names.Contains(snapshot.Name)).MinBy(snapshot => snapshot.At)?.Name;
    }
}
