using Microsoft.Extensions.Logging;
using NannyOrleans.Domain.Clusters;
using NannyOrleans.Grains.Fleet;
using NannyOrleans.Protocol.Ids;

namespace NannyOrleans.Grains.Clusters;

/// <summary>Notifies the fleet when a cluster's agents or guests have changed.</summary>
internal sealed partial class FleetLinkNotifier(ClusterTopology topology, IGrainFactory grains, TimeProvider clock, ILogger logger)
{
    // The fleet's grain may be waiting for this cluster. When a silo stops both, neither accepts calls, and each would wait 30 seconds.
    private static readonly TimeSpan NotifyTimeout = TimeSpan.FromSeconds(1);

    private ClusterLinks? notifiedLinks;
    private int notifiedMachines;

    /// <summary>Never throws, because the next report retries.</summary>
    public async Task NotifyIfChanged()
    {
        var links = ClusterLinks.Of(topology.Id, topology.Index);
        var machines = HashMachines(topology.Index);
        if (notifiedLinks?.IsSameAs(links) is true && notifiedMachines == machines)
        {
            return;
        }

        try
        {
            await grains.GetGrain<IFleetLinksGrain>(0).Changed(topology.Id).WaitAsync(NotifyTimeout, clock);
            notifiedLinks = links;
            notifiedMachines = machines;
        }
        catch (Exception failure)
        {
            LogLinksNotTold(logger, topology.Id, failure.Message);
        }
    }

    // Covers the properties by which groups usually select their members.
    private static int HashMachines(ClusterIndex index)
    {
        var hash = new HashCode();
        foreach (var guest in index.Guests.Values.SelectMany(guests => guests).Select(placed => placed.Seen))
        {
            hash.Add((guest.Vmid, guest.Name, guest.Pool, string.Join(' ', guest.Tags ?? [])));
        }

        foreach (var note in index.Stored.Guests.Where(note => note.Annotation is not null))
        {
            hash.Add((note.Vmid, note.Annotation));
        }

        foreach (var member in index.Stored.Nodes)
        {
            hash.Add(member);
        }

        return hash.ToHashCode();
    }

    [LoggerMessage(1204, LogLevel.Warning, "Cluster {Cluster}: the fleet could not be told of its changed VMs or agents: {Reason}")]
    private static partial void LogLinksNotTold(ILogger logger, ClusterId cluster, string reason);
}
