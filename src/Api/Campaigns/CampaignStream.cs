using System.Text.Json;
using NannyOrleans.Api.Http;
using NannyOrleans.Contracts.Campaigns;
using NannyOrleans.Grains.Campaigns;
using NannyOrleans.Protocol.Ids;

namespace NannyOrleans.Api.Campaigns;

/// <summary>What happens in a campaign, as server-sent events from the first or the last one seen until it ends.</summary>
internal static class CampaignStream
{
    private static readonly JsonSerializerOptions Json = new(JsonSerializerDefaults.Web) { PropertyNamingPolicy = JsonNamingPolicy.SnakeCaseLower };

    /// <summary>Events read from history at once.</summary>
    public const int Page = 500;

    public static async Task Follow(ClusterId cluster, JobId id, int after, IGrainFactory grains, HttpContext http)
    {
        var (orchestrator, campaigns) = (grains.GetGrain<IClusterPatchOrchestrator>(cluster.Value), grains.GetGrain<ICampaignsGrain>(0));
        using var events = new EventStream(http);
        long version = 0;
        var eventsOfLastStatus = 0;
        try
        {
            while (!events.Ending.IsCancellationRequested)
            {
                var seen = version;
                var page = await orchestrator.Watch(version, CampaignPage.MaxWait).WaitAsync(events.Ending);
                version = page.Version;
                var told = 0;
                while (await campaigns.Events(id, after, Page) is { Count: > 0 } some)
                {
                    foreach (var happened in some)
                    {
                        after = happened.Number;
                        await events.Send($"{after}", "event", JsonSerializer.Serialize(happened, Json));
                    }

                    told += some.Count;
                }

                var over = page.Campaign.Id != id || (page.Campaign.IsOver && page.Campaign.Events <= after);
                var campaign = page.Campaign.Id == id ? page.Campaign : await campaigns.Find(cluster, id);

                // History is read after the page. So the round before may have sent this page's events, with an older status.
                var isStatusOld = page.Campaign.Events > eventsOfLastStatus;

                // A client stops reading at a halt or an end, so a status waits for its events. Writing them to the history starts the next
                // round. If a whole wait passes without that, the status is sent alone.
                var isStatusEarly = version != seen && page.Campaign.Id == id && page.Campaign.News.Any(news => news.Number > after);
                if ((told > 0 || isStatusOld || over || seen is 0) && !isStatusEarly && campaign is not null)
                {
                    eventsOfLastStatus = campaign.Events;
                    var state = JsonSerializer.Serialize(CampaignView.Of(cluster, campaign), Json);
                    await (over ? events.End($"{after}", state) : events.Send($"{after}", "status", state));
                }
                else if (version == seen)
                {
                    await events.Say("still there");
                }

                if (over)
                {
                    return;
                }
            }
        }
        catch (Exception failure) when (Problems.IsUnavailable(failure) && !events.Ending.IsCancellationRequested)
        {
            // Once its first byte is out there is no other answer; the client comes back to where it was by itself.
            await events.Send($"{after}", "error", """{"code":"unavailable"}""");
        }
        catch (OperationCanceledException) when (events.Ending.IsCancellationRequested)
        {
            // The client has gone, or the server is stopping and the client will reconnect.
        }
    }
}
