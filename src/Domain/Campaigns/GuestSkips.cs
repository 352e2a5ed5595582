using NannyOrleans.Protocol.Ids;
using NannyOrleans.Protocol.Jobs;

namespace NannyOrleans.Domain.Campaigns;

/// <summary>A guest whose update has failed in a campaign.</summary>
/// <param name="Id">What was updated, as an id of the API: the guest, or the agent inside it.</param>
/// <param name="Name">Its name.</param>
/// <param name="Code">The code of its failure.</param>
/// <param name="Reason">Why, as a sentence with its name.</param>
/// <param name="Operation">Its update; null when that was refused before it began.</param>
public sealed record FailedGuest(string Id, string Name, string Code, string Reason, JobId? Operation);

/// <summary>Lets a campaign go on without a guest whose update fails.</summary>
public static class GuestSkips
{
    /// <summary>Lists the guests at which a campaign has halted, without those that only waited for them.</summary>
    public static IReadOnlyList<FailedGuest> HaltedAt(CampaignState campaign)
    {
        if (campaign is not { Status: CampaignStatus.Halted, Current: { Step: NodeStep.PatchGuests } node })
        {
            return [];
        }

        var failed = node.Work.SelectMany(work => work.End?.Guests ?? []);
        return [.. failed.Where(guest => guest.Code is not ("group-stopped" or JobCode.TooLate) && !IsSkipped(campaign.Order!, guest.Id))];
    }

    /// <summary>Leaves a guest out of the rest of a halted campaign. That goes on when no other guest has halted it. Idempotent.</summary>
    /// <param name="campaign">The campaign.</param>
    /// <param name="guest">The <see cref="FailedGuest.Id"/>.</param>
    /// <param name="by">Who says so.</param>
    /// <param name="now">The server's clock.</param>
    public static Outcome<CampaignState> Skip(CampaignState campaign, string guest, string by, DateTimeOffset now)
    {
        if (campaign.Order is { } known && IsSkipped(known, guest))
        {
            return campaign;
        }

        var haltedAt = HaltedAt(campaign);
        if (haltedAt.FirstOrDefault(failed => failed.Id == guest) is not { } skipped)
        {
            var names = haltedAt.Select(failed => failed.Name).ToArray();
            var where = names is [] ? "has not halted at a guest" : $"has halted at {names.Listed()}, not at that guest";
            return new Refusal("nothing-to-skip", $"The rolling update {where}.");
        }

        var order = campaign.Order! with { SkippedGuests = [.. campaign.Order.SkippedGuests ?? [], guest] };
        var without = (campaign with { Order = order }).Tell(campaign.Current!.Node, $"{by} skipped {skipped.Name}.", now);
        if (haltedAt.Count > 1)
        {
            return without;
        }

        return CampaignMachine.Resume(without, by, windowEnd: null, now);
    }

    /// <summary>Counts the guests' updates as done when only those were refused again of which the plan has said so.</summary>
    public static WorkEnd WithoutForeseen(CampaignOrder order, WorkEnd end)
    {
        if (end.Guests is not [_, ..] failed || !failed.All(IsForeseen))
        {
            return end;
        }

        return new(true, GuestPatches.LeftOut(failed.Select(guest => guest.Reason)));

        bool IsForeseen(FailedGuest guest) => guest.Code is JobCode.NoProtection && order.RefusedGuests?.Contains(guest.Id) is true;
    }

    /// <summary>True when a person has skipped this guest, or the agent inside it.</summary>
    internal static bool IsSkipped(CampaignOrder order, string? id) => id is not null && order.SkippedGuests?.Contains(id) is true;
}
