using NannyOrleans.Contracts.Notifications;
using NannyOrleans.Ctl.Listings;

namespace NannyOrleans.Ctl.Notifications;

/// <summary>What the list of targets says about messages that have not arrived, or not whole.</summary>
internal static class DeliveryNotes
{
    public static Column<TargetView>[] Columns =>
    [
        new("shortened", row => row.Status.Shortened) { Rank = 3 },
        new("passed_over", row => row.Status.PassedOver) { Rank = 3 },
    ];

    public static IEnumerable<string> Of(TargetView target)
    {
        var status = target.Status;
        if (status.FailingSince is not null)
        {
            yield return $"{target.Name} takes no messages: {status.Answer}";
        }

        if (status.RefusedAt is not null)
        {
            yield return $"{target.Name} has refused messages: {status.Shortened} shortened, {status.PassedOver} passed over. "
                + $"Its last refusal: {status.RefusedWith}";
        }
    }
}
