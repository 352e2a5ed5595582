using NannyOrleans.Lab.Linux;

namespace NannyOrleans.Lab.Cluster;

/// <summary>What is set of a lab's made-up Ceph: a health a person chose, and the flags of its OSD map.</summary>
/// <param name="Health">HEALTH_OK, or what something that does not belong to any host makes of it.</param>
/// <param name="Flags">Such as <c>noout</c>, sorted.</param>
/// <param name="NoOut">The OSDs that have a <c>noout</c> of their own, such as <c>osd.0</c>.</param>
internal sealed record CephState(string Health, IReadOnlyList<string> Flags, IReadOnlyList<string> NoOut)
{
    /// <summary>The healths there are.</summary>
    public static string[] Healths { get; } = ["HEALTH_OK", "HEALTH_WARN", "HEALTH_ERR"];

    /// <summary>The flags `ceph osd set` takes.</summary>
    public static string[] KnownFlags { get; } =
        ["full", "pause", "noup", "nodown", "noout", "noin", "nobackfill", "norebalance", "norecover", "noscrub", "nodeep-scrub", "notieragent", "nosnaptrim"];

    /// <summary>As it is set; null in a lab without Ceph.</summary>
    public static CephState? Read(LabDirectory directory, LabPlan plan)
    {
        if (plan.Ceph is null) { return null; }
        if (Processes.Lines(directory.CephFile).ToList() is not [var health, var flags, var noOut])
        {
            return new(plan.Ceph.Health, [], []);
        }

        return new(health, Split(flags), Split(noOut));
    }

    /// <summary>Changes it under the lock of the hosts' states.</summary>
    public static void Change(LabDirectory directory, LabPlan plan, Func<CephState, CephState> change)
    {
        if (plan.HasRealCeph) { throw new LabFailure("this lab's Ceph is real: its health is its own"); }
        using var held = directory.State();
        var now = Read(directory, plan) ?? throw new LabFailure("this lab has no Ceph: a plan's line `ceph HEALTH_OK` gives it one");
        var wanted = change(now);
        LabDirectory.Replace(directory.CephFile, $"{wanted.Health}\n{Join(wanted.Flags)}\n{Join(wanted.NoOut)}\n", LabDirectory.Readable);
    }

    private static string[] Split(string line) => line.Split(',', StringSplitOptions.RemoveEmptyEntries);

    private static string Join(IEnumerable<string> words) => string.Join(',', words.Distinct().Order(StringComparer.Ordinal));
}
