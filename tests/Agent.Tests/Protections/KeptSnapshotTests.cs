using NannyOrleans.Agent.Guests;
using NannyOrleans.Agent.Tests.Support;
using NannyOrleans.Protocol.Ids;

namespace NannyOrleans.Agent.Tests.Protections;

public sealed class KeptSnapshotTests : IDisposable
{
    private const string Name = "nanny-01JDMT2Q4N0000000000000001";
    private const string Usual = "NannyOrleans removes this snapshot after 2020-01-01 00:00 UTC. Made before an update by admin";

    private readonly LabHost host = new();
    private readonly PveGuest guest;

    public KeptSnapshotTests()
    {
        guest = new(new(host.Host, NodeName.Parse("pve1"), new(Eventually.Limit), TimeProvider.System, default), Vmid.Parse("100"));
        host.Command("pvesh", """echo "$1 $2 $3" >>$root/called; printf %s "$4" >$root/description""");
        host.Command("pct", """echo "$*" >>$root/called""");
    }

    [Fact]
    public async Task A_kept_snapshot_is_ours_is_never_removed_and_gets_its_description_back()
    {
        Describe(Usual);
        var before = Assert.Single((await guest.Read()).Ours());
        await guest.Release(Name);
        await guest.Keep(Name);
        var kept = await File.ReadAllTextAsync(host.Host.At("/description"));
        Assert.StartsWith("NannyOrleans keeps this snapshot because the guest is worse since the update.", kept);

        Describe(kept);
        Assert.Equal([before with { Kept = true }], (await guest.Read()).Ours());
        await guest.Keep(Name);
        await guest.Remove(_ => true);
        await guest.Release(Name);
        Assert.Equal(Usual, await File.ReadAllTextAsync(host.Host.At("/description")));
        var call = $"set /nodes/pve1/lxc/100/snapshot/{Name}/config --description";
        Assert.Equal([call, call], await File.ReadAllLinesAsync(host.Host.At("/called")));
    }

    [Fact]
    public async Task A_snapshot_that_is_gone_or_a_persons_is_not_described()
    {
        Describe("keep this one");
        await guest.Keep(Name);
        await guest.Keep("nanny-01JDMT2Q4N0000000000000002");
        await guest.Release(Name);
        Assert.False(File.Exists(host.Host.At("/called")));
    }

    public void Dispose() => host.Dispose();

    private void Describe(string description) => host.Container(100, $"parent: {Name}\n\n[{Name}]\n#{description}\nsnaptime: 1000\n");
}
