using NannyOrleans.Domain;
using NannyOrleans.Domain.Access;
using NannyOrleans.Domain.Campaigns;
using NannyOrleans.Domain.Groups;
using NannyOrleans.Domain.Nodes;
using NannyOrleans.Domain.Operations;
using NannyOrleans.Domain.Protections;
using NannyOrleans.Domain.Targets;
using NannyOrleans.Grains.Fleet;
using NannyOrleans.Grains.Groups;
using NannyOrleans.Grains.Operations;
using NannyOrleans.Protocol.Ids;

namespace NannyOrleans.Grains.Campaigns;

/// <summary>Has the probes done that <see cref="GuestProbes"/> says are due. Their ids make asking twice harmless.</summary>
internal sealed class CampaignProbes(ClusterId cluster, IGrainFactory grains)
{
    /// <summary>Asks for the probes of a stored round, and gives the campaign with their results once all have ended.</summary>
    public async Task<CampaignState> Look(CampaignState campaign, DateTimeOffset now)
    {
        if (GuestProbes.Due(campaign) is not { } due)
        {
            return campaign;
        }

        var probes = await Task.WhenAll(campaign.Probing!.Guests.Select(guest => Of(campaign, due, guest, now)));
        return GuestProbes.Take(campaign, probes, now);
    }

    private async Task<GuestProbe> Of(CampaignState campaign, RebootProbes due, ProbedGuest guest, DateTimeOffset now)
    {
        var isBefore = campaign.Probing!.Stage is ProbingStage.Before;
        var id = isBefore ? due.IdBefore(guest.Vmid) : due.IdAfter(guest.Vmid);
        var known = new GuestProbe(guest, await grains.GetGrain<IOperationGrain>(id.Value).Get(), null);
        if ((known.Task is not null && !known.IsUnhealthy) || await Find(guest.Vmid) is not { } target)
        {
            return known;
        }

        if (known.IsUnhealthy)
        {
            var rules = await grains.ReadGroups();
            return known with { Groups = [.. (await grains.GroupsOf(rules, target)).Select(rules.Find).OfType<Group>()] };
        }

        var order = await grains.OrderFor(due, target);
        var prepared = isBefore ? due.Before(guest.Vmid, target, order, now) : due.After(guest.Vmid, target, order, now);
        if (prepared.IsRefused)
        {
            return known with { Refusal = prepared.Refusal };
        }

        if (isBefore && target is { Machine: not null, Node.IsReporting: false })
        {
            return known with { Refusal = new Refusal("agent-offline", "The agent inside the VM does not report.") };
        }

        var queued = await grains.Queue(AsPartOf(campaign, prepared.Value, isBefore ? now + GuestProbes.BeforeTimeout : null));
        return known with { Task = queued.Value, Refusal = queued.Refusal };
    }

    private static OutboxEntry AsPartOf(CampaignState campaign, OutboxEntry entry, DateTimeOffset? startBy) => entry with
    {
        Job = entry.Job with { StartBy = startBy },
        Operation = entry.Operation with { Campaign = campaign.Id, Origin = OperationOrigin.Campaign },
    };

    // Wherever it is now.
    private async Task<Target?> Find(Vmid vmid)
    {
        var found = await grains.FindIn([cluster], $"{vmid}");
        if (found.Where(target => target.Guest?.Vmid == vmid).MinBy(target => target.Guest!.DeletedAt is not null) is not { } guest)
        {
            return null;
        }

        // The agent inside a VM is known only to the whole fleet.
        return await grains.Find(guest.Id, ClusterScope.All) is [var whole] ? await grains.Inside(whole) : guest;
    }
}
