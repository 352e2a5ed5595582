using NannyOrleans.Protocol.Ids;
using NannyOrleans.Protocol.Inventories;
using NannyOrleans.Readers;
using static NannyOrleans.Domain.Campaigns.CampaignSteps;

namespace NannyOrleans.Domain.Campaigns;

/// <summary>What a campaign does with Ceph on a node: it sets <c>noout</c>, restarts daemons, and waits until they are back.</summary>
internal static class CephSteps
{
    private const int MostNamed = 12;

    /// <summary>True when Ceph's daemons restart and the node does not: that is all it needs, or all that was asked for.</summary>
    public static bool RestartsDaemons(CampaignState campaign, NodePicture seen, ClusterPicture picture)
    {
        var isInPlaceOfNode = campaign.Order!.Reboot is RebootPolicy.Never
            ? campaign.Order.RestartCeph
            : campaign.Order.Reboot is RebootPolicy.IfNeeded
                && (seen.NeedsOnlyCeph || NewerVersions.ForbidsReboot(campaign.Order, seen.Node));
        return isInPlaceOfNode && seen is { Sees.Ceph: not null, OldCephDaemons: [_, ..] } && KnowsDaemons(campaign, picture);
    }

    /// <summary>True when all agents beside Ceph are new enough: any may have to remove the flag, and all judge it.</summary>
    public static bool AgentsKnowDaemons(ClusterPicture picture) =>
        picture.Nodes.All(node => node.Sees?.Ceph is null || node.KnowsCephDaemons);

    /// <summary>Notes which daemons are up before any stops. Only those are waited for: a dead disk may have been out for weeks.</summary>
    public static NodeProgress WithDaemons(CampaignState campaign, NodeProgress node, ClusterPicture picture)
    {
        if (picture.Find(node.Node)?.Ceph is not { } ceph || !KnowsDaemons(campaign, picture))
        {
            return node;
        }

        var up = ceph.Daemons.Where(daemon => daemon.IsUp).Select(daemon => daemon.Name);
        return node with { CephDaemons = [.. (node.CephDaemons ?? []).Union(up)] };
    }

    /// <summary>Asks for <c>noout</c>; null when there is none to set.</summary>
    public static CampaignState? SetNoOut(
        CampaignState campaign, NodeProgress node, ClusterPicture picture, DateTimeOffset now, Func<JobId> next)
    {
        var seen = picture.Find(node.Node);
        if (!campaign.Order!.CephFlags || seen?.Sees?.Ceph is null)
        {
            return null;
        }

        // An older agent or silo knows only the flag of the whole cluster. A try that has begun with that one goes on with it.
        var isSet = campaign.CephFlags.Count > 0;
        if (node.CephDaemons is null || (isSet && campaign.CephOsds is null))
        {
            var setting = new CampaignWork(next(), NodeWork.CephFlagsOn, node.Node) { IsFirstTry = !isSet };
            return Ask(
                campaign with { CephFlags = ["noout"] }, node, NodeStep.CephFlagsOn, [setting],
                "Setting Ceph's noout flag: no data moves while a node is away.", now);
        }

        // An OSD that has the flag already, and not from an earlier try, has the owner's.
        var unflagged = (seen.Ceph?.Daemons ?? [])
            .Where(daemon => CephDaemon.IsOsd(daemon.Name) && daemon is { IsUp: true, HasNoOut: false })
            .Select(daemon => daemon.Name).ToArray();
        if (unflagged is [])
        {
            return null;
        }

        string[] osds = [.. (campaign.CephOsds ?? []).Union(unflagged)];
        return Ask(
            campaign with { CephFlags = ["noout"], CephOsds = osds }, node, NodeStep.CephFlagsOn,
            [new(next(), NodeWork.CephFlagsOn, node.Node) { IsFirstTry = !isSet }],
            $"Setting Ceph's noout flag on {Wording.FirstOf(osds, MostNamed)}: no data moves while they are away.", now);
    }

    /// <summary>True when this work was to set Ceph's flag and certainly did not. A flag that is set is then the owner's.</summary>
    public static bool HasSetNoFlag(CampaignWork work) =>
        work is { Kind: NodeWork.CephFlagsOn, IsFirstTry: true, End: { ChangedNothing: true } or { NeverRan: true } };

    /// <summary>The campaign once no flag is its own any more.</summary>
    public static CampaignState WithoutFlag(this CampaignState campaign) => campaign with { CephFlags = [], CephOsds = null };

