using Microsoft.Extensions.Logging;
using NannyOrleans.Domain.Alerts;
using NannyOrleans.Domain.Notifications;
using NannyOrleans.Domain.Operations;
using NannyOrleans.Domain.Schedules;
using NannyOrleans.Grains.Advisories;
using NannyOrleans.Grains.Batches;
using NannyOrleans.Grains.Campaigns;
using NannyOrleans.Grains.Changes;
using NannyOrleans.Grains.Clusters;
using NannyOrleans.Grains.Exceptions;
using NannyOrleans.Grains.FeatureLevels;
using NannyOrleans.Grains.Fleet;
using NannyOrleans.Grains.Groups;
using NannyOrleans.Grains.History;
using NannyOrleans.Grains.Recurring;
using NannyOrleans.Grains.Schedules;
using NannyOrleans.Protocol.Ids;
using Orleans.Concurrency;

namespace NannyOrleans.Grains.Alerts;

/// <summary>Has each cluster search for its alerts, adds the server's own, and decides what is news. There is one, key 0.</summary>
[GrainInterfaceType("watch")]
public interface IWatchGrain : IGrainWithIntegerKey
{
    /// <summary>Takes what an API process knows, and searches unless a search is under way or was a moment ago.</summary>
    [OneWay]
    [AlwaysInterleave]
    [Alias("Tick")]
    Task Tick(ServerFacts facts, TimeSpan period);

    /// <summary>Says how the last search went.</summary>
    [AlwaysInterleave]
    [Alias("Status")]
    Task<AlertSearchStatus> Status();
}

