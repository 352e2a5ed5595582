using NannyOrleans.Agent.Guests;
using NannyOrleans.Agent.Journal;
using NannyOrleans.Agent.Tests.Support;
using NannyOrleans.Agent.Updates;
using NannyOrleans.Protocol.Ids;
using NannyOrleans.Protocol.Jobs;
using NannyOrleans.Protocol.Protections;

namespace NannyOrleans.Agent.Tests.Protections;

/// <summary>The two jobs around the restart of a container's host.</summary>
public sealed class RestartedGuestTests : IDisposable
{
    private static readonly JobId Restart = JobId.Parse(RunningAgent.AgentUlid);

    private readonly LabHost host = new();
    private Action whileWaiting = () => Assert.Fail("It has waited.");
    private JobId? campaign;

    public RestartedGuestTests()
    {
        host.WriteFacts();
        host.Container(100);
        host.Runs(100);
        host.Write("more", string.Empty);
        host.Command("lxc-info", $"echo {Environment.ProcessId}");
        host.Command("pct", """
            printf 'guest\n@unit\tweb.service\tsimple\tactive\t\tsuccess\tenabled\t\t0\t0\ta\t1\t60\tno\n'; cat $root/more; echo end
            """);
    }

    public void Dispose() => host.Dispose();

    [Fact]
    public async Task A_service_that_waits_for_a_passphrase_makes_its_container_worse_without_doubt()
    {
        var before = await Before();
        host.Write("more", "@password\tweb.service\n");
        var end = await After(before);
        Assert.Equal((JobCode.UnhealthyAfterReboot, false), (end.Code, end.Evidence!.InDoubt));
        Assert.EndsWith("unit web.service: it waits for a password or passphrase.", end.Detail);
        Assert.Equal(before, end.Evidence.Before);
    }

    [Fact]
    public async Task A_container_without_start_at_boot_is_worse_only_where_a_rolling_update_should_have_started_it()
    {
        var before = await Before();
        host.Runs();
        var alone = await After(before);
        Assert.True(alone is { Outcome: JobOutcome.Succeeded, Evidence: null });
        Assert.Contains("Start at boot is off", alone.Warning);

        campaign = Restart;
        Assert.Equal(
            JobCode.UnhealthyAfterReboot, (await Run("rolling", new([], IsUnhealthy: false) { IsAfterRestart = true }, before)).Code);
    }

    [Fact]
    public async Task A_container_that_its_host_starts_later_is_waited_for()
    {
        var before = await Before();
        host.Container(100, "hostname: web-01\nonboot: 1\n");
        host.Runs();
        whileWaiting = () => host.Runs(100);
        Assert.Equal(JobOutcome.Succeeded, (await After(before)).Outcome);
    }

    [Fact]
    public async Task A_container_that_has_moved_or_was_not_probed_before_is_not_judged()
    {
        var before = await Before();
        File.Delete(host.Host.At("/etc/pve/nodes/pve1/lxc/100.conf"));
        Assert.True(await After(before) is { Code: JobCode.NotOnNode, StartedAt: null, Evidence: null });
        Assert.True(await Run("other", new([], IsUnhealthy: false) { IsAfterRestart = true }, null) is { Code: not null, Evidence: null });
    }

    [Fact]
    public async Task The_pending_changes_that_the_reboot_has_applied_are_named()
    {
        host.Container(100, "hostname: web-01\n\n[pve:pending]\nfeatures: fuse=1\nswap: 0\n");
        var before = await Before();
        host.Container(100, "hostname: web-01\nfeatures: fuse=1\n\n[pve:pending]\nswap: 0\n");
        var end = await After(before);
        Assert.Equal((null, "the reboot has applied its pending changes in Proxmox VE (features)"), (end.Code, end.Warning));
    }

    private async Task<IReadOnlyList<ProbeResult>> Before() =>
        (await Run("before", new([], IsUnhealthy: false) { IsBeforeRestart = true }, null)).Evidence!.Before!;

    private Task<JobEnd> After(IReadOnlyList<ProbeResult> before) =>
        Run("after", new([], IsUnhealthy: false) { IsAfterRestart = true }, before);

    private async Task<JobEnd> Run(string name, LaterLook look, IReadOnlyList<ProbeResult>? before)
    {
        var clock = TimeProvider.System;
        var order = new ProtectionOrder(new() { SettleSeconds = 0 }, "admin") { Look = look, Before = before };
        var job = new LookAgain(Restart.Derive(name), 600, new(100), Restart) { Protection = order, Campaign = campaign };
        var entry = new JobJournal(host.Host, clock).Add(job);
        var node = new PveNode(host.Host, NodeName.Parse("pve1"), new(Eventually.Limit), clock, default);
        using var handler = new ProtectionHandler(host.Host, node, null!, null!, clock);
        await handler.Run(job, entry, new(() => { }, _ => whileWaiting(), _ => { }, default), default).Within("the health checks");
        return entry.End!;
    }
}
