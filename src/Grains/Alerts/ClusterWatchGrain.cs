using Microsoft.Extensions.Logging;
using NannyOrleans.Domain.Alerts;
using NannyOrleans.Domain.Campaigns;
using NannyOrleans.Domain.Clusters;
using NannyOrleans.Domain.Compliance;
using NannyOrleans.Domain.Exceptions;
using NannyOrleans.Domain.Protections;
using NannyOrleans.Domain.Schedules;
using NannyOrleans.Domain.Targets;
using NannyOrleans.Domain.Updates;
using NannyOrleans.Grains.Fleet;
using NannyOrleans.Grains.Groups;
using NannyOrleans.Grains.History;
using NannyOrleans.Grains.Operations;
using NannyOrleans.Grains.Schedules;
using NannyOrleans.Grains.Updates;
using NannyOrleans.Protocol.Ids;

namespace NannyOrleans.Grains.Alerts;

/// <summary>Finds the alerts of one cluster, or machine outside Proxmox VE, and keeps its roster; key: its id.</summary>
[GrainInterfaceType("cluster-watch")]
public interface IClusterWatchGrain : IGrainWithStringKey
{
    /// <summary>Searches. Null while it waits for a host's stored report, which has the names and groups of its guests.</summary>
    [Alias("Search")]
    Task<ClusterFindings?> Search(ClusterSearch search);

    /// <summary>Stores the roster of the last search, once the alerts that follow from it are stored.</summary>
    [Alias("KeepRoster")]
    Task KeepRoster();
}

/// <summary>One cluster's part of what a search has read for the whole fleet.</summary>
/// <param name="Now">The server's clock.</param>
/// <param name="Limits">The limits of alerts and compliance.</param>
/// <param name="Groups">The groups.</param>
/// <param name="Holds">Its held packages.</param>
/// <param name="Updates">Its pending updates.</param>
/// <param name="Failures">Its new failures, the newest first.</param>
/// <param name="Campaigns">Its campaigns that have not ended.</param>
/// <param name="Open">Its open alerts.</param>
public sealed record ClusterSearch(
    DateTimeOffset Now, AlertSettings Limits, GroupsState Groups, IReadOnlyList<ExceptionRecord> Holds, IReadOnlyList<OpenUpdates> Updates,
    IReadOnlyList<FailedTask> Failures, IReadOnlyList<CampaignState> Campaigns, IReadOnlyList<Alert> Open);

/// <summary>What a search has found in one cluster.</summary>
/// <param name="Present">All that is the matter now.</param>
/// <param name="Unresolved">The ids of open alerts that must not end, though they are not among those.</param>
/// <param name="HasNewRoster">True when its roster or the day's sums have changed.</param>
public sealed record ClusterFindings(IReadOnlyList<Alert> Present, IReadOnlyList<string> Unresolved, bool HasNewRoster)
{
    /// <summary>True while its history of vulnerabilities is being written. The next search may find exploited ones there.</summary>
    public bool IsRecording { get; init; }
}