    /// <summary>Tells a person how to remove the campaign's flag.</summary>
    public static string FlagRemoval(CampaignState campaign) => campaign.CephOsds is { } osds
        ? $"To remove Ceph's flag: ceph osd unset-group noout {string.Join(' ', osds)}."
        : "To remove Ceph's flag: ceph osd unset noout.";

    /// <summary>Goes on once the conditions for the next daemon's restart hold. <c>noout</c> comes first where it is missing.</summary>
    public static CampaignState BeginRestart(
        CampaignState campaign, NodeProgress node, ClusterPicture picture, DateTimeOffset now, Func<JobId> next)
    {
        node = WithDaemons(campaign, node with { Guests = [] }, picture);
        return SetNoOut(campaign, node, picture, now, next) ?? Restart(campaign, node, picture, now, next);
    }

    /// <summary>Asks for the restart of the next daemon.</summary>
    public static CampaignState Restart(
        CampaignState campaign, NodeProgress node, ClusterPicture picture, DateTimeOffset now, Func<JobId> next)
    {
        if (NextDaemon(node, picture.Find(node.Node)) is not { } daemon)
        {
            return campaign.Go(node, NodeStep.Back, $"No daemon of Ceph is left to restart on {node.Node}.", now);
        }

        var work = new CampaignWork(next(), NodeWork.RestartCeph, node.Node) { Daemon = daemon };
        return Ask(campaign, node, NodeStep.CephRestart, [work], $"Restarting Ceph's {daemon}. No guest migrates.", now);
    }

    /// <summary>Goes on once a daemon's restart has ended well.</summary>
    public static CampaignState Restarted(CampaignState campaign, NodeProgress node, DateTimeOffset now)
    {
        var daemon = node.Work[0].Daemon!;
        node = node with { RestartedDaemons = [.. node.RestartedDaemons!, daemon], Anew = 0 };
        return campaign.Go(node, NodeStep.Back, $"Ceph's {daemon} has restarted.", now);
    }

    /// <summary>The daemon whose turn it is; null when none is left. None is restarted twice.</summary>
    public static string? NextDaemon(NodeProgress node, NodePicture? seen)
    {
        if (node.RestartedDaemons is not { } restarted)
        {
            return null;
        }

        var left = (seen?.OldCephDaemons ?? []).Except(restarted).ToLookup(name => name.Split('.')[0]);
        return CephDaemon.Kinds.SelectMany(kind => left[kind]).FirstOrDefault();
    }

    /// <summary>Says which of a node's daemons are not back; null when all are. A host is up some time before its OSDs.</summary>
    public static string? Away(CampaignState campaign, NodeProgress node, NodePicture? seen, DateTimeOffset now)
    {
        if (node.CephDaemons is not { } awaited)
        {
            return node.Rebooted && seen?.Sees?.Ceph is { } ceph ? AwayByHealth(campaign.Order!, ceph) : null;
        }

        if (seen is null || !seen.HasAnswered(now) || seen.TakeDownAt <= node.Since)
        {
            return $"{node.Node} hasn't reported yet whether its Ceph daemons are up.";
        }

        if (seen.Ceph is null)
        {
            return $"It is not known whether the daemons of Ceph on {node.Node} are up: {seen.CephProblem ?? "Ceph was not asked"}.";
        }

        // A monitor or OSD that is not listed was destroyed by a person. The other kinds are listed only while they run.
        var listed = seen.Ceph.Daemons.DistinctBy(daemon => daemon.Name).ToDictionary(daemon => daemon.Name, daemon => daemon.IsUp);
        string[] away = [.. awaited.Where(name => !listed.GetValueOrDefault(name, name.Split('.')[0] is "mon" or "osd"))];
        return away is [] ? null : $"These daemons of Ceph are not up again on {node.Node}: {Wording.FirstOf(away, MostNamed)}.";
    }

    // An older agent does not name the host's daemons. Before its restart none was down anywhere.
    private static string? AwayByHealth(CampaignOrder order, CephSeen ceph)
    {
        if (ceph.Health is null)
        {
            return $"Ceph does not answer: {ceph.Problem}";
        }

        var down = CephHealth.Warnings(ceph)
            .Where(warning => warning.Name is "MON_DOWN" or "OSD_DOWN")
            .FirstOrDefault(warning => !order.Allows(warning.Name));
        return down is null ? null : $"Not all daemons of Ceph are up again ({down.Text}).";
    }

    // Only a campaign that was started when all silos were upgraded probes guests.
    private static bool KnowsDaemons(CampaignState campaign, ClusterPicture picture) =>
        campaign.Probing is not null && AgentsKnowDaemons(picture);
}
