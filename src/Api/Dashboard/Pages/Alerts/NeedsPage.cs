using System.Text.Json;
using Microsoft.AspNetCore.Components;
using NannyOrleans.Api.Dashboard.Calls;
using NannyOrleans.Api.Dashboard.Pages.Agents;
using NannyOrleans.Api.Dashboard.Pages.Clusters;
using NannyOrleans.Api.Dashboard.Shell;
using NannyOrleans.Contracts.Campaigns;
using NannyOrleans.Contracts.HostRegistration;
using NannyOrleans.Contracts.PackageHolds;
using NannyOrleans.Contracts.Schedules;
using NannyOrleans.Domain.Access;
using NannyOrleans.Domain.Agents;
using NannyOrleans.Domain.Alerts;
using NannyOrleans.Domain.Clusters;
using NannyOrleans.Grains.Changes;
using NannyOrleans.Protocol.Jobs;

namespace NannyOrleans.Api.Dashboard.Pages.Alerts;

/// <summary>A page that shows "Needs you". The Overview and the list of alerts read the same, so they count the same.</summary>
public abstract class NeedsPage : LivePage, IDisposable
{
    /// <summary>The alerts of one page of their list.</summary>
    protected const int AlertsPerPage = 100;

    /// <summary>The clusters of one page of their list.</summary>
    protected const int ClustersPerPage = 25;

    // A cluster has one at most, and the page of rolling updates has them all.
    private const int MostCampaigns = 100;
    private const int MostMachines = 10;
    private const int MostNamed = 25;

    private static readonly TimeSpan SettingsStand = TimeSpan.FromSeconds(30);
    private static readonly Topic[] SettingTopics =
        [new(ChangeKind.Schedules), new(ChangeKind.Alerts), new(ChangeKind.Fleet), new(ChangeKind.Advisories)];

    private readonly Reading<JsonElement[]> failed = new();
    private readonly Reading<JsonElement[]> silent = new();
    private readonly Reading<IReadOnlyList<WaitingHost>> waiting = new();
    private readonly Reading<IReadOnlyList<Succession>> successions = new();
    private readonly Dictionary<string, string> clusterNames = [];
    private IDisposable? listening;
    private volatile bool areSettingsOld = true;
    private long settingsReadAt;
    private int loads;

    /// <summary>Where the reader is.</summary>
    [CascadingParameter]
    protected TimeZoneInfo? Zone { get; set; }

    /// <summary>The first page of the open alerts.</summary>
    protected Reading<Alert[]> OpenAlerts { get; } = new();

    /// <summary>How the last search for alerts went.</summary>
    protected Reading<AlertSearchStatus> AlertSearch { get; } = new();

    /// <summary>The most urgent clusters.</summary>
    protected Reading<IReadOnlyList<ClusterOverview>> WorstClusters { get; } = new();

    /// <summary>The rolling updates that have not ended.</summary>
    protected Reading<IReadOnlyList<CampaignView>> OpenCampaigns { get; } = new();

    /// <summary>The schedules.</summary>
    protected Reading<ScheduleView[]> AllSchedules { get; } = new();

    /// <summary>All rows, the worst first; null before they are read.</summary>
    protected IReadOnlyList<Need>? Rows { get; private set; }

    /// <summary>The names of the clusters that have a rolling update, by id.</summary>
    protected IReadOnlyDictionary<string, string> ClusterNames => clusterNames;

    /// <summary>How many things need a person. Alerts beyond the first page count unless they can only be news.</summary>
    protected int NeedCount
    {
        get
        {
            var read = Rows?.Count(row => row.NeedsDecision) ?? 0;
            if (OpenAlerts.Value is not [.., { Severity: not AlertLevel.Info }] alerts)
            {
                return read;
            }

            return read + Math.Max(0, (OpenAlerts.Total ?? 0) - alerts.Length);
        }
    }

    /// <summary>Why rows may be missing because something could not be read; null when all was.</summary>
    protected ApiProblem? UnreadNeeds => OpenAlerts.Problem ?? AlertSearch.Problem ?? WorstClusters.Problem ?? OpenCampaigns.Problem
        ?? AllSchedules.Problem ?? failed.Problem ?? silent.Problem ?? waiting.Problem ?? successions.Problem;

    /// <summary>True when a list without rows means that nothing needs a person.</summary>
    protected bool AreNeedsWhole => UnreadNeeds is null && AlertSearch.Value is { SucceededAt: not null, Problem: null };

    /// <summary>True when the last check or update of a machine has failed.</summary>
    protected bool HasFailedMachines => failed.Total > 0;

    /// <inheritdoc/>
    protected override IEnumerable<Topic> Topics =>
        [.. SettingTopics, new(Topic.Cluster), new(Topic.Metrics), new(Topic.Campaign), new(Topic.Exceptions), new(Topic.People)];

    /// <inheritdoc/>
    void IDisposable.Dispose()
    {
        listening?.Dispose();
        Dispose();
        GC.SuppressFinalize(this);
    }

    /// <inheritdoc/>
    protected override void OnInitialized()
    {
        if (RendererInfo.IsInteractive)
        {
            listening = Client.Listen([.. SettingTopics, new(Topic.People)], () => areSettingsOld = true);
        }
    }

    /// <summary>Reads what changes seldom. Schedules are costly to read in a large fleet, so news of clusters does not read them.</summary>
    protected virtual Task LoadSettings() => Read(AllSchedules, "/api/schedules");

    /// <summary>Reads the settings again with all else, after the person has changed one.</summary>
    protected Task ReloadSettings()
    {
        areSettingsOld = true;
        return Reload();
    }

