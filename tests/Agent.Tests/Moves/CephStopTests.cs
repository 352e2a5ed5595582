using NannyOrleans.Agent.Moves;
using NannyOrleans.Agent.Tests.Support;
using NannyOrleans.Protocol.Ids;
using NannyOrleans.Protocol.Inventories;

namespace NannyOrleans.Agent.Tests.Moves;

/// <summary>What Ceph says of stopping a host's daemons.</summary>
public sealed class CephStopTests : IDisposable
{
    private readonly LabHost host = new();

    public CephStopTests() => host.AddCeph();

    public void Dispose() => host.Dispose();

    [Fact]
    public async Task The_daemons_of_each_kind_are_asked_about_together()
    {
        host.ChangeCeph("osd-dump", "\"osd\":0,\"up\":1", "\"osd\":0,\"up\":0");

        var (seen, problem) = await Look();

        Assert.Null(problem);
        Assert.Equal(["mds ok-to-stop a b", "mon ok-to-stop pve1", "osd ok-to-stop 0 3"], host.CephCalls("ok-to-stop"));
        CephDaemon[] daemons =
        [
            new("mon.pve1", true), new("mgr.pve1", true), new("osd.0", false), new("osd.3", true) { HasNoOut = true },
            new("mds.a", true), new("mds.b", true),
        ];
        Assert.Equal(daemons, seen!.Daemons);
    }

    [Theory]
    [InlineData("mds", "EBUSY: no standby", "osd-dump", "7", "7", "no standby”. No other host has a metadata server for CephFS.", true)]
    [InlineData("mds", "EBUSY: degraded", "node-ls", "\"b\"]", "\"b\"],\"pve2\":[\"c\"]", "degraded”.", false)]
    [InlineData("osd", "EBUSY: unsafe", "osd-dump", "\"size\":3", "\"size\":2", "all their copies: vms (size 2, min_size 2).", true)]
    [InlineData("osd", "EBUSY: unsafe", "osd-dump", "7", "7", "unsafe”.", false)]
    [InlineData("osd", "EAGAIN: 13 pgs have unknown state", "osd-dump", "\"size\":3", "\"size\":2", "unknown state”.", false)]
    [InlineData("mon", "EBUSY: too few", "node-ls", ",\"pve3\":[\"pve3\"]", "", "too few”. Ceph needs monitors on three hosts", true)]
    [InlineData("mon", "EBUSY: too few", "osd-dump", "7", "7", "too few”.", false)]
    public async Task A_refusal_names_its_cause_where_waiting_cannot_help(
        string kind, string error, string answer, string part, string now, string words, bool isLasting)
    {
        host.Write($"refuses-{kind}", $"Error {error}\n");
        host.ChangeCeph(answer, part, now);

        var (seen, problem) = await Look();

        Assert.Contains(words, problem);
        Assert.Equal(isLasting, seen!.IsProblemLasting);
    }

    [Fact]
    public async Task A_pool_that_goes_on_with_one_copy_is_named_and_a_monitor_outside_the_quorum_is_down()
    {
        host.ChangeCeph("osd-dump", "\"size\":3,\"min_size\":2", "\"size\":2,\"min_size\":1");
        host.ChangeCeph("mon-stat", "pve1", "pve3");

        var (seen, _) = await Look();

        Assert.Equal(["vms"], seen!.SingleCopyPools);
        Assert.Contains(new("mon.pve1", false), seen.Daemons);
    }

    [Theory]
    [InlineData("node-ls", "{}")]
    [InlineData("node-ls", """{"mon":{"pve1":["--yes-i-really-mean-it"]}}""")]
    [InlineData("osd-dump", """{"epoch":7,"osds":[{"osd":0""")]
    [InlineData("mon-stat", "[]")]
    public async Task An_answer_that_is_none_is_a_problem(string answer, string text)
    {
        host.Write(answer, text);

        var (seen, problem) = await Look();

        Assert.Equal((null, true), (seen, problem is not null));
    }

    private Task<(CephHostSeen? Seen, string? Problem)> Look() =>
        new CephStop(new(new(host.Host)), NodeName.Parse("pve1")).Look(default).Within("the look");
}
