using System.Text.Json;
using Microsoft.AspNetCore.Components;
using Microsoft.JSInterop;
using MudBlazor;
using NannyOrleans.Api.Attention;
using NannyOrleans.Api.Dashboard.Calls;
using NannyOrleans.Api.Dashboard.Pages.Patching;
using NannyOrleans.Api.Dashboard.Pages.Schedules;
using NannyOrleans.Api.Dashboard.Shell;
using NannyOrleans.Contracts.Campaigns;
using NannyOrleans.Contracts.Notifications;
using NannyOrleans.Contracts.Patches;
using NannyOrleans.Contracts.Protections;
using NannyOrleans.Contracts.Schedules;
using NannyOrleans.Domain.Access;
using NannyOrleans.Domain.Batches;
using NannyOrleans.Domain.Clusters;
using NannyOrleans.Domain.Protections;
using NannyOrleans.Grains.Changes;

namespace NannyOrleans.Api.Dashboard.Pages.Clusters;

/// <summary>The first page: whether anything needs attention, the last report, what runs next, and the fleet as a map.</summary>
public partial class Overview : IDisposable
{
    private const int MostNeeds = 6;
    private const int ClustersPerPage = 25;
    private const int MostCampaigns = 100;
    private const int MostClusterNames = 10;
    private const int ClustersThatFold = 5;
    private const int TilesThatFold = 60;
    private const int MostWorstMachines = 12;
    private const string HiddenCookie = "nanny_start";
    private const string Running = "(status=='running'||status=='online')";

    private static readonly TimeSpan SettingsStand = TimeSpan.FromSeconds(30);

    private readonly Dictionary<string, string> clusterNames = [];
    private readonly Reading<JsonElement[]> failed = new();
    private readonly Reading<FleetSummary> summary = new();
    private readonly Reading<Topology> topology = new();
    private readonly Reading<IReadOnlyList<ClusterOverview>> searched = new();
    private readonly Reading<JsonElement[]> worstMachines = new();
    private readonly Reading<IReadOnlyList<PatchView>> running = new();
    private readonly Reading<IReadOnlyList<PlannedBatch>> planned = new();
    private readonly Reading<ProtectionView[]> protections = new();
    private readonly Reading<LastReportView> lastReport = new();
    private readonly Reading<CoverageView> coverage = new();
    private readonly Reading<AutomationView> automation = new();
    private readonly Reading<TargetView[]> targets = new();
    private readonly Reading<Domain.Vulnerabilities.AdvisoryStatus> advisories = new();

    private IDisposable? listening;
    private volatile bool areSettingsOld = true;
    private long settingsReadAt;
    private int loads;

    // The last step must not take the list away before its test message is sent.
    private bool hadOpenSteps;

    /// <summary>Whether this browser has hidden the checklist; null before it was asked.</summary>
    [Microsoft.AspNetCore.Components.PersistentState]
    public bool? IsChecklistHidden { get; set; }

    [Inject]
    private IJSRuntime Browser { get; set; } = null!;

    [Inject]
    private IDialogService Dialogs { get; set; } = null!;

    [Inject]
    private NavigationManager Navigation { get; set; } = null!;

    [CascadingParameter]
    private HttpContext? Http { get; set; }

    [SupplyParameterFromQuery(Name = "name")]
    private string? AskedName { get; set; }

    [SupplyParameterFromQuery(Name = "page")]
    private string? AskedPage { get; set; }

    [SupplyParameterFromQuery(Name = "start")]
    private string? AskedStart { get; set; }

    /// <inheritdoc/>
    protected override IEnumerable<Topic> Topics => [.. base.Topics, new(Topic.Operation), new(ChangeKind.Batch)];

    private Reading<IReadOnlyList<ClusterOverview>> WorstClusters { get; } = new();

    private Reading<IReadOnlyList<CampaignView>> OpenCampaigns { get; } = new();

    private Reading<ScheduleView[]> AllSchedules { get; } = new();

    private int Page => Pager.Read(AskedPage);

    private bool MayOperate => Rights.Anywhere.HasFlag(Permissions.Operate);

    private bool MayStart => Rights.Everywhere.HasFlag(Permissions.Administer);

    private bool IsSearching => Page > 1 || !string.IsNullOrWhiteSpace(AskedName);

    private Reading<IReadOnlyList<ClusterOverview>> Listed => IsSearching ? searched : WorstClusters;

