using NannyOrleans.Domain.Vulnerabilities;
using NannyOrleans.Protocol.Ids;

namespace NannyOrleans.Grains.Fleet;

/// <summary>A silo's vulnerabilities with the machines in columns, because a JSON object per machine would dominate the message.</summary>
/// <param name="Packed">The vulnerabilities, without <see cref="PackedHoles.Machines"/>.</param>
/// <param name="Clusters">The clusters of the machines, each once.</param>
/// <param name="Ids">The id of each machine.</param>
/// <param name="Names">The name of each machine.</param>
/// <param name="ClusterIndexes">The index of each machine's cluster.</param>
/// <param name="AreHosts">Whether each machine is a Proxmox VE host.</param>
public sealed record CompactFindings(
    PackedHoles Packed, ClusterId[] Clusters, string[] Ids, string[] Names, int[] ClusterIndexes, bool[] AreHosts)
{
    /// <summary>Moves the machines into columns.</summary>
    public static CompactFindings Pack(PackedHoles packed)
    {
        var machines = packed.Machines;
        var clusters = machines.Select(machine => machine.Cluster).Distinct().ToArray();
        var indexes = clusters.Index().ToDictionary(entry => entry.Item, entry => entry.Index);
        return new(
            packed with { Machines = [] },
            clusters,
            Array.ConvertAll(machines, machine => machine.AgentId),
            Array.ConvertAll(machines, machine => machine.Name),
            Array.ConvertAll(machines, machine => indexes[machine.Cluster]),
            Array.ConvertAll(machines, machine => machine.IsHost));
    }

    /// <summary>Restores the machines of each group.</summary>
    public ClusterHoles Unpack()
    {
        var machines = Ids.Select((id, index) => new MachineName(id, Names[index], Clusters[ClusterIndexes[index]], AreHosts[index]));
        return (Packed with { Machines = [.. machines] }).Unpack();
    }
}
