using Microsoft.Extensions.Logging.Abstractions;
using NannyOrleans.Agent.Inventories;
using NannyOrleans.Agent.Jobs;
using NannyOrleans.Agent.Journal;
using NannyOrleans.Agent.Linux;
using NannyOrleans.Agent.Machines;
using NannyOrleans.Agent.Proxmox;
using NannyOrleans.Agent.Tests.Support;
using NannyOrleans.Protocol.Ids;
using NannyOrleans.Protocol.Inventories;
using NannyOrleans.Protocol.Jobs;

namespace NannyOrleans.Agent.Tests.Inventories;

/// <summary>Proxmox Backup Server, and the kernels of machines outside Proxmox VE.</summary>
public sealed class BackupServerTests : IDisposable
{
    private const string Active = "var/log/proxmox-backup/tasks/active";
    private const string Old = "6.14.11-4-pve";
    private const string New = "6.17.4-1-pve";
    private readonly LabHost host = new();

    public BackupServerTests()
    {
        host.WriteFacts();
        Install("install ok installed");
        host.Write(Active, string.Empty);
    }

    public void Dispose() => host.Dispose();

    [Theory]
    [InlineData("install ok installed", "4.1.0-1")]
    [InlineData("hold ok installed", "4.1.0-1")]
    [InlineData("install ok half-configured", "4.1.0-1")] // in the middle of its upgrade
    [InlineData("deinstall ok config-files", null)]
    public async Task Its_version_is_the_one_that_dpkg_has(string status, string? version)
    {
        Install(status);
        var seen = (await Collect()).Host!;
        Assert.Equal((version, version is null), (seen.BackupServerVersion, seen.RunningTasks is null));
    }

    [Fact]
    public async Task Tasks_count_while_their_daemon_runs_and_a_login_shell_is_none()
    {
        host.Write(Active, string.Join(
            '\n',
            Upid("backup", @"store\x2d1\x3avm-100"),
            Upid("termproxy", string.Empty),
            $"{Upid("verify", "store")} 69500000 OK",
            $"{Upid("syncjob", "store")} 69500000 connection error: timed out",
            Upid("garbage_collection", "store", startedEarlier: 1), // of the daemon before a crash
            Upid("logrotate", string.Empty)));
        Assert.Equal(["backup of store-1:vm/100 by sync@pbs!pve", "logrotate by sync@pbs!pve"], (await Collect()).Host!.RunningTasks!);

        File.Delete(host.Host.At($"/{Active}")); // before its first task
        Assert.Empty((await Collect()).Host!.RunningTasks!);
    }

    [Theory]
    [InlineData("cut off")]
    [InlineData("of Proxmox VE")]
    [InlineData("zeros")]
    [InlineData("no file")]
    [InlineData("no directory")]
    public async Task A_list_that_cannot_be_read_is_not_an_empty_one_and_no_restart_begins(string trouble)
    {
        var file = host.Host.At($"/{Active}");
        host.Write(Active, trouble switch
        {
            "cut off" => Upid("backup", "store")[..50],
            "of Proxmox VE" => "UPID:pve1:00001000:00002000:69500000:vzdump:100:root@pam: 0",
            _ => "\0\0\0\0",
        });
        if (trouble is "no file")
        {
            File.Delete(file);
            Directory.CreateDirectory(file);
        }
        else if (trouble is "no directory")
        {
            Directory.Delete(Path.GetDirectoryName(file)!, recursive: true);
        }

        var report = await Collect();
        Assert.Null(report.Host!.RunningTasks);
        Assert.Contains(report.Problems, problem => problem.Contains("proxmox-backup/tasks", StringComparison.Ordinal));
        Assert.Equal(("cluster-not-ready", 0), ((await Restart(isForced: false)).Code, host.Calls("systemctl")));
    }

    [Theory]
    [InlineData("backup", false, JobOutcome.Failed)]
    [InlineData("backup", true, JobOutcome.Succeeded)]
    [InlineData("termproxy", false, JobOutcome.Succeeded)]
    public async Task The_agent_looks_at_the_tasks_just_before_it_restarts(string type, bool isForced, JobOutcome outcome)
    {
        host.Write(Active, Upid(type, "store"));
        var end = await Restart(isForced);
        Assert.Equal((outcome, outcome is JobOutcome.Succeeded ? 1 : 0), (end.Outcome, host.Calls("systemctl")));
    }

    [Fact]
    public async Task On_a_Proxmox_VE_host_its_tasks_are_among_the_hosts()
    {
        host.Write("var/log/pve/tasks/active", string.Empty);
        host.Write(Active, Upid("backup", "store"));
        var facts = new PveHostFacts(host.Host, new PveCalls(host.Host), new SettableClock());
        var seen = await facts.Read(NodeName.Parse("pve1"), [], default);
        Assert.Equal(("4.1.0-1", "backup of store by sync@pbs!pve"), (seen.BackupServerVersion, Assert.Single(seen.RunningTasks!)));

        host.Write(Active, "?");
        Assert.Null((await facts.Read(NodeName.Parse("pve1"), [], default)).RunningTasks);
    }

