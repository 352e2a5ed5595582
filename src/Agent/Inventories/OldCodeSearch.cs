using NannyOrleans.Agent.Linux;
using NannyOrleans.Protocol.Ids;
using NannyOrleans.Protocol.Inventories;

namespace NannyOrleans.Agent.Inventories;

/// <summary>
/// Finds what runs old code on a host and in its containers. Only the kernel's files of processes are read: nothing is entered or run.
/// Not for use from two places at once.
/// </summary>
/// <param name="host">The host or machine.</param>
/// <param name="interval">The time between its inventories.</param>
/// <param name="clock">What time it is.</param>
internal sealed class OldCodeSearch(Host host, TimeSpan interval, TimeProvider clock)
{
    private readonly Microcode microcode = new(host, clock);
    private readonly Dictionary<Vmid, Remembered> remembered = [];
    private readonly List<ProcessPass> leftBehind = [];

    /// <summary>Where the processes of guests are listed: processes have no root.</summary>
    public string KernelProc { get; init; } = "/proc";

    /// <summary>How long one pass may take.</summary>
    public TimeSpan Limit { get; init; } = TimeSpan.FromSeconds(20);

    /// <summary>What the last look has found in a container; null for one that did not run.</summary>
    public OldCode? Of(Vmid vmid) => remembered.GetValueOrDefault(vmid)?.Found;

    /// <summary>Has a container read in the next look, or all of them.</summary>
    public void Forget(Vmid? vmid)
    {
        if (vmid is { } one)
        {
            remembered.Remove(one);
        }
        else
        {
            remembered.Clear();
        }
    }

    /// <summary>Looks, and gives the host's facts with its old code and with the reasons for a restart that follow from it.</summary>
    /// <param name="seen">The host's other facts.</param>
    /// <param name="containers">The containers that run.</param>
    /// <param name="vms">The VMs that run.</param>
    /// <param name="cancellationToken">Ends it.</param>
    public async Task<HostSeen> LookAtHost(
        HostSeen seen, IReadOnlyList<RunningGuest> containers, IReadOnlyList<RunningGuest> vms, CancellationToken cancellationToken)
    {
        var due = Due(containers);
        var began = clock.GetTimestamp();
        var pass = await Pass(due, vms, cancellationToken);
        foreach (var container in due)
        {
            remembered[container.Vmid] = new(container.First?.StartTime, began, pass.Containers[container.Vmid].Report(seen.BootedAt));
        }

        var reasons = RebootReasons.Of(pass.OldVms, pass.OldMonitors, pass.Host.Services, microcode.NewerThan(seen.BootedAt));
        var found = RebootReasons.Add(seen with { OldCode = pass.Host.Report(seen.BootedAt) }, reasons, pass.RebootProblem);
        var hasOneReason = seen.RebootRequired is false && pass.RebootProblem is null && reasons.Count is 1;
        return RebootReasons.WithCephDaemons(found, pass.Host.Services, hasOneReason);
    }

    /// <summary>The same for a machine outside Proxmox VE. There only microcode is a reason for a restart.</summary>
    public async Task<HostSeen> LookAtMachine(HostSeen seen, CancellationToken cancellationToken)
    {
        var pass = await Pass([], [], cancellationToken);
        var reasons = RebootReasons.Of([], [], [], microcode.NewerThan(seen.BootedAt));
        return RebootReasons.Add(seen with { OldCode = pass.Host.Report(seen.BootedAt) }, reasons, problem: null);
    }

    // Each regular inventory reads all containers. A campaign asks for one every few seconds, and those read only what has changed.
    private List<RunningGuest> Due(IReadOnlyList<RunningGuest> containers)
    {
        var before = new Dictionary<Vmid, Remembered>(remembered);
        remembered.Clear();
        var due = new List<RunningGuest>();
        var standsFor = TimeSpan.FromTicks(Math.Min(interval.Ticks / 2, LongestRemembered.Ticks));
        foreach (var container in containers)
        {
            if (before.TryGetValue(container.Vmid, out var known) && known.Found.Problem is null
                && known.InitStart == container.First?.StartTime && clock.GetElapsedTime(known.At) < standsFor)
            {
                remembered[container.Vmid] = known;
            }
            else
            {
                due.Add(container);
            }
        }

        return due;
    }

    // A pass that hangs in one process is left there, and the next goes around it: only that one's system is then not known.
    private async Task<ProcessPass> Pass(
        List<RunningGuest> containers, IReadOnlyList<RunningGuest> vms, CancellationToken cancellationToken)
    {
        leftBehind.RemoveAll(earlier => earlier.Current is null);
        for (var tries = 0; tries < MostTries && leftBehind.Count < MostLeftBehind; tries++)
        {
            var pass = new ProcessPass(host.At("/proc"), KernelProc, [.. leftBehind.Select(earlier => earlier.Current ?? string.Empty)]);
            try
            {
                return await new BoundedReads(Limit).Read("/proc", () => pass.Run(containers, vms), cancellationToken);
            }
            catch (UnreadableException)
            {
                pass.GiveUp();
                leftBehind.Add(pass);
            }
        }

        var none = new ProcessPass(KernelProc, KernelProc, []);
        return none.Fail(containers, "the processes could not be read in time: some hang in the kernel");
    }

    private const int MostTries = 2;
    private const int MostLeftBehind = 16;
    private static readonly TimeSpan LongestRemembered = TimeSpan.FromMinutes(1);

    private sealed record Remembered(long? InitStart, long At, OldCode Found);
}
