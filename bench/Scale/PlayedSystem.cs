using System.Diagnostics.CodeAnalysis;
using NannyOrleans.Bench.Fleet;
using NannyOrleans.Domain.Nodes;
using NannyOrleans.Protocol.Ids;
using NannyOrleans.Protocol.Inventories;
using NannyOrleans.Protocol.Jobs;
using NannyOrleans.Protocol.Metrics;

namespace NannyOrleans.Bench.Scale;

/// <summary>What one agent reports on: a host with its guests, or the machine inside that host's VM.</summary>
[SuppressMessage("Design", "CA1001", Justification = "The generated agent only writes reports here. It never has a connection.")]
internal sealed class PlayedSystem(int host, bool isVm, PlayedPackages packages)
{
    private readonly GeneratedAgent generated = new(host, Layout.HostsPerCluster, Layout.GuestsPerHost);
    private readonly bool[] updated = new bool[Layout.MachinesPerHost];
    private int generation;

    /// <summary>The number of the host.</summary>
    public int Host => host;

    public bool IsVm => isVm;

    public NodeKey Key => isVm ? Layout.Vm(host) : Layout.Host(host);

    public AgentId Agent => isVm ? Layout.VmAgent(host) : Layout.HostAgent(host);

    /// <summary>The names of its pools that have lost a disk.</summary>
    public IReadOnlyList<string> DegradedPools { get; set; } = [];

    /// <summary>All that is there.</summary>
    public Inventory Whole()
    {
        var report = isVm ? OfVm() : OfHost();

        // These agents only answer checks and installations, so they must not be sent the health checks around a run.
        string[] capabilities = [.. Capability.All.Except([Capability.ClientChecks])];
        return report with { Protects = true, Capabilities = capabilities, IntervalSeconds = GeneratedAgent.InventorySeconds };
    }

    /// <summary>What has changed since the last report: a guest, or nothing.</summary>
    public Inventory Change(bool changed)
    {
        if (isVm)
        {
            return Whole();
        }

        var before = Layout.Text($"F{generation}");
        generation += changed ? 1 : 0;
        var whole = Whole();
        return whole with { Since = before, Guests = changed ? [whole.Guests![0]] : [], Gone = [] };
    }

    public NodeMetrics Sample()
    {
        var sample = generated.Sample();
        if (isVm)
        {
            return sample with { Guests = null, Storages = null, Quorate = null };
        }

        var vm = new GuestMetrics(generated.Vmid(Layout.VmGuest), GuestType.Qemu, GuestStatus.Running) { CpuCores = 0.1 };
        return sample with { Guests = [.. sample.Guests!.Take(Layout.VmGuest), vm] };
    }

    /// <summary>Does a check or an installation, and gives its document.</summary>
    public string Do(PatchJob job)
    {
        var machine = isVm ? Layout.VmGuest : Layout.GuestsPerHost;
        if (job.Target is { } guest)
        {
            machine = guest.Value - generated.Vmid(0).Value;
        }

        var wasUpdated = updated[machine] || machine is Layout.CleanGuest;
        updated[machine] |= job.Mode is PatchMode.Apply;
        return packages.Document(job, (host % Layout.HostsPerCluster * Layout.MachinesPerHost) + machine, wasUpdated);
    }

    private Inventory OfHost()
    {
        var report = generated.Whole();
        var seen = report.Host!;
        GuestSeen[] guests = [.. report.Guests!];
        guests[0] = guests[0] with { Cores = 2 + generation };
        guests[Layout.DatabaseGuest] = guests[Layout.DatabaseGuest] with { Tags = ["db"] };
        guests[Layout.VmGuest] = guests[Layout.VmGuest] with
        {
            Type = GuestType.Qemu,
            Status = GuestStatus.Running,
            SmbiosUuid = Layout.VmUuid(host),
            Unprivileged = null,
        };
        var degraded = DegradedPools.Select(name => new StorageSeen(name, "zfspool", ["images"], false, "available", 1, 100, "DEGRADED"));
        return report with
        {
            Guests = guests,
            Fingerprint = Layout.Text($"F{generation}"),
            Storages = [.. report.Storages!, .. degraded],
            Host = seen with { KernelNewest = seen.KernelRunning, RebootRequired = false, RebootReason = null },
        };
    }

    private Inventory OfVm() => new(DateTimeOffset.UtcNow, "0.1.0", Key.Node.Value, null, Layout.VmUuid(host), null, null, [])
    {
        Host = new()
        {
            SmbiosUuid = Layout.VmUuid(host),
            Os = new("debian", [], "12", "Debian GNU/Linux 12 (bookworm)"),
            PendingUpdatesProblem = HostSeen.KeepsNoCount,
            RebootRequired = false,
            Cores = 2,
            MemoryBytes = 2L << 30,
        },
    };
}
