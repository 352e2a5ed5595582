using NannyOrleans.Domain.Access;
using NannyOrleans.Domain.Agents;
using NannyOrleans.Domain.Groups;
using NannyOrleans.Domain.Targets;
using NannyOrleans.Grains.Fleet;
using NannyOrleans.Protocol.Ids;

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

        var targets = new List<Target>();
        if (target.Machine?.Vm is { } vm)
        {
            targets.AddRange(await grains.Find(vm.Guest, ClusterScope.All));
        }

        targets.Add(target);
        return rules.Of([.. targets.Select(AgentRow.Of).OfType<AgentRow>()]);
    }

    /// <summary>Reads the machines of some clusters with their groups; without any cluster, those of the whole fleet.</summary>
    public static async Task<IReadOnlyList<FleetMember>> ReadMembers(
        this IGrainFactory grains, GroupRules rules, IReadOnlyList<ClusterId> clusters)
    {
        if (clusters is [])
        {
            return FleetMember.Of(await grains.ReadTopology(ClusterScope.All), rules);
        }

        return FleetMember.Of(await grains.ReadRelated(clusters), rules);
    }

    /// <summary>
    /// Names the clusters and machines that have a row of one of these filters, or a host whose guests are not known. Null in a fleet
    /// that is small enough to be read whole.
    /// </summary>
    public static async Task<ClusterId[]?> ClustersThatMayHave(this IGrainFactory grains, IEnumerable<string> filters)
    {
        const string WithUnknownGuests = "proxmox_role=='host'&&guest_count==null";
        if (await FleetParts.OfAll(grains, ClusterScope.All) is not { } parts)
        {
            return null;
        }

        var having = await parts.Having([.. filters, WithUnknownGuests]);
        return [.. having.SelectMany(clusters => clusters).Distinct()];
    }

    /// <summary>Replaces an asker's tickets in the line, and says what each waits for. The others may begin.</summary>
    public static async Task<Dictionary<JobId, string>> AskForTurn(
        this IGrainFactory grains, GroupRules rules, string owner, Ticket[] tickets)
    {
        // Read here and not in the line's own turn: all other askers would wait for it.
        var down = await grains.ReadDown(rules, tickets);
        return await grains.GetGrain<IGroupsGrain>(0).Admit(owner, tickets, down);
    }

    internal static async Task<DownMember[]?> ReadDown(this IGrainFactory grains, GroupRules rules, Ticket[] tickets)
    {
        var limited = rules.Limited(tickets.Where(ticket => !ticket.IsStarted).SelectMany(ticket => ticket.Groups));
        string[] names = [.. limited.Select(group => group.Name).Order(StringComparer.Ordinal)];
        if (names is [])
        {
            return [];
        }

        return await grains.GetGrain<IDownMembersGrain>(0).Of(names);
    }
}
