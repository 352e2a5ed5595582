using System.Globalization;

namespace NannyOrleans.Bench;

/// <summary>A control group that limits the memory of one program, as a small container does. It has no swap. Needs root.</summary>
internal sealed class MemoryLimit : IDisposable
{
    private const string Top = "/sys/fs/cgroup";

    // A file that is in the page cache already would be counted for whoever has read it first.
    private const string Enter = """
        sync
        find "$(dirname "$0")" -type f -exec dd if={} iflag=nocache count=0 status=none \;
        echo $$ >"$1/cgroup.procs" && shift && exec "$@"
        """;

    // As in a Proxmox VE container, the program sees no limit in its control group, but reads it in /proc/meminfo.
    private const string Hide = """
        mount -t tmpfs -o size=1m none /sys/fs/cgroup
        sed "s/^MemTotal:.*/MemTotal: $1 kB/" /proc/meminfo >/sys/fs/cgroup/meminfo
        mount --bind /sys/fs/cgroup/meminfo /proc/meminfo
        shift && exec "$@"
        """;

    private readonly int mebibytes;
    private readonly string group;
    private readonly string anonymousField;
    private readonly Timer sampler;

    /// <summary>Makes the group.</summary>
    public MemoryLimit(int mebibytes)
    {
        this.mebibytes = mebibytes;
        var isVersionOne = Directory.Exists($"{Top}/memory");
        var parent = isVersionOne ? $"{Top}/memory{OwnMemoryGroup()}" : Top;
        group = Directory.CreateDirectory($"{parent}/nanny-bench-{Environment.ProcessId}").FullName;
        anonymousField = isVersionOne ? "rss" : "anon";
        File.WriteAllText($"{group}/{(isVersionOne ? "memory.limit_in_bytes" : "memory.max")}", $"{mebibytes}M");
        var noSwap = $"{group}/{(isVersionOne ? "memory.swappiness" : "memory.swap.max")}";
        if (File.Exists(noSwap))
        {
            File.WriteAllText(noSwap, "0");
        }

        sampler = new(_ => PeakMiB = Math.Max(PeakMiB, HeldMiB()), null, TimeSpan.Zero, TimeSpan.FromMilliseconds(20));
    }

    /// <summary>The most memory so far that the kernel can't take back: all but the cache of files.</summary>
    public double PeakMiB { get; private set; }

    /// <summary>Makes the command that runs a program in the group.</summary>
    public string[] Command(string program) => ["sh", "-c", Enter, program, group, program];

    /// <summary>The same, with the limit hidden as Proxmox VE hides it.</summary>
    public string[] CommandWithHiddenLimit(string program) =>
        ["sh", "-c", Enter, program, group, "unshare", "--mount", "sh", "-ec", Hide, "sh", $"{mebibytes * 1024}", program];

    /// <summary>Removes the group. Its program has ended.</summary>
    public void Dispose()
    {
        sampler.DisposeAsync().AsTask().Wait();
        Directory.Delete(group);
    }

    private static string OwnMemoryGroup()
    {
        return File.ReadLines("/proc/self/cgroup").Select(line => line.Split(':', 3)).First(fields => fields[1] is "memory")[2];
    }

    private double HeldMiB()
    {
        var held = File.ReadLines($"{group}/memory.stat").Select(line => line.Split(' '))
            .Where(fields => fields[0] == anonymousField || fields[0] is "shmem");
        return held.Sum(fields => double.Parse(fields[1], CultureInfo.InvariantCulture)) / (1024 * 1024);
    }
}
