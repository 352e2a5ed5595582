using static NannyOrleans.Health.Observations.FactSheet;

namespace NannyOrleans.Health.Observations;

/// <summary>How much a machine's processes have worked. A program that starts or converts its data works; a broken site is idle.</summary>
/// <param name="Now">The time of the observation, in clock ticks since the boot.</param>
/// <param name="Workers">The processes that have used the processor.</param>
public sealed record MachineLoad(long Now, IReadOnlyList<MachineLoad.Worker> Workers)
{
    // Of one core.
    private const double BusyShare = 0.1;

    // An hour. What a process has used on average for longer is its usual work.
    private const long SettledAfterTicks = 360_000;

    // The health checks themselves make these processes work.
    private static readonly string[] WokenByChecks =
        ["systemd", "systemd-journal", "dbus-daemon", "dbus-broker", "dockerd", "containerd", "qemu-ga", "nannyagent"];

    /// <summary>Reads the fields of the rows <c>@clock</c> and <c>@work</c>; null without the first.</summary>
    public static MachineLoad? Parse(string[]? clock, IEnumerable<string[]> work)
    {
        if (clock is not [var time] || ReadNumber(time) is not { } now)
        {
            return null;
        }

        var workers = new List<Worker>();
        foreach (var fields in work)
        {
            if (fields is [var start, var id, var ticks, var state, var name] && !WokenByChecks.Contains(name))
            {
                workers.Add(new(id, ReadNumber(start) ?? 0, ReadNumber(ticks) ?? 0, WaitsForDisk: state is "D", IsRunnable: state is "R"));
            }
        }

        return new(now, workers);
    }

    /// <summary>True when a process has worked more than it usually does since an earlier observation, or when there is none.</summary>
    public bool IsBusySince(MachineLoad? earlier)
    {
        if (earlier is null || earlier.Now >= Now)
        {
            return true;
        }

        foreach (var worker in Workers)
        {
            var known = earlier.Workers.FirstOrDefault(other => other.Id == worker.Id && other.Start == worker.Start);
            var share = (double)(worker.Ticks - (known?.Ticks ?? 0)) / (Now - earlier.Now);
            var age = Now - worker.Start;
            var usualShare = age > SettledAfterTicks ? (double)worker.Ticks / age : 0;
            if (worker.WaitsForDisk || share >= BusyShare + (2 * usualShare))
            {
                return true;
            }
        }

        return false;
    }

    /// <summary>True when no process is busy or waiting for a core, as a working one mostly does on an overloaded host.</summary>
    public bool IsIdleSince(MachineLoad? earlier) => !IsBusySince(earlier) && !Workers.Any(worker => worker.IsRunnable);

    /// <summary>A process, with its start and its time on the processor in clock ticks.</summary>
    public sealed record Worker(string Id, long Start, long Ticks, bool WaitsForDisk, bool IsRunnable);
}
