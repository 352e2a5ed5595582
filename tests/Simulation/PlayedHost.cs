using System.Collections.Concurrent;
using System.Text.Json;
using NannyOrleans.Domain.Nodes;
using NannyOrleans.Protocol.Ids;
using NannyOrleans.Protocol.Inventories;
using NannyOrleans.Protocol.Jobs;
using NannyOrleans.Protocol.Protections;

namespace NannyOrleans.Tests.Simulation;

/// <summary>A healthy host that does each job once and keeps its machines' packages in memory. It has no connection of its own.</summary>
/// <param name="fleet">Its repository and clock.</param>
/// <param name="key">Its cluster and name.</param>
/// <param name="members">How many hosts its cluster has, from <c>pve1</c> on.</param>
/// <param name="guests">Its guests.</param>
internal sealed class PlayedHost(PlayedFleet fleet, NodeKey key, int members, GuestSeen[] guests)
{
    private const string ReleaseItem = "release:debian";

    private readonly ConcurrentDictionary<JobId, Lazy<Task<JobReport>>> journal = [];
    private readonly ConcurrentDictionary<JobId, TaskCompletionSource<bool>> cancels = [];
    private readonly ConcurrentDictionary<(Vmid?, string), int> versions = [];
    private readonly ConcurrentDictionary<KeyValuePair<string, int>, JobId> fixesSeen = [];
    private int boots;
    private bool needsReboot;

    /// <summary>The final report of a job, however often it is sent.</summary>
    public Task<JobReport> Do(Job job) => journal.GetOrAdd(job.Id, _ => new(() => RunWithServices(job))).Value;

    public void Cancel(JobId job) => CancelOf(job).TrySetResult(false);

    public void RollBack() => versions.Clear();

    /// <summary>Its guests as it reports them next.</summary>
    public GuestSeen[] Guests { get; set; } = guests;

    /// <summary>What its agent lists that it can do; null for one of an earlier release.</summary>
    public IReadOnlyList<string>? Capabilities { get; set; } = fleet.Capabilities;

    /// <summary>Why no snapshot can be taken at the moment, though no inventory says so; null while one can.</summary>
    public string? NoRoom { get; set; }

    /// <summary>The SMBIOS uuid of a machine outside Proxmox VE.</summary>
    public string? SmbiosUuid { get; init; }

    /// <summary>Changes each report before it is given.</summary>
    public Func<Inventory, Inventory> Says { get; set; } = report => report;

    public Inventory Inventory(string clusterName) => Says(Healthy(clusterName));

    private Inventory Healthy(string clusterName)
    {
        MemberSeen[] all = [.. Enumerable.Range(1, members).Select(number => new MemberSeen(NodeName.Parse($"pve{number}"), true, 1))];
        var cluster = new ClusterSeen(clusterName, true, all)
        {
            Clustered = members > 1,
            Ha = new(false, null, false, new Dictionary<string, string>(), []),
        };
        if (key.Cluster.IsMachine)
        {
            return new(fleet.Now, "0.2.0", key.Node.Value, null, $"boot-{boots}", null, null, [])
            {
                Protects = true,
                Capabilities = Capabilities,
                Host = new()
                {
                    SmbiosUuid = SmbiosUuid,
                    Os = new("debian", [], "12", "Debian GNU/Linux 12 (bookworm)"),
                    PendingUpdatesProblem = HostSeen.KeepsNoCount,
                },
            };
        }

        return new(fleet.Now, "0.2.0", key.Node.Value, "pve-manager/9.2.11/0", $"boot-{boots}", cluster, Guests, [])
        {
            Protects = true,
            Capabilities = Capabilities,
            Host = new()
            {
                KernelRunning = "6.17.4-1-pve",
                KernelNewest = "6.17.4-1-pve",
                RebootRequired = needsReboot,
                PendingUpdates = 3,
                RepositoryProblems = [],
                RunningTasks = [],
                PveContainerVersion = "6.1.10",
                RootFreeBytes = 20L << 30,
                BootFreeBytes = 1L << 30,
            },
        };
    }

    private async Task<JobReport> RunWithServices(Job job)
    {
        var name = Guests.FirstOrDefault(guest => guest.Vmid == job.Target)?.Name ?? key.Node.Value;
        if (fleet.OtherSources(name, job) is { } played)
        {
            return await played;
        }

        return fleet.OldCode.After(name, job, await Run(job), canRestart: Capabilities?.Contains(Capability.ServiceRestarts) is true);
    }

