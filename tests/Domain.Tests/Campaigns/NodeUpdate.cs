using NannyOrleans.Domain.Campaigns;
using NannyOrleans.Protocol.Jobs;

namespace NannyOrleans.Domain.Tests.Campaigns;

/// <summary>A campaign over pve1 and pve2 of three nodes, which a test moves on by hand. Every node has always just reported.</summary>
internal sealed class NodeUpdate(NodeStep step, CampaignOrder? order = null)
{
    private int ids = 10;

    public CampaignState Campaign { get; set; } = new()
    {
        Id = Some.Id(1),
        Order = order ?? new(PatchMode.Apply, "admin"),
        StartedAt = Some.Noon.AddMinutes(-10),
        Votes = new(3, 2, 3),
        Probing = new(),
        Nodes =
        [
            new(Some.Pve1, step) { Since = Some.Noon, Deadline = Some.Noon.AddMinutes(30), Agent = Some.Agent },
            new(Some.Pve2, NodeStep.Pending),
        ],
    };

    public ClusterPicture Picture { get; set; } = new([.. Seen.Cluster(1, 1, 1).Nodes.Select(node => node with { RunsOwnReboot = true })]);

    public DateTimeOffset Now { get; set; } = Some.Noon;

    public NodeProgress Node => Campaign.Nodes[0];

    public IReadOnlyList<CampaignWork> Due => CampaignMachine.Due(Campaign, Picture, Now);

    /// <summary>The work that is due, as in <c>StopGuest 100</c>.</summary>
    public string Asked => string.Join(", ", Due.Select(work => $"{work.Kind} {work.Vmid}".TrimEnd()));

    public void Change(Func<NodePicture, NodePicture> change) => Picture = Picture.With("pve1", change);

    /// <summary>Takes all steps that can be taken, with a new report of each node before each. No guest has health checks.</summary>
    public void Look()
    {
        for (var round = 0; round < 10; round++)
        {
            Now = Now.AddSeconds(1);
            Picture = new([.. Picture.Nodes.Select(node => node with { At = Now, TakeDownAt = Now })]);
            Campaign = GuestProbes.Due(Campaign) is null ? Campaign : GuestProbes.Take(Campaign, [], Now);
            Campaign = CampaignMachine.Look(Campaign, Picture, Now, () => Some.Id(++ids));
        }
    }

    /// <summary>Ends all work that is due, and looks.</summary>
    public void End(WorkEnd? end = null)
    {
        Campaign = Due.Aggregate(Campaign, (campaign, work) => CampaignMachine.Ended(campaign, work.Job, end ?? new(true, null)));
        Look();
    }

    public Job CreateJob() => CampaignJobs.Of(Some.Cluster, Campaign, Assert.Single(Due), Picture, Now).Job;
}
