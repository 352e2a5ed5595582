using NannyOrleans.Domain.Access;
using NannyOrleans.Domain.Agents;
using NannyOrleans.Domain.Groups;
using NannyOrleans.Domain.Nodes;
using NannyOrleans.Domain.Targets;
using NannyOrleans.Grains.Fleet;
using NannyOrleans.Protocol.Jobs;

namespace NannyOrleans.Grains.Groups;

/// <summary>Finds the groups of machines. A failed read throws: no rule is skipped because nobody could look.</summary>
public static class GroupReading
{
    /// <summary>Reads all groups.</summary>
    public static async Task<GroupRules> ReadGroups(this IGrainFactory grains) => (await grains.GetGrain<IGroupsGrain>(0).All()).Rules;

    /// <summary>Names the groups of a target that <see cref="Operations.OperationStart.Inside"/> has given.</summary>
    public static async Task<string[]> GroupsOf(this IGrainFactory grains, GroupRules rules, Target target)
    {
        if (rules.All is [])
        {
            return [];
        }

        var around = target.Machine?.Vm is { } vm ? await grains.Find(vm.Guest, Sight.All) : [];
        return rules.Of([.. around.Append(target).Select(AgentRow.Of).OfType<AgentRow>()]);
    }

    /// <summary>Marks an installation or restart that must wait for its turn. Hosts take their turns in campaigns.</summary>
    public static OutboxEntry InGroups(this OutboxEntry entry, GroupRules rules, Target target, string[] groups) =>
        entry.Operation is { Mode: not PatchMode.DryRun, Batch: null } && !target.IsHost && rules.TakesTurns(groups)
            ? entry with { Groups = groups }
            : entry;
}
