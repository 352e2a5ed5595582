using CliWrap.Buffered;
using System.Text.Json.Nodes;

namespace NannyOrleans.Lab.Tests;

/// <summary>Where a guest could go, as Proxmox VE says it beforehand, and what `qm migrate` and `pct migrate` then refuse.</summary>
[NotQuick]
public sealed class TakeDownTests
{
    private const string Tied = """
        dir: local
        	path /var/lib/vz
        	content images,rootdir

        zfspool: tank
        	pool tank
        	content images,rootdir
        	nodes pve1,pve2

        dir: shared
        	path /mnt/shared
        	content images,rootdir
        	shared 1

        """;

    [Fact]
    public async Task A_vm_with_a_local_disk_in_a_snapshot_is_listed_with_it_and_does_not_move_while_it_runs()
    {
        await using var lab = await LabUnderTest.Up("--simulated", "--hosts", "3", "--containers", "0");
        await Write(lab, "storage.cfg", Tied);
        await Done(lab, "conf", "200", "scsi0", "local:200/vm-200-disk-0.qcow2,size=1G");
        await Done(lab, "conf", "200", "scsi1", "shared:200/vm-200-disk-1.qcow2,size=2G");
        await Done(lab, "conf", "200", "ide2", "none,media=cdrom");
        await Done(lab, "snapshot", "200", "before");
        await Done(lab, "vm", "200", "on");
        var seen = await Ask(lab, "/nodes/pve1/qemu/200/migrate");
        var disk = Assert.Single(seen["local_disks"]!.AsArray())!;
        Assert.Equal(("local:200/vm-200-disk-0.qcow2", 1L << 30, 1, 1),
            ((string?)disk["volid"], (long)disk["size"]!, (int)disk["is_attached"]!, (int)disk["referenced_in_snapshot"]!["before"]!));
        Assert.Equal(("pve2 pve3", 1, 1), (Words(seen["allowed_nodes"]), (int)seen["running"]!, (int)seen["has-dbus-vmstate"]!));

        var refused = await lab.Run("pve1", "qm migrate 200 pve2 --online --with-local-disks");
        Assert.Equal((255, "migration aborted\n"), (refused.ExitCode, refused.StandardError));
        Assert.Contains("can't migrate local disk 'local:200/vm-200-disk-0.qcow2': online storage migration not possible if non-replicated snapshot exists\n", refused.StandardOutput, StringComparison.Ordinal);
        Assert.Contains(" ERROR: Problem found while scanning volumes - can't migrate VM - check log\n", refused.StandardOutput,
            StringComparison.Ordinal);
        Assert.Equal("status: running\n", await lab.Must("pve1", "qm status 200"));
        await Done(lab, "vm", "200", "off");
        await lab.Must("pve1", "qm migrate 200 pve2"); // qcow2 keeps its snapshots in itself
    }

    [Fact]
    public async Task A_node_without_a_storage_a_copy_or_a_mapped_device_is_not_allowed()
    {
        await using var lab = await LabUnderTest.Up("--simulated", "--hosts", "3", "--containers", "0");
        await Write(lab, "storage.cfg", Tied);
        await Write(lab, "replication.cfg", "local: 200-0\n\ttarget pve2\n\tschedule */15\n");
        await Write(lab, "mapping/pci.cfg",
            "gpu\n\tmap id=10de:2204,node=pve1,path=0000:01:00.0\n\tmap id=10de:2204,node=pve2,path=0000:01:00.0\n");
        await Done(lab, "conf", "200", "scsi0", "tank:vm-200-disk-0,size=1G");
        await Done(lab, "conf", "200", "hostpci0", "mapping=gpu");
        await Done(lab, "vm", "200", "on");
        var seen = await Ask(lab, "/nodes/pve1/qemu/200/migrate");
        var barred = seen["not_allowed_nodes"]!["pve3"]!;
        Assert.Equal(("pve2", "tank", "hostpci0"), (
            Words(seen["allowed_nodes"]), Words(barred["unavailable_storages"]), Words(barred["unavailable-resources"])));
        Assert.Equal(("hostpci0", "hostpci0", "gpu"),
            (Words(seen["local_resources"]), Words(seen["mapped-resources"]), (string?)seen["mapped-resource-info"]!["hostpci0"]!["name"]));

        Assert.Equal((255, "Cannot live-migrate replicated VM to node 'pve3' - not a replication target. Use 'force' to override.\n"),
            await Said(lab, "qm migrate 200 pve3 --online"));
        Assert.Equal((255, "storage 'tank' is not available on node 'pve3'\n"), await Said(lab, "qm migrate 200 pve3 --online --force"));
        Assert.Contains("can't live migrate running VM which uses following mapped devices: hostpci0:gpu\n",
            (await lab.Run("pve1", "qm migrate 200 pve2 --online")).StandardOutput, StringComparison.Ordinal);
        await Done(lab, "conf", "200", "hostpci0");
        await lab.Must("pve1", "qm migrate 200 pve2 --online --with-local-disks");
        Assert.Contains("\ttarget pve1\n", await File.ReadAllTextAsync($"{lab.Root("pve3")}/etc/pve/replication.cfg"),
            StringComparison.Ordinal); // now the copies go back
    }

