using NannyOrleans.Domain.Access;
using NannyOrleans.Domain.Agents;
using NannyOrleans.Domain.Groups;
using NannyOrleans.Grains.Fleet;
using NannyOrleans.Protocol.Ids;
using Orleans.Concurrency;

namespace NannyOrleans.Grains.Groups;

/// <summary>Finds the members of groups that do not run. There is one, key 0.</summary>
[GrainInterfaceType("down-members")]
public interface IDownMembersGrain : IGrainWithIntegerKey
{
    /// <summary>
    /// Lists those of these groups, and perhaps more. Null while a host's reports can't be read: its guests may be members.
    /// </summary>
    [Alias("Of")]
    Task<DownMember[]?> Of(string[] groups);
}

// Whether a member runs is read anew each time. Only where a group has members is remembered.
[Reentrant]
[GrainType("down-members")]
internal sealed class DownMembersGrain(TimeProvider clock) : Grain, IDownMembersGrain
{
    private static readonly AgentQuery NotRunning = new(
        "proxmox_role!='host'&&template!=true&&replaced_by==null&&status!='running'&&status!='online'",
        Sort: null, Take: null, Deleted: false);

    // New guests, names, tags and pools change the fleet's revision. A filter may name other fields, too.
    private static readonly TimeSpan PlacesStandFor = TimeSpan.FromMinutes(1);

    private readonly Dictionary<string, Places> places = [];
    private readonly Dictionary<string, Task<DownMember[]?>> underWay = [];

    public async Task<DownMember[]?> Of(string[] groups)
    {
        // Many askers wait for the same groups.
        var key = string.Join('\n', groups);
        if (underWay.TryGetValue(key, out var shared))
        {
            return await shared;
        }

        var reading = Read(groups);
        underWay[key] = reading;
        try
        {
            return await reading;
        }
        finally
        {
            underWay.Remove(key);
        }
    }

    private async Task<DownMember[]?> Read(string[] groups)
    {
        var rules = await GrainFactory.ReadGroups();
        var part = new HashSet<ClusterId>();
        foreach (var group in rules.Limited(groups))
        {
            if (await ClustersOf(group, rules) is not { } clusters)
            {
                return null;
            }

            part.UnionWith(clusters);
        }

        // Before and after: in between a node may be read at last, or its cluster may move to another silo.
        var wasUnread = await GrainFactory.HasUnreadNode(part);
        var down = await GrainFactory.List(NotRunning, [.. part]);
        if (wasUnread || await GrainFactory.HasUnreadNode(part))
        {
            return null;
        }

        return [.. down.Rows.Select(row => new DownMember((row as GuestRow)?.VmAgent ?? row.Id, rules.Of(row)))];
    }

    private async Task<IReadOnlyList<ClusterId>?> ClustersOf(Group group, GroupRules rules)
    {
        var revision = await GrainFactory.Links().Revision();
        if (!ArePlacesKnown(group, revision))
        {
            var parts = await FleetParts.OfAll(GrainFactory, ClusterScope.All)
                ?? await FleetParts.Of(GrainFactory, await GrainFactory.SeenClusters(ClusterScope.All));
            if (!ArePlacesKnown(group, revision))
            {
                // A large fleet is read once for all groups, and not once for each that has work.
                Group[] groups = parts is null ? [group] : [.. rules.Limited(rules.All.Select(other => other.Name))];
                var reading = ReadPlaces(groups, parts);
                foreach (var read in groups)
                {
                    places[read.Name] = new(read.Members, revision, clock.GetTimestamp(), reading);
                }
            }
        }

        var all = await places[group.Name].Reading;
        return all?[group.Name];
    }

    private bool ArePlacesKnown(Group group, string revision) =>
        places.TryGetValue(group.Name, out var known) && known.Filter == group.Members && known.Revision == revision
        && clock.GetElapsedTime(known.At) < PlacesStandFor
        && known.Reading is { IsCompleted: false } or { IsCompletedSuccessfully: true, Result: not null };

    private async Task<Dictionary<string, ClusterId[]>?> ReadPlaces(Group[] groups, FleetParts? parts)
    {
        if (await GrainFactory.HasUnreadNode(ClusterScope.All))
        {
            return null;
        }

        IReadOnlyList<ClusterId>[] having;
        if (parts is null)
        {
            having = await Task.WhenAll(groups.Select(group => GrainFactory.ClustersWith(group.Members)));
        }
        else
        {
            having = [.. await parts.Having([.. groups.Select(group => group.Members)])];
        }

        // A machine's row names its cluster only where that is read too.
        var found = new Dictionary<string, ClusterId[]>();
        foreach (var (group, clusters) in groups.Zip(having))
        {
            var around = await GrainFactory.Links().WithRelated([.. clusters.Where(cluster => cluster.IsMachine)]);
            found[group.Name] = [.. clusters.Union(around)];
        }

        return found;
    }

    private sealed record Places(string Filter, string Revision, long At, Task<Dictionary<string, ClusterId[]>?> Reading);
}
