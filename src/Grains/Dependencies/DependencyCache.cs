using System.Collections.Concurrent;
using NannyOrleans.Domain.Dependencies;
using NannyOrleans.Grains.Clusters;
using NannyOrleans.Grains.Fleet;
using NannyOrleans.Protocol.Ids;

namespace NannyOrleans.Grains.Dependencies;

/// <summary>Keeps the dependencies of clusters for a few seconds in each process, so that not every job reads its whole cluster.</summary>
public sealed class DependencyCache(TimeProvider clock)
{
    private static readonly TimeSpan KeptFor = TimeSpan.FromSeconds(10);

    private readonly ConcurrentDictionary<ClusterId, (ConnectedGuests Guests, DateTimeOffset ReadAt)> entries = [];

    /// <summary>Returns the guests of a cluster, or of the cluster around a machine. They may be a few seconds old.</summary>
    public async Task<ConnectedGuests> Get(IGrainFactory grains, ClusterId cluster)
    {
        if (entries.TryGetValue(cluster, out var entry) && !IsExpired(entry.ReadAt))
        {
            return entry.Guests;
        }

        var guests = await Read(grains, [cluster]);
        entries[cluster] = (guests, clock.GetUtcNow());
        return guests;
    }

    /// <summary>Reads the current guests of some clusters. Later calls of <see cref="Get"/> return nothing older.</summary>
    public async Task<ConnectedGuests> Read(IGrainFactory grains, IReadOnlyCollection<ClusterId> clusters)
    {
        foreach (var (cluster, entry) in entries)
        {
            if (IsExpired(entry.ReadAt) || clusters.Contains(cluster))
            {
                entries.TryRemove(cluster, out _);
            }
        }

        return new(await grains.ReadRelated(clusters), ServerMachine.Macs);
    }

    private bool IsExpired(DateTimeOffset readAt) => (clock.GetUtcNow() - readAt).Duration() >= KeptFor;
}
