using NannyOrleans.Domain.Guests;
using NannyOrleans.Protocol.Ids;

namespace NannyOrleans.Domain.Clusters;

/// <summary>Says what an administrator lets run in guests and machines, before they are judged. One object always says the same.</summary>
public interface IViewAccess
{
    /// <summary>What the scopes say of a guest, or of a machine outside Proxmox VE; null where they say nothing.</summary>
    /// <param name="cluster">Its cluster, or the machine that it is.</param>
    /// <param name="clusterName">The cluster's name.</param>
    /// <param name="node">Its node, or the machine.</param>
    /// <param name="guest">The guest, whose <see cref="GuestView.AgentlessVm"/> is still its own flag; null for a machine.</param>
    GuestAccess? Of(ClusterId cluster, string clusterName, NodeView node, GuestView? guest);
}
