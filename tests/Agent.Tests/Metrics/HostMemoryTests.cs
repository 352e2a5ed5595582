using NannyOrleans.Agent.Metrics;
using NannyOrleans.Agent.Tests.Support;
using NannyOrleans.Protocol.Metrics;

namespace NannyOrleans.Agent.Tests.Metrics;

/// <summary>A machine with 64 GiB, of which Linux calls 6 available.</summary>
public sealed class HostMemoryTests
{
    [Theory]
    [InlineData(34, 2, 64, 30)]
    [InlineData(1, 2, 64, 6)]
    [InlineData(34, 32, 64, 7.5)]
    [InlineData(34, 2, 256, 6)] // it is a container on a larger host
    public void Most_of_ZFSs_cache_above_its_minimum_is_available(long size, long minimum, long all, double available)
    {
        using var host = new LabHost();
        host.Write("proc/meminfo", $"MemTotal: {64 << 20} kB\nMemAvailable: {6 << 20} kB\n");
        Assert.Equal(6L << 30, HostMemory.Available(host.Host));

        host.Write("proc/spl/kstat/zfs/arcstats", $"""
            9 1 0x01 147 39984 4000000000 5000000000
            name                            type data
            c_min                           4    {minimum << 30}
            size                            4    {size << 30}
            compressed_size                 4    1
            memory_all_bytes                4    {all << 30}
            """);

        var bytes = (long)(available * (1L << 30));
        Assert.Equal(bytes, HostMemory.Available(host.Host));
        var sample = new HostMeter(host.Host).Measure(new NodeMetrics(default, 30), []);
        Assert.Equal(new((64L << 30) - bytes, 64L << 30), sample.Memory);
    }
}
