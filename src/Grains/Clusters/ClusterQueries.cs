using NannyOrleans.Domain.Agents;
using NannyOrleans.Domain.Clusters;
using NannyOrleans.Domain.Targets;
using NannyOrleans.Protocol.Ids;

namespace NannyOrleans.Grains.Clusters;

/// <summary>Answers queries about a cluster's nodes and guests, and publishes its view to <see cref="ShownClusters"/>.</summary>
internal sealed class ClusterQueries(
    ClusterTopology topology,
    ClusterStore store,
    GuestSettingsCache guestSettings,
    FindingMatcherCache findings,
    ShownClusters shownClusters,
    TimeProvider clock)
{
    private bool isDeactivating;

    private ClusterId Id => topology.Id;

    /// <summary>Loads everything that the views are made from.</summary>
    public async Task Refresh()
    {
        await store.Load();
        await findings.Refresh();
        await guestSettings.Refresh();
    }

    public async Task<ClusterView> GetView(IReadOnlyList<MachineLink> machines)
    {
        await Refresh();
        topology.Machines = machines;
        return BuildAndPublishView();
    }

    public async Task<ClusterOverview> GetOverview()
    {
        await Refresh();
        return BuildAndPublishView().Overview;
    }

    public async Task<IReadOnlyList<Target>> Find(string text, IReadOnlyList<MachineLink>? machines)
    {
        await Refresh();
        topology.Machines = machines ?? topology.Machines;
        if (FindContainerById(text) is { } container)
        {
            return [container];
        }

        return [.. Targets.Matching(Id, topology.Name, topology.ShowNodes(), text)];
    }

    public async Task<AgentPage> List(AgentQuery query, IReadOnlyList<MachineLink> machines)
    {
        await Refresh();
        topology.Machines = machines;
        return query.Of(topology.ListRows());
    }

    public async Task<ApplicationRows> GetApplications(IReadOnlyList<MachineLink> machines)
    {
        await Refresh();
        topology.Machines = machines;
        return new(Id, topology.ShowNodes(), topology.Hour, topology.Index.UpdatesStandFor);
    }

    public async Task<IReadOnlyList<LinkedVm>> ListLinkedVms(IReadOnlyList<MachineLink> machines)
    {
        await store.Load();
        topology.Machines = machines;
        return [.. LinkedVm.In(Id, topology.Name, topology.ShowNodes())];
    }

    /// <summary>Finds the VMs that contain an agent. It must not wait for guest settings, because reading those calls it.</summary>
    public async Task<IReadOnlyList<Target>> FindVmsAround(AgentId agent, IReadOnlyList<MachineLink> machines)
    {
        await store.Load();
        topology.Machines = machines;
        return
        [
            .. from node in topology.ShowNodes()
               from guest in node.Guests ?? []
               where guest.Agent == agent && guest.DeletedAt is null
               select new Target(Id, topology.Name, node with { Guests = null }, guest),
        ];
    }

    /// <summary>Withdraws the published view for good, because nothing keeps it current after this activation.</summary>
    public void StopPublishing()
    {
        isDeactivating = true;
        shownClusters.Remove(Id);
    }

    private ClusterView BuildAndPublishView()
    {
        var now = clock.GetUtcNow();
        var (view, rows) = topology.Views.Whole(Id, topology.Index, topology.Machines, now);
        var hour = Freshness.HourOf(now);

        // An incomplete view is not published, so that the next reader comes here and retries the missing parts.
        var isComplete = !store.HasUnreadNode && guestSettings.IsCurrent && findings.IsCurrent;
        if (!isComplete || isDeactivating)
        {
            shownClusters.Remove(Id);
        }
        else if (shownClusters.Standing(Id, topology.Machines, hour) is null)
        {
            var software = new ViewFindings(hour, topology.Index.UpdatesStandFor).All(Id, view.Nodes, ids: null);
            shownClusters.Add(new(view, rows, topology.Machines, hour) { Findings = findings.Match(software, hour) });
        }

        return view;
    }

    // A shortcut that needs the view of only one node.
    private Target? FindContainerById(string id)
    {
        if (Targets.ContainerOf(id) is not { } container || container.Cluster != Id)
        {
            return null;
        }

        if (topology.Index.Find(container.Vmid) is not { } placed || topology.FindMember(placed.Node) is not { } parent)
        {
            return null;
        }

        var node = topology.ShowNode(parent, clock.GetUtcNow());
        var guest = node.Guests?.FirstOrDefault(guest => guest.Vmid == container.Vmid);
        return guest?.Id == id ? new Target(Id, topology.Name, node with { Guests = null }, guest) : null;
    }
}
