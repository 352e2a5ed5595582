using System.Text.Json;
using NannyOrleans.Agent.Moves;
using NannyOrleans.Agent.Proxmox;
using NannyOrleans.Protocol.Ids;
using NannyOrleans.Protocol.Inventories;

namespace NannyOrleans.Agent.Tests.Moves;

/// <summary>Where a guest of pve1 could go: pve2 and pve3 are there, too.</summary>
public sealed class RouteTests
{
    private const string Storages = "dir: local\n\tcontent images,rootdir\n\nzfspool: tank\n\tnodes pve1,pve2\n\nnfs: nas\n\nlvmthin: thin\n\nzfspool: everywhere\n\niscsi: x\n\nother: odd\n\ndir: isos\n\tcontent iso\n\ndir: off\n\tdisable\n"
        + "\nnfs: new\n\tcontent ct-vol\n";
    private const string Allowed = "\"allowed_nodes\":[\"pve2\",\"pve3\"],\"not_allowed_nodes\":{\"pve2\":{},\"pve3\":{}}";

    private static MoveRules Rules(string resources = "", string rules = "", string groups = "", string replications = "") => new(
        [NodeName.Parse("pve2"), NodeName.Parse("pve3")],
        StorageCfg.Parse(Storages),
        ConfigSection.Parse(replications),
        new HaFiles(resources, null, unread: false, default, [], groups: groups),
        new HaAffinity(rules, groups, resources));

    private static string Said(GuestRoute route) => string.Join(" | ",
        [
            .. route.Barred.Select(node => $"{node.Key}: {node.Value}"),
            .. route.Refusals?.Select(node => $"{node.Key} for now: {node.Value}") ?? [],
            .. route.CopiedBytes?.Select(one => $"{one.Key} {one.Value}") ?? [],
        ]);

    [Theory]
    [InlineData("", "")]
    [InlineData("""{"volid":"thin:vm-200-disk-0","size":1000,"is_attached":1},{"volid":"thin:vm-200-disk-1","size":"24"},{"volid":"local:200/x.qcow2","is_unused":1}""", "thin 1024")]
    [InlineData("""{"volid":"local:201/vm-201-disk-0.qcow2","size":5,"referenced_in_snapshot":{"before":1}}""",
        "pve2: local:201/vm-201-disk-0.qcow2 is in a snapshot (before) and cannot be copied while the VM runs | pve3: local:201/vm-201-disk-0.qcow2 is in a snapshot (before) and cannot be copied while the VM runs")]
    [InlineData("""{"volid":"local:201/state.raw","is_vmstate":1,"referenced_in_snapshot":{"before":1}}""", "")]
    [InlineData("""{"volid":"local:iso/debian.iso","cdrom":1}""", "pve2: only this host has local:iso/debian.iso | pve3: only this host has local:iso/debian.iso")]
    [InlineData("""{"volid":"local:200/vm-200-cloudinit.qcow2","cdrom":1,"is_cloudinit":1}""", "")]
    [InlineData("""{"volid":"cdrom","cdrom":1}""", "pve2: its CD drive is this host's own | pve3: its CD drive is this host's own")]
    [InlineData("""{"volid":"/dev/sdb"}""", "pve2: only this host has /dev/sdb | pve3: only this host has /dev/sdb")]
    [InlineData("""{"volid":"thin:base-9000-disk-0/vm-200-disk-0"}""", "pve2: thin:base-9000-disk-0/vm-200-disk-0 is a linked clone | pve3: thin:base-9000-disk-0/vm-200-disk-0 is a linked clone")]
    [InlineData("""{"volid":"odd:vm-200-disk-0"}""", "pve2: volumes of type other are not copied to other hosts | pve3: volumes of type other are not copied to other hosts")]
    public void A_VMs_disks_say_where_it_can_go(string disks, string expected) =>
        Assert.Equal(expected, Said(VmRoute.Read(new(200), $$"""{"running":1,{{Allowed}},"local_disks":[{{disks}}],"local_resources":[]}""", GuestConf.Parse(GuestType.Qemu, ""), Rules())));

