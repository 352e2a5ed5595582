using NannyOrleans.Agent.Backups;
using NannyOrleans.Protocol.Protections;

namespace NannyOrleans.Agent.Guests;

/// <summary>
/// Keeps the snapshot or backup before a release upgrade from later updates, which remove earlier ones. What a new release breaks may
/// show only after days.
/// </summary>
internal static class UpgradeKeeping
{
    /// <summary>The least number of days that it stays.</summary>
    public const int Days = 14;

    /// <summary>Ends a snapshot's owner and a backup's notes. An earlier agent reads it as a part of the owner's name.</summary>
    public const string Mark = ", for a release upgrade";

    /// <summary>The order of an upgrade. Its backup is always a new one: an earlier one may be pruned at any time.</summary>
    public static ProtectionOrder For(ProtectionOrder order) => order with
    {
        Owner = PlainText.Of(order.Owner, 70) + Mark,
        Policy = order.Policy with { KeepDays = Math.Max(Days, order.Policy.KeepDays ?? 0), BackupHours = 0 },
    };

    /// <summary>True for the owner of an order from <see cref="For"/>, and of its snapshot.</summary>
    public static bool IsMarked(string? owner) => owner?.EndsWith(Mark, StringComparison.Ordinal) is true;

    /// <summary>True for a snapshot that no later update may remove yet.</summary>
    public static bool Keeps(RestorePoint snapshot, DateTimeOffset now) => IsMarked(snapshot.Owner) && now <= snapshot.Until;

    /// <summary>True for a backup that no later update may remove yet.</summary>
    public static bool Keeps(TrackedBackup backup, DateTimeOffset now) => backup.IsOfUpgrade && now <= backup.Point.At.AddDays(Days);
}
