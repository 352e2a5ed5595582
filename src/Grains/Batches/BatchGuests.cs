using NannyOrleans.Domain.Batches;
using NannyOrleans.Domain.Dependencies;
using NannyOrleans.Grains.Dependencies;
using NannyOrleans.Protocol.Ids;

namespace NannyOrleans.Grains.Batches;

/// <summary>The guests of the clusters that one batch works in. They are read again when they are too old for their reader.</summary>
internal sealed class BatchGuests(IGrainFactory grains, DependencyCache cache, TimeProvider clock)
{
    private ConnectedGuests? guests;
    private DateTimeOffset readAt;

    /// <summary>Returns the guests, at most <paramref name="maxAge"/> old.</summary>
    public async Task<ConnectedGuests> Get(BatchState batch, TimeSpan maxAge)
    {
        if (guests is null || (clock.GetUtcNow() - readAt).Duration() >= maxAge)
        {
            guests = await cache.Read(grains, batch.Targets.Select(target => target.Cluster).OfType<ClusterId>().ToHashSet());
            readAt = clock.GetUtcNow();
        }

        return guests;
    }

    /// <summary>Has the guests read again at their next use.</summary>
    public void Invalidate() => guests = null;
}