    private string? Unread => UnreadNeeds ?? OwnProblem?.All;

    private ApiProblem? OwnProblem => WorstClusters.Problem ?? OpenCampaigns.Problem ?? AllSchedules.Problem ?? failed.Problem
        ?? running.Problem ?? planned.Problem ?? protections.Problem ?? targets.Problem ?? lastReport.Problem ?? automation.Problem;

    private FirstSteps? Steps
    {
        get
        {
            if (protections.Value is not { } scopes || targets.Value is not { } all || AllSchedules.Value is not { } schedules)
            {
                return null;
            }

            if (advisories is { Value: null, Problem: null })
            {
                return null;
            }

            var usual = scopes.FirstOrDefault(scope => scope.Scope is ProtectionScopes.Default)?.Spec ?? new();
            return new(usual, schedules, [.. all.Select(FirstTarget.Of)])
            {
                Coverage = coverage.Value,
                Automation = automation.Value,
                Advisories = advisories.Value,
            };
        }
    }

    private bool ShowsChecklist
    {
        get
        {
            if (!MayStart || Steps is not { } steps || summary.Value is not { } fleet)
            {
                return false;
            }

            var isWanted = IsChecklistHidden is false && (hadOpenSteps || !steps.AreDone);
            return isWanted || IsEmpty(fleet) || AskedStart is "true";
        }
    }

