using NannyOrleans.Domain.Nodes;
using NannyOrleans.Domain.Protections;
using NannyOrleans.Protocol.Inventories;
using NannyOrleans.Protocol.Jobs;
using NannyOrleans.Protocol.Protections;
using static NannyOrleans.Domain.Tests.Some;

namespace NannyOrleans.Domain.Tests.Protections;

/// <summary>The probes around the restart of a single host, and later ones.</summary>
public sealed class RebootProbesTests
{
    [Fact]
    public void A_restart_behind_its_probes_is_too_late_when_its_agent_is_offline()
    {
        var probes = Entry(1) with { Job = Look(new([], IsUnhealthy: false) { IsBeforeRestart = true }), Agent = Agent };
        var restart = Entry(2) with { Job = new RebootHost(Id(2), 60) { StartBy = Noon }, IsHeld = true };
        var node = new NodeState { Outbox = [probes, restart] };
        var behindUpdate = new NodeState { Outbox = [Entry(3), probes, restart] };
        var later = Noon.AddSeconds(1);

        var ended = Assert.Single(NodeMachine.CancelledUnsent(HeldReboots.ExpireBehindProbes(node, later)));
        Assert.Equal((Id(2), JobCode.TooLate), (ended.Job.Id, NodeMachine.EndOfUnsent(ended, later).Code));
        Assert.Same(node, HeldReboots.ExpireBehindProbes(node, Noon));
        Assert.Same(behindUpdate, HeldReboots.ExpireBehindProbes(behindUpdate, later));
    }

    [Fact]
    public void Only_a_running_guest_that_nothing_starts_is_named()
    {
        var manual = Container(100, "manual") with { OnBoot = false, HaManaged = false };
        GuestSeen[] others = [manual with { OnBoot = true }, manual with { HaManaged = true }, manual with { Status = GuestStatus.Stopped }];

        Assert.Null(RebootProbes.StayStopped(others));
        Assert.Contains(": 100 manual. ", RebootProbes.StayStopped([manual, .. others]));
    }

    [Theory]
    [InlineData("site on port 80", JobCode.UnsupportedJob)]
    [InlineData("name server", JobCode.UnsupportedJob)]
    [InlineData("IPv6 forwarding", JobCode.UnsupportedJob)]
    [InlineData("tcp port 80", null)]
    public void An_older_agent_is_not_asked_for_a_probe_that_it_does_not_know(string probe, string? code)
    {
        var job = Look(new([probe], IsUnhealthy: true));
        var older = Inventory() with { Capabilities = [Capability.Protection, Capability.Aftercare] };

        Assert.Equal(code, JobNeeds.Unmet(job, Pve1, older)?.Code);
        Assert.Null(JobNeeds.Unmet(job, Pve1, older with { Capabilities = Capability.All }));
    }

    private static LookAgain Look(LaterLook look) => new(Id(1), 60, new(100), Id(2)) { Protection = new(new(), "admin") { Look = look } };
}
