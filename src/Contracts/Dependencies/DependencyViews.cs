using NannyOrleans.Domain.Dependencies;
using NannyOrleans.Protocol.Ids;

namespace NannyOrleans.Contracts.Dependencies;

/// <summary>One end of a dependency.</summary>
/// <param name="AgentId">The guest's id.</param>
/// <param name="Name">Its name.</param>
/// <param name="Vmid">Its number.</param>
public sealed record DependencyEnd(string AgentId, string Name, Vmid Vmid);

/// <summary>One guest's direct use of another guest in its cluster.</summary>
/// <param name="Dependent">The guest that uses the other one.</param>
/// <param name="Provider">The guest that is used. It is updated and rebooted first.</param>
/// <param name="Reasons">The uses that were discovered.</param>
public sealed record DependencyView(DependencyEnd Dependent, DependencyEnd Provider, IReadOnlyList<DependencyReason> Reasons)
{
    /// <summary>The reasons in one line, such as <c>DNS server, port 443</c>.</summary>
    public string Text => string.Join(", ", Reasons.Select(reason => reason.Text));

    internal static DependencyView[] Describe(IEnumerable<Dependency> dependencies, DependencyGraph graph)
    {
        var views = dependencies.Select(use => new DependencyView(DescribeEnd(use.Dependent), DescribeEnd(use.Provider), use.Reasons));
        return [.. views.OrderBy(view => view.Dependent.Vmid).ThenBy(view => view.Provider.Vmid)];

        DependencyEnd DescribeEnd(Vmid vmid) => new(graph.Guests[vmid].Id, graph.Guests[vmid].Name, vmid);
    }
}

/// <summary>The direct dependencies of one guest, in both directions.</summary>
/// <param name="StartupOrder">The order of its Proxmox <c>startup</c> option; null when it has none.</param>
/// <param name="Providers">The guests that it uses.</param>
/// <param name="Dependents">The guests that use it.</param>
public sealed record GuestDependenciesView(
    int? StartupOrder, IReadOnlyList<DependencyView> Providers, IReadOnlyList<DependencyView> Dependents);