[GrainType("cluster-watch")]
internal sealed partial class ClusterWatchGrain(
    IComplianceHistory history, IFindingHistory findings, PatchSettings settings, TimeProvider clock, ILogger<ClusterWatchGrain> logger)
    : Grain, IClusterWatchGrain
{
    private const int RunsAsked = 3;
    private static readonly TimeSpan RecordAgainAfter = TimeSpan.FromSeconds(30);

    private FindingRecorder? recorder;
    private Task recording = Task.CompletedTask;
    private DateTimeOffset? recordingFailedAt;
    private DateTimeOffset? partialSince;
    private Roster? last;
    private (Roster Roster, TrendDay Day, DateTimeOffset At, MemberChange[] Changes)? unstored;

    public async Task<ClusterFindings?> Search(ClusterSearch search)
    {
        var id = ClusterId.Parse(this.GetPrimaryKeyString());

        // Asked before and after: in between a node may be read at last, or its cluster may move to another silo.
        var wasPartial = await GrainFactory.HasUnreadNode([id]);
        var cluster = await GrainFactory.ReadView(id);
        var isPartial = wasPartial || await GrainFactory.HasUnreadNode([id]);
        if (isPartial)
        {
            partialSince ??= search.Now;
        }
        else
        {
            partialSince = null;
        }

        if (search.Now - partialSince < FleetAlerts.WaitForUnread)
        {
            return null;
        }

        var roster = await GrainFactory.ReadRoster(cluster, search.Groups.Rules, search.Holds, search.Limits, search.Now);
        last ??= (await history.Rosters(DateOnly.MaxValue, [id.Value])).SingleOrDefault();
        roster = roster.After(last, search.Now);
        if (!isPartial)
        {
            last = roster;
        }

        recorder ??= new(id, findings, GrainFactory, clock);
        var exploited = await SearchHoles(recorder, WatchedFindings.Of(cluster, roster), isPartial, search.Now);
        var isRecording = !recording.IsCompleted;
        var repairs = await ListComingRepairs(cluster, search.Now);
        var alerts = new FleetAlerts(cluster, roster, search.Limits)
        {
            IsPartial = isPartial,
            ComingRepairs = repairs,
            Muted = [.. search.Open.Where(alert => alert.Muted is not null)],
        };
        var failures = search.Failures.Select(alerts.OfFailure).Concat(alerts.StillUndone(search.Open));
        var isRestarting = search.Campaigns
            .Any(campaign => campaign.Status is CampaignStatus.Running || HandOver.NodeOf(campaign) is not null);
        var ofUndone = await ListUpdatesOfUndone(alerts, search);
        var named = ofUndone.SelectMany(updates => alerts.BesideUndone(updates.Key, updates));
        OpenUpdates[] pending = [.. search.Updates.Where(open => !ofUndone.Contains(open.Machine)), .. named];
        List<Alert> present =
        [
            .. alerts.OfState(isRestarting),
            .. new SnapshotAlerts(cluster, alerts.Machines).Find(search.Now),
            .. search.Campaigns.Select(alerts.OfCampaign).OfType<Alert>(),
            .. search.Campaigns.Select(alerts.OfHeldHost).OfType<Alert>(),
            .. search.Campaigns.Select(campaign => alerts.OfPaused(campaign, search.Now)).OfType<Alert>(),
            .. alerts.OfUnhealthy(),
            .. alerts.OfNextBoots(search.Holds, search.Groups.Rules, search.Campaigns, search.Now),
            .. failures.Select(alert => UndoneAlerts.WithHolds(alert, search.Holds, search.Now)),
            .. alerts.NoLongerQuiet(search.Open, search.Now),
            .. alerts.OfUpdatesAndVerdicts(pending, await ReadCures(id, alerts, search), search.Open, search.Now),
            .. alerts.OfHeldFixes(ofUndone.SelectMany(updates => updates), search.Now),
            .. alerts.OfExploited(exploited, search.Open),
        ];

        if (!id.IsMachine && (search.Groups.Protections.Count > 0 || search.Groups.GuestSettings is not null))
        {
            var members = await GrainFactory.ReadMembers(search.Groups.Rules, [id]);
            present.AddRange(ProtectionAlerts.Of(id, members, search.Groups.Protections));
        }

        var day = TrendDay.Of(alerts.Machines, search.Updates, search.Now, recorder.Exploited);
        unstored = null;
        if (!isPartial && !history.Has(roster, day))
        {
            var before = await history.Rosters(DateOnly.MaxValue, [id.Value]);
            present.AddRange(before.SelectMany(alerts.OfGuests));
            MemberChange[] changes = [.. MemberChange.Between(before.SingleOrDefault(), roster, search.Groups.GuestSettings)];
            if (!id.IsMachine || changes.All(change => change.HasJoined) || await AreGroupsSure(cluster, roster, search))
            {
                present.AddRange(MemberChange.ToAlerts(changes, roster, search.Open.Select(alert => alert.Key)));
                unstored = (roster, day, search.Now, changes);
            }
        }

        return new(present, [.. search.Open.Where(alerts.CannotResolve).Select(alert => alert.Id)], unstored is not null)
        {
            IsRecording = isRecording,
        };
    }

    public async Task KeepRoster()
    {
        if (unstored is var (roster, day, at, changes))
        {
            await history.Keep(roster, day, at, [.. changes.Select(change => EntryOf(change, roster.Cluster, at))]);
            unstored = null;
        }
    }

    private static AuditEntry EntryOf(MemberChange change, ClusterId cluster, DateTimeOffset at) =>
        new(at, AuditEntry.System, change.HasJoined ? "join-group" : "leave-group", change.Machine.Id, "noted", change.Text)
        {
            Cluster = cluster,
        };

    private async Task<List<JobId>> ListComingRepairs(ClusterView cluster, DateTimeOffset now)
    {
        var updates = new List<JobId>();
        foreach (var node in cluster.Nodes)
        {
            var host = new Target(cluster.Id, cluster.Name, node, Guest: null);
            var watched = (node.Guests ?? []).Where(guest => guest.Updates.Watch is not null);
            foreach (var machine in watched.Select(guest => host with { Guest = guest }).Append(host))
            {
                if (await GrainFactory.WillRepair(settings, machine, now))
                {
                    updates.Add(FollowUpProbes.WatchOf(machine)!.Update);
                }
            }
        }

        return updates;
    }

    // The search has only numbers of updates. Their names are read for the few machines that need them.
    private async Task<ILookup<string, PendingUpdate>> ListUpdatesOfUndone(FleetAlerts alerts, ClusterSearch search)
    {
        var machines = alerts.OverdueAndUndone(search.Updates, search.Now).ToHashSet();
        IReadOnlyList<PendingUpdate> pending = [];
        if (machines.Count > 0)
        {
            pending = (await GrainFactory.GetGrain<IUpdatesGrain>(0).List(new(0, int.MaxValue) { AgentIds = [.. machines] })).Items;
        }

        return pending.ToLookup(update => update.AgentId);
    }

    private async Task<ScheduledCures> ReadCures(ClusterId id, FleetAlerts alerts, ClusterSearch search)
    {
        var lastRuns = new Dictionary<JobId, ScheduleRun>();
        var book = alerts.DependsOnSchedules(search.Updates, search.Now) ? await GrainFactory.Book().Get() : new();
        if (book.Schedules is [])
        {
            return new(book, [], lastRuns, search.Now);
        }

        foreach (var schedule in book.Schedules.Where(schedule => schedule.RebootsOldCode))
        {
            var runs = GrainFactory.RunsOf(schedule);
            var ended = (await runs.Runs(RunsAsked)).FirstOrDefault(run => run is { EndedAt: not null, Total: > 0 });
            if (ended is not null && await runs.Find(ended.Id) is { } found)
            {
                lastRuns[schedule.Id] = found;
            }
        }

        return new(book, await GrainFactory.ReadMembers(search.Groups.Rules, [id]), lastRuns, search.Now);
    }

    // A machine has the groups of the VM around it. While that VM's host is not read, it would seem to have left them.
    private async Task<bool> AreGroupsSure(ClusterView machine, Roster roster, ClusterSearch search)
    {
        if (await GrainFactory.HasUnreadNode(await GrainFactory.Links().WithRelated([machine.Id])))
        {
            return false;
        }

        // That host may have been read a moment ago.
        var again = await GrainFactory.ReadRoster(machine, search.Groups.Rules, search.Holds, search.Limits, search.Now);
        return !MemberChange.Between(roster, again, search.Groups.GuestSettings).Any();
    }

    // No search waits for the history: after a first import that has a row for each vulnerability of each machine.
    private async Task<ExploitedFinding[]> SearchHoles(
        FindingRecorder records, IReadOnlyList<WatchedFindings> machines, bool isPartial, DateTimeOffset now)
    {
        var isIdle = recording.IsCompleted;
        if (isIdle)
        {
            await records.Refresh(now);
        }

        var book = await records.BookFor(machines);
        var areAdvisoriesOff = book is { IsOn: false };
        ExploitedFinding[] found =
            areAdvisoriesOff ? [] : [.. ExploitedAlerts.Find(machines, records.Exploited, book?.Accepted ?? [], now)];
        var rests = recordingFailedAt <= now && now - recordingFailedAt < RecordAgainAfter;
        if (isIdle && !isPartial && !rests && records.IsBehind(machines, areAdvisoriesOff))
        {
            recording = Record(records, machines, areAdvisoriesOff);
        }

        return found;
    }

    private async Task Record(FindingRecorder records, IReadOnlyList<WatchedFindings> machines, bool areAdvisoriesOff)
    {
        try
        {
            await records.Record(machines, areAdvisoriesOff);
        }
        catch (Exception failure)
        {
            recordingFailedAt = clock.GetUtcNow();
            LogNotRecorded(this.GetPrimaryKeyString(), failure);
        }
    }

    [LoggerMessage(
        2903, LogLevel.Warning, "The history of vulnerabilities in {Cluster} was not written, retrying", EventName = "HolesNotRecorded")]
    private partial void LogNotRecorded(string cluster, Exception failure);
}
