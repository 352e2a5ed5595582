using NannyOrleans.Protocol.Ids;

namespace NannyOrleans.Agent.Peers;

/// <summary>
/// Decides whose connections an inventory reads. Each read makes the kernel walk its hash table of all connections, and every job is
/// followed by an inventory, so reading them all each time would make a run's cost grow with the square of its guests.
/// </summary>
internal sealed class SocketSampling(TimeSpan discoveryInterval, TimeProvider clock)
{
    private readonly Dictionary<Vmid, long> lastReads = [];

    /// <summary>Makes a container due at once, or all of them.</summary>
    public void MarkDue(Vmid? vmid)
    {
        if (vmid is { } container)
        {
            lastReads.Remove(container);
        }
        else
        {
            lastReads.Clear();
        }
    }

    /// <summary>True if the container is due, which counts as its read.</summary>
    public bool TakeTurn(Vmid vmid)
    {
        // Half the interval, so that a regular inventory that comes a little early still reads them.
        if (lastReads.TryGetValue(vmid, out var lastRead) && clock.GetElapsedTime(lastRead) < discoveryInterval / 2)
        {
            return false;
        }

        lastReads[vmid] = clock.GetTimestamp();
        return true;
    }
}
