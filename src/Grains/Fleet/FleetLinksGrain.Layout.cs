using NannyOrleans.Domain.Clusters;
using NannyOrleans.Grains.Clusters;
using NannyOrleans.Protocol.Ids;

namespace NannyOrleans.Grains.Fleet;

/// <summary>One division of the whole fleet among the silos. Each cluster and machine is in exactly one part.</summary>
/// <param name="Id">Its name, which no other layout has.</param>
/// <param name="Silos">The addresses of the silos that have a part.</param>
public sealed record FleetLayout(string Id, IReadOnlyList<string> Silos);

/// <summary>One silo's part of a layout.</summary>
/// <param name="Layout">The layout.</param>
/// <param name="Clusters">Its clusters, then its machines.</param>
public sealed record PartLayout(FleetLayout Layout, IReadOnlyList<PlacedCluster> Clusters);

/// <summary>A cluster or machine of a part.</summary>
/// <param name="Id">Its id.</param>
/// <param name="Place">Its place in a list without an order.</param>
/// <param name="Links">The agents that may be inside its VMs.</param>
public sealed record PlacedCluster(ClusterId Id, int Place, IReadOnlyList<MachineLink> Links);

// A question about a large fleet names a layout in place of its ids, and each silo fetches its part once.
internal sealed partial class FleetLinksGrain
{
    // A question may still be on its way with one before the newest. Its call ends after 30 seconds.
    private static readonly TimeSpan LayoutsStayFor = TimeSpan.FromSeconds(30);

    private readonly List<Division> layouts = [];
    private readonly HashSet<ClusterId> changedSinceLayout = [];
    private (string Revision, Task<IReadOnlyList<ClusterId>> Reading)? fleetList;
    private Division? layout;

    public async Task<FleetLayout?> Layout()
    {
        var fleet = await ReadFleet();
        if (fleet.Count <= FleetParts.MostAskedSingly)
        {
            return null;
        }

        await Refresh(_ => true);
        if (layout is null || !ReferenceEquals(layout.Fleet, fleet))
        {
            layout = Divide(fleet);
            layouts.RemoveAll(earlier => clock.GetElapsedTime(earlier.NamedAt) > LayoutsStayFor);
            layouts.Add(layout);
        }

        WakeMachinesInChangedVms();
        layout.NamedAt = clock.GetTimestamp();
        return layout.Layout;
    }

    public Task<PartLayout> PartOf(string layout, string silo)
    {
        var division = layouts.Find(kept => kept.Layout.Id == layout)
            ?? throw new TimeoutException("The clusters have moved between the silos while they were read.");
        return Task.FromResult(new PartLayout(division.Layout, [.. division.BySilo[silo]]));
    }

    private async Task<IReadOnlyList<ClusterId>> ReadFleet()
    {
        var fleet = GrainFactory.GetGrain<IFleetGrain>(0);
        var revision = await fleet.Revision();
        if (fleetList?.Revision != revision || fleetList.Value.Reading.IsFaulted)
        {
            fleetList = (revision, fleet.Clusters());
        }

        return await fleetList.Value.Reading;
    }

    private Division Divide(IReadOnlyList<ClusterId> fleet)
    {
        var bySilo = fleet.OrderBy(id => id.IsMachine).Select((id, place) => new PlacedCluster(id, place, Links.Inside(id).Links))
            .ToLookup(cluster => known.GetValueOrDefault(cluster.Id).Links?.Silo ?? FleetParts.UnknownSilo);
        return new(new(Guid.NewGuid().ToString(), [.. bySilo.Select(part => part.Key)]), fleet, bySilo);
    }

    // A machine has the guest settings of the VM around it, and looks at that VM only when it is asked. Nobody waits.
    private void WakeMachinesInChangedVms()
    {
        var links = changedSinceLayout.SelectMany(cluster => Links.Inside(cluster).Links);
        ClusterId[] machines = [.. links.Select(link => Links.HomeOf(link.Agent)).OfType<ClusterId>()];
        changedSinceLayout.Clear();
        Portions.Ask(machines, machine => GrainFactory.GetGrain<IClusterGrain>(machine.Value).Overview()).Ignore();
    }

    private sealed record Division(FleetLayout Layout, IReadOnlyList<ClusterId> Fleet, ILookup<string, PlacedCluster> BySilo)
    {
        public long NamedAt { get; set; }
    }
}
