using NannyOrleans.Domain.Guests;
using NannyOrleans.Domain.Verdicts;
using NannyOrleans.Domain.Vulnerabilities;
using NannyOrleans.Protocol.Ids;
using NannyOrleans.Protocol.Inventories;

namespace NannyOrleans.Domain.Clusters;

/// <summary>Gathers what is known of the code on nodes and guests, from which their vulnerabilities follow.</summary>
/// <param name="now">The server's clock.</param>
/// <param name="standsFor">For how long what a check has seen stands.</param>
public readonly struct ViewFindings(DateTimeOffset now, TimeSpan standsFor)
{
    /// <summary>All machines of a cluster. A VM with an agent of its own is that agent's machine.</summary>
    /// <param name="cluster">The cluster.</param>
    /// <param name="nodes">Its nodes as shown.</param>
    /// <param name="ids">The machines that are wanted; null for all.</param>
    public IEnumerable<(MachineName Name, RunningSoftware Code)> All(
        ClusterId cluster, IReadOnlyList<NodeView> nodes, IReadOnlyList<string>? ids)
    {
        var wanted = ids?.ToHashSet();
        var seen = new HashSet<string>();
        foreach (var node in nodes)
        {
            var id = IdOf(cluster, node);
            if (IsWanted(id))
            {
                var restart = ViewVerdicts.RestartOf(node, cluster.IsMachine, now, standsFor);
                var code = node.Agent is null ? new(id, null, "It has no agent. Install the agent on it.") : Of(node, restart);
                yield return (new(id, node.Hostname ?? node.Name.Value, cluster, IsHost: !cluster.IsMachine), code);
            }

            foreach (var guest in (node.Guests ?? [])
                .Where(guest => guest is { MachineStatus: not null, Agent: null } && IsWanted(guest.Id)))
            {
                var facet = guest.MachineStatus!.Facets.Packages;
                var code = guest.UpdateStatus is null
                    ? new(guest.Id, null, facet.Reason ?? facet.Summary)
                    : Of(guest, ViewVerdicts.RestartOf(guest, now, standsFor));
                yield return (new(guest.Id, guest.Name, cluster, IsHost: false), code);
            }
        }

        bool IsWanted(string id) => wanted?.Contains(id) is not false && seen.Add(id);
    }

    /// <summary>Finds the id of each container's host, by the container's id.</summary>
    public static Dictionary<string, string> HostsOfContainers(ClusterId cluster, IReadOnlyList<NodeView> nodes)
    {
        var hosts = new Dictionary<string, string>();
        foreach (var node in nodes)
        {
            foreach (var guest in (node.Guests ?? []).Where(guest => guest.Type is GuestType.Lxc))
            {
                hosts.TryAdd(guest.Id, IdOf(cluster, node));
            }
        }

        return hosts;
    }

    /// <summary>That of a host, or of a machine with an agent of its own.</summary>
    internal RunningSoftware Of(NodeView node, RestartFacts restart)
    {
        var why = node.Status is NodeStatus.Offline
            ? "Its agent does not report. Start the agent."
            : WhyUnknown(node.Patches, "Check it for updates.");
        return Of(node.Agent!.Value.Value, node.Patches, why, restart) with { HasKernel = true, Kernel = node.Host?.KernelRunning };
    }

    /// <summary>That of a guest.</summary>
    internal RunningSoftware Of(GuestView guest, RestartFacts restart)
    {
        var cure = guest.Status is GuestStatus.Stopped ? "Start it, and check it for updates." : "Check it for updates.";
        var why = guest.ClaimedBy is null
            ? WhyUnknown(guest.Patches, cure)
            : $"Its packages are not known: {ViewVerdicts.WhyUnknown(guest)}.";
        var code = Of(guest.Id, guest.Patches, why, restart);
        return guest.Type is GuestType.Lxc ? code : code with { HasKernel = true, Kernel = guest.Seen.Os?.Kernel?.Split(' ')[0] };
    }

    private static string IdOf(ClusterId cluster, NodeView node) => node.Agent?.Value ?? $"{cluster}/{node.Name}";

    private static RunningSoftware Of(string id, PatchState? known, string? whyUnknown, RestartFacts restart)
    {
        var runsOldCode = restart is { Runs: true, OldCode: { Services.Count: > 0 } or { Others.Count: > 0 } };
        var code = new RunningSoftware(id, known?.Installed, whyUnknown) { RunsUnlistedCode = runsOldCode };
        if (known?.Installed is not { Seen: [var first, _, ..] })
        {
            return code;
        }

        code = code with { RunsUnlistedCode = runsOldCode && first.HadOldCode && !(restart.OldSince >= first.Since) };
        var facet = MachineVerdict.OfRestart(restart);
        if (facet.NeedsWork)
        {
            return code with { OldSince = restart.OldSince ?? DateTimeOffset.MinValue };
        }

        return facet.State is FacetState.Unknown
            ? code with { OldSince = restart.StartedAt ?? DateTimeOffset.MinValue, IsOldCodeUnseen = true }
            : code;
    }

    private string? WhyUnknown(PatchState? known, string cure) => known?.Installed switch
    {
        null => $"No check has listed its installed packages yet. {cure}",
        { ConfirmedAt: null } => $"Its packages were not listed since the last update or rollback. {cure}",
        { ConfirmedAt: var at } when now - at > standsFor => $"Its packages were not listed lately. {cure}",
        _ => null,
    };
}