    [Theory]
    [InlineData("""{"pve2":{"unavailable_storages":["tank"]},"pve3":{}}""", """["pve3"]""", "pve2: it has no storage tank")]
    [InlineData("""{"pve2":{"unavailable-resources":["hostpci0"],"unavailable_storages":["tank"]}}""", """["pve3"]""", "pve2: it has no mapped device for hostpci0; it has no storage tank")]
    [InlineData("""{"pve2":{"blocking-ha-resources":[{"sid":"vm:102","cause":"resource-affinity"}]}}""", """["pve3"]""", "pve2: HA's rules keep it apart from vm:102")]
    [InlineData("""{"pve2":{"blocking-ha-resources":[{"sid":"vm:200","cause":"node-affinity"}]}}""", """["pve3"]""", "pve2: HA's rules keep it apart from that host")]
    [InlineData("""{"pve2":{"something-new":1}}""", """["pve3"]""", "pve2 for now: Proxmox VE does not allow it (something-new)")]
    [InlineData("""{"pve2":{"guest-identity-unsupported":{"version":"9.2.11","required-version":"9.2.33"}}}""", """["pve3"]""",
        "pve2 for now: the guest needs Proxmox VE 9.2.33 or newer there")]
    [InlineData("{}", """["pve3"]""", "pve2: Proxmox VE does not allow it")]
    public void What_Proxmox_has_against_a_node_is_said(string notAllowed, string allowed, string expected) => Assert.Equal(expected, Said(VmRoute.Read(
        new(200), $$"""{"running":1,"allowed_nodes":{{allowed}},"not_allowed_nodes":{{notAllowed}},"local_disks":[]}""", GuestConf.Parse(GuestType.Qemu, ""), Rules())));

    [Fact]
    public void A_VM_with_local_devices_goes_nowhere() => Assert.Equal(
        "pve2: it uses what only this host has: virtiofs, hostpci0 | pve3: it uses what only this host has: virtiofs, hostpci0",
        Said(VmRoute.Read(new(200), $$"""{{{Allowed}},"local_disks":[{"volid":"thin:x","size":1}],"local_resources":["virtiofs","hostpci0"]}""", GuestConf.Parse(GuestType.Qemu, ""), Rules())));

    [Fact] // qemu-server up to 8.3.8 names no nodes while the VM runs
    public void An_older_answer_is_completed_from_the_storages() => Assert.Equal(
        "pve3: it has no storage tank",
        Said(VmRoute.Read(new(200), """{"running":1,"local_disks":[],"local_resources":[]}""", GuestConf.Parse(GuestType.Qemu, "scsi0: tank:vm-200-disk-0,size=1G\nscsi1: nas:200/x.raw\nide2: none,media=cdrom"), Rules())));

    [Theory]
    [InlineData("", "pve3: it is replicated to pve2 and moves only there while it runs")]
    [InlineData("vm: 200\n", "pve3: everywhere:vm-200-disk-0 is in a snapshot (s) and cannot be copied while the VM runs")] // HA forces it, but for that
    public void A_replicated_VM_goes_where_its_replica_is(string resources, string expected) => Assert.Equal(expected, Said(VmRoute.Read(
        new(200),
        $$"""{{{Allowed}},"local_disks":[{"volid":"everywhere:vm-200-disk-0","size":7,"replicate":1,"referenced_in_snapshot":{"s":1} }]}""",
        GuestConf.Parse(GuestType.Qemu, ""),
        Rules(resources, replications: "local: 200-0\n\ttarget pve2\n\nlocal: 2000-0\n\ttarget pve3\n") with
        {
            Synced = ReplicationState.Parse("""{"200":{"local/pve2":{"last_sync":1}}}"""),
        })));

    [Fact]
    public void A_VM_whose_job_has_never_run_needs_room_for_its_disk()
    {
        const string Answer = $$"""{{{Allowed}},"local_disks":[{"volid":"everywhere:vm-200-disk-0","size":7,"replicate":1}]}""";
        var rules = Rules(replications: "local: 200-0\n\ttarget pve2\n");
        var route = VmRoute.Read(new(200), Answer, GuestConf.Parse(GuestType.Qemu, ""), rules);
        Assert.Equal(7, route.CopiedTo(NodeName.Parse("pve2"))!["everywhere"]);
    }

