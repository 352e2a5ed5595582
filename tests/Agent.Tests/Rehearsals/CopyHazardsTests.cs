using NannyOrleans.Agent.Rehearsals;
using NannyOrleans.Agent.Tests.Protections;
using NannyOrleans.Protocol.Jobs;

namespace NannyOrleans.Agent.Tests.Rehearsals;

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
}