    private async Task<JobReport> Run(Job job)
    {
        var guest = Guests.FirstOrDefault(one => one.Vmid == job.Target);
        var pending = job switch
        {
            PatchJob { IsOfRelease: true } upgrade => NextRelease(upgrade, guest!),
            PatchHost { DebianSecurity: true } night => SelectDebianFixes(night),
            PatchJob { RestartServices: not { Alone: true } } asked => Pending(asked),
            _ => [],
        };
        var work = new Work(guest?.Name ?? $"{key.Cluster}/{key.Node}", guest?.Tags ?? [], job, fleet.Now) { Installed = pending };
        var report = new JobReport(job.Id, JobOutcome.Succeeded, null) { StartedAt = work.Began, StandardOutput = Document(job, pending) };
        if (job is PatchJob { Plan: { } plan } && plan != PlanFingerprint.Of(pending.Select(one => (one.Key, $"{one.Value}")), []))
        {
            return report with { Outcome = JobOutcome.Failed, Code = "plan-changed" };
        }

        if (job.Protection?.Look is not null || job is SettleSnapshots)
        {
            fleet.Done.Enqueue(work);
            return report with { Evidence = fleet.Probes(work.Name, job) };
        }

        if (job is PatchJob { Mode: PatchMode.DryRun } or Diagnose)
        {
            return job is PatchGuest { Rehearse: true } ? report with { Rehearsal = new(40, [], [], []) } : report;
        }

        if (job is MailRoot mail)
        {
            var exitCode = fleet.Sendmail(mail);
            return report with { Outcome = exitCode is 0 ? JobOutcome.Succeeded : JobOutcome.Failed, ExitCode = exitCode };
        }

        if (job is RollBackGuest)
        {
            return report with { Evidence = new() { RolledBack = true, RestoredAs = RestoreAsNewGuest(guest!) } };
        }

        var needsSnapshot = job.Protection?.Policy is { Method: ProtectionMethod.Snapshot } policy && policy.IsRequired();
        if (needsSnapshot && (guest?.NoSnapshot ?? NoRoom) is { } obstacle)
        {
            return new(job.Id, JobOutcome.Failed, obstacle) { Code = JobCode.NoProtection };
        }

        if (!await await Task.WhenAny(fleet.AtWork(work), CancelOf(job.Id).Task))
        {
            return report with
            {
                Outcome = CancelOf(job.Id).Task.IsCompleted ? JobOutcome.Cancelled : JobOutcome.Failed,
                Code = "no-space",
                StandardOutput = Document(job, []),
            };
        }

        foreach (var (package, version) in pending)
        {
            versions[(job.Target, package)] = version;
        }

        boots += job is RebootHost ? 1 : 0;
        needsReboot = job is not RebootHost && (needsReboot || (job is PatchHost && pending.Keys.Any(IsKernel)));
        fleet.Done.Enqueue(work with { Ended = fleet.Now });
        var evidence = fleet.Probes(work.Name, job);
        if (pending.TryGetValue(ReleaseItem, out var release) && evidence is not { RolledBack: true })
        {
            Guests = [.. Guests.Select(one => one == guest ? one with { Os = one.Os! with { VersionId = $"{release}" } } : one)];
        }

        return report with { CompletedAt = fleet.Now, Evidence = evidence };
    }

    private static Dictionary<string, int> NextRelease(PatchJob job, GuestSeen guest) =>
        job.Exclusions.Contains(ReleaseItem) ? [] : new() { [ReleaseItem] = guest.Os!.VersionId is "11" ? 12 : 13 };

    private TaskCompletionSource<bool> CancelOf(JobId job) => cancels.GetOrAdd(job, _ => new());

    // As from a backup: the copy has another number and runs, and the old guest is stopped.
    private Vmid RestoreAsNewGuest(GuestSeen old)
    {
        var copy = old with { Vmid = PlayedFleet.Guest(old.Name).Vmid };
        Guests = [.. Guests.Except([old]), old with { Status = GuestStatus.Stopped }, copy];
        return copy.Vmid;
    }

    // The same rule as in apt-debian-fixes.sh, which its own tests run with apt.
    private Dictionary<string, int> SelectDebianFixes(PatchHost job) => Pending(job)
        .Where(fix => !IsKernel(fix.Key))
        .Where(fix => job.FixesSeenBefore is not { } limit || IsNoLater(fixesSeen.GetOrAdd(fix, job.Id), limit))
        .ToDictionary();

    private static bool IsKernel(string package) => package is "kernel" || package.StartsWith("proxmox-kernel-", StringComparison.Ordinal);

    // A played job takes no time, so the ids of one night may only differ in their random part.
    private static bool IsNoLater(JobId one, JobId other) => string.CompareOrdinal(one.Value[..10], other.Value[..10]) <= 0;

    private Dictionary<string, int> Pending(PatchJob job) => Offered(job).Where(one => !IsUndone(job, one)).ToDictionary();

    // The same rule as in held-versions.sh.
    private static bool IsUndone(PatchJob job, KeyValuePair<string, int> offer) =>
        job.RecentVersions?.Contains($"{offer.Key}={offer.Value}") is true;

    private Dictionary<string, int> Offered(PatchJob job) => fleet.Published
        .Where(one => one.At <= fleet.Now && !job.Exclusions.Contains(one.Package)).GroupBy(one => one.Package)
        .Select(all => all.LastOrDefault(one => job.Versions?.Contains($"{one.Package}={one.Version}") is true, all.Last()))
        .Where(one => one.Version > versions.GetValueOrDefault((job.Target, one.Package)))
        .ToDictionary(one => one.Package, one => one.Version);

    private string Document(Job job, Dictionary<string, int> pending) => JsonSerializer.Serialize(new
    {
        mode = (job as PatchJob)?.Mode,
        packages = pending.Select(one => new { name = one.Key, from = "0", to = $"{one.Value}", security = true }),
        kept_back = Array.Empty<string>(),
        services_to_restart = Array.Empty<string>(),
        held = (job is PatchJob patch ? Offered(patch).Where(one => IsUndone(patch, one)) : [])
            .Select(one => new { name = one.Key, from = "0", to = $"{one.Value}", security = true, reason = "excluded" }),
        removed = Array.Empty<string>(),
        failed = Array.Empty<string>(),
        sources_seen = Array.Empty<string>(),
        reboot_required = pending.Keys.Any(IsKernel),
        release = pending.TryGetValue(ReleaseItem, out var next) ? new { from = $"{next - 1}", to = $"{next}" } : null,
    });
}
