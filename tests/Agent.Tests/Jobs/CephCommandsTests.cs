using Microsoft.Extensions.Logging.Abstractions;
using NannyOrleans.Agent.Jobs;
using NannyOrleans.Agent.Journal;
using NannyOrleans.Agent.Tests.Support;
using NannyOrleans.Protocol.Ids;
using NannyOrleans.Protocol.Jobs;

namespace NannyOrleans.Agent.Tests.Jobs;

/// <summary>Which command a job for Ceph becomes.</summary>
public sealed class CephCommandsTests : IDisposable
{
    private const string Single = "pvesh create /nodes/pve1/ceph/restart --service";
    private const string Bulk = "pvesh create /nodes/pve1/ceph/restart-bulk --service-type osd --set-noout 0 --force 1";
    private static readonly JobId Id = JobId.Parse(RunningAgent.AgentUlid);

    private readonly LabHost host = new();

    public CephCommandsTests()
    {
        host.AddCeph();
        host.Command("pvesh", """echo '[{"name":"restart"},{"name":"restart-bulk"}]'""");
        RunsOldCode(41, "ceph-mon@pve1");
        RunsOldCode(42, "ceph-osd@0");
    }

    public void Dispose() => host.Dispose();

    [Theory]
    [InlineData(true, "osd.0 osd.3", "ceph osd set-group noout osd.0")]
    [InlineData(false, "osd.0 osd.3 osd.9", "ceph osd unset-group noout osd.3")] // osd.9 was destroyed meanwhile
    [InlineData(false, "osd.0", null)]
    public async Task Only_the_named_OSDs_get_or_lose_the_flag(bool isOn, string osds, string? command)
    {
        var look = await new OsdFlagCommand(host.Host, new(Id, 60, SetCephFlag.Allowed, isOn) { Osds = osds.Split(' ') }).Look(default);

        Assert.Equal((command is null, command), (look.AsAsked, Line(look)));
    }

    [Theory]
    [InlineData("mon.pve1", "", $"{Single} mon.pve1")]
    [InlineData("osd.0", "", Bulk)]
    [InlineData("osd.0", "an earlier run was cut off", $"{Single} osd.0")]
    [InlineData("osd.0", "before 9.2.5", $"{Single} osd.0")]
    [InlineData("osd.0", "the owner has stopped osd.3", $"{Single} osd.0")]
    public async Task A_daemon_is_restarted_by_Proxmox_after_ok_to_stop(string daemon, string world, string command)
    {
        switch (world)
        {
            case "an earlier run was cut off": host.Write("has-key", string.Empty); break;
            case "before 9.2.5": host.Command("pvesh", """echo '[{"name":"restart"}]'"""); break;
            case "the owner has stopped osd.3": host.ChangeCeph("osd-dump", "\"osd\":3,\"up\":1", "\"osd\":3,\"up\":0"); break;
        }

        Assert.Equal(command, Line(await Restart(daemon)));
        Assert.Equal([daemon.Replace(".", " ok-to-stop ", StringComparison.Ordinal)], host.CephCalls("ok-to-stop"));
    }

    [Fact]
    public async Task Nothing_is_restarted_that_runs_new_code_or_that_Ceph_needs()
    {
        host.Write("refuses-mon", "Error EBUSY: not enough monitors\n");

        var needed = await Restart("mon.pve1");

        Assert.Equal((null, Cause.NotReady("Ceph cannot do without mon.pve1 now: “not enough monitors”")), (needed.Command, needed.Problem));
        Assert.Equal(CommandLook.Done, await Restart("mgr.pve1"));
    }

    [Fact]
    public async Task A_task_that_has_failed_is_a_failure_although_pvesh_ends_with_0()
    {
        host.WriteFacts();
        host.Command("pvesh", "echo \"Ceph reports 'mon.pve1' is not safe to stop\"");
        var job = new RestartCeph(Id, 600, "mon.pve1");
        var entry = new JobJournal(host.Host, TimeProvider.System).Add(job);
        var handler = new HostCommandHandler(
            host.Host, NodeName.Parse("pve1"), new(Eventually.Limit), TimeProvider.System, NullLogger.Instance);

        await handler.Run(job, entry, new(() => { }, _ => { }, _ => { }, default), default).Within("the command's end");

        Assert.Equal(JobOutcome.Failed, entry.End!.Outcome);
        Assert.Equal("the restart of mon.pve1 had no effect: “Ceph reports 'mon.pve1' is not safe to stop”", entry.End.Detail);
    }

    private static string? Line(CommandLook look) => look.Command is null ? null : string.Join(' ', look.Command);

    private Task<CommandLook> Restart(string daemon) =>
        new CephRestartCommand(host.Host, NodeName.Parse("pve1"), new(Id, 60, daemon)).Look(default);

    private void RunsOldCode(int pid, string service)
    {
        host.Write($"proc/{pid}/cgroup", $"0::/system.slice/{service}.service\n");
        host.Write($"proc/{pid}/maps", "7f00-7f10 r-xp 00000000 08:01 77 /usr/lib/ceph/libceph-common.so.2 (deleted)\n");
        host.Write($"proc/{pid}/stat", $"{pid} (ceph) S{string.Concat(Enumerable.Repeat(" 1", 49))}\n");
        File.CreateSymbolicLink(host.Host.At($"/proc/{pid}/exe"), "/usr/bin/ceph");
    }
}
