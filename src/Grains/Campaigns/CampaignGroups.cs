using NannyOrleans.Domain.Campaigns;
using NannyOrleans.Domain.Clusters;
using NannyOrleans.Domain.Groups;
using NannyOrleans.Domain.Guests;
using NannyOrleans.Domain.Protections;
using NannyOrleans.Grains.Groups;
using NannyOrleans.Grains.PackageHolds;
using NannyOrleans.Protocol.Ids;
using NannyOrleans.Protocol.Inventories;
using NannyOrleans.Protocol.Jobs;

namespace NannyOrleans.Grains.Campaigns;

/// <summary>Makes a cluster's campaign obey the groups of its guests.</summary>
internal sealed class CampaignGroups(ClusterId cluster, IGrainFactory grains)
{
    /// <summary>Adds the guests' limited groups to a picture.</summary>
    public async Task<ClusterPicture> Into(ClusterPicture picture)
    {
        var rules = await grains.ReadGroups();
        if (rules.All.All(group => group.MaxUnavailable is null))
        {
            return picture;
        }

        var limited = (await OfGuests(rules))
            .ToDictionary(one => one.Key, IReadOnlyList<Group> (one) => [.. rules.Limited(one.Value)]);
        return picture with { Groups = new(limited) };
    }

    /// <summary>Adds the nodes' holds, if the next boot of one would start another kernel.</summary>
    public async Task<ClusterPicture> WithHolds(ClusterPicture picture)
    {
        if (picture.Nodes.All(
            node => node.Boot is null || (node.Boot.Kernel == node.KernelRunning && node.KernelNewest == node.KernelRunning)))
        {
            return picture;
        }

        var rules = await grains.ReadGroups();
        var members = rules.All.Any(group => group.HeldPackages is { Count: > 0 }) ? await grains.ReadMembers(rules, [cluster]) : [];
        var nodes = new List<NodePicture>();
        foreach (var node in picture.Nodes)
        {
            var own = await grains.HoldsFor(new(cluster, null, node.Node));
            var groups = members.Where(member => member.Target.Id == node.Agent?.Value).SelectMany(member => member.Groups);
            nodes.Add(node with { Holds = [.. own.Select(hold => hold.ToApplied()), .. rules.Holds(groups)] });
        }

        return picture with { Nodes = nodes };
    }

    /// <summary>Adds the guests' updates that are not known to be good yet, if our snapshots keep a guest from moving.</summary>
    public async Task<ClusterPicture> WithWatches(ClusterPicture picture)
    {
        if (picture.Nodes.SelectMany(node => node.Guests ?? []).All(guest => guest.Route?.WithoutOurSnapshots is null))
        {
            return picture;
        }

        var watches = new Dictionary<Vmid, UpdateWatch?>();
        var failures = new HashSet<JobId>();
        foreach (var member in await grains.ReadMembers(await grains.ReadGroups(), [cluster]))
        {
            // The ledger of a VM with its own agent is that agent's. Such a VM is a member itself only while that can't be read.
            var isUnread = member.Target.Guest is { Type: GuestType.Qemu, Agent: not null };
            if (member.Home == cluster && member.Guest is { } onHost && !isUnread)
            {
                watches[onHost.Guest!.Vmid] = FollowUpProbes.WatchOf(member.Target) ?? FollowUpProbes.WatchOf(onHost);
                failures.UnionWith(SnapshotClearing.OpenFailures(FollowUpProbes.LedgerOf(member.Target)));
                failures.UnionWith(SnapshotClearing.OpenFailures(FollowUpProbes.LedgerOf(onHost)));
            }
        }

        return picture with { Watches = watches, OpenFailures = failures };
    }

    /// <summary>Asks for the room that the campaign needs, frees all other room, and adds the answer to the picture.</summary>
    public async Task<ClusterPicture> Reserve(CampaignState campaign, ClusterPicture picture, DateTimeOffset now)
    {
        var ticket = picture.Groups?.TicketOf(campaign, picture, now);
        var waits = await grains.AskForTurn(await grains.ReadGroups(), cluster.Value, ticket is null ? [] : [ticket]);
        if (ticket is null)
        {
            return picture;
        }

        return waits.TryGetValue(ticket.Id, out var reason)
            ? picture with { Groups = picture.Groups! with { WaitsFor = reason } }
            : picture with { Groups = picture.Groups! with { Admitted = campaign.Current!.Node } };
    }

    /// <summary>Adds to a node's guests those of the campaign's other nodes whose groups go first. Null when those are not known.</summary>
    public async Task<IReadOnlyList<GuestPatch>?> WithEarlier(IReadOnlyList<GuestPatch> guests, CampaignState campaign, ClusterView view)
    {
        var rules = await grains.ReadGroups();
        if (rules.All is [])
        {
            return guests;
        }

        var groups = await OfGuests(rules);
        var earlier = rules.Before(guests.Where(guest => guest.Target is not null).SelectMany(guest => groups.GetValueOrDefault(guest.Vmid, []))).ToHashSet();
        if (earlier.Count is 0 || campaign.Order!.Mode is PatchMode.DryRun)
        {
            return guests;
        }

        var others = campaign.Nodes.Where(node => node.Step is NodeStep.Pending or NodeStep.Failed or NodeStep.Skipped && !node.IsPostponed)
            .Select(node => GuestPatches.Of(campaign.Order, view.Nodes.FirstOrDefault(one => one.Name == node.Node))
                ?? (node.Step is NodeStep.Pending ? null : [])).ToArray();
        return others.Contains(null)
            ? null
            : [.. others.SelectMany(some => some!).Where(guest => earlier.Overlaps(groups.GetValueOrDefault(guest.Vmid, []))), .. guests];
    }

    /// <summary>Reads what is known beforehand of the guests' updates.</summary>
    public async Task<GuestForecast> Forecast(CampaignOrder order)
    {
        var all = await grains.GetGrain<IGroupsGrain>(0).All();
        return new(order, await grains.ReadMembers(all.Rules, [cluster]), all.Protections);
    }

    private async Task<Dictionary<Vmid, IReadOnlyList<string>>> OfGuests(GroupRules rules)
    {
        var groups = new Dictionary<Vmid, IReadOnlyList<string>>();
        foreach (var member in (await grains.ReadMembers(rules, [cluster])).Where(member => member.Home == cluster))
        {
            if ((member.Target.Guest?.Vmid ?? member.Target.Machine?.Vm?.Vmid) is { } vmid)
            {
                groups[vmid] = member.Groups;
            }
        }

        return groups;
    }
}
