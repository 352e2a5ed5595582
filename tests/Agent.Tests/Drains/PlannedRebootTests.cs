using Microsoft.Extensions.Logging.Abstractions;
using NannyOrleans.Agent.Drains;
using NannyOrleans.Agent.Jobs;
using NannyOrleans.Agent.Journal;
using NannyOrleans.Agent.Tests.Support;
using NannyOrleans.Protocol.Ids;
using NannyOrleans.Protocol.Jobs;

namespace NannyOrleans.Agent.Tests.Drains;

/// <summary>The agent shuts the guests down, reboots and starts them without the server.</summary>
public sealed class PlannedRebootTests : IDisposable
{
    private const string Whole = "stopall 102; stopall 101; stopall 100; reboot; startall 100,101,102";

    private static readonly RebootHost Job = new(JobId.Parse("01JDMT2Q4N0000000000000001"), 3600)
    {
        EndsBoot = "5f0cbd1e-9d07-4f6c-8b6d-111111111111",
        UndoAfterSeconds = 3600,
        Plan = new([new(100), new(101), new(102), new(103)], ShutdownSeconds: 20, RebootSeconds: 600, VotesNeeded: 2),
    };

    private readonly DrainHost host = new();

    public void Dispose() => host.Dispose();

    [Fact]
    public async Task The_guests_that_were_running_go_down_in_reverse_order_and_come_back_and_a_repeat_does_nothing()
    {
        Assert.Equal(JobOutcome.Succeeded, (await Run(Job)).Outcome);
        Assert.Equal(JobOutcome.Succeeded, (await Run(Job with { Id = JobId.Parse("01JDMT2Q4N0000000000000002") })).Outcome);

        Assert.Equal(Whole, host.Calls);
        Assert.True(host.Record.IsEmpty());
    }

    [Fact]
    public async Task A_guest_gets_the_shutdown_time_of_Proxmox_and_not_that_of_the_whole_drain()
    {
        await Run(Job);

        Assert.StartsWith("stopall --force-stop 0 --vms 102\n", host.Files.Read("arguments"));
    }

    [Fact]
    public async Task A_guest_that_does_not_shut_down_calls_the_reboot_off_before_its_NAS_is_stopped()
    {
        host.Files.Write("stuck-101", string.Empty);

        var end = await Run(Job);

        Assert.Equal((JobCode.ShutdownFailed, "stopall 102; stopall 101; startall 102"), (end.Code, host.Calls));
    }

    [Fact]
    public async Task After_a_reboot_was_called_off_a_guest_that_finishes_its_shutdown_is_started_but_not_one_that_the_owner_stops()
    {
        host.Files.Write("stuck-102", string.Empty);
        await Run(Job);
        File.Delete(host.Files.Host.At("/stuck-102"));
        host.Files.Runs(101);

        await host.SweepAfter(60);

        Assert.Equal("stopall 102; startall 102", host.Calls);
    }

    [Theory]
    [InlineData(true, "")]
    [InlineData(false, "stopall 102; stopall 101; stopall 100; startall 100,101,102")]
    public async Task Quorum_is_checked_before_and_after_the_shutdown(bool isLostBefore, string calls)
    {
        var lost = host.Files.Read(DrainHost.Members).Replace("3,\"online\":1", "3,\"online\":0", StringComparison.Ordinal);
        host.Files.Write(isLostBefore ? DrainHost.Members : "lost", lost);
        host.Files.Write("on-stopall", $"cp $root/lost $root/{DrainHost.Members}");

        Assert.Equal(("not rebooted: pve3 has gone offline", calls), ((await Run(Job)).Detail, host.Calls));
    }

    [Fact]
    public async Task A_drain_that_was_undone_meanwhile_or_too_few_votes_refuse_the_reboot()
    {
        var drained = Job with { Plan = Job.Plan! with { NeedsMaintenance = true } };
        var needingAll = Job with { Id = JobId.Parse("01JDMT2Q4N0000000000000002"), Plan = Job.Plan! with { VotesNeeded = 3 } };

        Assert.EndsWith("no longer in maintenance mode", (await Run(drained)).Detail, StringComparison.Ordinal);
        Assert.EndsWith("only 2 of the 3 votes needed would stay online", (await Run(needingAll)).Detail, StringComparison.Ordinal);
        Assert.Empty(host.Calls);
    }

