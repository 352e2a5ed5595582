using System.Globalization;
using NannyOrleans.Protocol.Ids;

namespace NannyOrleans.Domain.Clusters;

/// <summary>The hosts of a cluster that run one release of Proxmox VE.</summary>
/// <param name="Release">The major version, such as 8.</param>
/// <param name="Hosts">Its hosts.</param>
public sealed record ReleaseHosts(int Release, IReadOnlyList<NodeName> Hosts);

/// <summary>Finds the clusters that are in the middle of an upgrade of Proxmox VE.</summary>
public static class PveReleases
{
    /// <summary>The code of the cluster's alert.</summary>
    public const string MixedCode = "mixed-releases";

    /// <summary>The major version of a text such as <c>pve-manager/8.4.14/…</c>; null when it has none.</summary>
    public static int? MajorOf(string? pveVersion)
    {
        if (pveVersion?.Split('/') is not [_, var version, ..])
        {
            return null;
        }

        return int.TryParse(version.Split('.')[0], NumberStyles.None, CultureInfo.InvariantCulture, out var major) ? major : null;
    }

    /// <summary>The hosts by release, the oldest release first; null unless there are several. A silent host counts as last seen.</summary>
    public static IReadOnlyList<ReleaseHosts>? Mixed(IEnumerable<NodeView> nodes)
    {
        ReleaseHosts[] releases =
        [
            .. from node in nodes
               let major = MajorOf(node.PveVersion)
               where major is not null
               group node.Name by major.Value into hosts
               orderby hosts.Key
               select new ReleaseHosts(hosts.Key, [.. hosts]),
        ];
        return releases.Length > 1 ? releases : null;
    }

    /// <summary>Says which hosts run which release.</summary>
    public static string Sentence(IReadOnlyList<ReleaseHosts> releases)
    {
        var parts = releases.Select(part => $"Proxmox VE {part.Release} on {string.Join(", ", part.Hosts)}");
        return $"The nodes run different releases: {string.Join("; ", parts)}. Guests can't migrate back to an older release";
    }
}
