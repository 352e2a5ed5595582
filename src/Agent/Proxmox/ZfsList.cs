using NannyOrleans.Agent.Linux;

namespace NannyOrleans.Agent.Proxmox;

/// <summary>Asks <c>zfs list</c> for the snapshots of volumes. Those of sanoid and its kin are in no guest's file.</summary>
internal static class ZfsList
{
    // Proxmox VE makes and removes these by itself.
    private const string Replication = "__replicate_";

    public static string[] Arguments(IEnumerable<string> datasets) =>
        ["list", "-H", "-t", "snapshot", "-o", "name", "-s", "createtxg", "-d", "1", .. datasets];

    /// <summary>Reads the names of each dataset's snapshots, the oldest first.</summary>
    public static ILookup<string, string> Snapshots(ProgramEnd end)
    {
        var rows = end.Output.Split('\n').Select(line => line.Split('@')).Where(parts => parts.Length is 2);
        return rows.Where(parts => !parts[1].StartsWith(Replication, StringComparison.Ordinal))
            .ToLookup(parts => parts[0], parts => parts[1]);
    }

    /// <summary>False for the snapshots that a task of Proxmox VE makes for itself.</summary>
    public static bool IsSomebodys(string snapshot) => snapshot is not ("__base__" or "__migration__" or "vzdump");
}
