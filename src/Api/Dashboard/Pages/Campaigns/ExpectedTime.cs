using NannyOrleans.Contracts.Campaigns;
using NannyOrleans.Domain.Campaigns;
using NannyOrleans.Domain.Nodes;

namespace NannyOrleans.Api.Dashboard.Pages.Campaigns;

/// <summary>How long a host of a plan will take.</summary>
/// <param name="Minutes">Minutes, 1 or more.</param>
/// <param name="IsMeasured">Whether the last rolling update did the same and took that long; otherwise it is a rule of thumb.</param>
internal sealed record ExpectedTime(int Minutes, bool IsMeasured)
{
    private const int Patch = 2;
    private const int Restart = GuestDowntime.RebootMinutes;

    /// <summary>The time for one host.</summary>
    public static ExpectedTime Of(NodePlan node, CampaignOrder order, CampaignView? last)
    {
        var restarts = node.Forecast?.Restart.Outlook is RebootOutlook.Expected;
        if (last is not null && !last.Order.ByHand && (last.Order.Mode, last.Order.Guests) == (order.Mode, order.Guests)
            && last.Nodes.FirstOrDefault(one => one.Node == node.Node) is { Step: NodeStep.Done } done && done.Rebooted == restarts)
        {
            var began = last.Nodes.TakeWhile(one => one != done).LastOrDefault()?.Since ?? last.StartedAt;
            return new(Math.Max(1, (int)Math.Ceiling((done.Since - began).TotalMinutes)), IsMeasured: true);
        }

        var rounds = (node.PatchedFirst ?? []).Where(guest => guest.Reason is null).Chunk(NodeMachine.GuestJobsAtOnce).Count();
        var down = restarts ? Restart + (node.Guests?.Count ?? 0) : 0;
        var soak = order.Canary == node.Node ? order.SoakSeconds : 0;
        return new((Patch * (rounds + 1)) + down + ((order.Limits.SettleSeconds + soak) / 60), IsMeasured: false);
    }

    /// <inheritdoc/>
    public override string ToString() => $"about {Minutes} min ({(IsMeasured ? "as last time" : "estimated")})";
}
