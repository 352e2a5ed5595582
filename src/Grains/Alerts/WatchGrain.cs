using Microsoft.Extensions.Logging;
using NannyOrleans.Domain.Access;
using NannyOrleans.Domain.Alerts;
using NannyOrleans.Domain.Campaigns;
using NannyOrleans.Domain.Compliance;
using NannyOrleans.Domain.Notifications;
using NannyOrleans.Grains.Campaigns;
using NannyOrleans.Grains.Changes;
using NannyOrleans.Grains.Clusters;
using NannyOrleans.Grains.Compliance;
using NannyOrleans.Grains.Fleet;
using NannyOrleans.Grains.Notifications;
using NannyOrleans.Grains.Schedules;
using NannyOrleans.Protocol.Ids;
using Orleans.Concurrency;

namespace NannyOrleans.Grains.Alerts;

/// <summary>Looks at the fleet for alerts and the day's rosters. There is one, key 0.</summary>
[GrainInterfaceType("watch")]
public interface IWatchGrain : IGrainWithIntegerKey
{
    /// <summary>Takes what an API process knows, and looks unless a look is under way or was a moment ago.</summary>
    [OneWay]
    [AlwaysInterleave]
    [Alias("Tick")]
    Task Tick(ServerFacts facts, TimeSpan period);
}

/// <summary>How far failed tasks were read.</summary>
public sealed record WatchState
{
    /// <summary>The last entry of the audit log that was read; null before the first look.</summary>
    public long? Cursor { get; init; }
}

// The alerts are stored before the rosters and the cursor that they follow from. After a crash in between they are found again, and their
// keys make them the same.
[GrainType("watch")]
internal sealed partial class WatchGrain(
    [PersistentState("watch")] IPersistentState<WatchState> stored, IAlertLog log, IComplianceHistory history, ICampaignHistory campaigns,
    Announcer changes, TimeProvider clock, ILogger<WatchGrain> logger) : Grain, IWatchGrain
{
    private const int LongestText = 400;

    private readonly Dictionary<string, (ServerFacts Facts, DateTimeOffset At)> servers = [];
    private IReadOnlyDictionary<string, DateTimeOffset> waiting = new Dictionary<string, DateTimeOffset>();
    private (DateTimeOffset From, DateTimeOffset Until) rest;
    private DateTimeOffset? partialSince;

    public async Task Tick(ServerFacts facts, TimeSpan period)
    {
        var (now, began) = (clock.GetUtcNow(), clock.GetTimestamp());
        servers[facts.Machine] = (facts, now);
        if (rest.From <= now && now < rest.Until) // a clock that is set back ends the rest
        {
            return;
        }

        rest = (DateTimeOffset.MinValue, DateTimeOffset.MaxValue);
        try
        {
            await Look(now);
        }
        catch (Exception failure)
        {
            LogNotLooked(failure);
        }

        // A large fleet is looked at less often.
        rest = (now, now + (period * Math.Clamp(4 * clock.GetElapsedTime(began).TotalSeconds, 0.5, 20)));
    }

    private async Task Look(DateTimeOffset now)
    {
        var (settings, last, known) = (await GrainFactory.Alerting().Get(), await log.Last(), await log.Unsettled());
        var (failures, cursor) = await log.Failures(stored.State.Cursor, now);
        var running = (await campaigns.Select(new(0, int.MaxValue) { Ended = false }))
            .Campaigns.ToLookup(one => one.Cluster, one => one.Campaign);
        var (failed, open) = (failures.Reverse().ToLookup(one => one.Cluster), await history.Open());
        var (present, lasting, days) = (await OfServer(settings, now), new HashSet<string>(), new List<(Roster, TrendDay)>());
        var alive = known.Where(one => one.EndedAt is null).ToLookup(one => one.Cluster);
        var good = await log.LastGood([.. known.Where(one => one.Kind is AlertKind.PatchFailed).Select(one => one.Machine!)]);
        var partial = await PartialClusters();
        var rosters = await GrainFactory.ReadRosters(Sight.All, now);
        partial.UnionWith(await PartialClusters());
        partialSince = partial.Count is 0 ? null : partialSince ?? now;
        if (now - partialSince < FleetAlerts.WaitForUnread)
        {
            return;
        }

        foreach (var (cluster, roster) in rosters)
        {
            var fleet = new FleetAlerts(cluster, roster, settings) { IsPartial = partial.Contains(cluster.Id) };
            present.AddRange(fleet.OfState(running[cluster.Id].Any(one => one.Status is CampaignStatus.Running)));
            present.AddRange(running[cluster.Id].Select(fleet.OfCampaign).OfType<Alert>());
            present.AddRange([.. failed[cluster.Id].Select(fleet.OfFailure), .. fleet.OfUpdates(open[cluster.Id], now)]);
            lasting.UnionWith(alive[cluster.Id].Where(one => fleet.Lasts(one, good)).Select(one => one.Id));
            var day = TrendDay.Of(fleet.Machines, open[cluster.Id], now);
            if (!fleet.IsPartial && !history.Has(roster, day))
            {
                present.AddRange((await history.Rosters(DateOnly.MaxValue, [cluster.Id.Value])).SelectMany(fleet.OfGuests));
                days.Add((roster, day));
            }
        }

        var look = new AlertLook([.. present.Select(one => one with { Text = Message.Line(one.Text, LongestText) })], one =>
            lasting.Contains(one.Id));
        var next = AlertMachine.Step(known, waiting, look, settings.Mutes.Values, now, () => Ulid.NewUlid(now).ToString());
        if (next.Changed is not [])
        {
            await log.Keep(next, last, now);
            changes.Say(new(ChangeKind.Alerts));
        }

        waiting = next.Waiting;
        await history.Keep(days, await GrainFactory.GetGrain<IFleetGrain>(0).Clusters(), now);
        await stored.Replace(cursor == stored.State.Cursor ? stored.State : new() { Cursor = cursor }, this);
    }

    // Asked before and after the rosters: in between a node may be read at last, or its cluster may move to another silo.
    private async Task<HashSet<ClusterId>> PartialClusters()
    {
        var clusters = await GrainFactory.GetGrain<IFleetGrain>(0).Clusters();
        var unread = await Task.WhenAll(clusters.Select(id => GrainFactory.GetGrain<IClusterGrain>(id.Value).HasUnreadNode()));
        return [.. clusters.Where((_, at) => unread[at])];
    }

    private async Task<List<Alert>> OfServer(AlertSettings settings, DateTimeOffset now)
    {
        ServerFacts[] heard = [.. servers.Values.Where(one => now - one.At < AlertMachine.Quiet).Select(one => one.Facts)];
        List<Alert?> found = [.. ServerAlerts.Of(heard, settings, now)];
        foreach (var schedule in (await GrainFactory.Book().Get()).Schedules)
        {
            found.AddRange((await GrainFactory.RunsOf(schedule).Runs(10)).Select(run => ServerAlerts.Of(schedule, run, now)));
        }

        foreach (var (name, target) in settings.Targets)
        {
            found.Add(ServerAlerts.Of(name, await GrainFactory.GetGrain<IDeliveryGrain>(target.Id).Status(), now));
        }

        return [.. found.OfType<Alert>()];
    }

    [LoggerMessage(2901, LogLevel.Warning, "The fleet could not be looked at for alerts, retrying", EventName = "AlertsNotLookedFor")]
    private partial void LogNotLooked(Exception failure);
}
