using System.Globalization;
using NannyOrleans.Domain.Exceptions;
using NannyOrleans.Protocol.Ids;

namespace NannyOrleans.Domain.Vulnerabilities;

/// <summary>Adds the server's holds to the answers of clusters, which know only those made on a machine itself.</summary>
/// <remarks>
/// A hold of a rollback counts whatever version closes the vulnerability: an installation leaves its packages out until a check has found
/// another version, and that check releases them.
/// </remarks>
public sealed class HeldFixes
{
    private readonly ILookup<(ClusterId Cluster, string Place), ExceptionRecord> byPlace;
    private readonly ILookup<string, ExceptionRecord> ofHostsById;
    private readonly ILookup<string, string> ofGroups;

    /// <summary>Prepares holds for questions about many machines.</summary>
    /// <param name="holds">The holds of single machines, also ended ones.</param>
    /// <param name="ofGroups">The names and patterns that groups hold, by the ids of their members.</param>
    /// <param name="now">The server's clock.</param>
    public HeldFixes(IEnumerable<ExceptionRecord> holds, ILookup<string, string> ofGroups, DateTimeOffset now)
    {
        var inForce = holds.Where(hold => !hold.IsExpired(now)).ToArray();
        byPlace = inForce.ToLookup(hold => (hold.Target.Cluster, PlaceOf(hold.Target)));
        ofHostsById = inForce.Where(hold => hold.Target.Vmid is null).ToLookup(hold => hold.AgentId);
        this.ofGroups = ofGroups;
    }

    /// <summary>No holds.</summary>
    public static HeldFixes None { get; } = new([], Array.Empty<string>().ToLookup(name => name), default);

    private bool IsEmpty => byPlace.Count is 0 && ofGroups.Count is 0;

    /// <summary>True when a name or pattern keeps the fix of a finding out. One package is enough: the finding stays open in it.</summary>
    public static bool Covers(IReadOnlyList<string> patterns, Finding finding) =>
        finding.State is FindingState.Fixable
        && finding.Packages.Any(package => HoldChecks.Covers(patterns, package) || HoldChecks.Covers(patterns, package.Split(':')[0]));

    /// <summary>The vulnerabilities of one machine.</summary>
    public MachineHoleList Apply(MachineHoleList list)
    {
        var patterns = On(list.Machine);
        if (patterns is [])
        {
            return list;
        }

        var findings = Apply(patterns, list.Holes).OrderBy(finding => finding.ExploitedSince is null).ThenBy(finding => finding.State);
        return list with { Holes = [.. findings], Counts = list.Counts with { Exploited = Apply(patterns, list.Counts.Exploited) } };
    }

    /// <summary>Splits a group into the machines that can get its fix, and those that hold it.</summary>
    public IEnumerable<FindingGroup> Apply(FindingGroup group)
    {
        if (IsEmpty || group.Holes[0].State is not FindingState.Fixable)
        {
            return [group];
        }

        var parts = group.Machines.GroupBy(machine => On(machine) is [_, ..] patterns && Covers(patterns, group.Holes[0]));
        return parts.Select(part => group with { Holes = part.Key ? [.. group.Holes.Select(AsHeld)] : group.Holes, Machines = [.. part] });
    }

    /// <summary>Splits an answer by what its machines hold.</summary>
    public IEnumerable<CveAnswer> Apply(CveAnswer answer)
    {
        if (IsEmpty || answer.State is not FindingState.Fixable)
        {
            yield return answer;
            yield break;
        }

        foreach (var alike in answer.Machines.GroupBy(machine => string.Join('\n', On(machine))))
        {
            var findings = Apply(On(alike.First()), answer.Holes);
            yield return answer with { State = findings.Min(finding => finding.State), Holes = findings, Machines = [.. alike] };
        }
    }

    private static Finding[] Apply(string[] patterns, IReadOnlyList<Finding> findings) =>
        [.. findings.Select(finding => Covers(patterns, finding) ? AsHeld(finding) : finding)];

    private static Finding AsHeld(Finding finding) => finding with { State = FindingState.Held };

    // A machine outside Proxmox VE is a cluster of its own. No node's name begins with #.
    private static string PlaceOf(ExceptionTarget target)
    {
        if (target.Cluster.IsMachine)
        {
            return string.Empty;
        }

        return target.Vmid is { } vmid ? string.Create(CultureInfo.InvariantCulture, $"#{vmid}") : target.Node!.Value.Value;
    }

    // A host that was registered again has another id, and keeps its holds. Its node is called as the first part of its host name.
    private static string PlaceOf(MachineName machine)
    {
        if (machine.Cluster.IsMachine)
        {
            return string.Empty;
        }

        return machine.IsHost ? machine.Name.Split('.')[0] : $"#{machine.AgentId[(machine.AgentId.LastIndexOf('-') + 1)..]}";
    }

    private string[] On(MachineName machine)
    {
        var own = byPlace[(machine.Cluster, PlaceOf(machine))].Concat(ofHostsById[machine.AgentId]);
        return [.. own.SelectMany(hold => hold.PackageNames).Concat(ofGroups[machine.AgentId])];
    }
}
