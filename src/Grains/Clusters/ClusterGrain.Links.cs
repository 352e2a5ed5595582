using Microsoft.Extensions.Logging;
using NannyOrleans.Domain.Clusters;
using NannyOrleans.Grains.Fleet;
using NannyOrleans.Protocol.Ids;

namespace NannyOrleans.Grains.Clusters;

// Tells the fleet when what is known there of this cluster has become old.
internal sealed partial class ClusterGrain
{
    // That grain may be waiting for this one. When a silo ends both, neither takes another call, and each would wait for 30 seconds.
    private static readonly TimeSpan TellTimeout = TimeSpan.FromSeconds(1);

    private ClusterLinks? toldLinks;
    private int toldMachines;

    public async Task<ClusterLinks> Links()
    {
        await Gather();
        return ClusterLinks.Of(Id, index) with { Silo = GrainContext.Address.SiloAddress?.ToParsableString() };
    }

    // After a failure the next report tells it.
    private async Task TellLinks()
    {
        var links = ClusterLinks.Of(Id, index);
        var machinesNow = HashOfMachines();
        if (toldLinks?.IsSameAs(links) is true && toldMachines == machinesNow)
        {
            return;
        }

        try
        {
            await GrainFactory.GetGrain<IFleetLinksGrain>(0).Changed(Id).WaitAsync(TellTimeout, clock);
            toldLinks = links;
            toldMachines = machinesNow;
        }
        catch (Exception failure)
        {
            LogLinksNotTold(logger, Id, failure.Message);
        }
    }

    // Of what groups mostly select their members by.
    private int HashOfMachines()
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
