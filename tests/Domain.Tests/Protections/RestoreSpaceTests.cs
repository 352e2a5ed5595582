using NannyOrleans.Domain.Clusters;
using NannyOrleans.Domain.Protections;
using NannyOrleans.Domain.Tests.Clusters;
using NannyOrleans.Protocol.Ids;
using NannyOrleans.Protocol.Protections;

namespace NannyOrleans.Domain.Tests.Protections;

public sealed class RestoreSpaceTests
{
    [Theory]
    [InlineData("thin", "pve1", "available", 95L, true)]
    [InlineData("thin", "pve1", "available", 90L, false)]
    [InlineData("thin", "pve1", "available", null, false)] // the agent decides when the server doesn't know
    [InlineData("thin", "pve1", "unknown", 95L, false)]
    [InlineData("thin", "pve2", "available", 95L, false)]
    [InlineData("zfs", "pve1", "available", 95L, false)] // the disk was moved after the backup
    public void A_backup_has_an_obstacle_only_while_its_storage_is_known_to_be_too_full(
        string storageOfDisk, string node, string status, long? used, bool isBlocked)
    {
        var point = new RestorePoint("nas:backup/x", Some.Noon) { Needs = new("thin", 10) };
        var guest = Reported.Ct(100, "wiki", "debian") with { Disks = [new("rootfs", $"{storageOfDisk}:disk", 90, "/")] };
        var storage = new StorageView("thin", NodeName.Parse(node), "lvmthin", [], Shared: false, status, Health: null, used, 100);

        var option = new RollbackOption(point, null, []).CheckSpace(guest, NodeName.Parse("pve1"), [storage]);

        Assert.Equal(isBlocked, option.Point.Obstacle is not null);
    }
}
