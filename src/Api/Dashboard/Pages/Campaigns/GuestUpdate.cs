using NannyOrleans.Api.Dashboard.Shell;
using NannyOrleans.Contracts.Batches;
using NannyOrleans.Domain.Campaigns;

namespace NannyOrleans.Api.Dashboard.Pages.Campaigns;

/// <summary>The update of one guest in a rolling update.</summary>
/// <param name="Id">The guest, or the agent inside it.</param>
/// <param name="Planned">What the plan says of it; null when it came later.</param>
/// <param name="Task">Its task; null while there is none.</param>
/// <param name="Mood">How it stands.</param>
/// <param name="State">The same in words.</param>
public sealed record GuestUpdate(string Id, GuestPatch? Planned, string? Task, Mood Mood, string State)
{
    /// <summary>The guests of a batch without those that are skipped: failed and running ones first.</summary>
    internal static GuestUpdate[] Of(BatchView batch, CampaignPlan? plan)
    {
        var planned = (plan?.Nodes ?? []).SelectMany(node => node.PatchedFirst ?? []).ToLookup(guest => guest.Target);
        var tried = batch.Targets.Where(target => target.Refusal?.Code is not "left-out");
        return [.. tried.Select(Update).OrderBy(update => update.Mood is not Mood.Bad).ThenBy(update => update.Mood is not Mood.Busy)];

        GuestUpdate Update(BatchTargetView target)
        {
            var (mood, state) = target.Status switch
            {
                "succeeded" => (Mood.Good, "Done"),
                "running" => (Mood.Busy, "Running"),
                "waiting" or "pending" => (Mood.Waiting, target.WaitingFor is { } group ? $"Waiting for {group}" : "Waiting"),
                "cancelled" => (Mood.Neutral, "Cancelled"),
                "dropped" => (Mood.Unknown, "Its task is not kept any more"),
                _ => (Mood.Bad, target.Refusal?.Message ?? "Failed"),
            };
            return new(target.AgentId, planned[target.AgentId].FirstOrDefault(), target.OperationId, mood, state);
        }
    }
}
