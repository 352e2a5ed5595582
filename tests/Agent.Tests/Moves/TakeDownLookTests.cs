using NannyOrleans.Agent.Guests;
using NannyOrleans.Agent.Moves;
using NannyOrleans.Agent.Snapshots;
using NannyOrleans.Agent.Tests.Support;
using NannyOrleans.Protocol.Ids;
using NannyOrleans.Protocol.Inventories;

namespace NannyOrleans.Agent.Tests.Moves;

/// <summary>Node pve1 of two, with a container and a VM that run and one of each that does not.</summary>
public sealed class TakeDownLookTests : IDisposable
{
    private readonly LabHost host = new();
    private readonly SettableClock clock = new();
    private readonly TakeDownLook look;
    private readonly RunningVm vm;

    public TakeDownLookTests()
    {
        host.WriteFacts();
        host.Write("etc/pve/.members", """{"nodename":"pve1","cluster":{"name":"c","quorate":1},"nodelist":{"pve1":{"online":1},"pve2":{"online":1}}}""");
        host.Write("etc/pve/corosync.conf", "nodelist {\n}\n");
        host.Write("etc/pve/storage.cfg", "dir: local\n\tcontent images,rootdir\n");
        host.Write("etc/pve/nodes/pve1/lxc/100.conf", "rootfs: local:100/x,size=1K\n");
        host.Write("etc/pve/nodes/pve1/lxc/101.conf", "rootfs: local:101/x\n");
        host.Vm(200, "name: a\n");
        host.Vm(201, "name: b\n");
        host.Runs(100);
        vm = host.RunVm(200);
        host.Command("pvesh", """echo "$*" >> $root/pvesh.calls; cat $root/answer""");
        host.Write("answer", """{"allowed_nodes":["pve2"],"local_disks":[]}""");
        look = new(host.Host, NodeName.Parse("pve1"), new(Eventually.Limit), clock)
        {
            OurSnapshots = (type, text) => PointRemoval.BeforeMove(new(type, text), clock.GetUtcNow()),
        };
    }

    public void Dispose()
    {
        vm.Dispose();
        host.Dispose();
    }

    private async Task<TakeDownSeen> Read(bool hasCeph = false) => (await look.Read(hasCeph, default).Within("the look"))!;

    private void PutVmOnZfs(string zfsList)
    {
        host.Write("etc/pve/storage.cfg", "zfspool: tank\n\tpool rpool/data\n");
        host.Vm(200, "scsi0: tank:vm-200-disk-0,size=1G\n");
        host.Write("answer", """{"allowed_nodes":["pve2"],"local_disks":[{"volid":"tank:vm-200-disk-0","replicate":1}]}""");
        host.Command("zfs", zfsList);
    }

    private async Task<GuestRoute> Vm() => (await Read()).Guests.Single(route => route.Vmid.Value is 200);

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task It_says_where_guests_could_go_without_our_snapshots_unless_one_of_the_owner_keeps_them(bool hasOwners)
    {
        const string Ours = "nanny-01JDMT2Q4N0000000000000001";
        var description = GuestSnapshots.Description(clock.GetUtcNow().AddDays(3), "admin");
        var owners = hasOwners ? "\n[mine]\nrootfs: local:100/x,size=1K\nsnaptime: 1001\n" : string.Empty;
        var sections = $"\n[{Ours}]\n#{description}\nrootfs: local:100/x,size=1K\nsnaptime: 1000\n{owners}";
        host.Write("etc/pve/nodes/pve1/lxc/100.conf", $"rootfs: local:100/x,size=1K\n{sections}");
        host.Vm(200, $"name: a\n{sections}");
        var ofDisk = hasOwners ? $"\"{Ours}\":1,\"mine\":1" : $"\"{Ours}\":1";
        host.Write("answer", $$"""
            {"allowed_nodes":["pve2"],"local_disks":[
              {"volid":"local:200/a.qcow2","size":1024,"referenced_in_snapshot":{ {{ofDisk}} } },
              {"volid":"local:200/state.raw","size":7,"is_vmstate":1,"referenced_in_snapshot":{"{{Ours}}":1} }]}
            """);

        var routes = (await Read()).Guests;

        Assert.Equal([1, 1], routes.Select(route => route.Barred.Count));
        var freed = routes.Select(route => route.WithoutOurSnapshots).OfType<RouteWithoutSnapshots>()
            .Select(route => (Assert.Single(route.Snapshots), route.Barred.Count, route.CopiedBytes!["local"]));
        Assert.Equal(Enumerable.Repeat((Ours, 0, 1024L), hasOwners ? 0 : 2), freed);
    }

