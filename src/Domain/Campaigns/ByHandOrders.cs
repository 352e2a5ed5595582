namespace NannyOrleans.Domain.Campaigns;

/// <summary>
/// The two forms of an order with <see cref="CampaignOrder.ByHand"/>. An older silo drops that member, and would then restart the emptied
/// node. So the order is sent and stored in a form that it can only halt at.
/// </summary>
public static class ByHandOrders
{
    /// <summary>
    /// The order for grains and storage. Its window has ended, so an older silo begins nothing and puts back what was changed. If a person
    /// resumes it there with a new window, it excludes all packages, and no restart fits into that window.
    /// </summary>
    public static CampaignOrder Stored(CampaignOrder order)
    {
        if (!order.ByHand)
        {
            return order;
        }

        return order with
        {
            Reboot = RebootPolicy.Never,
            Guests = GuestsFirst.None,
            Exclusions = ["**"],
            WindowEnd = DateTimeOffset.UnixEpoch,
            Limits = order.Limits with { RebootSeconds = int.MaxValue },
        };
    }

    /// <summary>The order for people and their programs, without what is only meant for an older silo.</summary>
    public static CampaignOrder Shown(CampaignOrder order)
    {
        if (!order.ByHand)
        {
            return order;
        }

        return order with
        {
            Exclusions = [],
            WindowEnd = null,
            Limits = order.Limits with { RebootSeconds = new StepLimits().RebootSeconds },
        };
    }
}