    private IReadOnlyList<GlanceRow> Runs => new GlanceRows(Zone ?? TimeZoneInfo.Utc)
    {
        Schedules = AllSchedules.Value ?? [],
        Campaigns = OpenCampaigns.Value ?? [],
        ClusterNames = clusterNames,
        Tasks = running.Value ?? [],
        TaskCount = running.Total ?? 0,
        Planned = planned.Value ?? [],
    }.All();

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
            listening = Client.Listen(SettingTopics, () => areSettingsOld = true);
        }
    }

    /// <inheritdoc/>
    protected override async Task Load()
    {
        loads++;
        var followsOldAnswers = loads is 2 && Client.CameAlong;
        if (followsOldAnswers || Clock.GetElapsedTime(settingsReadAt) > SettingsStand)
        {
            areSettingsOld = true;
        }

        var fleet = LoadFleet();
        var tasks = Read(running, "/api/patches?status=pending,running&per_page=3");
        var batches = Read(planned, "/api/patches/batches/planned");

        // The first checks find VMs, images and helper scripts one by one, and each changes the checklist's question.
        var found = ShowsChecklist || AskedStart is "true" ? Read(coverage, "/api/coverage") : Task.CompletedTask;
        await LoadNeeds(fleet, tasks, batches, found, LoadClusters(), LoadOldSettings());
        await LoadOldSettings(); // the two listeners hear the same news in any order
        hadOpenSteps |= ShowsChecklist;
    }

    private async Task LoadClusters()
    {
        await Task.WhenAll(
            Read(WorstClusters, $"/api/clusters?sort=urgency&per_page={ClustersPerPage}"),
            Read(OpenCampaigns, $"/api/campaigns?ended=false&per_page={MostCampaigns}"));
        foreach (var cluster in WorstClusters.Value ?? [])
        {
            clusterNames[cluster.Id.Value] = cluster.Name;
        }

        var updating = (OpenCampaigns.Value ?? []).Select(campaign => campaign.Cluster.Value);
        foreach (var id in updating.Except(clusterNames.Keys).Take(MostClusterNames).ToArray())
        {
            var found = new Reading<ClusterOverview>();
            if (await Read(found, $"/api/clusters/{id}"))
            {
                clusterNames[id] = found.Value!.Name;
            }
        }
    }

    private Task ReloadSettings()
    {
        areSettingsOld = true;
        return Reload();
    }

    // Schedules are costly to read in a large fleet, so news about clusters does not reload them.
    private async Task LoadOldSettings()
    {
        if (!areSettingsOld)
        {
            return;
        }

        areSettingsOld = false;
        settingsReadAt = Clock.GetTimestamp();
        var schedules = Task.WhenAll(Read(AllSchedules, "/api/schedules"), Read(lastReport, "/api/last-report"));
        if (!MayStart)
        {
            await schedules;
            return;
        }

        IsChecklistHidden ??= await ReadHidden();
        await Task.WhenAll(
            schedules, Read(protections, "/api/protections"), Read(targets, "/api/notifications/targets"),
            Read(advisories, "/api/advisories"), Read(coverage, "/api/coverage"), Read(automation, "/api/automation"));
    }

    private static bool IsEmpty(FleetSummary fleet) => fleet is { Clusters: 0, Machines: 0 or null };

    private bool IsFolded(FleetSummary fleet)
    {
        var tiles = fleet.Tally is { } tally ? tally.All - tally.Hosts : TilesThatFold;
        return fleet.Clusters >= ClustersThatFold || tiles >= TilesThatFold || IsSearching;
    }

    private async Task LoadFleet()
    {
        await Read(summary, "/api/summary");
        if (summary.Value is not { } fleet || IsEmpty(fleet))
        {
            return;
        }

        if (FleetWords.FirstCheck(fleet, false) is not null || failed.Problem is not null)
        {
            await Read(failed, AgentRows.First(FailureNeeds.Filter, 1));
        }

        if (!IsFolded(fleet))
        {
            await Read(topology, "/api/topology");
            return;
        }

        const string NeedsWork = "verdict=='urgent'||verdict=='needs-work'";
        const string WorstFirst = "-verdict,-security_updates,-pending_updates,name";
        List<Task> reads = [Read(worstMachines, AgentRows.First(NeedsWork, MostWorstMachines, WorstFirst))];
        if (IsSearching)
        {
            var name = Uri.EscapeDataString(AskedName ?? string.Empty);
            reads.Add(Read(searched, $"/api/clusters?sort=urgency&per_page={ClustersPerPage}&page={Page}&name={name}"));
        }

        await Task.WhenAll(reads);
    }

    // A cookie, so that the first bytes of the page have the right card.
    private async Task<bool> ReadHidden()
    {
        if (!RendererInfo.IsInteractive)
        {
            return Http?.Request.Cookies[HiddenCookie] is "hidden";
        }

        try
        {
            var cookies = await Browser.GetValueAsync<string>("document.cookie");
            return cookies.Split("; ").Contains($"{HiddenCookie}=hidden");
        }
        catch (Exception failure) when (BrowserCalls.IsFailedCall(failure))
        {
            return false;
        }
    }

    private async Task Hide()
    {
        try
        {
            await Browser.SetValueAsync("document.cookie", $"{HiddenCookie}=hidden; path=/; max-age=31536000; samesite=strict");
        }
        catch (Exception failure) when (BrowserCalls.IsFailedCall(failure))
        {
            // Without the cookie, the checklist comes back with the next page.
        }

        IsChecklistHidden = true;
        if (AskedStart is not null)
        {
            Navigation.NavigateTo(Navigation.GetUriWithQueryParameter("start", (string?)null));
        }
    }

    // Two batches, since one with all sources could have more tasks than a batch may have.
    private async Task CheckAll()
    {
        const string WithApplications = $"other_update_status!=null&&update_status!=null&&{Running}";
        var packages = new PatchRequest(Mode: "dry-run") { Filter = $"update_status!=null&&{Running}" };
        var answer = await Client.Send(HttpMethod.Post, "/api/patches", packages);
        if (answer.IsOk && await Client.Get(AgentRows.First(WithApplications, 1)) is not { IsOk: true, Total: 0 })
        {
            var others = packages with { Filter = WithApplications, Sources = ["applications"] };
            answer = await Client.Send(HttpMethod.Post, "/api/patches", others);
        }

        await Told(answer, "All running machines are being checked for updates.");
    }

    // Hosts are updated by a rolling update, which has its own page.
    private async Task Install()
    {
        const string PendingHosts = "update_status=='pending'&&proxmox_role=='host'&&watch_only==false";
        var all = new InstallChoice([], SecurityOnly: false);
        var fleet = await FleetUpdates.Read(Client, FleetUpdates.Candidates);
        if (fleet.Problem is { } problem)
        {
            Snackbar.Add(Show.Line(problem.All, 2000), Severity.Error);
        }
        else if (fleet.HasNothing(all) && await Client.Get(AgentRows.First(PendingHosts, 1)) is { Total: > 0 })
        {
            Navigation.NavigateTo("/campaigns/new");
        }
        else if (await InstallDialog.Ask(Dialogs, Client, fleet, all, Zone, Clock.GetUtcNow()) is { } started)
        {
            Navigation.NavigateTo(started);
        }
    }
}
