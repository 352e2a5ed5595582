using NannyOrleans.Domain.Alerts;
using NannyOrleans.Domain.Clusters;
using NannyOrleans.Domain.Compliance;
using NannyOrleans.Protocol.Protections;

namespace NannyOrleans.Domain.Tests.Alerts;

public sealed class SnapshotAlertTests
{
    [Theory]
    [InlineData("thin:vm-100-disk-0", 0, false, null, 95, null)]
    [InlineData("thin:vm-100-disk-0", 2, false, null, 50, "snapshot-overdue")]
    [InlineData("thin:100/vm-100-disk-0.qcow2", 30, false, null, 50, null)]
    [InlineData("thin:100/vm-100-disk-0.qcow2", 36, false, null, 50, "snapshot-overdue")]
    [InlineData("thin:vm-100-disk-0", 99, true, null, 90, null)]
    [InlineData("thin:vm-100-disk-0", 0, true, null, 91, "snapshot-fills-storage")]
    [InlineData("other:vm-100-disk-0", 0, true, null, 91, null)]
    [InlineData("thin:vm-100-disk-0", 99, false, "nanny-rolling-back", 50, null)]
    [InlineData("thin:vm-100-disk-0", 99, false, "nanny-rolling-back", 96, "snapshot-fills-storage")]
    public void A_snapshot_that_stays_is_an_alert_when_it_is_late_or_fills_its_storage(
        string volume, int daysLate, bool kept, string? tag, int percent, string? kind)
    {
        var snapshot = new RestorePoint(RestorePoint.NameFor(Some.Id(1)), Some.Noon.AddDays(-100));
        var guest = Some.Container() with
        {
            Disks = [new("rootfs", volume, null, "/")],
            Tags = tag is null ? [] : [tag],
            Snapshots = [snapshot with { Until = Some.Noon.AddDays(-daysLate), Kept = kept }],
        };
        var view = Some.View(Some.Lab((Some.Pve1, Some.Taken(Some.Pve1, Some.Inventory(guest)))));
        var thin = new StorageView("thin", Some.Pve1, "lvmthin", [], false, "available", null, percent, 100);
        Assert.Equal(kind, Find(new(view.Overview with { Storages = [thin] }, view.Nodes)).SingleOrDefault()?.Kind);
    }

    [Theory]
    [InlineData(59, 1, 0)]
    [InlineData(60, 1, 1)]
    [InlineData(600, 600, 0)]
    public void An_expired_snapshot_is_news_when_its_host_still_lists_it_after_an_hour(int minutes, int ageOfList, int news)
    {
        var snapshot = new RestorePoint(RestorePoint.NameFor(Some.Id(1)), Some.Noon.AddDays(-9)) { Until = Some.Noon.AddDays(-5) };
        var inventory = Some.Inventory(Some.Container() with { Snapshots = [snapshot] });
        var view = Some.View(Some.Lab((Some.Pve1, Some.Taken(Some.Pve1, inventory))));
        var alert = Find(new(view.Overview, [view.Nodes[0] with { GuestsAt = Some.Noon.AddMinutes(-ageOfList) }])).Single();
        var since = new Dictionary<string, DateTimeOffset> { [alert.Key] = Some.Noon.AddMinutes(-minutes) };

        Assert.Equal(news, AlertMachine.Step([], since, new([alert], _ => false), [], Some.Noon, () => "1").News.Count);
    }

    [Fact]
    public void A_hosts_notes_are_alerts_of_their_guests_with_a_cure()
    {
        var guest = Some.Container();
        ProtectionNote[] notes =
        [
            new(guest.Vmid, ProtectionNote.Frozen, "nanny-1", "it may be frozen"),
            new(guest.Vmid, ProtectionNote.Left, "nanny-1", "it is left"),
            new(guest.Vmid, "quorum", "nanny-1", "no kind of a note"),
            new(new(999), ProtectionNote.Frozen, "nanny-1", "of no guest here"),
        ];
        var inventory = Some.Inventory(guest) with { Host = new() { ProtectionNotes = notes } };
        var alerts = Find(Some.View(Some.Lab((Some.Pve1, Some.Taken(Some.Pve1, inventory)))));
        Assert.Equal(
            [("guest-frozen", AlertLevel.Error), ("removal-failed", AlertLevel.Warning)],
            alerts.Select(alert => (alert.Kind, alert.Severity)));
        Assert.EndsWith("web-01 (100) on pve1: it may be frozen", alerts[0].Text);
        Assert.Contains("lxc-unfreeze", alerts[0].Cure);
        Assert.Contains("zfs destroy", alerts[1].Cure);
    }

    private static IReadOnlyList<Alert> Find(ClusterView view) =>
        new SnapshotAlerts(view, new Dictionary<string, RosterMachine>()).Find(Some.Noon);
}
