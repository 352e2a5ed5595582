using NannyOrleans.Agent.Peers;
using NannyOrleans.Agent.Tests.Support;
using NannyOrleans.Protocol.Ids;

namespace NannyOrleans.Agent.Tests.Peers;

public sealed class SocketSamplingTests
{
    [Fact]
    public void An_inventory_after_a_job_reads_only_the_connections_of_that_container()
    {
        var clock = new SettableClock();
        var sampling = new SocketSampling(TimeSpan.FromMinutes(5), clock);
        Vmid[] containers = [new(100), new(101)];
        Assert.Equal([true, true], containers.Select(sampling.TakeTurn).ToArray());

        clock.Advance(TimeSpan.FromSeconds(10));
        sampling.MarkDue(containers[1]);
        Assert.Equal([false, true], containers.Select(sampling.TakeTurn).ToArray());

        sampling.MarkDue(null);
        Assert.Equal([true, true], containers.Select(sampling.TakeTurn).ToArray());

        clock.Advance(TimeSpan.FromSeconds(299));
        Assert.Equal([true, true], containers.Select(sampling.TakeTurn).ToArray());
    }
}
