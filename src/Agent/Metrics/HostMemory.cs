using NannyOrleans.Agent.Linux;
using NannyOrleans.Protocol.Metrics;

namespace NannyOrleans.Agent.Metrics;

/// <summary>
/// How much of a machine's memory is in use. Linux counts ZFS's cache, the ARC, as used, though ZFS gives it back on demand.
/// Not for use from two places at once.
/// </summary>
internal sealed class HostMemory(Host host)
{
    private readonly FileBytes file = new();
    private readonly string arcstats = host.At("/proc/spl/kstat/zfs/arcstats");

    /// <summary>The bytes that a further guest could have now; null when the kernel does not say.</summary>
    public static long? Available(Host host)
    {
        var meminfo = new FileBytes();
        if (meminfo.Read(host.At("/proc/meminfo")) is not 0)
        {
            return null;
        }

        var available = Words.Value(meminfo.Content, "MemAvailable:"u8) * 1024;
        return available + new HostMemory(host).SpareCache(Words.Value(meminfo.Content, "MemTotal:"u8) * 1024);
    }

    /// <summary>Reads <c>/proc/meminfo</c>; null when it does not say.</summary>
    public Usage? Of(ReadOnlySpan<byte> meminfo)
    {
        if (ProcFiles.Memory(meminfo) is not { } usage)
        {
            return null;
        }

        return usage with { UsedBytes = Math.Max(0, usage.UsedBytes - SpareCache(usage.TotalBytes)) };
    }

    private long SpareCache(long? totalBytes)
    {
        if (file.Read(arcstats) is not 0)
        {
            return 0;
        }

        // A container sees the cache of its host beside its own, smaller memory.
        if (Figure("memory_all_bytes"u8) > totalBytes)
        {
            return 0;
        }

        // A quarter is the margin: ZFS can't give back what is in use or not written yet, and it does not shrink at once.
        var aboveMinimum = Figure("size"u8) - Figure("c_min"u8);
        return aboveMinimum > 0 ? aboveMinimum.Value / 4 * 3 : 0;
    }

    // A line has a name, a type and a value.
    private long? Figure(ReadOnlySpan<byte> name)
    {
        var lines = new Words(file.Content);
        while (lines.NextLine(out var line))
        {
            var words = new Words(line);
            if (words.Next().SequenceEqual(name))
            {
                words.Next();
                return words.NextNumber();
            }
        }

        return null;
    }
}
