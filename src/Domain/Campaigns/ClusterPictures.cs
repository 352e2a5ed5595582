using System.Collections.Frozen;
using NannyOrleans.Domain.Clusters;
using NannyOrleans.Domain.Guests;
using NannyOrleans.Domain.Nodes;
using NannyOrleans.Protocol.Ids;
using NannyOrleans.Protocol.Inventories;

namespace NannyOrleans.Domain.Campaigns;

/// <summary>Makes the picture a campaign decides from out of all that a cluster's nodes have said.</summary>
public static class ClusterPictures
{
    /// <summary>The cluster as it is known.</summary>
    /// <param name="index">What is known.</param>
    /// <param name="pace">How often a campaign has its nodes report, where that is more often than they would; null without one. A word counts for the present for two of these.</param>
    /// <param name="now">The server's clock.</param>
    /// <param name="server">The guest that this server runs in; null when in none.</param>
    public static ClusterPicture Of(ClusterIndex index, TimeSpan? pace, DateTimeOffset now, Vmid? server = null)
    {
        var bridges = new MissingBridges(ListInterfaces(index));
        var nodes = index.Stored.Nodes.Select(member => Node(index, member, bridges, pace, now, server));
        return new([.. nodes.OrderBy(node => node.Node.Value, StringComparer.Ordinal)]) { Disputed = index.Stored.Disputed };
    }

    /// <summary>The guest which has one of these hardware addresses; null when none has.</summary>
    /// <param name="index">What is known.</param>
    /// <param name="macs">Addresses of the machine that this server runs on, lower case with colons.</param>
    public static PlacedGuest? ServerOf(ClusterIndex index, IReadOnlySet<string> macs) => index.Guests.Values.SelectMany(guests => guests)
        .Where(guest => guest is { Fate: GuestFate.Present, Seen.Status: not GuestStatus.Stopped }) // a restored copy has them too
        .FirstOrDefault(guest => guest.Seen.Networks?.Any(network => network.Mac is { } mac && macs.Contains(mac)) is true);

    private static Dictionary<NodeName, IReadOnlyList<string>> ListInterfaces(ClusterIndex index)
    {
        var all = new Dictionary<NodeName, IReadOnlyList<string>>();
        foreach (var member in index.Stored.Nodes)
        {
            if (index.Known.GetValueOrDefault(member.Node)?.Inventory?.Report?.Host?.Interfaces is { } names)
            {
                all[member.Node] = names;
            }
        }

        return all;
    }

