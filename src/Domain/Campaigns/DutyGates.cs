using NannyOrleans.Domain.Clusters;
using NannyOrleans.Domain.Operations;
using NannyOrleans.Protocol.Ids;
using NannyOrleans.Protocol.Inventories;
using NannyOrleans.Protocol.Jobs;

namespace NannyOrleans.Domain.Campaigns;

/// <summary>A cluster that gets the vote of a QDevice, and what is being done to its hosts by others than the one who asks.</summary>
/// <param name="Picture">The cluster.</param>
/// <param name="Restart">A restart of one of its hosts that has not ended; null for none.</param>
/// <param name="Campaign">Its campaign; null for none.</param>
public sealed record VotingCluster(ClusterPicture Picture, OperationRecord? Restart, CampaignState? Campaign);

/// <summary>The conditions that other machines and clusters set before a campaign takes a node down.</summary>
/// <param name="Node">The node that was looked at; null when none was.</param>
/// <param name="Gates">How they stand.</param>
public sealed record DutiesSeen(NodeName? Node, IReadOnlyList<GateResult> Gates)
{
    /// <summary>Those of a node. Not to have looked is no permission.</summary>
    public IReadOnlyList<GateResult> For(NodeName node) =>
        node == Node ? Gates : [DutyGates.Unknown($"It is not checked yet whether {node} has a Backup Server or a QDevice.")];
}

/// <summary>
/// The conditions of a restart that are about Backup Servers and QDevices, wherever these run. What is not known does not hold.
/// </summary>
public static class DutyGates
{
    /// <summary>The condition that a Backup Server which goes down runs no task.</summary>
    public const string BackupServer = "backup-server";

    /// <summary>The condition that a QDevice and a host of its cluster are not away at the same time.</summary>
    public const string QDevice = "qdevice";

    /// <summary>The condition that it is known where Backup Servers and QDevices are.</summary>
    public const string Fleet = "fleet";

    /// <summary>Whether a Backup Server may go down.</summary>
    /// <param name="name">Its name.</param>
    /// <param name="seen">What its agent last said; null when it has said nothing.</param>
    /// <param name="now">The server's clock.</param>
    public static GateResult IsIdle(string name, NodePicture? seen, DateTimeOffset now)
    {
        if (seen is null || !seen.IsFresh(now))
        {
            var cure = "Start its agent, or revoke that agent if it is gone for good.";
            return Wait(BackupServer, $"The Backup Server {name} has not reported lately, so its tasks are not known. {cure}");
        }

        return seen.RunningTasks switch
        {
            null => Wait(BackupServer, $"The Backup Server {name} could not say which tasks it runs."),
            [] => Pass(BackupServer, $"The Backup Server {name} runs no task."),
            [var first, ..] => Wait(BackupServer, $"The Backup Server {name} is busy: {first}."),
        };
    }

    /// <summary>
    /// What a host says of the Backup Servers in its containers, before its guests begin to leave; empty when none is in the way. In later
    /// steps it is not asked: there its agent looks just before each job, and a refusal brings the campaign back here.
    /// </summary>
    public static IReadOnlyList<GateResult> OfContainers(CampaignState campaign, NodePicture? seen)
    {
        var node = campaign.Nodes.FirstOrDefault(one => one.Node == seen?.Node);
        if (seen is null || node is { Step: not NodeStep.Ready })
        {
            return [];
        }

        if (node is { Anew: > 0 } && seen.AnswersTakeDown && (seen.TakeDownAt is null || seen.TakeDownAt <= node.Since))
        {
            return [Wait("report", $"Waiting for a fresh report from {seen.Node}.")];
        }

        var problems = (seen.Guests ?? []).Select(guest => guest.Route?.BackupServerProblem).OfType<string>();
        return [.. problems.Select(problem => Wait(BackupServer, $"On {seen.Node}, {problem}."))];
    }

    /// <summary>Whether the machine of a QDevice may go down.</summary>
    /// <param name="name">The machine's name.</param>
    /// <param name="cluster">The cluster that gets its vote.</param>
    /// <param name="together">A host of that very cluster that is away at the same time, because the QDevice runs on it; else null.</param>
    /// <param name="now">The server's clock.</param>
    public static GateResult IsVoteSpare(string name, VotingCluster cluster, NodeName? together, DateTimeOffset now)
    {
        var clusterName = cluster.Picture.Nodes.Select(node => node.Sees?.Name).OfType<string>().FirstOrDefault();
        var whose = clusterName is null ? "a cluster" : $"cluster {clusterName}";
        return WhyVoteIsNeeded(cluster, together, now) is { } reason
            ? Wait(QDevice, $"{name} is the QDevice of {whose}, which needs that vote now. {reason}")
            : Pass(QDevice, $"{name} is the QDevice of {whose}, which keeps its quorum without it.");
    }

    /// <summary>The same condition for somebody who may not see that cluster.</summary>
    public static GateResult WithoutCluster(GateResult gate, string name) => gate.Verdict is GateVerdict.Pass
        ? Pass(QDevice, $"{name} is the QDevice of a cluster, which keeps its quorum without it.")
        : Wait(QDevice, $"{name} is the QDevice of a cluster, which needs that vote now. "
            + "All its hosts must be up, and none may be in an update or a reboot.");

