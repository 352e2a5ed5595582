using NannyOrleans.Agent.Guests;
using NannyOrleans.Protocol.Jobs;

namespace NannyOrleans.Agent.Snapshots;

/// <summary>Finds what a clone would do to its original through the settings of the cluster.</summary>
internal static class CopyHazards
{
    /// <summary>Says why no copy may be made; null when the cluster has nothing against it.</summary>
    /// <param name="original">The container.</param>
    /// <param name="mayPauseHa">See <see cref="PatchGuest.PauseHa"/>.</param>
    public static async Task<Obstacle?> Find(PveGuest original, bool mayPauseHa = false)
    {
        var node = original.Node;
        var conf = (await original.Read()).Conf;
        var isLinked = CopyRules.IsLinked(conf, await node.Storages());
        return CopyRules.OfHa((await original.Placement()).HaAsked, isLinked, mayPauseHa)
            ?? CopyRules.OfSdn(conf, await node.Text("/etc/pve/sdn/vnets.cfg"), await node.Text("/etc/pve/sdn/zones.cfg"));
    }
}
