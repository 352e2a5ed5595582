using NannyOrleans.Agent.Backups;
using NannyOrleans.Agent.Jobs;
using NannyOrleans.Agent.Tests.Support;
using NannyOrleans.Protocol.Protections;

namespace NannyOrleans.Agent.Tests.Protections;

/// <summary>Where a backup goes, with which options, and what room it leaves.</summary>
public sealed class BackupStorageTests : IDisposable
{
    private readonly StorageHost host = new();

    public BackupStorageTests()
    {
        host.Vm("scsi0: thin:vm-100-disk-0,size=500G\n");
        host.Free("local", 600, 1000);
    }

    [Fact]
    public async Task A_backup_server_that_reports_no_figures_is_used_only_when_the_owner_has_chosen_it()
    {
        host.Files.Write("status-pbs", """{"active":1,"avail":0,"total":0,"used":0}""");

        Assert.Equal("local", (await Command())[3]);
        Assert.Equal("pbs", (await Command(new() { Storage = "pbs" }))[3]);
    }

    [Theory]
    [InlineData("10.0.0.5", "net0: virtio=BC:24:11:00:00:05", "local")]
    [InlineData("pbs.lan", "net0: virtio=BC:24:11:00:00:05", "local")]
    [InlineData("fd00:0::5", "ipconfig0: ip6=fd00::5/64", "local")]
    [InlineData("pbs.lan", "net0: virtio=BC:24:11:00:00:06", "pbs")]
    public async Task A_backup_server_is_not_backed_up_into_itself_even_if_the_owners_job_is(string server, string network, string storage)
    {
        host.Vm($"scsi0: thin:vm-100-disk-0,size=5G\n{network}\n");
        host.Files.Write("etc/pve/storage.cfg", $"{StorageHost.StorageFile}\tserver {server}\n");
        host.Files.Write("proc/net/arp", "10.0.0.5   0x1   0x2   bc:24:11:00:00:05   *   vmbr0\n");
        host.Files.Command("getent", "echo '10.0.0.5   STREAM pbs.lan'");
        host.Free("pbs", 900, 1000);
        host.Jobs("{'id':'nightly','storage':'pbs','all':1,'schedule':'night'}");
        host.Due("night", 600);
        host.Files.Command("vzdump", "echo $3 >>$root/calls");
        var policy = new Protection { Method = ProtectionMethod.Backup };

        await host.Save(policy);
        Assert.Equal([storage], host.Calls);
        var refusal = (await host.Save(policy with { Storage = "pbs" }, 2)).Unprotected!;
        Assert.Equal(storage is "local", refusal.Contains("the guest itself serves storage pbs", StringComparison.Ordinal));
    }

    [Theory]
    [InlineData("{'id':'a','storage':'local','all':1,'exclude':'100'}", "")]
    [InlineData("", "//nas/backup /var/lib/vz cifs rw,addr=10.0.0.9 0 0")]
    public async Task Without_a_job_or_a_local_storage_the_owner_is_asked(string job, string mount)
    {
        host.Free("pbs", 900, 1000);
        Assert.False((await host.Seen()).NeedsBackupStorage);
        host.Jobs(job);
        host.Files.Write("proc/mounts", $"/dev/sda1 / ext4 rw 0 0\n{mount}\n");

        Assert.Contains("Add it to a backup job", await Refusal());
        Assert.True((await host.Seen()).NeedsBackupStorage);
    }

    [Fact]
    public async Task A_passed_through_disk_that_is_not_backed_up_needs_no_room()
    {
        host.Vm("scsi0: thin:vm-100-disk-0,size=16G\nscsi1: /dev/disk/by-id/X,backup=0,size=8T\n");

        Assert.Equal("local", (await Command())[3]);
    }

    [Fact]
    public async Task A_backup_server_needs_little_room_for_a_guest_that_it_has()
    {
        host.Free("pbs", 120, 1000);
        var policy = new Protection { Storage = "pbs" };
        Assert.EndsWith("pbs has 120 GiB free and needs 300 GiB", await Refusal(policy));
        var earlier = new Archive(new("pbs:backup/vm/100/1", DateTimeOffset.UnixEpoch), 500L << 30, null, null);
        Assert.Equal("pbs", (await Command(policy, earlier))[3]);
    }

    [Theory]
    [InlineData("'vmid':'99,100'", "pbs")]
    [InlineData("'all':1", "pbs")]
    [InlineData("'exclude':'101'", "pbs")]
    [InlineData("'pool':'web'", "pbs")]
    [InlineData("'all':1,'node':'pve1','enabled':1", "pbs")]
    [InlineData("'vmid':'1000'", "local")]
    [InlineData("'all':1,'exclude':'100,101'", "local")]
    [InlineData("'pool':'db'", "local")]
    [InlineData("'all':1,'node':'pve2'", "local")]
    [InlineData("'all':1,'enabled':0", "local")]
    public async Task A_backup_goes_where_the_job_of_its_guest_writes_though_another_storage_has_more_room(string choice, string storage)
    {
        host.Free("pbs", 400, 1000);
        host.Files.Write("etc/pve/user.cfg", "pool:web::100::\n");
        host.Jobs($"{{'id':'nightly','storage':'pbs',{choice}}}");

        Assert.Equal(storage, (await Command())[3]);
    }

