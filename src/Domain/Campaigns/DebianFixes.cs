using NannyOrleans.Domain.Operations;
using NannyOrleans.Protocol.Ids;
using NannyOrleans.Protocol.Jobs;

namespace NannyOrleans.Domain.Campaigns;

/// <summary>
/// The rules of a rolling update that installs only Debian's security fixes. One node leads, and it goes last: the others have then noted
/// every fix that it installs, and take those in the next night.
/// </summary>
public static class DebianFixes
{
    /// <summary>How long the leading node must have had a fix. It is less than a day, because a night's run may start late.</summary>
    public static readonly TimeSpan Lead = TimeSpan.FromHours(20);

    // It sorts before every real task.
    private static readonly JobId NoTask = JobId.Parse(new string('0', 26));

    /// <summary>The node that gets each fix first.</summary>
    public static NodeProgress LeaderOf(CampaignState campaign) => campaign.Nodes[^1];

    /// <summary>Limits a follower's job to the fixes that the leader has had for long enough.</summary>
    /// <param name="job">The job.</param>
    /// <param name="updates">The leader's installations, newest first.</param>
    /// <param name="now">The server's clock.</param>
    public static PatchHost FollowLeader(PatchHost job, IEnumerable<OperationRecord> updates, DateTimeOffset now)
    {
        var proven = updates.FirstOrDefault(
            update => update is { DebianSecurity: true, Status: OperationStatus.Succeeded } && now - update.ReportedAt >= Lead);
        var untried = (proven?.Findings?.Held ?? []).Where(package => package.Security).Select(package => package.Name.Split(':')[0]);
        return job with { FixesSeenBefore = proven?.Id ?? NoTask, Exclusions = [.. job.Exclusions.Union(untried)] };
    }

    /// <summary>Puts the leader last. It is the first node that the order names, or else the first by name.</summary>
    internal static NodeName[] PutLeaderLast(CampaignOrder order, NodeName[] nodes)
    {
        var leader = order.Nodes is null ? nodes.MinBy(node => node.Value, StringComparer.Ordinal) : nodes.FirstOrDefault();
        return [.. nodes.OrderBy(node => node == leader)];
    }

    /// <summary>
    /// Lets a schedule's run go on or end instead of halting it, if it has left nothing behind. A halt would wake the owner for a
    /// long backup, and block every later rolling update. A failed installation has its own alert.
    /// </summary>
    internal static CampaignState EndInsteadOfHalt(CampaignState campaign, DateTimeOffset now)
    {
        var isOfSchedule = campaign.Order is { DebianSecurity: true, Scheduled: not null };
        if (!isOfSchedule || campaign is not { Status: CampaignStatus.Halted, Harm: null, Current: { } node }
            || CampaignSteps.IsBusy(node) || node.PartlyUpdated)
        {
            return campaign;
        }

        var hasFailed = node.Work.Any(work => work.End is { Succeeded: false, NeverRan: false });
        var step = hasFailed ? NodeStep.Failed : node.PatchedAt is null ? NodeStep.Skipped : NodeStep.Done;

        // A node that was not even touched must not keep the others from their fixes.
        var rest = campaign.Nodes.Select(one => one.Step is NodeStep.Pending && step is not NodeStep.Skipped
            ? one with { Step = NodeStep.Skipped, Note = campaign.Reason }
            : one);
        var ended = campaign with { Status = CampaignStatus.Running, Reason = null, Nodes = [.. rest] };
        return ended.With(node with { Step = step, Since = now, Work = [], WaitsFor = null, Note = campaign.Reason })
            .WithLast(news => news with { Text = hasFailed ? $"{campaign.Reason}" : $"Left for the next night: {campaign.Reason}" });
    }
}