    private static NodePicture Node(
        ClusterIndex index, Member member, MissingBridges bridges, TimeSpan? pace, DateTimeOffset now, Vmid? server)
    {
        var known = index.Known.GetValueOrDefault(member.Node) ?? NodeKnown.Nothing;
        var release = PveReleases.MajorOf(known.Inventory?.Report?.PveVersion);
        var debian = known.Inventory?.Report?.Host?.Os?.VersionId;
        var watchesOnly = Capability.Has(known.Inventory?.Report, Capability.WatchOnly);
        var policy = UpdatePolicies.Resolve(member.Annotation?.Policy, member.Annotation?.Tags ?? []);
        if (known is not { Spoken: true, Inventory: { Report: { } report, ReceivedAt: { } received } inventory })
        {
            return new()
            {
                Node = member.Node,
                Agent = member.Agent,
                IsHeard = known.IsOnline(now),
                PveRelease = release,
                DebianRelease = debian,
                WatchesOnly = watchesOnly,
                Policy = policy,
                Watch = known.Inventory?.Updates.Watch,
            };
        }

        var usual = TimeSpan.FromSeconds(report.IntervalSeconds);
        var memory = known.IsMeasured(now) ? known.Metrics!.Memory : null;
        var routes = (report.TakeDown?.Guests ?? []).ToDictionary(route => route.Vmid);
        return new()
        {
            Node = member.Node,
            Agent = member.Agent,
            At = InventoryMachine.LookedAt(report, received),
            Interval = pace < usual ? pace.Value : usual,
            IsHeard = known.IsOnline(now),
            ClockAhead = report.CollectedAt - received,
            Sees = report.Cluster is { } cluster && IsWithoutCeph(cluster.Ceph) ? cluster with { Ceph = null } : report.Cluster,
            BootId = report.BootId,
            KernelRunning = report.Host?.KernelRunning,
            KernelNewest = report.Host?.KernelNewest,
            KernelPinnedOnce = report.Host?.KernelPinnedOnce,
            KernelProblem = report.Host?.KernelProblem,
            FailedKernel = report.Host?.FailedKernel,
            Boot = report.Host?.Boot,
            UnfitKernels = report.TakeDown?.UnfitKernels,
            RebootRequired = report.Host?.RebootRequired,
            RebootReason = report.Host?.RebootReason,
            PendingUpdates = UpdateStatuses.PendingOn(report.Host, inventory.Patches),
            RepositoryProblems = report.Host?.RepositoryProblems,
            RunningTasks = report.Host?.RunningTasks,
            DueBackup = report.Host?.DueBackup,
            RootFreeBytes = report.Host?.RootFreeBytes,
            BootFreeBytes = report.Host?.BootFreeBytes,
            BootPartitions = report.Host?.BootPartitions,
            ZfsPools = report.Host?.ZfsPools,
            MemoryBytes = memory?.TotalBytes,
            MemoryFreeBytes = memory is null ? null : memory.TotalBytes - memory.UsedBytes,
            PveVersion = report.PveVersion?.Split('/').ElementAtOrDefault(1),
            PveRelease = release,
            DebianRelease = debian,
            WatchesOnly = watchesOnly,
            Policy = policy,
            HasUnfinishedPackages = report.Host?.HasUnfinishedPackages,
            AgentVersion = report.AgentVersion,
            // The last list is kept when a newer one could not be made: it is not of now.
            Guests = inventory.GuestsAt == inventory.ReceivedAt
                ? [.. (report.Guests ?? []).Select(guest => Guest(index, guest, server).WithRoute(FindRoute(guest)))]
                : null,
            Storages = report.Storages,
            AnswersTakeDown = Capability.Has(report, Capability.TakeDown),
            TakeDownAt = inventory.TakeDownAt,
            CephProblem = report.TakeDown?.CephProblem,
            Ceph = report.TakeDown?.Ceph,
            KnowsCephDaemons = Capability.Has(report, Capability.CephDaemons),
            OldCephDaemons = report.Host?.OldCephDaemons,
            NeedsOnlyCeph = report.Host?.NeedsOnlyCeph is true,
            CephRelease = report.Host?.CephRelease,
            RunsOwnReboot = Capability.Has(report, Capability.NodeUpdates),
            Drain = report.Host?.Drain,
            Watch = inventory.Updates.Watch,
        };

        GuestRoute? FindRoute(GuestSeen guest) => bridges.AddTo(routes.GetValueOrDefault(guest.Vmid), guest, member.Node);
    }

    // The cluster's ceph.conf is on all its nodes, Ceph itself perhaps not. An agent of the first release takes Proxmox VE's word for that,
    // which this is, for a Ceph that does not answer.
    private static bool IsWithoutCeph(CephSeen? ceph) =>
        ceph is { Health: null, Problem: { } problem } && problem.Contains("binary not installed", StringComparison.Ordinal);

    private static GuestPicture Guest(ClusterIndex index, GuestSeen guest, Vmid? server)
    {
        return new(guest.Vmid, guest.Type, guest.Name, guest.Status)
        {
            IsServer = guest.Vmid == server,
            OnBoot = guest.OnBoot,
            StartupOrder = guest.StartupOrder,
            Template = guest.Template,
            HaManaged = guest.HaManaged,
            HaState = guest.HaState,
            HaFailback = guest.HaFailback,
            Lock = guest.Lock,
            MemoryBytes = guest.MemoryBytes,
            Pinned = guest.Pinned,
            Tags = [.. (index.Note(guest.Vmid).Annotation?.Tags ?? []).Concat(guest.Tags ?? []).ToFrozenSet(StringComparer.Ordinal)],
        };
    }
}