    [Fact]
    public async Task It_has_the_options_of_that_job_but_not_its_mode_script_or_retention_and_sends_no_message_of_success()
    {
        host.Free("pbs", 400, 1000);
        host.Jobs("""
            {'id':'a','all':1,'storage':'pbs','mode':'stop','script':'/hook','prune-backups':{'keep-last':'1'},'bwlimit':5000,
             'fleecing':{'enabled':1,'storage':'thin'},'exclude-path':['/srv/a b','*.iso'],'pbs-change-detection-mode':'metadata'}
            """.ReplaceLineEndings(""));

        Assert.Equal(
            "vzdump 100 --storage pbs --mode snapshot --compress zstd --protected 1 --remove 0 --prune-backups keep-all=1 "
            + "--notes-template notes --mailto root --mailnotification failure --bwlimit=5000 --fleecing=enabled=1,storage=thin "
            + "--exclude-path=/srv/a b --exclude-path=*.iso --pbs-change-detection-mode=metadata",
            string.Join(' ', await Command()));
    }

    [Fact]
    public async Task Where_the_storage_of_the_job_fails_only_a_person_chooses_another()
    {
        host.Files.Write("status-pbs", """{"active":0}""");
        host.Jobs("{'id':'a','all':1,'storage':'pbs'}");

        Assert.EndsWith("storage pbs does not answer. To use another one, set storage in its protection", await Refusal());
        Assert.Equal("local", (await Command(new() { Storage = "local" }))[3]);
    }

    [Fact]
    public async Task Jobs_that_cannot_be_read_are_not_taken_for_none()
    {
        host.Jobs("{");

        Assert.StartsWith("the backup jobs are not known", await Refusal());
    }

    [Fact]
    public async Task Room_stays_for_the_largest_backup_of_a_job_on_the_storage()
    {
        host.Jobs("{'id':'a','vmid':'200'}");
        host.Files.Write("content-local", $$"""[{"volid":"local:backup/200","size":{{80L << 30}}}]""");

        Assert.EndsWith("local has 600 GiB free and needs 630 GiB", await Refusal(new() { Storage = "local" }));
    }

    [Fact]
    public async Task A_limit_of_protected_backups_keeps_a_place_for_the_owner()
    {
        host.Files.Write("etc/pve/storage.cfg", "dir: local\n\tcontent backup\n\tmax-protected-backups 5\n");
        var theirs = new Archive(new("local:backup/1", DateTimeOffset.UnixEpoch), null, null, "mine") { Protected = true };

        Assert.Equal("local", (await Command())[3]);
        Assert.Contains("allows 5 protected backups of a guest, and 6 are needed", await Refusal(null, theirs));
        Assert.Equal("local", (await Command(new() { KeepBackups = 2 }, theirs))[3]);
    }

    // The container has 60 GiB. The root file system has 40 of 100 GiB free, and /big has 900.
    [Theory]
    [InlineData("thick", "pbs", "ext4", "", "/var/tmp, which has 40 GiB free and needs 65 GiB")]
    [InlineData("nas", "local", "cifs", "", "/var/tmp, which has 40 GiB free and needs 65 GiB")]
    [InlineData("nas", "local", "nfs4", "", null)] // copied on the storage itself
    [InlineData("thick", "pbs", "ext4", "#tmpdir: /nowhere\ntmpdir: /big\n", null)]
    [InlineData("thick", "pbs", "ext4", "tmpdir: /nowhere\n", "/nowhere, whose free space is not known")]
    [InlineData("thin", "pbs", "ext4", "", null)] // from a snapshot
    public async Task A_container_without_snapshots_needs_room_for_its_temporary_copy(
        string volume, string storage, string storageType, string settings, string? refusal)
    {
        File.Delete(host.Files.Host.At("/etc/pve/nodes/pve1/qemu-server/100.conf"));
        host.Container($"rootfs: {volume}:vm-100-disk-0,size=60G\nmp0: /srv/media,mp=/media\n");
        host.Files.Runs(100);
        host.Files.Command("lxc-info", "exit 1");
        host.Free("pbs", 400, 1000);
        host.Files.Write("etc/vzdump.conf", settings);
        host.Files.Command("df", $"""
            echo Type 1B-blocks Avail Filesystem
            case $3 in
              */var/tmp) echo ext4 {100L << 30} {40L << 30} /dev/mapper/pve-root ;;
              */var/lib/vz) echo {storageType} {1000L << 30} {600L << 30} nas:/export ;;
              */big) echo xfs {1000L << 30} {900L << 30} /dev/sdb1 ;;
              *) exit 1 ;;
            esac
            """);

        if (refusal is null)
        {
            Assert.Equal(storage, (await Command(new() { Storage = storage }))[3]);
        }
        else
        {
            Assert.StartsWith($"the backup needs a copy of the container in {refusal}", await Refusal(new() { Storage = storage }));
        }
    }

    public void Dispose() => host.Dispose();

    private Task<string[]> Command(Protection? policy = null, params Archive[] earlier) =>
        new BackupCommand(host.Guest, policy ?? new(), new(host.Guest), [.. earlier]).WithNotes("notes");

    private async Task<string> Refusal(Protection? policy = null, params Archive[] earlier) =>
        (await Assert.ThrowsAsync<StepException>(() => Command(policy, earlier))).Message;
}
