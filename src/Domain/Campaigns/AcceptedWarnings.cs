using System.Text.RegularExpressions;
using NannyOrleans.Protocol.Inventories;

namespace NannyOrleans.Domain.Campaigns;

/// <summary>The names in <see cref="CampaignOrder.AcceptWarnings"/>: of Ceph, ZFS pools, the boot partitions and the kernel.</summary>
public static partial class AcceptedWarnings
{
    /// <summary>The most names in one order.</summary>
    public const int MaxCount = 100;

    /// <summary>The name for boot partitions that are full, or can't be measured.</summary>
    public const string BootPartitions = "boot-partitions";

    /// <summary>The name for a kernel that lacks its initrd or a module, or has failed on another node.</summary>
    public const string Kernel = "kernel";

    /// <summary>The name for a ZFS pool that is not online.</summary>
    public static string Pool(string pool) => $"pool:{pool}";

    /// <summary>Says why a name can't be accepted; null when it can.</summary>
    public static string? Problem(string? name)
    {
        if (name is null || !Name().IsMatch(name))
        {
            return "It must be a check of Ceph such as OSD_NEARFULL, a flag of Ceph such as nosnaptrim, a ZFS pool such as pool:rpool, "
                + $"{BootPartitions} or {Kernel}.";
        }

        return name.ToUpperInvariant() switch
        {
            CephSeen.ClusterFlagsCheck or CephSeen.OsdFlagsCheck => "This check has all flags of Ceph. Name the flag, such as nosnaptrim.",
            "HEALTH_WARN" or "HEALTH_ERR" => "Name each check, such as OSD_NEARFULL. ceph health detail lists them.",
            _ => null,
        };
    }

    /// <summary>Whether a person has accepted a warning.</summary>
    internal static bool Allows(this CampaignOrder order, string name) =>
        order.AcceptWarnings?.Contains(name, StringComparer.OrdinalIgnoreCase) is true;

    /// <summary>The sentence that says how warnings are accepted; empty for a single restart, which is forced instead.</summary>
    internal static string HowToAccept(this CampaignOrder order, IEnumerable<string> names) => order == RebootGates.Order
        ? string.Empty
        : $"To go on anyway, start a rolling update with accept_warnings: {string.Join(", ", names.Distinct())}.";

    [GeneratedRegex(@"\A(pool:[A-Za-z][A-Za-z0-9_.:-]{0,199}|[A-Za-z][A-Za-z0-9_-]{0,99})\z")]
    private static partial Regex Name();
}
