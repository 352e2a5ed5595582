using Microsoft.Extensions.Logging.Abstractions;
using NannyOrleans.Agent.Session;
using NannyOrleans.Agent.Tests.Support;
using NannyOrleans.Protocol.Ids;
using NannyOrleans.Protocol.Jobs;

namespace NannyOrleans.Agent.Tests.Drains;

/// <summary>The agent undoes a drain that the server does not finish.</summary>
public sealed class DrainKeeperTests : IDisposable
{
    private const int Deadline = 600;
    private const string NoOut = """{"osd":0,"up":1,"state":["exists","noout","up"]}""";
    private static readonly JobId Id = JobId.Parse("01JDMT2Q4N0000000000000001");

    private readonly DrainHost host = new();

    public DrainKeeperTests() => host.Files.AddCeph();

    public void Dispose() => host.Dispose();

    [Fact]
    public async Task After_the_deadline_all_is_undone_except_the_owners_flag()
    {
        await Drain(Deadline);
        var reported = host.Record.ToReport()!;
        Assert.Equal((true, 102, "osd.0"), (reported.Maintenance, reported.StoppedGuests.Single().Value, reported.NoOut.Single()));
        await host.SweepAfter(Deadline - 60);
        Assert.Empty(host.Calls);

        await host.SweepAfter(60);

        Assert.Equal("disable node-maintenance; startall 102", host.Calls);
        Assert.Equal(["osd unset-group noout osd.0"], host.Files.CephCalls("unset"));
        Assert.True(host.Record.IsEmpty());
    }

    [Fact]
    public async Task A_drain_for_manual_work_is_never_undone_not_even_by_a_later_campaign()
    {
        await Drain(undoAfter: null);

        await host.SweepAfter(365 * 86400);
        using var keeper = host.CreateKeeper();
        keeper.RecordReboot(new(Id, 600) { Campaign = Id, UndoAfterSeconds = Deadline }, []);
        await host.SweepAfter(Deadline);

        Assert.Equal((string.Empty, 0), (host.Calls, host.Files.CephCalls("unset").Length));
    }

    [Theory]
    [InlineData(Deadline, "disable node-maintenance; startall 102")]
    [InlineData(null, "")]
    public async Task A_drain_is_undone_at_once_when_the_servers_data_has_gone_back_unless_it_is_for_manual_work(int? after, string calls)
    {
        await Drain(after);
        using var keeper = host.CreateKeeper();
        var marks = new DataMarkFile(host.Files.Host, keeper.Abandon, NullLogger.Instance);
        marks.Keep(new("1.a", RewoundAt: null));
        await host.SweepAfter(1);
        Assert.Empty(host.Calls);

        marks.Keep(new("2.b", DateTimeOffset.UnixEpoch));
        await host.SweepAfter(1);

        Assert.Equal(calls, host.Calls);
        Assert.Equal("2.b", new DataMarkFile(host.Files.Host, keeper.Abandon, NullLogger.Instance).Header);
    }

    [Fact]
    public async Task Noout_stays_while_an_OSD_is_down()
    {
        const string Down = """{"osd":0,"up":0,"state":["exists","noout"]}""";
        await Drain(Deadline);
        host.Files.ChangeCeph("osd-dump", NoOut, Down);
        await host.SweepAfter(Deadline);
        Assert.Empty(host.Files.CephCalls("unset"));

        host.Files.ChangeCeph("osd-dump", Down, NoOut);
        await host.SweepAfter(60);

        Assert.Single(host.Files.CephCalls("unset"));
    }

    [Fact]
    public async Task What_the_owner_has_undone_and_then_done_again_is_the_owners()
    {
        await Drain(Deadline);
        host.Files.Write("etc/pve/ha/crm_commands", string.Empty);
        host.Files.Write("init", "1\n");
        host.Files.Runs(100, 101, 102);
        await host.SweepAfter(60);
        host.Files.Write("etc/pve/ha/crm_commands", "enable-node-maintenance pve1\n");
        host.Files.Runs(100, 101);

        await host.SweepAfter(Deadline);

        Assert.Empty(host.Calls);
    }

    [Theory]
    [InlineData(null, "disable node-maintenance; startall 102")]
    [InlineData(JobCode.UnhealthyAfterReboot, "startall 102")]
    public async Task A_node_that_has_failed_its_checks_stays_in_maintenance_mode(string? code, string calls)
    {
        await Drain(Deadline);
        var reboot = new RebootHost(Id, 600) { UndoAfterSeconds = Deadline };
        using var keeper = host.CreateKeeper();
        keeper.RecordReboot(reboot, []);
        var entry = host.Jobs.Add(reboot);
        entry.Start("boot");
        entry.Finish(code is null ? JobOutcome.Succeeded : JobOutcome.Failed, null, code: code);

        await host.SweepAfter(Deadline);

        Assert.Equal(calls, host.Calls);
    }

    private async Task Drain(int? undoAfter)
    {
        using var keeper = host.CreateKeeper();
        var flag = new SetCephFlag(Id, 60, "noout", On: true) { Osds = ["osd.0", "osd.3"], UndoAfterSeconds = undoAfter };
        await keeper.Record(flag, ["ceph", "osd", "set-group", "noout", "osd.0"]);
        host.Files.ChangeCeph("osd-dump", """{"osd":0,"up":1,"state":["exists","up"]}""", NoOut);
        await keeper.Record(new SetMaintenance(Id, 60, host.Node.Name, On: true) { UndoAfterSeconds = undoAfter }, []);
        host.Files.Write("etc/pve/ha/crm_commands", "enable-node-maintenance pve1\n");
        await keeper.Record(new PowerGuest(Id, 60, new(102), On: false) { UndoAfterSeconds = undoAfter }, []);
        host.Files.Runs(100, 101);
    }
}