    [Theory]
    [InlineData("{}")]
    [InlineData("[]")]
    [InlineData("")]
    [InlineData("""{"local_disks":[{}]}""")]
    public void Another_answer_is_no_permission(string json) =>
        Assert.Throws<JsonException>(() => VmRoute.Read(new(200), json, GuestConf.Parse(GuestType.Qemu, ""), Rules()));

    [Theory]
    [InlineData("rootfs: nas:100/x.raw,size=8G", "")]
    [InlineData("rootfs: thin:vm-100-disk-0,size=8G\nunused0: thin:vm-100-disk-1", "thin 8589934592")]
    [InlineData("rootfs: tank:subvol-100-disk-0,size=1K", "pve3: it has no storage tank | tank 1024")]
    [InlineData("rootfs: nas:1/x\nmp0: /srv/data,mp=/data", "pve2: mp0 is a bind mount of /srv/data | pve3: mp0 is a bind mount of /srv/data")]
    [InlineData("rootfs: thin:vm-100-disk-0\n\n[before]\nrootfs: thin:vm-100-disk-0", "pve2: snapshot before of rootfs cannot leave storage thin | pve3: snapshot before of rootfs cannot leave storage thin")]
    [InlineData("rootfs: everywhere:subvol-100-disk-0\n\n[before]\nrootfs: everywhere:subvol-100-disk-0", "")]
    [InlineData("rootfs: nas:100/x\n\n[pve:pending]\nmp0: thin:8,mp=/x", "")] // yet to be made
    [InlineData("rootfs: everywhere:basevol-9-disk-0/subvol-100-disk-0", "pve2: rootfs is a linked clone | pve3: rootfs is a linked clone")]
    [InlineData("rootfs: new:100/x.raw", "")]
    [InlineData("rootfs: gone:x", "pve2: there is no storage gone, which rootfs is on | pve3: there is no storage gone, which rootfs is on")]
    [InlineData("rootfs: off:x", "pve2: there is no storage off, which rootfs is on | pve3: there is no storage off, which rootfs is on")]
    [InlineData("rootfs: isos:x", "pve2: storage isos, which rootfs is on, is not for containers | pve3: storage isos, which rootfs is on, is not for containers")]
    public void A_containers_file_says_where_it_can_go(string conf, string expected) => Assert.Equal(expected, Said(ContainerRoute.Read(new(100), conf, Rules(), null)));

    [Fact]
    public void HAs_rules_about_other_guests_hold_for_containers() => Assert.Equal("pve2: HA's rules keep it apart from ct:101", Said(ContainerRoute.Read(
        new(100), "rootfs: nas:x/y", Rules("ct: 100\n"), """{"allowed-nodes":["pve3"],"not-allowed-nodes":{"pve2":{"blocking-ha-resources":[{"sid":"ct:101","cause":"resource-affinity"}]}}}""")));

    [Theory]
    [InlineData("ct: 100\n", "node-affinity: home\n\tnodes pve1,pve2:3\n\tresources vm:7,ct:100\n\tstrict 1\n", "", "pve3: HA's rules keep it on pve1, pve2")]
    [InlineData("ct: 100\n", "node-affinity: home\n\tnodes pve1\n\tresources ct:100\n", "", "")] // a wish
    [InlineData(
        "ct: 100\n", "node-affinity: away\n\tnodes pve2\n\tresources ct:100\n\tstrict 1\n\taffinity negative\n", "",
        "pve2: HA's rules keep it away from pve2")]
    [InlineData("ct: 100\n", "node-affinity: home\n\tnodes pve1\n\tresources ct:100\n\tstrict 1\n\tdisable 1\n", "", "")]
    [InlineData("ct: 100\n\tgroup g\n", "", "group: g\n\tnodes pve1\n\trestricted 1\n", "pve2: HA's rules keep it on pve1 | pve3: HA's rules keep it on pve1")] // before PVE 9
    [InlineData("ct: 100\n\tgroup g\n\tstate ignored\n", "", "group: g\n\tnodes pve1\n\trestricted 1\n", "")]
    public void HA_keeps_a_guest_where_its_rules_say(string resources, string rules, string groups, string expected) =>
        Assert.Equal(expected, Said(ContainerRoute.Read(new(100), "rootfs: nas:x/y", Rules(resources, rules, groups), null)));
}
