using NannyOrleans.Protocol.Ids;

namespace NannyOrleans.Domain.Campaigns;

/// <summary>Decides when the guests of a node get their commands, where the server sends one for each guest.</summary>
internal static class GuestWaves
{
    private static readonly TimeSpan PauseAfterLock = TimeSpan.FromSeconds(15);

    /// <summary>Picks the work that leaves first: migrations and guests without a <c>startup</c> order, then the highest order.</summary>
    public static CampaignWork[] PickFirstToLeave(NodeProgress node, CampaignWork[] work) =>
        [.. work.GroupBy(one => RankOf(node, one)).MaxBy(wave => wave.Key) ?? Enumerable.Empty<CampaignWork>()];

    /// <summary>Picks the work that returns first, in the opposite order.</summary>
    public static CampaignWork[] PickFirstToReturn(NodeProgress node, CampaignWork[] work) =>
        [.. work.GroupBy(one => RankOf(node, one)).MinBy(wave => wave.Key) ?? Enumerable.Empty<CampaignWork>()];

    /// <summary>
    /// Repeats the migrations that a lock has refused, because such a refusal has changed nothing. Null when there is none, or when the
    /// step has no time left for another try.
    /// </summary>
    public static CampaignState? RetryLocked(CampaignState campaign, NodeProgress node, DateTimeOffset now, Func<JobId> next)
    {
        var locked = node.Work.FirstOrDefault(work => work is { Kind: NodeWork.MoveGuest, End.WasLocked: true });
        if (locked is null || now + (2 * PauseAfterLock) >= node.Deadline)
        {
            return null;
        }

        var again = locked with { Job = next(), End = null, NotBefore = now + PauseAfterLock };
        var repeated = campaign.With(node with { Work = [.. node.Work.Select(work => work.Job == locked.Job ? again : work)] });
        const string Why = "probably by a replication, so its migration is retried";
        return locked.NotBefore is null ? repeated.Tell(node.Node, $"Guest {locked.Vmid} is locked, {Why}.", now) : repeated;
    }

    private static int RankOf(NodeProgress node, CampaignWork work) =>
        work.Kind is NodeWork.MoveGuest ? int.MaxValue : node.Guests!.First(move => move.Vmid == work.Vmid).StartupOrder ?? int.MaxValue;
}
