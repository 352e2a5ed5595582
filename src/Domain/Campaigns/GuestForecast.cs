using NannyOrleans.Domain.Groups;
using NannyOrleans.Domain.Operations;
using NannyOrleans.Domain.Protections;
using NannyOrleans.Protocol.Jobs;
using NannyOrleans.Protocol.Protections;

namespace NannyOrleans.Domain.Campaigns;

/// <summary>What is known beforehand of the guests that a campaign updates. Its plan and its run decide alike.</summary>
/// <param name="order">What was asked for.</param>
/// <param name="members">The cluster's machines.</param>
/// <param name="scopes">The protections by scope.</param>
public sealed class GuestForecast(CampaignOrder order, IEnumerable<FleetMember> members, IReadOnlyDictionary<string, Protection> scopes)
{
    private readonly Dictionary<string, FleetMember> byId =
        members.DistinctBy(member => member.Target.Id).ToDictionary(member => member.Target.Id);

    /// <summary>Adds it to each guest of a plan, and notes those whose last update was refused.</summary>
    public CampaignPlan Into(CampaignPlan plan)
    {
        NodePlan[] nodes = [.. plan.Nodes.Select(node => node with { PatchedFirst = node.PatchedFirst?.Select(Of).ToArray() })];
        var updated = nodes.SelectMany(node => node.PatchedFirst ?? []).Select(guest => guest.Target).OfType<string>();
        string[] refused = [.. updated.Where(WasRefused)];
        return plan with { Nodes = nodes, Order = plan.Order with { RefusedGuests = refused is [] ? null : refused } };
    }

    /// <summary>Leaves a guest out whose update would be refused, and warns of one that is unprotected or failed last time.</summary>
    public GuestPatch Of(GuestPatch guest)
    {
        if (order.Mode is not PatchMode.Apply || guest.Target is null || !byId.TryGetValue(guest.Target, out var member))
        {
            return guest;
        }

        var gap = member.Gap(scopes, order.Protection);
        if (gap is { StopsUpdates: true })
        {
            return guest with { Target = null, Reason = $"It can't be protected: {gap.Cause}.", Unprotected = gap };
        }

        return guest with { Unprotected = gap, Warning = WarningOf(member) };
    }

    private bool WasRefused(string id) =>
        byId.TryGetValue(id, out var member) && ProtectionGaps.LastRefusal(member.Target, member.Around) is not null;

    private string? WarningOf(FleetMember member)
    {
        if (ProtectionGaps.LastRefusal(member.Target, member.Around) is { } refusal)
        {
            return $"Its last update was refused: {refusal.Message.TrimEnd('.')}. If that is still so, it is skipped.";
        }

        // These do not happen again: the packages are held, the guest runs now, or the cause is known to be gone.
        var failure = member.Rows[0].UpdateFailure;
        if (failure is null or { Code: JobCode.ContainerNotRunning or JobCode.NoProtection or "cancelled" }
            || JobCode.IsUndone(failure.Code))
        {
            return null;
        }

        var effect = order.OnFailure is FailurePolicy.Stop ? "the rolling update halts" : "its host is skipped";
        return $"Its last check or update failed: it {FailureAdvice.Of(failure.Code).Cause}. If that happens again, {effect}.";
    }
}
