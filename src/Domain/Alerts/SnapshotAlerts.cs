using NannyOrleans.Domain.Clusters;
using NannyOrleans.Domain.Compliance;
using NannyOrleans.Domain.Notifications;
using NannyOrleans.Protocol.Protections;

namespace NannyOrleans.Domain.Alerts;

/// <summary>Finds where snapshots and backups of one cluster harm a guest or fill a storage.</summary>
/// <param name="cluster">The cluster.</param>
/// <param name="machines">Its machines by id.</param>
public sealed class SnapshotAlerts(ClusterView cluster, IReadOnlyDictionary<string, RosterMachine> machines)
{
    /// <summary>The kind of a snapshot that nothing may remove, on a storage that is nearly full.</summary>
    public const string FillsStorage = "snapshot-fills-storage";

    /// <summary>The kind of a snapshot that is still there long after its end.</summary>
    public const string Overdue = "snapshot-overdue";

    private const int NearlyFullPercent = 90;

    // For the agent to remove a snapshot that was kept until now, or whose host was off.
    private const int SweepMinutes = 60;

    private static readonly TimeSpan OverdueAfter = TimeSpan.FromDays(1);

    // Its removal waits for the VM's next update, which may be monthly.
    private static readonly TimeSpan Qcow2OverdueAfter = TimeSpan.FromDays(35);

    private static readonly string[] NoteKinds =
        [ProtectionNote.Frozen, ProtectionNote.Left, ProtectionNote.MissingFromJob, ProtectionNote.BadUpdateSaved];

    /// <summary>All that is the matter now.</summary>
    public IReadOnlyList<Alert> Find(DateTimeOffset now)
    {
        var alerts = new List<Alert>();
        foreach (var node in cluster.Nodes.Where(node => node.Status is NodeStatus.Online or NodeStatus.Maintenance))
        {
            var guests = (node.Guests ?? []).Where(guest => guest.DeletedAt is null).ToArray();
            foreach (var note in (node.Host?.ProtectionNotes ?? []).Take(ProtectionNote.Most))
            {
                var guest = Array.Find(guests, candidate => candidate.Vmid == note.Vmid) ?? FindMigrated(note);
                if (guest is not null && NoteKinds.Contains(note.Kind))
                {
                    var level = note.Kind is ProtectionNote.Frozen ? AlertLevel.Error : AlertLevel.Warning;
                    alerts.Add(Of(note.Kind, level, node, guest, note.About, note.Text));
                }
            }

            alerts.AddRange(guests.SelectMany(guest => OfSnapshots(node, guest, now)));
        }

        return [.. alerts.DistinctBy(alert => alert.Key)];
    }

    // A migration thaws a guest, but doesn't fix its backups.
    private GuestView? FindMigrated(ProtectionNote note)
    {
        if (note.Kind is ProtectionNote.Frozen)
        {
            return null;
        }

        return cluster.Nodes.SelectMany(node => node.Guests ?? [])
            .FirstOrDefault(guest => guest.Vmid == note.Vmid && guest.DeletedAt is null);
    }

    private IEnumerable<Alert> OfSnapshots(NodeView node, GuestView guest, DateTimeOffset now)
    {
        var isRollingBack = guest.Seen.Tags?.Contains(RestorePoint.RollingBackTag) is true;
        var isQcow2 = guest.Seen.Disks?.Any(disk => disk.Volume.EndsWith(".qcow2", StringComparison.Ordinal)) is true;
        var grace = isQcow2 ? Qcow2OverdueAfter : OverdueAfter;

        // An old list keeps an alert open, and begins none: the agent may have removed the snapshot since.
        var isListedLately = now - node.GuestsAt < TimeSpan.FromMinutes(SweepMinutes);
        var minutes = isListedLately ? SweepMinutes : int.MaxValue;
        foreach (var snapshot in guest.Seen.Snapshots ?? [])
        {
            if (!snapshot.Kept && !isRollingBack)
            {
                if (now - snapshot.Until > grace)
                {
                    var text = $"snapshot {snapshot.Name} has expired, and still uses space";
                    yield return Of(Overdue, AlertLevel.Warning, node, guest, snapshot.Name, text) with { AfterMinutes = minutes };
                }
            }
            else if (NearlyFullStorage(node, guest) is { } storage)
            {
                var text = $"snapshot {snapshot.Name} is kept for a rollback, and storage {storage} is over {NearlyFullPercent} % full";
                yield return Of(FillsStorage, AlertLevel.Error, node, guest, snapshot.Name, text);
            }
        }
    }

    private string? NearlyFullStorage(NodeView node, GuestView guest)
    {
        var names = (guest.Seen.Disks ?? []).Select(disk => disk.Volume.Split(':')[0]).ToHashSet();
        return cluster.Overview.Storages
            .Where(storage => names.Contains(storage.Name) && (storage.Node is null || storage.Node == node.Name))
            .FirstOrDefault(storage => storage.TotalBytes > 0 && 100.0 * storage.UsedBytes / storage.TotalBytes > NearlyFullPercent)?.Name;
    }

    private Alert Of(string kind, AlertLevel level, NodeView node, GuestView guest, string about, string text)
    {
        var key = $"{kind}/{cluster.Id}/{guest.Vmid}/{Message.Line(about, 200)}";
        var cause = $"{guest.Name} ({guest.Vmid}) on {node.Name}: {Message.Line(text, 1000)}";
        return new Alert(kind, level, key, cause, $"/agents/{guest.Id}")
        {
            Cluster = cluster.Id,
            Node = node.Name,
            Machine = guest.Id,
            Groups = machines.GetValueOrDefault(guest.Id)?.Groups ?? [],
        }.AddClusterName(cluster.Name);
    }
}
