using NannyOrleans.Protocol.Inventories;
using NannyOrleans.Readers;

namespace NannyOrleans.Domain.Campaigns;

/// <summary>One thing that Ceph warns of: a check, or a flag.</summary>
/// <param name="Name">The code of the check or the name of the flag, by which a person accepts it.</param>
/// <param name="Text">What it is, for a person.</param>
/// <param name="Cure">What ends it, as a sentence.</param>
internal sealed record CephWarning(string Name, string Text, string Cure);

/// <summary>Reads Ceph's health check by check and flag by flag, and says what each one stops.</summary>
internal static class CephHealth
{
    // Those of Proxmox VE's own rolling restart (PVE::Ceph::Services), and DAEMON_OLD_VERSION, which only a restart ends.
    private static readonly string[] Harmless =
    [
        "MON_CLOCK_SKEW", "RECENT_CRASH", "TELEMETRY_CHANGED", "AUTH_INSECURE_GLOBAL_ID_RECLAIM_ALLOWED", "AUTH_INSECURE_GLOBAL_ID_RECLAIM",
        "BLUESTORE_DISK_SIZE_MISMATCH", "BLUESTORE_SLOW_OP_ALERT", "PG_NOT_SCRUBBED", "PG_NOT_DEEP_SCRUBBED", "LARGE_OMAP_OBJECTS",
        "DAEMON_OLD_VERSION", "noout", "noscrub", "nodeep-scrub", "notieragent",
    ];

    // Guests' disks hang, and so would their updates and snapshots. Packages alone restart no daemon.
    private static readonly string[] WithoutData = ["PG_AVAILABILITY", "POOL_FULL", "pauserd", "pausewr"];

    private const int MostNamed = 6;

    /// <summary>All that Ceph warns of. A muted check is left out, but for flags: one check has all of them.</summary>
    public static IEnumerable<CephWarning> Warnings(CephSeen ceph)
    {
        var flags = ceph.Flags?.ToList() ?? [];
        foreach (var check in ceph.Checks)
        {
            var parts = check.Split(": ", 2);
            if (parts is [CephSeen.ClusterFlagsCheck, var message] && ceph.Flags is null)
            {
                flags.AddRange(CephFlag.OfCluster(message));
            }
            else if (ceph.Flags is null || parts[0] is not (CephSeen.ClusterFlagsCheck or CephSeen.OsdFlagsCheck))
            {
                yield return new(parts[0], check.TrimEnd('.'), CureOf(parts[0]));
            }
        }

        foreach (var alike in flags.GroupBy(flag => (flag.Name, IsOfCluster: flag.On is null)))
        {
            yield return OfFlag(alike.Key.Name, [.. alike.Select(flag => flag.On).OfType<string>()]);
        }
    }

    /// <summary>True for a warning that stops the restart of a host or a daemon. One that is not known here does.</summary>
    public static bool StopsReboot(CephWarning warning) => !Harmless.Contains(warning.Name);

    /// <summary>True for a warning that also stops an installation.</summary>
    public static bool StopsInstallation(CephWarning warning) => WithoutData.Contains(warning.Name);

    private static CephWarning OfFlag(string name, string[] owners)
    {
        if (owners is [])
        {
            var set = name is "pauserd" or "pausewr" ? "pause" : name;
            return new(name, $"The flag {name} is set", $"Remove it with ceph osd unset {set}.");
        }

        var text = $"The flag {name} is set on {Wording.FirstOf(owners, MostNamed)}";
        return new(name, text, $"Remove it with ceph osd unset-group {name} {string.Join(' ', owners.Take(MostNamed))}.");
    }

    private static string CureOf(string code) => code switch
    {
        "MON_DOWN" or "MGR_DOWN" => "Start that daemon.",
        "OSD_DOWN" or "OSD_HOST_DOWN" => "Start or replace the OSDs that are down.",
        "PG_DEGRADED" or "PG_AVAILABILITY" or "OBJECT_MISPLACED" or "FS_DEGRADED" => "Let Ceph recover.",
        "OSD_NEARFULL" or "OSD_BACKFILLFULL" or "POOL_NEARFULL" or "POOL_BACKFILLFULL" or "POOL_FULL" => "Remove data, or add OSDs.",
        "MON_DISK_LOW" => "Make room on / of that monitor's node.",
        "MDS_INSUFFICIENT_STANDBY" => "Start or add a metadata server.",
        CephSeen.OsdFlagsCheck => "Upgrade the agents: an older one does not say which flags these are.",
        _ => "See ceph health detail.",
    };
}