// The alerts are stored before the rosters and the marks of the failures that they follow from. After a crash in between they are found
// again, and their keys make them the same.
[GrainType("watch")]
internal sealed partial class WatchGrain(
    IAlertLog log, IComplianceHistory history, IFindingHistory holes, ICampaignHistory campaigns, Passes passes, Announcer changes,
    TimeProvider clock, ILogger<WatchGrain> logger) : Grain, IWatchGrain, ISearchRequests
{
    private const int LongestText = 400;
    private const int ClustersAtOnce = 50;
    private static readonly TimeSpan LongestSearch = TimeSpan.FromMinutes(10);

    private readonly Dictionary<string, (ServerFacts Facts, DateTimeOffset At)> servers = [];
    private readonly SearchRound round = new();
    private AlertTimers timers = AlertTimers.None;
    private IReadOnlyList<ClusterId>? lastFleet;
    private ClusterId[] hadCampaign = [];
    private AlertSearchStatus status = new(null, null);
    private long? searchingSince;
    private DateTimeOffset restsFrom;
    private DateTimeOffset restsUntil;

    public async Task Tick(ServerFacts facts, TimeSpan period)
    {
        var now = clock.GetUtcNow();
        servers[facts.Machine] = (facts, now);
        if (searchingSince is not null || (restsFrom <= now && now < restsUntil)) // a clock that is set back ends the rest
        {
            return;
        }

        var began = clock.GetTimestamp();
        var problemBefore = status.Problem;
        var wasWhole = status.SucceededAt is not null;
        searchingSince = began;
        try
        {
            await Evaluate(now);
        }
        catch (Exception failure)
        {
            LogNotSearched("the fleet", failure);
            status = status with { Problem = "The last search for alerts has failed. The server's log says why." };
        }

        searchingSince = null;
        if (status.Problem != problemBefore || (!wasWhole && status.SucceededAt is not null))
        {
            changes.Say(new(ChangeKind.Alerts));
        }

        restsFrom = now;
        restsUntil = now + SearchRound.TimeToNext(lastFleet?.Count ?? 0, period, clock.GetElapsedTime(began));
    }

    public Task SearchSoon(ClusterId cluster)
    {
        round.Ask(cluster);
        return Task.CompletedTask;
    }

    public Task SearchAfterOthers(ClusterId cluster)
    {
        round.AskAfterOthers(cluster);
        return Task.CompletedTask;
    }

    public Task<AlertSearchStatus> Status()
    {
        if (searchingSince is { } began && clock.GetElapsedTime(began) > LongestSearch)
        {
            return Task.FromResult(status with { Problem = "The search for alerts is taking too long." });
        }

        return Task.FromResult(status);
    }

    private static Alert Shorten(Alert alert) => alert with
    {
        Text = Message.Line(alert.Text, LongestText),
        Cause = alert.Cause is null ? null : Message.Line(alert.Cause, LongestText),
        ClusterName = alert.ClusterName is null ? null : Message.Line(alert.ClusterName, LongestText),
    };

    private async Task Evaluate(DateTimeOffset now)
    {
        var settings = await GrainFactory.Alerting().Get();
        var lastNotice = await log.Last();
        var known = await log.Unsettled();
        var failures = await log.NewFailures();
        var fleet = await GrainFactory.GetGrain<IFleetGrain>(0).Clusters();

        var search = new Search(known.Where(alert => alert.EndedAt is null).ToLookup(alert => alert.Cluster));
        await SearchServer(search, settings, now);
        await SearchClusters(search, fleet, settings, failures, now);

        Alert[] present = [.. search.Present.Select(Shorten)];
        var findings = new AlertFindings(present, search.CannotResolve);
        var next = AlertMachine.Step(known, timers.Since, findings, settings.Mutes.Values, now, () => Ulid.NewUlid(now).ToString());
        if (next.Changed is not [])
        {
            await log.Keep(next, lastNotice, now);
            changes.Say(new(ChangeKind.Alerts));

            // Only to be quick: each target also has its own ticks.
            foreach (var target in settings.Targets.Values)
            {
                GrainFactory.GetGrain<IDeliveryGrain>(target.Id).Tick().Ignore();
            }
        }

        timers = timers.After(findings, search.Skipped, clock.GetUtcNow());
        string[] taken = [.. failures.Where(failed => !search.Skipped.Contains(failed.Cluster)).Select(failed => failed.Id.Value)];
        if (taken is not [])
        {
            await log.MarkTaken(taken);
        }

        await KeepRosters(search, fleet, now);
        EndInRound(search, fleet, next, known, now);
        var wholeSince = search.Failed is [] ? round.WholeSince(fleet, now) : null;
        string? problem = null;
        if (search.Failed is not [])
        {
            problem = $"The alerts of {search.Failed.Count} clusters, schedules or targets are not known.";
        }

        status = new(wholeSince ?? status.SucceededAt, problem);
    }

    private async Task SearchServer(Search search, AlertSettings settings, DateTimeOffset now)
    {
        ServerFacts[] heard = [.. servers.Values.Where(server => now - server.At < AlertMachine.Quiet).Select(server => server.Facts)];
        search.Present.AddRange(ServerAlerts.Of(heard, settings, now));
        search.Present.AddRange(ServerAlerts.OfPasses(heard.SelectMany(server => server.FailingPasses).Concat(passes.Failing())));

        if (await GrainFactory.AreAllSilosUpgraded())
        {
            search.Present.AddRange(ServerAlerts.Of(await GrainFactory.Servers().Get()));
        }

        await SearchSchedules(search, now);
        await Alone(search, "the planned installations", cluster: null, () => SearchBatches(search, now));
        await Alone(search, "the advisories", cluster: null, async () =>
            search.Present.AddRange(AdvisoryAlerts.Of(await GrainFactory.GetGrain<IAdvisoriesGrain>(0).Book(), now)));
        foreach (var (name, target) in settings.Targets)
        {
            await Alone(search, $"target {name}", cluster: null, async () =>
            {
                var delivery = await GrainFactory.GetGrain<IDeliveryGrain>(target.Id).Status();
                if (ServerAlerts.Of(name, delivery, now) is { } failing)
                {
                    search.Present.Add(failing);
                }
            });
        }

        // The other alerts of schedules are events, which end by their age.
        if (search.Failed is not [])
        {
            search.LeaveOpen(
                "approval", "target-failing", AlertKind.ScheduleStopped, AlertKind.LongPause, AdvisoryAlerts.Kind, DownloadAlerts.Kind);
        }
    }

    private async Task SearchSchedules(Search search, DateTimeOffset now)
    {
        var restored = ServerAlerts.Of(await GrainFactory.LastRestore().Get());
        var book = await GrainFactory.Book().Get();
        search.Present.AddRange(book.Freezes.Select(freeze => ServerAlerts.Of(freeze, now)).OfType<Alert>());
        var standstills = new List<Standstill>();
        foreach (var schedule in book.Schedules)
        {
            await Alone(search, $"schedule {schedule.Name}", cluster: null, async () =>
            {
                var runs = await GrainFactory.RunsOf(schedule).Runs(10);
                search.Present.AddRange(runs.Select(run => ServerAlerts.Of(schedule, run, now)).OfType<Alert>());
                if (schedule.DownloadsHoursBefore() > 0
                    && DownloadAlerts.Of(schedule, await GrainFactory.RunsOf(schedule).Downloaded(), now) is { } failed)
                {
                    search.Present.Add(failed);
                }

                if (await GrainFactory.RunsOf(schedule).StandstillToReport() is not { } standstill)
                {
                    return;
                }

                standstills.Add(standstill);
                if (ServerAlerts.Of(schedule, standstill) is { } stopped)
                {
                    search.Present.Add(stopped);
                }
            });
        }

        // The alert of a restore says that all schedules are paused.
        if ((restored ?? ServerAlerts.OfPause(book, standstills, now)) is { } paused)
        {
            search.Present.Add(paused);
        }
    }

    private async Task SearchBatches(Search search, DateTimeOffset now)
    {
        var unfinished = await GrainFactory.GetGrain<IUnfinishedBatchesGrain>(0).All();
        foreach (var batches in unfinished.Chunk(ClustersAtOnce))
        {
            var alerts = await Task.WhenAll(batches.Select(AlertOf));
            search.Present.AddRange(alerts.OfType<Alert>());
        }

        async Task<Alert?> AlertOf(JobId batch) =>
            DownloadAlerts.Of(batch, await GrainFactory.GetGrain<IBatchGrain>(batch.Value).DownloadBefore(), now);
    }

    private async Task SearchClusters(
        Search search, IReadOnlyList<ClusterId> fleet, AlertSettings settings, IReadOnlyList<OperationRecord> failures, DateTimeOffset now)
    {
        var limits = new AlertSettings { Limits = settings.Limits };
        var groups = await GrainFactory.GetGrain<IGroupsGrain>(0).All();
        var holds = (await GrainFactory.GetGrain<IPackageExceptionsGrain>(0).All()).ToLookup(hold => hold.Target.Cluster);
        var failed = failures.Select(failure => FailedTask.Of(failure, now)).OfType<FailedTask>().OrderByDescending(task => task.At)
            .ToLookup(task => task.Cluster);
        var unended = await campaigns.Select(new(0, int.MaxValue) { Ended = false });
        var running = unended.Campaigns.ToLookup(entry => entry.Cluster, entry => entry.Campaign);
        ClusterId[] withCampaign = [.. running.Select(ofCluster => ofCluster.Key)];

        // The end of a campaign ends alerts, too.
        foreach (var busy in failures.Select(failure => failure.Cluster).Concat(withCampaign).Concat(hadCampaign))
        {
            round.Ask(busy);
        }

        hadCampaign = withCampaign;
        var due = round.Begin(fleet, now);
        foreach (var resting in fleet.Except(due))
        {
            search.Take(resting, found: null);
        }

        var updates = await history.Open(due.Length == fleet.Count ? null : due);
        foreach (var clusters in due.Chunk(ClustersAtOnce))
        {
            await Task.WhenAll(clusters.Select(SearchCluster));
        }

        async Task SearchCluster(ClusterId id)
        {
            ClusterFindings? found = null;
            var asked = new ClusterSearch(
                now, limits, groups, [.. holds[id]], [.. updates[id]], [.. failed[id]], [.. running[id]], [.. search.Open[id]]);
            await Alone(search, $"cluster {id}", id, async () => found = await WatchOf(id).Search(asked));
            search.Take(id, found);
            if (found is { IsRecording: true })
            {
                round.AskAfterOthers(id);
            }
        }
    }

    private void EndInRound(
        Search search, IReadOnlyList<ClusterId> fleet, AlertChanges next, IReadOnlyList<Alert> known, DateTimeOffset now)
    {
        round.End(fleet, fleet.Except(search.Skipped).Except(search.FailedClusters).ToHashSet(), now);
        foreach (var alert in search.Present)
        {
            round.AskForStartOf(alert, next.Waiting.GetValueOrDefault(alert.Key, now), now);
        }

        foreach (var alert in next.Changed.UnionBy(known, alert => alert.Id))
        {
            round.AskForEndOf(alert);
        }
    }

    private async Task KeepRosters(Search search, IReadOnlyList<ClusterId> fleet, DateTimeOffset now)
    {
        foreach (var clusters in search.WithNewRoster.Chunk(ClustersAtOnce))
        {
            await Task.WhenAll(clusters.Select(id => Alone(search, $"cluster {id}", id, WatchOf(id).KeepRoster)));
        }

        if (lastFleet is null || lastFleet.Except(fleet).Any())
        {
            await history.CloseGone(fleet, now);
            await holes.FinishGone(fleet, now);
        }

        lastFleet = fleet;
    }

    // One part's failure is that part's alone.
    private async Task Alone(Search search, string what, ClusterId? cluster, Func<Task> work)
    {
        try
        {
            await work();
        }
        catch (Exception failure)
        {
            LogNotSearched(what, failure);
            search.Failed.Add(what);
            if (cluster is { } id)
            {
                search.FailedClusters.Add(id);
            }

            search.Present.Add(ServerAlerts.OfFailedSearch(what, cluster));
        }
    }

    private IClusterWatchGrain WatchOf(ClusterId id) => GrainFactory.GetGrain<IClusterWatchGrain>(id.Value);

    [LoggerMessage(2901, LogLevel.Warning, "The alerts of {What} could not be searched for, retrying", EventName = "AlertsNotLookedFor")]
    private partial void LogNotSearched(string what, Exception failure);

    /// <summary>What one search has gathered so far.</summary>
    private sealed class Search(ILookup<ClusterId?, Alert> open)
    {
        public ILookup<ClusterId?, Alert> Open => open;

        public List<Alert> Present { get; } = [];

        public HashSet<string> Unresolved { get; } = [];

        public List<string> Failed { get; } = [];

        public List<ClusterId> FailedClusters { get; } = [];

        /// <summary>The clusters that could not be searched, or not yet, or were not due.</summary>
        public HashSet<ClusterId> Skipped { get; } = [];

        public List<ClusterId> WithNewRoster { get; } = [];

        /// <summary>True for an alert that must not end, or whose end must not be announced yet.</summary>
        public bool CannotResolve(Alert alert) =>
            Unresolved.Contains(alert.Id) || (alert.Cluster is { } cluster && Skipped.Contains(cluster));

        /// <summary>Keeps the open alerts of some kinds from ending.</summary>
        public void LeaveOpen(params string[] kinds) =>
            Unresolved.UnionWith(open.SelectMany(alerts => alerts).Where(alert => kinds.Contains(alert.Kind)).Select(alert => alert.Id));

        public void Take(ClusterId cluster, ClusterFindings? found)
        {
            if (found is null)
            {
                Skipped.Add(cluster);
                return;
            }

            Present.AddRange(found.Present);
            Unresolved.UnionWith(found.Unresolved);
            if (found.HasNewRoster)
            {
                WithNewRoster.Add(cluster);
            }
        }
    }
}
