using NannyOrleans.Domain.Vulnerabilities;

namespace NannyOrleans.Grains.Fleet;

/// <summary>The vulnerabilities of many clusters on their way. A machine is named once, however many it has.</summary>
/// <param name="Holes">The vulnerabilities, in groups without machines.</param>
/// <param name="Machines">The machines of all groups.</param>
/// <param name="Members">For each group, the places of its machines among those.</param>
public sealed record PackedHoles(ClusterHoles Holes, MachineName[] Machines, int[][] Members)
{
    /// <summary>Packs them.</summary>
    public static PackedHoles Of(ClusterHoles holes)
    {
        var places = new Dictionary<MachineName, int>(ReferenceEqualityComparer.Instance);
        var machines = new List<MachineName>();
        int[][] members = [.. holes.Groups.Select(group => group.Machines.Select(PlaceOf).ToArray())];
        return new(holes with { Groups = [.. holes.Groups.Select(group => group with { Machines = [] })] }, [.. machines], members);

        int PlaceOf(MachineName machine)
        {
            if (!places.TryGetValue(machine, out var place))
            {
                place = machines.Count;
                places[machine] = place;
                machines.Add(machine);
            }

            return place;
        }
    }

    /// <summary>Gives each group its machines again.</summary>
    public ClusterHoles Unpack() => Holes with
    {
        Groups = [.. Holes.Groups.Zip(Members, (group, places) => group with { Machines = Array.ConvertAll(places, at => Machines[at]) })],
    };
}
