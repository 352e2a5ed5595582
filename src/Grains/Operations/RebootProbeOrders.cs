using NannyOrleans.Domain.Protections;
using NannyOrleans.Domain.Targets;
using NannyOrleans.Grains.Groups;
using NannyOrleans.Protocol.Protections;

namespace NannyOrleans.Grains.Operations;

/// <summary>Reads what is probed in a guest around the restart of its host.</summary>
internal static class RebootProbeOrders
{
    /// <summary>The probes of a guest, or of the machine inside a VM, as its protections say today.</summary>
    public static async Task<ProtectionOrder> OrderFor(this IGrainFactory grains, RebootProbes probes, Target target)
    {
        var all = await grains.GetGrain<IGroupsGrain>(0).All();
        return ProtectionScopes.ProbesAlone(probes.RequestedBy, target, all.Protections, await grains.GroupsOf(all.Rules, target));
    }
}
