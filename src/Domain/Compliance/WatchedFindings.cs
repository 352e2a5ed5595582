using NannyOrleans.Domain.Clusters;
using NannyOrleans.Domain.Guests;
using NannyOrleans.Domain.Vulnerabilities;

namespace NannyOrleans.Domain.Compliance;

/// <summary>What one search for alerts sees of the vulnerabilities of a machine.</summary>
/// <param name="Machine">The machine.</param>
/// <param name="Counts">The sums of its vulnerabilities; null when there are none to be seen.</param>
/// <param name="Family">Its package manager.</param>
/// <param name="Held">The names and globs that the server holds on it.</param>
public sealed record WatchedFindings(RosterMachine Machine, FindingCounts? Counts, PlatformFamily Family, IReadOnlyList<string> Held)
{
    /// <summary>True when a vulnerability that is not among them may be open.</summary>
    public bool IsUnknown => Counts is not { WhyUnknown: null };

    /// <summary>All machines of a roster, which was made of this view.</summary>
    public static IReadOnlyList<WatchedFindings> Of(ClusterView cluster, Roster roster)
    {
        var seen = new Dictionary<string, (FindingCounts? Counts, PlatformFamily Family)>();
        foreach (var node in cluster.Nodes)
        {
            if (node.Agent is { } agent)
            {
                seen.TryAdd(
                    agent.Value, (node.MachineStatus?.Holes, node.PlatformFamily ?? PlatformFamilies.Of(node.Host?.Os, osType: null)));
            }

            foreach (var guest in (node.Guests ?? []).Where(guest => guest is { DeletedAt: null, MachineStatus.Holes: not null }))
            {
                seen.TryAdd(guest.Id, (guest.MachineStatus!.Holes, guest.PlatformFamily));
            }
        }

        var holds = roster.Holds.ToLookup(hold => hold.Machine);
        return [.. roster.Machines.DistinctBy(machine => machine.Id).Select(Watch)];

        WatchedFindings Watch(RosterMachine machine)
        {
            var (counts, family) = seen.GetValueOrDefault(machine.Id);
            string[] held = [.. holds[machine.Id].SelectMany(hold => hold.Packages).Order(StringComparer.Ordinal)];
            return new(machine, counts, family, held);
        }
    }

    /// <summary>The state of one of its vulnerabilities. A cluster knows only the holds that were made on the machine itself.</summary>
    public FindingState StateOf(Finding finding) => Held.Count > 0 && HeldFixes.Covers(Held, finding) ? FindingState.Held : finding.State;
}
