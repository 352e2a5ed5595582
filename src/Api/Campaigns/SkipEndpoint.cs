using Microsoft.AspNetCore.Http.HttpResults;
using NannyOrleans.Api.Accounts;
using NannyOrleans.Api.Http;
using NannyOrleans.Contracts.Campaigns;
using NannyOrleans.Domain.Campaigns;
using NannyOrleans.Grains.Campaigns;
using NannyOrleans.Grains.Fleet;
using NannyOrleans.Protocol.Ids;

namespace NannyOrleans.Api.Campaigns;

/// <summary>Lets a halted campaign go on without a guest or a host.</summary>
internal static class SkipEndpoint
{
    /// <param name="cluster">The cluster: its id, or its name where only one has it.</param>
    /// <param name="id">The campaign's id.</param>
    /// <param name="body">The guest.</param>
    /// <param name="who">Who says so.</param>
    /// <param name="grains">The control plane.</param>
    internal static async Task<Results<Accepted<CampaignView>, ValidationProblem, ProblemHttpResult>> Skip(
        string cluster, string id, JsonBody<SkipRequest> body, Requester who, IGrainFactory grains)
    {
        if (body.Value.Guest?.Trim() is not { Length: > 0 and <= 200 } text)
        {
            return Problems.Invalid(new Dictionary<string, string[]> { ["guest"] = ["It must be the name, number or id of a guest."] });
        }

        var (found, campaign, problem) = await CampaignEndpoints.Find(cluster, id, who, grains);
        if (campaign is null)
        {
            return problem!;
        }

        var guest = await IdOf(text, found, campaign, grains);
        var skipped = await grains.GetGrain<IClusterPatchOrchestrator>(found.Value).Skip(campaign.Id!.Value, guest, who.Name);
        if (skipped.IsRefused)
        {
            return TypedResults.Problem(skipped.Refusal.ToProblem());
        }

        return TypedResults.Accepted($"/api/clusters/{found}/campaigns/{campaign.Id}", CampaignView.Of(found, skipped.Value));
    }

    /// <param name="cluster">The cluster: its id, or its name where only one has it.</param>
    /// <param name="id">The campaign's id.</param>
    /// <param name="body">The host.</param>
    /// <param name="who">Who says so.</param>
    /// <param name="grains">The control plane.</param>
    /// <param name="notice">Says when nothing was changed.</param>
    internal static async Task<Results<Accepted<CampaignView>, ValidationProblem, ProblemHttpResult>> SkipHost(
        string cluster, string id, JsonBody<SkipHostRequest> body, Requester who, IGrainFactory grains, AnswerNotice notice)
    {
        if (!NodeName.TryParse(body.Value.Node, null, out var node))
        {
            return Problems.Invalid(new Dictionary<string, string[]> { ["node"] = ["It must be the name of the node that is skipped."] });
        }

        var (found, campaign, problem) = await CampaignEndpoints.Find(cluster, id, who, grains);
        if (campaign is null)
        {
            return problem!;
        }

        var skipped = await grains.GetGrain<IClusterPatchOrchestrator>(found.Value).SkipHost(campaign.Id!.Value, node, who.Name);
        if (skipped.IsRefused)
        {
            return TypedResults.Problem(skipped.Refusal.ToProblem());
        }

        if (HostSkips.IsSkipped(campaign, node))
        {
            notice.NothingChanged($"{node} is skipped already.");
        }

        var view = CampaignView.Of(found, skipped.Value) with { Notice = notice.Text };
        return TypedResults.Accepted($"/api/clusters/{found}/campaigns/{campaign.Id}", view);
    }

    private static async Task<string> IdOf(string text, ClusterId cluster, CampaignState campaign, IGrainFactory grains)
    {
        if (GuestSkips.HaltedAt(campaign).Where(failed => failed.Name == text).ToArray() is [var named])
        {
            return named.Id;
        }

        if (await grains.FindIn([cluster], text) is [{ Guest: { } guest }])
        {
            return guest.Agent?.Value ?? guest.Id;
        }

        return text;
    }
}