    /// <summary>Whether the host of a cluster with a QDevice may go down.</summary>
    /// <param name="away">The name of the QDevice's machine while that is being restarted; else null.</param>
    public static GateResult IsQDeviceUp(string? away) => away is null
        ? Pass(QDevice, "The machine of this cluster's QDevice is not being rebooted.")
        : Wait(QDevice, $"The machine of this cluster's QDevice, {away}, is being rebooted.");

    /// <summary>The same while it is, for somebody who may not see that machine.</summary>
    public static GateResult QDeviceIsAway() => Wait(QDevice, "The machine of this cluster's QDevice is being rebooted.");

    /// <summary>The condition while it can't be told where Backup Servers and QDevices are.</summary>
    public static GateResult Unknown(string reason) => Wait(Fleet, reason);

    /// <summary>True while a campaign is about to take its node down, or may get there before it looks again.</summary>
    public static bool AreWanted(CampaignState campaign)
    {
        if (campaign is not { Status: CampaignStatus.Running or CampaignStatus.Paused, Current: { } node } || !MayRestart(campaign))
        {
            return false;
        }

        if (campaign.Order!.ByHand && node.Step is NodeStep.Pending)
        {
            return true;
        }

        return node.Step is (>= NodeStep.Assess and <= NodeStep.Reboot) || (node.Step is NodeStep.Patch && !CampaignSteps.IsBusy(node));
    }

    /// <summary>
    /// The node that a campaign has begun to take down, until its guests are home; null for none. One that has halted begins nothing.
    /// </summary>
    public static NodeProgress? TakenDown(CampaignState campaign)
    {
        if (HandOver.NodeOf(campaign) is { } held)
        {
            return held; // the person may restart it whatever the campaign's status is
        }

        var isAtWork = campaign is { IsOver: false, Status: not CampaignStatus.Halted };
        return isAtWork && campaign.Current is { Step: >= NodeStep.CephFlagsOn and <= NodeStep.GuestsHome } node ? node : null;
    }

    /// <summary>
    /// True when a campaign keeps the machine of its cluster's QDevice from being restarted. Another campaign waits only while a node is
    /// taken down: two clusters that run each other's QDevice would else wait for each other to the end.
    /// </summary>
    public static bool IsInTheWay(CampaignState campaign, bool ofCampaign)
    {
        var installs = campaign is { Id: not null, Status: CampaignStatus.Running, Order.Mode: PatchMode.Apply };
        return TakenDown(campaign) is not null || (installs && !ofCampaign);
    }

    /// <summary>The guests that a campaign is still to move off its node. Once it is drained, what is there goes down with it.</summary>
    public static IReadOnlyList<GuestMove> Leaving(CampaignState campaign, ClusterPicture picture, DateTimeOffset now)
    {
        var node = campaign.Current!;
        if (node.Step >= NodeStep.LastLook || HandOver.NodeOf(campaign) is not null || picture.Find(node.Node)?.Guests is null)
        {
            return [];
        }

        var moves = node.Guests ?? GuestMoves.Of(campaign.OrderAt(node.Node), node.Node, picture, now);
        return [.. moves.Where(move => move.Way is GuestWay.Ha or GuestWay.Migrate)];
    }

    /// <summary>True when a duty goes on while its guest moves: a VM moves while it runs, a container is stopped for it.</summary>
    public static bool GoesOn(Duty duty, IReadOnlyList<GuestMove> leaving) =>
        leaving.Any(move => move.Vmid == duty.Guest && move.Type is GuestType.Qemu);

    private static bool MayRestart(CampaignState campaign) => campaign.Order?.TakesDown() is true;

    private static string? WhyVoteIsNeeded(VotingCluster cluster, NodeName? together, DateTimeOffset now)
    {
        if (cluster.Restart is { } restart)
        {
            return $"{restart.Node} is being rebooted (operation {restart.Id}).";
        }

        if (cluster.Campaign is { } campaign)
        {
            return $"Its rolling update {campaign.Id} has not ended.";
        }

        var count = QuorumCount.Of(cluster.Picture, now);
        if (count.IsRefused)
        {
            return count.Refusal.Message;
        }

        var members = cluster.Picture.Nodes.FirstOrDefault(node => count.Value.IsUp(node.Node))?.Sees?.Members ?? [];
        var names = cluster.Picture.Nodes.Select(node => node.Node).Union(members.Select(member => member.Node));
        if (names.Where(name => !count.Value.IsUp(name)).ToArray() is [_, ..] away)
        {
            return $"Not known to be up and part of the quorum: {away.Listed()}.";
        }

        var left = members.Where(member => member.Node != together).Sum(member => member.Votes ?? 0);
        if (left >= count.Value.Needed)
        {
            return null;
        }

        var tooFew = $"Only {left} votes would stay online; {count.Value.Needed} are needed.";
        return together is null ? tooFew : $"{tooFew} Run the QDevice on a machine outside of this cluster.";
    }

    private static GateResult Pass(string name, string reason) => new(name, GateVerdict.Pass, reason);

    private static GateResult Wait(string name, string reason) => new(name, GateVerdict.Wait, reason);
}