    [Theory]
    [InlineData(Old, Old, null, false, null)]
    [InlineData(Old, null, null, true, $"{New} is installed")]
    [InlineData(New, Old, null, true, $"{Old} is pinned, {New} runs")]
    [InlineData(Old, New, Old, false, null)]
    [InlineData(Old, Old, New, true, $"{New} is pinned, {Old} runs")]
    [InlineData(Old, "6.8.12-1-pve", null, null, "the kernel 6.8.12-1-pve is pinned, but there is no /boot/vmlinuz-6.8.12-1-pve")]
    public async Task A_pinned_kernel_is_the_one_to_run(string running, string? pin, string? nextBootPin, bool? required, string? reason)
    {
        Kernels(running, Old, New);
        host.Write("etc/kernel/proxmox-boot-pin", $"{pin}\n");
        host.Write("etc/kernel/next-boot-pin", $"{nextBootPin}\n");
        var seen = (await Collect()).Host!;
        Assert.Equal((required, reason), (seen.RebootRequired, seen.RebootReason));
    }

    [Fact]
    public async Task Coming_back_with_the_pinned_kernel_is_no_failure()
    {
        Kernels(Old, Old, New);
        host.Write("etc/kernel/proxmox-boot-pin", $"{Old}\n");
        Assert.Equal(JobOutcome.Succeeded, (await Restart(isForced: false)).Outcome);
    }

    [Theory]
    [InlineData("6.12.74+deb13+1-amd64", "6.12.74+deb13-amd64", false)]
    [InlineData("6.12.74+deb13-amd64", "6.12.74+deb13+1-amd64", true)]
    [InlineData("6.12.74+deb13+1-cloud-amd64", "6.12.74+deb13-cloud-amd64", false)]
    [InlineData("6.12.74+deb13+1-amd64", "6.12.75+deb13-amd64", true)]
    [InlineData("6.1.0-40-amd64", "6.12.43+deb12-amd64", true)]
    [InlineData("6.12.74+deb13-amd64", "6.12.75+deb13-rt-amd64", false)] // another flavour
    [InlineData("6.12.47+rpt-rpi-2712", "6.12.62+rpt-rpi-2712", true)]
    [InlineData("6.12.47+rpt-rpi-2712", "6.12.62+rpt-rpi-v8", false)]
    public async Task Kernels_are_ordered_by_their_versions(string running, string other, bool required)
    {
        Kernels(running, running, other);
        var seen = (await Collect()).Host!;
        Assert.Equal((required, required ? other : running), (seen.RebootRequired, seen.KernelNewest));
    }

    // This process stands for the daemon.
    private static string Upid(string type, string id, int startedEarlier = 0)
    {
        Assert.True(ProcessStat.TryParse(File.ReadAllText("/proc/self/stat"), out var self));
        return $"UPID:pbs1:{self.Pid:X8}:{self.StartTime - startedEarlier:X8}:00000007:69500000:{type}:{id}:sync@pbs!pve:";
    }

    private void Install(string status) => host.Write(
        "var/lib/dpkg/status",
        "Package: proxmox-backup-client\nStatus: install ok installed\nVersion: 4.0.9-1\n\n"
        + $"Package: proxmox-backup-server\nStatus: {status}\nVersion: 4.1.0-1\n\n"
        + "Package: zstd\nStatus: install ok installed\nVersion: 1.5.7\n\n");

    private void Kernels(string running, params string[] installed)
    {
        host.Write("proc/sys/kernel/osrelease", $"{running}\n");
        foreach (var release in installed)
        {
            host.Write($"boot/vmlinuz-{release}", string.Empty);
        }
    }

    private async Task<Inventory> Collect()
    {
        var inventory = new MachineInventory(
            host.Host, NodeName.Parse("pbs1"), ClusterId.Parse("m0123456789abcdef"), "1.0.0", TimeSpan.FromMinutes(5), new SettableClock());
        var (whole, _) = await inventory.Collect(default);
        return whole;
    }

    private async Task<JobEnd> Restart(bool isForced)
    {
        host.Command("systemctl", "echo >> $root/systemctl.calls; echo another > $root/proc/sys/kernel/random/boot_id");
        var job = new RebootHost(JobId.Parse("01JDMT2Q4N0000000000000001"), 600) { Forced = isForced };
        var entry = new JobJournal(host.Host, TimeProvider.System).Add(job);
        var handler = new RebootHostHandler(host.Host, isProxmox: false, new HurriedClock(), NullLogger.Instance);
        await handler.Run(job, entry, new(() => { }, _ => { }, _ => { }, default), default).Within("the reboot's end");
        return entry.End!;
    }
}