    [Theory]
    [InlineData("7.4", "local_disks local_resources running")]
    [InlineData("8.2", "local_disks local_resources mapped-resources running")]
    [InlineData("8.4", "allowed_nodes local_disks local_resources mapped-resource-info mapped-resources not_allowed_nodes running")]
    [InlineData("9.2",
        "allowed_nodes has-dbus-vmstate local_disks local_resources mapped-resource-info mapped-resources not_allowed_nodes running")]
    public async Task Each_release_answers_of_a_running_vm_what_it_knows(string release, string keys)
    {
        await using var lab = await LabUnderTest.Up("--simulated", "--hosts", "2", "--containers", "1", "--pve", release);
        await Done(lab, "vm", "200", "on");
        Assert.Equal(keys, string.Join(' ', (await Ask(lab, "/nodes/pve1/qemu/200/migrate")).AsObject().Select(k => k.Key)));
        var container = await lab.Run("pve1", "pvesh get /nodes/pve1/lxc/100/migrate --output-format json");
        if (release is "9.2")
        {
            Assert.Equal("{\"allowed-nodes\":[\"pve2\"],\"not-allowed-nodes\":{},\"running\":1}\n", container.StandardOutput);
        }
        else
        {
            Assert.Equal((1, "No 'get' handler defined for '/nodes/pve1/lxc/100/migrate'\n"),
                (container.ExitCode, container.StandardError));
        }
    }

    [Fact]
    public async Task Guests_that_HA_keeps_together_or_apart_are_named()
    {
        await using var lab = await LabUnderTest.Up("--simulated", "--hosts", "3", "--containers", "3");
        foreach (var vmid in new[] { "100", "101", "102" }) { await Done(lab, "ha", "add", vmid); }
        await Write(lab, "ha/rules.cfg", """
            resource-affinity: near
            	affinity positive
            	resources ct:100,ct:101

            resource-affinity: far
            	affinity negative
            	resources ct:100,ct:102

            """);
        var seen = await Ask(lab, "/nodes/pve1/lxc/100/migrate");
        var barred = seen["not-allowed-nodes"]!["pve3"]!["blocking-ha-resources"]!;
        Assert.Equal(("ct:101", "pve2", "ct:102"), (
            Words(seen["dependent-ha-resources"]), Words(seen["allowed-nodes"]), (string?)barred[0]!["sid"]));
    }

    [Fact]
    public async Task A_containers_snapshot_on_local_storage_is_found_out_after_it_was_shut_down()
    {
        await using var lab = await LabUnderTest.Up("--simulated", "--hosts", "2", "--containers", "2");
        await Done(lab, "snapshot", "100", "before");
        var before = await lab.Must("pve1", "pct status 100 --verbose | grep ^pid");
        var refused = await lab.Run("pve1", "pct migrate 100 pve2 --restart");
        Assert.Equal((255, "migration aborted\n"), (refused.ExitCode, refused.StandardError));
        var said = refused.StandardOutput.Split('\n', StringSplitOptions.RemoveEmptyEntries).Select(line => line[20..]).ToList();
        Assert.Equal([
            "shutdown CT 100",
            "starting migration of CT 100 to node 'pve2' (10.99.0.12)",
            "found local volume 'local:100/vm-100-disk-0.raw' (in current VM config)",
            "can't migrate local volume 'local:100/vm-100-disk-0.raw': non-migratable snapshot exists",
            "ERROR: can't migrate CT - check log",
            "aborting phase 1 - cleanup resources", "start final cleanup", "start container on source node",
        ], said[..^1]);
        Assert.Matches("^ERROR: migration aborted \\(duration .*\\): can't migrate CT - check log$", said[^1]);
        Assert.NotEqual(before, await lab.Must("pve1", "pct status 100 --verbose | grep ^pid")); // it was down for nothing
        Assert.Equal("before current",
            string.Join(' ', (await Ask(lab, "/nodes/pve1/lxc/100/snapshot")).AsArray().Select(s => (string?)s!["name"])));
    }

    private static async Task<JsonNode> Ask(LabUnderTest lab, string path) =>
        JsonNode.Parse(await lab.Must("pve1", $"pvesh get {path} --output-format json"))!;

    private static string Words(JsonNode? list) => string.Join(' ', list!.AsArray().Select(w => (string?)w));

    private static async Task Write(LabUnderTest lab, string file, string content)
    {
        var written = await (CliWrap.PipeSource.FromString(content) | lab.VerbCommand("write", file)).ExecuteBufferedAsync();
        Assert.True(written.ExitCode is 0, written.StandardError);
    }

    private static async Task Done(LabUnderTest lab, params string[] words)
    {
        var result = await lab.Verb(words);
        Assert.True(result.ExitCode is 0, result.StandardError);
    }

    private static async Task<(int Code, string Error)> Said(LabUnderTest lab, string line)
    {
        var result = await lab.Run("pve1", line);
        return (result.ExitCode, result.StandardError);
    }
}