    /// <summary>Makes the call of a row's button.</summary>
    protected Task Call(NeedCall call) => Do(HttpMethod.Post, call.Path, call.Body, call.Done);

    /// <summary>Reads all that the rows are made of, and makes them.</summary>
    protected async Task LoadNeeds()
    {
        loads++;
        var followsOldAnswers = loads is 2 && Client.CameAlong;
        if (followsOldAnswers || Clock.GetElapsedTime(settingsReadAt) > SettingsStand)
        {
            areSettingsOld = true;
        }

        List<Task> reads =
        [
            LoadOldSettings(),
            Read(OpenAlerts, $"/api/alerts?per_page={AlertsPerPage}"),
            Read(AlertSearch, "/api/alerts/search"),
            Read(WorstClusters, $"/api/clusters?sort=urgency&per_page={ClustersPerPage}"),
            Read(OpenCampaigns, $"/api/campaigns?ended=false&per_page={MostCampaigns}"),
            Read(failed, AgentRows.First(AgentRows.CouldNot, MostMachines)),
            Read(silent, AgentRows.First("status=='offline'&&proxmox_role!='host'&&proxmox_role!='guest'", MostMachines)),
        ];
        if (Rights.Everywhere.HasFlag(Powers.Administer))
        {
            reads.Add(Read(waiting, "/api/registrations"));
        }

        if (Rights.Anywhere.HasFlag(Powers.Administer))
        {
            reads.Add(Read(successions, "/api/successions"));
        }

        await Task.WhenAll(reads);
        await LoadOldSettings(); // the two listeners hear the same news in any order
        var facts = await ReadFacts();
        Rows = [.. Needs.Of(facts).Concat(NewHostNeeds.Of(waiting.Value ?? [], successions.Value ?? [])).OrderBy(row => row.Rank)];
    }

    /// <summary>Makes a row of each alert of another page of the list.</summary>
    protected async Task<IReadOnlyList<Need>> RowsOf(Alert[] alerts)
    {
        var facts = new NeedFacts { Machines = await ReadMachines(alerts) };
        return [.. alerts.Select(alert => AlertNeeds.Of(alert, facts))];
    }

    private async Task LoadOldSettings()
    {
        if (areSettingsOld)
        {
            areSettingsOld = false;
            settingsReadAt = Clock.GetTimestamp();
            await LoadSettings();
        }
    }

    private async Task<NeedFacts> ReadFacts()
    {
        var alerts = OpenAlerts.Value ?? [];
        var campaigns = OpenCampaigns.Value ?? [];
        var failures = failed.Rows();
        var undone = failures.Where(row => row.UpdateFailure?.Code is JobCode.RolledBack).Select(row => row.Id)
            .Union(alerts.Where(alert => alert.Code is JobCode.RolledBack).Select(alert => alert.Machine).OfType<string>());
        var machines = ReadMachines(alerts);
        var holds = ReadHolds(undone.Take(MostMachines));
        await Task.WhenAll(machines, holds, ReadClusterNames(campaigns));
        return new()
        {
            Alerts = alerts,
            Clusters = WorstClusters.Value ?? [],
            ClusterNames = clusterNames,
            Campaigns = campaigns,
            HasAllCampaigns = OpenCampaigns.Problem is null && OpenCampaigns.Total <= campaigns.Count,
            Schedules = AllSchedules.Value ?? [],
            Failed = failures,
            FailedTotal = failed.Total ?? 0,
            Silent = silent.Rows(),
            Machines = await machines,
            Holds = await holds,
            Rights = Rights,
            Zone = Zone ?? TimeZoneInfo.Utc,
            Now = Clock.GetUtcNow(),
        };
    }

    // Without its machine a row names the cluster, and has the machine in its text.
    private async Task<IReadOnlyList<AgentRow>> ReadMachines(Alert[] alerts)
    {
        var tests = alerts.Select(TestFor).OfType<string>().Distinct().Take(MostNamed).ToList();
        while (Filter().Length > AgentFilter.MaxLength)
        {
            tests.RemoveAt(tests.Count - 1);
        }

        if (tests is [])
        {
            return [];
        }

        var found = new Reading<JsonElement[]>();
        await Read(found, AgentRows.First(Filter(), 4 * MostNamed));
        return found.Rows();

        string Filter() => $"verdict!=null&&({string.Join("||", tests)})";

        static string? TestFor(Alert alert)
        {
            if (alert.Machine is { } id)
            {
                return $"id=={AgentFilter.Quote(id)}";
            }

            return AlertNeeds.NamesIn(alert) is [var name] ? $"name=={AgentFilter.Quote(name)}" : null;
        }
    }

    private async Task<Dictionary<string, ExceptionView[]>> ReadHolds(IEnumerable<string> machines)
    {
        var holds = new Dictionary<string, ExceptionView[]>();
        foreach (var machine in machines)
        {
            var found = new Reading<ExceptionView[]>();
            if (await Read(found, $"/api/packages/exceptions?agent_id={Uri.EscapeDataString(machine)}"))
            {
                holds[machine] = found.Value!;
            }
        }

        return holds;
    }

    private async Task ReadClusterNames(IReadOnlyList<CampaignView> campaigns)
    {
        foreach (var cluster in WorstClusters.Value ?? [])
        {
            clusterNames[cluster.Id.Value] = cluster.Name;
        }

        var shown = campaigns.OrderByDescending(Needs.Waits).Select(campaign => campaign.Cluster.Value);
        foreach (var id in shown.Except(clusterNames.Keys).Take(MostMachines).ToArray())
        {
            var found = new Reading<ClusterOverview>();
            if (await Read(found, $"/api/clusters/{id}"))
            {
                clusterNames[id] = found.Value!.Name;
            }
        }
    }
}