    [Fact]
    public async Task Each_guest_that_runs_has_a_way_and_only_VMs_are_asked_about()
    {
        var seen = await Read();
        Assert.Equal([100, 200], seen.Guests.Select(route => route.Vmid.Value));
        Assert.All(seen.Guests, route => Assert.Equal((0, null), (route.Barred.Count, route.Problem)));
        Assert.Equal(1024, seen.Guests[0].CopiedBytes!["local"]);
        Assert.Equal("get /nodes/pve1/qemu/200/migrate --output-format json\n", host.Read("pvesh.calls"));
    }

    [Theory]
    [InlineData("daily-1 daily-2 hourly-9", "", "", "the 3 ZFS snapshots of tank:vm-200-disk-0 (daily-1 to hourly-9)")]
    [InlineData("daily-1", "", "vm: 200\n", "the ZFS snapshot daily-1 of tank:vm-200-disk-0")]
    [InlineData("__replicate_200-0_1__ __migration__", "", "", null)]
    [InlineData("daily-1", "pve2", "", null)] // the source stays as a replica
    [InlineData("daily-1", "pve2", "vm: 200\n", null)]
    [InlineData("daily-1", "pve3", "vm: 200\n", "the ZFS snapshot daily-1 of tank:vm-200-disk-0")] // HA would force it to pve2
    public async Task A_VM_does_not_move_where_that_destroys_its_ZFS_snapshots(string snapshots, string replica, string ha, string? lost)
    {
        PutVmOnZfs($"for last; do :; done; for name in {snapshots}; do echo $last@$name; done");
        host.Write("etc/pve/replication.cfg", replica is "" ? "" : $"local: 200-0\n\ttarget {replica}\n");
        host.Write("etc/pve/ha/resources.cfg", ha);

        var route = await Vm();

        Assert.Null(route.Problem);
        Assert.Equal(lost is null ? [] : [$"a live migration would destroy {lost}"], route.Barred.Values);
    }

    [Fact]
    public async Task A_VM_whose_ZFS_snapshots_cannot_be_listed_has_no_known_way()
    {
        PutVmOnZfs("echo 'pool I/O is currently suspended' >&2; exit 1");

        Assert.StartsWith("its ZFS snapshots cannot be listed: zfs list", (await Vm()).Problem);
    }

    [Theory]
    [InlineData("", """{"last_sync":1,"fail_count":0}""", 500)]
    [InlineData("", """{"last_sync":1,"fail_count":2}""", 500)] // its target has just restarted
    [InlineData("", """{"last_sync":1,"fail_count":3}""", 7500)]
    [InlineData("", """{"last_sync":0}""", 7500)]
    [InlineData("", "torn", 7500)]
    [InlineData("disable", """{"last_sync":1}""", 7500)]
    [InlineData("remove_job full", """{"last_sync":1}""", 7500)]
    public async Task A_container_copies_what_ZFS_holds_of_volumes_without_a_working_replica(string option, string state, long copied)
    {
        host.Write("etc/pve/storage.cfg", "zfspool: tank\n\tpool rpool/data\n");
        host.Write("etc/pve/nodes/pve1/lxc/100.conf", """
            rootfs: tank:subvol-100-disk-0,size=8G
            mp0: tank:subvol-100-disk-1,mp=/cache,replicate=0,size=8G
            mp1: tank:subvol-100-disk-2,mp=/unlisted,replicate=0,size=1K
            """);
        host.Write("etc/pve/replication.cfg", $"local: 100-0\n\ttarget pve2\n\t{option}\n");
        host.Write("var/lib/pve-manager/pve-replication-state.json", $$"""{"100":{"local/pve2":{{state}} } }""");
        host.Command("zfs", @"printf 'rpool/data/subvol-100-disk-%s\t1\t0\t%s\t%s\n' 0 3000 7000 1 500 400; exit 1");

        var route = (await Read()).Guests[0];

        var pve2 = NodeName.Parse("pve2");
        Assert.Equal((copied is 500, copied + 1024), (route.HasReplicaOn(pve2), route.CopiedTo(pve2)!["tank"]));
    }

