using NannyOrleans.Domain.Agents;
using NannyOrleans.Domain.Clusters;
using NannyOrleans.Domain.Guests;
using NannyOrleans.Domain.Protections;
using NannyOrleans.Domain.Targets;

namespace NannyOrleans.Domain.Groups;

/// <summary>
/// Finds the changes that decide which machines get guest settings. Only an administrator of the installation makes those. Leaving a
/// group counts as joining one does: a group may deny what another one allows.
/// </summary>
public static class MemberChanges
{
    /// <summary>Says why a change of a group is for administrators; null when it is not.</summary>
    /// <param name="rules">The guest settings; null for none.</param>
    /// <param name="name">The group's name.</param>
    /// <param name="next">The group after the change; null when it is deleted.</param>
    public static string? OfGroup(GuestRules? rules, string name, Group? next)
    {
        if (rules?.Groups.Find(name) is not { } before || before.Members == next?.Members)
        {
            return null;
        }

        return $"Group {name} has guest settings, so its members decide where commands may run.";
    }

    /// <summary>Says why a change of tags, notes, family or agent of a machine is for administrators; null when it is not.</summary>
    /// <param name="rules">The guest settings; null for none.</param>
    /// <param name="target">The machine.</param>
    /// <param name="change">The change.</param>
    public static string? OfMachine(GuestRules? rules, Target target, AnnotationChange change)
    {
        if (rules is null || target.IsHost)
        {
            return null;
        }

        var isRelinked = change.Agent is { } agent && agent.To != target.Guest?.Agent;
        if (isRelinked && rules.Scopes.Keys.Any(scope => scope is not ProtectionScopes.Default))
        {
            return "The agent inside a VM gets the guest settings of that VM.";
        }

        // Comparison by comparison, or two changes at the same time could do together what neither does alone.
        var before = AgentRow.Of(target)!;
        var after = AgentRow.Of(Changed(target, change))!;
        foreach (var group in rules.Groups.All)
        {
            var tests = FilterParts.Comparison().Matches(group.Members).Select(found => AgentFilter.ParseStored(found.Value).Test);
            if (tests.Any(test => test is null || test(before) != test(after)))
            {
                return $"This may move {FleetMember.NameOf(target)} into or out of group {group.Name}, which has guest settings.";
            }
        }

        return null;
    }

    private static Target Changed(Target target, AnnotationChange change)
    {
        if (target.Guest is { } guest)
        {
            var tags = change.Tags is null ? guest.Tags : [.. change.Tags.To ?? [], .. guest.Seen.Tags ?? []];
            var family = guest.PlatformFamily;
            if (change.PlatformFamily is { } said)
            {
                family = said.To ?? PlatformFamilies.Of(guest.Seen.Os, guest.Seen.OsType);
            }

            var notes = change.Apply(new() { Notes = guest.Notes })?.Notes;
            return target with { Guest = guest with { Tags = tags, Notes = notes, PlatformFamily = family } };
        }

        var node = target.Node;
        var next = change.Apply(new() { Tags = node.Tags, Notes = node.Notes, PlatformFamily = node.PlatformFamily });
        node = node with { Tags = next?.Tags ?? [], Notes = next?.Notes, PlatformFamily = next?.PlatformFamily };
        LinkedVm[] vms = target.Machine!.Vm is { } vm ? [vm] : [];
        return target with { Node = node, Machine = TopologyView.Machine(target.Cluster, node, vms) };
    }
}
