using NannyOrleans.Agent.Proxmox;
using NannyOrleans.Agent.Rehearsals;
using NannyOrleans.Agent.Snapshots;
using NannyOrleans.Agent.Tests.Protections;
using NannyOrleans.Protocol.Inventories;

namespace NannyOrleans.Agent.Tests.Rehearsals;

public sealed class CopyRulesTests
{
    private const string Root = "rootfs: zfs:subvol-101-disk-0,size=20G\n";

    private static readonly IReadOnlyList<StorageCfg> Storages = StorageCfg.Parse(StorageHost.StorageFile);

    [Theory]
    [InlineData("dev0: /dev/dri/card0", null)]
    [InlineData("lxc.idmap: u 0 100000 65536\nlxc.apparmor.profile = unconfined", null)]
    [InlineData("lxc.cgroup2.devices.allow: c 10:200 rwm\nlxc.mount.entry: /dev/net/tun dev/net/tun none bind,create=file", null)]
    [InlineData("\n[old]\nlxc.mount.entry: /srv srv none bind", null)]
    [InlineData("mp0: /srv/media,mp=/media", "mp0 is a bind mount")]
    [InlineData("mp1: /dev/sdb1,mp=/media", "mp1 is a device of the host")]
    [InlineData("mp0: nas:101/vm-101-disk-1.raw,mp=/data,size=1G", "storage nas (nfs) can't take snapshots")]
    [InlineData("features: fuse=1", "FUSE")]
    [InlineData("lxc.mount.entry = /srv srv none bind", "lxc.mount.entry")]
    [InlineData("lxc.mount.entry: /dev/net/../../srv srv none bind", "lxc.mount.entry")]
    [InlineData("lxc.net.1.type: phys", "lxc.net.1.type")]
    [InlineData("lxc.hook.pre-start: /root/x", "lxc.hook.pre-start")]
    [InlineData("lxc.namespace.share.net: 1", "lxc.namespace.share.net")]
    [InlineData("lxc.cgroup2.devices.allow: a", "lxc.cgroup2.devices.allow")]
    public void What_reaches_the_host_or_cannot_be_copied_is_named(string lines, string? reason)
    {
        var obstacle = CopyRules.WhyNot($"{Root}{lines}\n", Storages);

        Assert.Equal(reason is null, obstacle is null);
        Assert.Contains(reason ?? "", obstacle?.Message ?? "");
        Assert.False(obstacle?.Blocks ?? false);
    }

    [Theory]
    [InlineData("zfs:subvol-101-disk-0,size=20G", 32, 768, null)]
    [InlineData("zfs:subvol-101-disk-0,size=20G", 31, 768, "has 31 GiB free, and a copy needs 32 GiB")]
    [InlineData("thin:vm-101-disk-0,size=20G", 12, 768, null)] // linked
    [InlineData("zfs:subvol-101-disk-0,size=0T", 90, 768, "rootfs has no size")]
    [InlineData("thin:vm-101-disk-0,size=20G", 90, 767, "of memory available")]
    public void A_copy_needs_room_and_memory(string volume, long freeGiB, long memoryMiB, string? reason)
    {
        StorageSeen[] figures = [new(volume.Split(':')[0], "", [], false, "available", (100 - freeGiB) << 30, 100L << 30, null)];
        var obstacle = CopyRules.WhyNot($"rootfs: {volume}\n", Storages, figures, memoryMiB << 20);

        Assert.Equal(reason is null, obstacle is null);
        Assert.Contains(reason ?? "", obstacle?.Message ?? "");
    }

    [Fact]
    public void Isolation_takes_every_link_down_and_drops_what_reaches_the_host()
    {
        const string Conf = """
            #net7: a note
            dev0: /dev/ttyUSB0
            hookscript: local:snippets/x.sh
            net0: name=eth0,bridge=vmbr0,hwaddr=BC:24:11:00:00:01
            net12: name=eth1,link_down=0,bridge=vmbr1
            startup: order=1
            tags: prod
            """;

        Assert.Equal(
            "--onboot 0 --protection 0 --net0 name=eth0,bridge=vmbr0,hwaddr=BC:24:11:00:00:01,link_down=1 "
            + "--net12 name=eth1,bridge=vmbr1,link_down=1 --delete dev0,hookscript,startup,tags",
            string.Join(' ', CopyIsolation.Options(Conf)));
    }

    [Theory]
    [InlineData("net0: name=eth0,link_down=1\nonboot: 0\nprotection: 0", null)]
    [InlineData("net0: name=eth0,link_down=1\nnet1: name=eth1", "net1 is connected")]
    [InlineData("net0: name=eth0,link_down=0", "net0 is connected")]
    [InlineData("onboot: 1", "it has the setting onboot")]
    [InlineData("protection: 1", "it has the setting protection")]
    [InlineData("dev3: /dev/kvm", "it has the setting dev3")]
    [InlineData("hookscript: local:snippets/x", "it has the setting hookscript")]
    [InlineData("lxc.net.0.type: none", "it has the line lxc.net.0.type")]
    [InlineData("mp0: zfs:subvol-100-disk-1,mp=/data", "mp0 is not a volume of its own")]
    [InlineData("mp0: /srv/vm-101-x,mp=/data", "mp0 is not a volume of its own")]
    [InlineData("\n[pve:pending]\nnet0: name=eth0", "it has changes that wait for its start")]
    public void Only_a_harmless_copy_may_start(string lines, string? danger) =>
        Assert.Equal(danger, CopyIsolation.Danger(new(101), $"{Root}{lines}\n"));
}
