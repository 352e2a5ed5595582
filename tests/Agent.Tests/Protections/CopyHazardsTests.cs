using NannyOrleans.Agent.Snapshots;
using NannyOrleans.Agent.Updates;
using NannyOrleans.Protocol.Jobs;

namespace NannyOrleans.Agent.Tests.Protections;

public sealed class CopyHazardsTests : IDisposable
{
    private readonly StorageHost host = new();

    public void Dispose() => host.Dispose();

    [Theory]
    [InlineData("zfs", "ct: 100\n", true)]
    [InlineData("zfs", "ct: 100\n\tstate ignored\n", false)]
    [InlineData("zfs", "ct: 101\n", false)]
    [InlineData("thin", "ct: 100\n", false)] // linked
    public async Task A_container_that_HA_manages_is_not_locked_for_a_full_clone(string storage, string resources, bool isRefused)
    {
        host.Container($"rootfs: {storage}:vm-100-disk-0,size=8G\n");
        host.Files.Write("etc/pve/ha/resources.cfg", resources);

        Assert.Equal(isRefused ? Obstacle.NoCopy : null, (await CopyHazards.Find(host.Guest))?.Code);
    }

    [Fact]
    public async Task A_plan_says_that_HA_is_against_a_copy()
    {
        host.Container("features: nesting=1\nrootfs: zfs:subvol-100-disk-0,size=8G\n");
        Assert.DoesNotContain(await ReleaseObstacles.FindForPlan(host.Guest, null), obstacle => obstacle.Code is Obstacle.NoCopy);

        host.Files.Write("etc/pve/ha/resources.cfg", "ct: 100\n");

        var noCopy = Assert.Single(await ReleaseObstacles.FindForPlan(host.Guest, null), obstacle => obstacle.Code is Obstacle.NoCopy);
        Assert.Contains("HA manages the container", noCopy.Message, StringComparison.Ordinal);
        Assert.False(noCopy.Blocks);
    }

    [Theory]
    [InlineData("inner", "\tdhcp dnsmasq\n\tdns powerdns\n", true)]
    [InlineData("inner", "\tdhcp dnsmasq\n\treversedns powerdns\n", true)]
    [InlineData("inner", "\tdhcp dnsmasq\n", false)] // an address without a name
    [InlineData("inner", "\tdns powerdns\n", false)] // no address is given
    [InlineData("vmbr1", "\tdhcp dnsmasq\n\tdns powerdns\n", false)]
    public async Task No_copy_is_registered_under_the_name_of_its_original(string bridge, string zone, bool isRefused)
    {
        host.Container($"net0: name=eth0,bridge=vmbr0\nnet1: name=eth1,bridge={bridge}\nrootfs: zfs:subvol-100-disk-0,size=8G\n");
        host.Files.Write("etc/pve/sdn/vnets.cfg", "vnet: inner\n\tzone home\n");
        host.Files.Write("etc/pve/sdn/zones.cfg", $"simple: home\n\tipam pve\n{zone}");

        Assert.Equal(isRefused ? Obstacle.NoCopy : null, (await CopyHazards.Find(host.Guest))?.Code);
    }
}