    [Theory]
    [InlineData(false, "stopall 102; stopall 101; stopall 100; reboot; startall 102,100,101")]
    [InlineData(true, "stopall 102; startall 100,101,102")]
    public async Task An_agent_that_is_stopped_during_the_shutdown_forgets_no_guest(bool hasLostPower, string calls)
    {
        using var stopping = new CancellationTokenSource();
        host.Files.Write("on-stopall", "mv $root/on-stopall $root/reached; while [ -e $root/reached ]; do sleep 0.02; done");
        var first = Run(Job, stopping.Token);
        await Eventually.Until(() => File.Exists(host.Files.Host.At("/reached")), "the first shutdown");
        await stopping.CancelAsync();
        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => first);
        File.Delete(host.Files.Host.At("/reached"));
        if (hasLostPower)
        {
            host.Files.Write("proc/sys/kernel/random/boot_id", "5f0cbd1e-9d07-4f6c-8b6d-333333333333\n");
            host.Files.Runs();
        }

        Assert.Equal((JobOutcome.Succeeded, calls), ((await Run(Job)).Outcome, host.Calls));
    }

    [Fact]
    public async Task A_guest_that_does_not_start_is_named_and_tried_three_times()
    {
        host.Files.Write("on-stopall", "[ $vms != 100 ] || touch $root/stuck-101");

        Assert.StartsWith("guest 101 did not start", (await Run(Job)).Warning, StringComparison.Ordinal);
        for (var sweep = 0; sweep < 4; sweep++)
        {
            await host.SweepAfter(60);
        }

        Assert.Equal($"{Whole}; startall 101; startall 101", host.Calls);
    }

    [Fact]
    public async Task With_boot_once_and_an_unsupported_boot_loader_no_guest_is_stopped()
    {
        host.Files.Write("var/lib/dpkg/status", HostFiles.Package("proxmox-kernel-7.0.14-1-pve-signed"));
        host.Files.Write("boot/vmlinuz-7.0.14-1-pve", string.Empty);
        host.Files.Command("env", "echo 'Secure Boot is on, which is not supported.' >&2; exit 100");

        var end = await Run(Job, bootsOnce: true);

        Assert.Equal((JobCode.NoFallback, string.Empty), (end.Code, host.Calls));
        Assert.EndsWith("Secure Boot is on, which is not supported.", end.Detail, StringComparison.Ordinal);
    }

    [Fact]
    public async Task After_a_fallback_the_guests_are_started_and_the_failed_kernel_is_reported()
    {
        host.Files.Write("var/lib/dpkg/status", HostFiles.Package("proxmox-kernel-7.0.14-1-pve-signed"));
        host.Files.Write("boot/vmlinuz-7.0.14-1-pve", string.Empty);
        host.Files.Command("env", """
            [ $3 = arm ] || exit 0
            mkdir -p $root/etc/kernel $root/etc/nannyagent/boot-once && cd $root/etc/nannyagent/boot-once
            echo 6.17.4-1-pve >$root/etc/kernel/proxmox-boot-pin && cp -p $root/etc/kernel/proxmox-boot-pin pin
            printf '%s\nit did not finish booting\n' $4 >failed
            """);

        var end = await Run(Job, bootsOnce: true);

        Assert.Equal((JobCode.WrongKernel, "7.0.14-1-pve", Whole), (end.Code, end.Evidence?.FailedKernel, host.Calls));
    }

    private Task<JobEnd> Run(RebootHost job, bool bootsOnce = false) => Run(job, bootsOnce, CancellationToken.None);

    private Task<JobEnd> Run(RebootHost job, CancellationToken stopping) => Run(job, bootsOnce: false, stopping);

    private async Task<JobEnd> Run(RebootHost job, bool bootsOnce, CancellationToken stopping)
    {
        var entry = host.Jobs.Find(job.Id) ?? host.Jobs.Add(job);
        using var keeper = host.CreateKeeper();
        var reboots = new RebootHostHandler(host.Files.Host, isProxmox: true, host.Clock, NullLogger.Instance) { BootsOnce = bootsOnce };
        await new PlannedReboot(host.Node with { Stopping = stopping }, keeper, reboots)
            .Run(job, entry, new(() => { }, _ => { }, _ => { }, default), stopping);
        return entry.End!;
    }
}