    [Fact]
    public async Task ZFS_is_asked_outside_the_agents_unit_which_has_no_devices()
    {
        PutVmOnZfs("[ -e $root/apart ] || { echo '/dev/zfs and /proc/self/mounts are required.' >&2; exit 1; }");
        host.Write("run/systemd/system/any", string.Empty);
        host.Command("systemd-run", """while [ "$1" != -- ]; do shift; done; shift; : > $root/apart; exec "$@" """);

        Assert.Null((await Vm()).Problem);
    }

    [Fact]
    public async Task An_answer_holds_while_nothing_has_changed_and_it_is_not_old()
    {
        await Read();
        await Read();
        Assert.Equal(1, host.Calls("pvesh"));
        foreach (var (file, text) in new (string, string)[]
        {
            ("nodes/pve1/qemu-server/200.conf", "name: c\n"), ("storage.cfg", "dir: local\n"), ("replication.cfg", "local: 200-0\n\ttarget pve2\n"), ("mapping/pci.cfg", "gpu\n"),
            ("mapping/usb.cfg", "stick\n"), ("mapping/directory.cfg", "share\n"), ("ha/rules.cfg", "node-affinity: x\n"), ("ha/resources.cfg", "vm: 200\n"),
            (".members", """{"nodename":"pve1","cluster":{"name":"c","quorate":1},"nodelist":{"pve1":{"online":1},"pve2":{"online":0}}}"""),
        })
        {
            var before = host.Calls("pvesh");
            host.Write($"etc/pve/{file}", text);
            await Read();
            Assert.Equal((file, before + 1), (file, host.Calls("pvesh")));
        }

        var last = host.Calls("pvesh");
        clock.Advance(TimeSpan.FromMinutes(11));
        await Read();
        Assert.Equal(last + 1, host.Calls("pvesh"));
    }

    [Theory]
    [InlineData("echo 'VM is locked (x)' >&2; exit 255", "VM is locked (x)")]
    [InlineData("echo '[]'", "what Proxmox VE says of moving it")]
    [InlineData("exit 0", "what Proxmox VE says of moving it")]
    public async Task What_cannot_be_found_out_is_a_problem_and_asked_again(string command, string expected)
    {
        host.Command("pvesh", command);
        Assert.Contains(expected, (await Vm()).Problem, StringComparison.Ordinal);
        host.Command("pvesh", "cat $root/answer");
        clock.Advance(TimeSpan.FromMinutes(11));
        Assert.Null((await Vm()).Problem);
    }

    [Fact]
    public async Task A_locked_guest_and_a_node_without_quorum_are_not_asked_about()
    {
        host.Vm(200, "lock: backup\n");
        Assert.Equal("it is locked (backup)", (await Vm()).Problem);
        host.Write("etc/pve/.members", """{"nodename":"pve1","version":0}""");
        Assert.All((await Read()).Guests, route => Assert.Equal("this host has no quorum", route.Problem));
        Assert.Equal(0, host.Calls("pvesh"));
    }

    [Fact]
    public async Task Without_pmxcfs_there_is_no_answer()
    {
        File.Delete(host.Host.At("/etc/pve/.members"));
        Assert.Null(await look.Read(hasCeph: false, default));
    }

    [Fact]
    public async Task Ceph_says_whether_this_nodes_daemons_may_stop()
    {
        host.AddCeph();
        host.Write("refuses-osd", "Error EBUSY: unsafe to stop osd(s) at this time\n");
        var seen = await Read(hasCeph: true);
        Assert.Equal(("“unsafe to stop osd(s) at this time”.", 6), (seen.CephProblem, seen.Ceph!.Daemons.Count));
    }
}
