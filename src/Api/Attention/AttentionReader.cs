using NannyOrleans.Api.Accounts;
using NannyOrleans.Api.HostRegistration;
using NannyOrleans.Api.Leaving;
using NannyOrleans.Api.PackageHolds;
using NannyOrleans.Api.Schedules;
using NannyOrleans.Contracts.Attention;
using NannyOrleans.Contracts.Campaigns;
using NannyOrleans.Contracts.PackageHolds;
using NannyOrleans.Domain.Access;
using NannyOrleans.Domain.Agents;
using NannyOrleans.Domain.Alerts;
using NannyOrleans.Domain.Clusters;
using NannyOrleans.Domain.Operations;
using NannyOrleans.Domain.Schedules;
using NannyOrleans.Domain.Verdicts;
using NannyOrleans.Grains.Alerts;
using NannyOrleans.Grains.Fleet;
using NannyOrleans.Grains.Operations;
using NannyOrleans.Grains.Schedules;
using NannyOrleans.Protocol.Jobs;

namespace NannyOrleans.Api.Attention;

/// <summary>Reads the list for one request. Each part can fail alone, so that a broken history does not hide a lost quorum.</summary>
internal sealed partial class AttentionReader(
    Requester who, IGrainFactory grains, Previews previews, AccountsDb accounts, TimeProvider clock, ILogger<AttentionReader> logger)
{
    /// <summary>The list covers the first page of the open alerts.</summary>
    public const int MostAlerts = 100;

    private const int MostClusters = 25;
    private const int MostCampaigns = 100;
    private const int MostUnhealthy = 100;
    private const int MostRollbacks = 20;
    private const int MostMachines = 10;
    private const int MostPending = 300;

    private readonly List<string> unread = [];
    private readonly List<Need> newHosts = [];
    private NeedFacts facts = new() { Rights = who.Rights, Now = clock.GetUtcNow() };
    private AlertSearchStatus? search;
    private PendingWork? pending;
    private int openAlerts;

    public async Task<AttentionView> Read()
    {
        await Try("alerts", ReadAlerts);
        await Try("clusters", ReadClusters);
        await Try("rolling updates", ReadCampaigns);
        await Try("schedules", ReadRuns);
        await Try("machines", ReadMachines);
        await Try("rollbacks", ReadRollbacks);
        await Try("holds", ReadHolds);
        await Try("new hosts", ReadNewHosts);
        await Try("pending updates", ReadPending);

        Need[] items = [.. Needs.Of(facts).Concat(newHosts).OrderBy(item => item.Rank)];
        var count = items.Count(item => item.NeedsDecision);

        // Alerts are sorted by severity, so the ones after an informational alert need nobody.
        if (facts.Alerts is [.., { Severity: not AlertLevel.Info }])
        {
            count += Math.Max(0, openAlerts - facts.Alerts.Count);
        }

        var problem = unread is [] ? null : $"The server could not read: {string.Join(", ", unread)}. Its log has the cause.";
        return new(items, count, openAlerts, search, problem) { Pending = pending };
    }

    private async Task Try(string part, Func<Task> read)
    {
        try
        {
            await read();
        }
        catch (Exception failure)
        {
            LogUnread(part, failure.Message);
            unread.Add(part);
        }
    }

    private async Task ReadAlerts()
    {
        search = await grains.GetGrain<IWatchGrain>(0).Status();
        var page = await grains.GetGrain<IAlertsGrain>(0).List(new(who.ClusterScope.Ids(), 0, MostAlerts) { IsOpen = true });
        facts = facts with { Alerts = page.Items };
        openAlerts = page.Total;
    }

    private async Task ReadClusters()
    {
        var all = await grains.ReadClusters(who.ClusterScope);
        var worst = all.OrderByDescending(cluster => cluster.Urgency).Take(MostClusters).Select(cluster => cluster.Id);
        facts = facts with
        {
            Clusters = await grains.ReadOverviews(worst),
            ClusterNames = all.ToDictionary(cluster => cluster.Id.Value, cluster => cluster.Name),
        };
    }

    private async Task ReadCampaigns()
    {
        var open = await grains.GetGrain<Grains.Campaigns.ICampaignsGrain>(0)
            .Select(new(0, MostCampaigns) { Ended = false, Clusters = who.ClusterScope.Clusters?.ToArray() });
        facts = facts with
        {
            Campaigns = [.. open.Campaigns.Select(found => CampaignView.Of(found.Cluster, found.Campaign))],
            HasAllCampaigns = open.Total <= MostCampaigns,
        };
    }

    private async Task ReadRuns()
    {
        var book = await grains.Book().Get();
        var runs = new List<(string Schedule, RunSummary Run)>();
        foreach (var schedule in book.Schedules.Where(schedule => schedule.ApprovalLead is not null || schedule.Campaign is not null))
        {
            var clusterScope = Previews.SeesWhole(who.Rights, schedule) ? ClusterScope.All : who.ClusterScope;
            runs.AddRange((await grains.SeenRuns(schedule, clusterScope, count: 1)).Select(run => (schedule.Name, run)));
        }

        // Finding the visible schedules can mean reading the whole fleet, so it is done only when one would be shown.
        if (runs.Any(newest => newest.Run.Status is RunStatus.AwaitingApproval))
        {
            var visible = await previews.NamesFor(who.Rights, book);
            runs.RemoveAll(newest => !visible.Contains(newest.Schedule));
        }

        facts = facts with { Runs = runs };
    }

    private async Task ReadMachines()
    {
        var failed = await ListMachines(FailureNeeds.UnrepairedFilter, MostMachines);
        facts = facts with { Failed = failed.Rows, FailedTotal = failed.Total };

        // Many failed checks must not push a machine that is down off the list.
        if (failed.Total > MostMachines)
        {
            var unhealthy = await ListMachines(ResultReport.DownFilter, MostUnhealthy);
            facts = facts with { Failed = [.. unhealthy.Rows.UnionBy(failed.Rows, machine => machine.Id)] };
        }

        var silent = await ListMachines("status=='offline'&&proxmox_role!='host'&&proxmox_role!='guest'", MostMachines);
        facts = facts with { Silent = silent.Rows };
        if (AlertNeeds.BuildMachineFilter(facts.Alerts) is { } filter)
        {
            facts = facts with { Machines = (await ListMachines(filter, AlertNeeds.MostMachines)).Rows };
        }
    }

    private async Task ReadPending()
    {
        var waiting = await ListMachines("verdict=='needs-work'||verdict=='urgent'", MostPending);
        var unknown = await ListMachines(ScheduleOutlook.UncheckedFilter, 0);
        var outlook = await grains.ReadOutlook(waiting.Rows, who.ClusterScope, facts.Now);
        var scheduled = new Dictionary<string, ScheduledWork>();
        foreach (var row in waiting.Rows.Where(row => row.Facets!.Verdict is FacetState.NeedsWork))
        {
            if (outlook.Find(row) is { } work)
            {
                scheduled[row.Id] = work;
            }
        }

        var unscheduled = waiting.Rows.Count(row => row.Status is not "stopped" && outlook.IsUncovered(row));
        pending = new(scheduled, unscheduled, unknown.Total, waiting.Total > MostPending);
    }

    private Task<AgentPage> ListMachines(string filter, int most) =>
        grains.List(new(filter, "name", most, Deleted: false), who.ClusterScope);

    private async Task ReadRollbacks()
    {
        var since = facts.Now.AddDays(-1);
        var query = new OperationQuery(OperationKind.Rollback, 0, MostRollbacks) { Clusters = who.ClusterScope.Ids(), Since = since };
        facts = facts with { Rollbacks = (await grains.GetGrain<IOperationsGrain>(0).List(query)).Operations };
    }

    private async Task ReadHolds()
    {
        if (facts.Alerts.Any(alert => JobCode.IsUndone(alert.Code)))
        {
            var visible = (await grains.Holds().All()).Where(hold => who.ClusterScope.Sees(hold.Target.Cluster));
            facts = facts with { Holds = [.. visible.Select(hold => HoldView.Of(hold, name: null, facts.Now))] };
        }
    }

    private async Task ReadNewHosts()
    {
        if (!who.Rights.Anywhere.HasFlag(Permissions.Administer))
        {
            return;
        }

        var waiting = who.Rights.Everywhere.HasFlag(Permissions.Administer) ? (await Registrations.List(accounts, clock)).Value! : [];
        var successions = (await LeavingEndpoints.Suggest(who with { Needed = Permissions.Administer }, grains)).Value!;
        newHosts.AddRange(NewHostNeeds.Of([.. waiting], [.. successions]));
    }

    [LoggerMessage(5801, LogLevel.Warning, "The list of what needs attention lacks the {Part}: {Cause}", EventName = "AttentionUnread")]
    private partial void LogUnread(string part, string cause);
}
