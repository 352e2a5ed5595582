using NannyOrleans.Domain.Operations;
using NannyOrleans.Protocol.Inventories;
using NannyOrleans.Protocol.Protections;

namespace NannyOrleans.Domain.Protections;

/// <summary>A snapshot or backup that a person can take a guest back to.</summary>
/// <param name="Point">The snapshot or backup.</param>
/// <param name="Update">The update that it protected; null when history does not have that.</param>
/// <param name="Undone">The updates that going back undoes, newest first.</param>
public sealed record WayBack(RestorePoint Point, OperationRecord? Update, IReadOnlyList<OperationRecord> Undone)
{
    /// <summary>Lists the guest's snapshots of ours, and the newest backup that an update or a refused rollback has named.</summary>
    public static WayBack[] All(GuestSeen guest, IReadOnlyList<OperationRecord> updates, IReadOnlyList<OperationRecord> rollbacks)
    {
        var backup = updates.Concat(rollbacks).Select(one => one.Evidence?.Backup).OfType<RestorePoint>().MaxBy(one => one.At);
        return
        [
            .. from point in (guest.Snapshots ?? []).Append(backup).OfType<RestorePoint>()
               let own =
                   updates.LastOrDefault(one => one.Id == RestorePoint.UpdateOf(point.Name) || one.Evidence?.Backup?.Name == point.Name)
               let since = updates.Where(one => one.Id == own?.Id || one.StartedAt >= point.At).ToArray()
               orderby point.At descending
               select new WayBack(point, own ?? since.LastOrDefault(), [.. since.Where(one => one.Evidence is not { RolledBack: true })]),
        ];
    }
}
