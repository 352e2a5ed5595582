using NannyOrleans.Agent.Backups;
using NannyOrleans.Agent.Configuration;
using NannyOrleans.Agent.Guests;
using NannyOrleans.Agent.Jobs;
using NannyOrleans.Agent.Proxmox;
using NannyOrleans.Agent.Tests.Support;
using NannyOrleans.Protocol.Jobs;
using NannyOrleans.Protocol.Protections;

namespace NannyOrleans.Agent.Tests.Protections;

/// <summary>An update avoids Proxmox commands where it can, without relying on stale or missing answers.</summary>
public sealed class ProxmoxCommandTests : IDisposable
{
    private readonly StorageHost host = new();

    public ProxmoxCommandTests() => host.Files.Write("questions", "");

    private string[] Questions => host.Files.Read("questions").Split('\n', StringSplitOptions.RemoveEmptyEntries);

    public void Dispose() => host.Dispose();

    [Theory]
    [InlineData("thin", "lvs", "107374182400 40.00 10.50", "107374182400 98.00 10.50")]
    [InlineData("zfs", "zfs", "64424509440 42949672960", "2147483648 105226698752")]
    public async Task A_local_pool_is_read_directly_before_each_snapshot(string storage, string tool, string roomy, string full)
    {
        var policy = new Protection { Method = ProtectionMethod.Snapshot };
        host.Container($"rootfs: {storage}:vm-100-disk-0,size=8G\n");

        host.Files.Command(tool, $"echo {full}");
        Assert.Contains("has 2 GiB free", (await host.Save(policy, 1)).Unprotected);
        host.Files.Command(tool, $"echo {roomy}");
        Assert.NotNull((await host.Save(policy, 2)).Snapshot);

        Assert.Empty(Questions);
    }

    [Theory]
    [InlineData("echo 107374182400")]
    [InlineData("echo 107374182400 NaN 1.00")]
    [InlineData("echo 107374182400 1.00 1.00; exit 5")]
    public async Task Proxmox_decides_when_the_pool_gives_no_figures(string lvs)
    {
        host.Files.Command("lvs", lvs);
        host.Free("thin", 1, 100);

        Assert.Equal(StorageRoom.GiB, (await StorageRoom.Of(host.Node, "thin")).Free);
    }

    [Fact]
    public async Task Proxmox_decides_whether_a_container_with_another_storage_supports_snapshots()
    {
        host.Container("rootfs: zfs:subvol-100-disk-0,size=8G\nmp0: nas:100/vm-100-disk-1.raw,mp=/srv,size=8G\n");
        host.Files.Command("pvesh", """echo '{"hasFeature":0}'""");

        Assert.Contains("can't take snapshots of mp0", (await host.Save()).Unprotected);
    }

    [Theory]
    [InlineData(PatchMode.DryRun, null, true, "lxc-attach")]
    [InlineData(PatchMode.DryRun, null, false, "pct")]
    [InlineData(PatchMode.Apply, "survey", true, "lxc-attach")]
    [InlineData(PatchMode.Apply, "revert", true, "pct")]
    [InlineData(PatchMode.Apply, null, true, "pct")]
    public void Only_a_run_that_installs_nothing_may_bypass_pct(PatchMode mode, string? stage, bool isAllowed, string program)
    {
        var job = RunningAgent.Job(new("apt-update.sh", new string('a', 64)), mode: mode) with { Stage = stage };
        var entry = ContainerEntry.Choose(host.Files.Host, isAllowed ? ContainerProbe.LxcAttach : ContainerProbe.Pct);

        Assert.Equal(program, PatchChecks.Command(job, isHost: true, helperEntry: entry)[0]);
    }

    [Fact]
    public async Task All_guests_share_the_backup_jobs_until_those_change()
    {
        host.Jobs("{'id':'first','schedule':'daily','all':1}");
        host.Due("daily", 600, 2040);

        var runs = await Task.WhenAll(Enumerable.Range(100, 20).Select(vmid => new OwnersBackups(new(host.Node, new(vmid))).NextRun()));

        Assert.All(runs, run => Assert.Equal("first", run!.Job.Id));
        Assert.Equal(["/cluster/backup", "/cluster/jobs/schedule-analyze"], Questions);
        host.Jobs("{'id':'second','schedule':'daily','all':1}");
        Assert.Equal("second", (await new OwnersBackups(host.Guest).NextRun())!.Job.Id);
    }

    [Fact]
    public async Task Backup_times_are_read_again_after_a_failure_and_in_another_time_zone()
    {
        host.Jobs("{'id':'first','schedule':'daily','all':1}");
        await Assert.ThrowsAsync<StepException>(new OwnersBackups(host.Guest).NextRun);
        host.Due("daily", 600);
        var before = await new OwnersBackups(host.Guest).NextRun();

        host.Due("daily", 60);
        File.CreateSymbolicLink(host.Files.Host.At("/etc/localtime"), "/usr/share/zoneinfo/Asia/Tokyo");

        Assert.True((await new OwnersBackups(host.Guest).NextRun())!.At < before!.At);
    }
}
