using NannyOrleans.Bench.Unattended.World;

namespace NannyOrleans.Bench.Unattended.Contenders;

/// <summary>What the owner does in a terminal where the contender has no way to do it.</summary>
internal static class ByHand
{
    /// <summary>Upgrades the wiki to Debian 13, sets it up like the other guests, and restarts it.</summary>
    public static async Task UpgradeWiki(Homelab homelab)
    {
        await homelab.Run(Machine.Wiki, "others", "next-debian");
        await homelab.Run(Machine.Wiki, "use-mirror", "guest");
        await homelab.Run(Machine.Wiki, "others", "set-up");
        await homelab.Restart(Machine.Wiki);
        await homelab.UntilUsable(Machine.Wiki);
    }
}
