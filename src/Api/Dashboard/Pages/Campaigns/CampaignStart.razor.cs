using System.Text.Json;
using Microsoft.AspNetCore.Components;
using NannyOrleans.Api.Dashboard.Calls;
using NannyOrleans.Api.Dashboard.Pages.Clusters;
using NannyOrleans.Api.Dashboard.Shell;
using NannyOrleans.Api.Http;
using NannyOrleans.Contracts.Batches;
using NannyOrleans.Contracts.Campaigns;
using NannyOrleans.Contracts.Patches;
using NannyOrleans.Domain.Access;
using NannyOrleans.Domain.Agents;
using NannyOrleans.Domain.Campaigns;
using NannyOrleans.Domain.Clusters;
using NannyOrleans.Domain.Schedules;

namespace NannyOrleans.Api.Dashboard.Pages.Campaigns;

/// <summary>The page that plans and starts rolling updates. All that is chosen, but for several clusters, is in its address.</summary>
public partial class CampaignStart
{
    private const int MostStopped = 20;
    private const int MostLinked = 30;
    private const int UsualHour = 3;
    private static readonly string[] FieldNames = [.. OrderForm.Fields.Select(field => field.Name), "start_at"];
    private readonly Reading<IReadOnlyList<ClusterOverview>> clusters = new();
    private readonly Reading<JsonElement[]> stopped = new();
    private readonly HashSet<string> picked = new(StringComparer.Ordinal);
    private CampaignView? last;
    private IReadOnlyList<string> lastSettings = [];
    private IReadOnlyList<string> hosts = [];
    private CampaignPlan? plan;
    private DateTimeOffset plannedAt;
    private ApiProblem? problem;
    private ApiProblem? stale;
    private string? planned;
    private List<(string Cluster, string Why)> refused = [];

    /// <inheritdoc/>
    protected override IEnumerable<Topic> Topics =>
        Cluster is { } one ? [new(Topic.Cluster, one.Id.Value), new(Topic.Campaign, one.Id.Value)] : [new(Topic.Cluster)];

    [Inject]
    private NavigationManager Navigation { get; set; } = null!;

    [CascadingParameter]
    private TimeZoneInfo? Zone { get; set; }

    [SupplyParameterFromQuery(Name = "cluster")]
    private string? AskedCluster { get; set; }

    [SupplyParameterFromQuery(Name = "set")]
    private string[]? AskedSettings { get; set; }

    [SupplyParameterFromQuery(Name = "preset")]
    private string? AskedPreset { get; set; }

    [SupplyParameterFromQuery(Name = "at")]
    private string? AskedStart { get; set; }

    private TimeZoneInfo Wall => Zone ?? TimeZoneInfo.Utc;

    private string? Chosen
    {
        get
        {
            if (AskedPreset is not null || AskedSettings is null or [])
            {
                return AskedPreset ?? Preset.All[0].Name;
            }

            var what = AskedSettings.Where(Preset.Decides).ToHashSet();
            return Preset.All.FirstOrDefault(preset => what.SetEquals(preset.Settings))?.Name;
        }
    }

    private OrderForm Asked => OrderForm.Read(AskedSettings is { Length: > 0 } settings
        ? settings
        : (Preset.All.FirstOrDefault(preset => preset.Name == Chosen) ?? Preset.All[0]).Settings);

    // The one that the address names, or the only one there is.
    private ClusterOverview? Cluster
    {
        get
        {
            var all = clusters.Value ?? [];
            if (string.IsNullOrEmpty(AskedCluster))
            {
                return all is [var only] ? only : null;
            }

            return all.FirstOrDefault(one => one.Id.Value == AskedCluster) ?? all.FirstOrDefault(one => one.Name == AskedCluster);
        }
    }

    private IReadOnlyList<ClusterOverview> Targets =>
        Cluster is { } one ? [one] : [.. (clusters.Value ?? []).Where(cluster => picked.Contains(cluster.Id.Value))];

    private bool MayStart => (Cluster is { } one ? Rights.On(one.Id) : Rights.Anywhere).HasFlag(Permissions.Operate);

    private bool CanStart => Targets.Count > 0 && (plan?.Refusal is null || Chosen is Preset.Containers);

    private DateTimeOffset? StartAt => LocalTime.OfAddress(AskedStart);

    private string Action
    {
        get
        {
            var what = Cluster is { } one ? Show.Line(one.Name, 60) : Show.Count(picked.Count, "cluster");
            if (Asked.IsByHand)
            {
                return Cluster is not null && plan is { Nodes: [var first, ..] } ? $"Drain {first.Node} now" : $"Start on {what} now";
            }

            if (Asked["remove_kernel"] is not "")
            {
                return plan is { Nodes: [var only] } ? $"Revert the kernel of {only.Node}" : $"Revert the kernel on {what}";
            }

            var later = StartAt is { } start ? CampaignWords.Clock(start, Clock.GetUtcNow(), Zone) : "later";
            return $"{(Asked["mode"] is "apply" ? "Update" : "Check")} {what} {(AskedStart is null ? "now" : later)}";
        }
    }

    private string LaterHint
    {
        get
        {
            if (Chosen is Preset.Containers || plan is null || StartAt is not { } start)
            {
                return $"Time zone: {Wall.Id}.";
            }

            var end = CampaignWords.Clock(OneTime.WindowFor(plan.Order, start, plan.Nodes.Count).End, start, Zone);
            return $"Time zone: {Wall.Id}. Freezes, your rights and the cluster are checked then. Its window closes {end}.";
        }
    }

    /// <inheritdoc/>
    protected override void OnParametersSet()
    {
        var asked = $"{AskedCluster}?{string.Join('&', Asked.Settings)}@{AskedStart}";
        if (planned != asked)
        {
            hosts = planned?.StartsWith($"{AskedCluster}?", StringComparison.Ordinal) is true ? hosts : [];
            (planned, plan, problem, stale, refused) = (asked, null, null, null, []);
        }
    }

    /// <summary>Makes the plan again with each news. It stays when that fails.</summary>
    protected override async Task Load()
    {
        await Read(clusters, "/api/clusters");
        if (Chosen is Preset.Containers)
        {
            await Read(stopped, AgentRows.First($"id~'{Cluster?.Id}-lxc-'&&status!='running'&&template!=true", MostStopped));
        }

        if (Cluster is not { } chosen)
        {
            return;
        }

        await FindLast(chosen);
        if (Chosen is Preset.Containers)
        {
            return;
        }

        var askedFor = planned;
        var answer = await Client.Send(HttpMethod.Post, $"/api/clusters/{chosen.Id}/campaigns/plan", Body());
        if (askedFor != planned)
        {
            return; // an option was changed meanwhile, and its plan is read next
        }

        if (answer.IsOk)
        {
            (plan, plannedAt, problem, stale) = (answer.Read<CampaignPlan>(), Clock.GetUtcNow(), null, null);
            var known = Asked.IsByHand ? hosts : []; // a plan for one host must not take the others out of the choice
            hosts = [.. plan.Nodes.Select(node => node.Node.Value).Union(known).Order(StringComparer.Ordinal)];
        }
        else if (plan is null)
        {
            problem = answer.Problem;
        }
        else
        {
            stale = answer.Problem;
        }
    }

    private static string Pending(ClusterOverview cluster) => Clusters.Compliance.Words(cluster.Patches, cluster.Verdicts);

    private async Task FindLast(ClusterOverview chosen)
    {
        var answer = await Client.Get($"/api/clusters/{chosen.Id}/campaigns?limit=1");
        last = answer.IsOk ? answer.Read<CampaignView[]>().FirstOrDefault() : null;
        lastSettings = last is null ? [] : OrderForm.Of(answer.Read()[0].GetProperty("order")).Settings;
    }

    private string Total(CampaignPlan shown)
    {
        var minutes = shown.Nodes.Sum(node => ExpectedTime.Of(node, shown.Order, last).Minutes);
        if (shown.Order.ByHand)
        {
            return $"{Show.Count(shown.Nodes.Count, "node")}, no time limit";
        }

        var restarts = shown.Nodes.Count(node => node.Forecast?.Restart.Outlook is RebootOutlook.Expected);
        var expected = restarts is 0 ? string.Empty : $", {Show.Count(restarts, "reboot")} expected";
        return $"{Show.Count(shown.Nodes.Count, "node")}{expected}, about {CampaignWords.Time(TimeSpan.FromMinutes(minutes))}";
    }

    private Dictionary<string, object?> Body()
    {
        var body = new Dictionary<string, object?>(Asked.Body());
        if (AskedStart is not null)
        {
            body["start_at"] = AskedStart;
        }

        return body;
    }

    private void Pick(string id, bool isPicked) => _ = isPicked ? picked.Add(id) : picked.Remove(id);

    private void PickAll(bool arePicked)
    {
        picked.Clear();
        picked.UnionWith(arePicked ? (clusters.Value ?? []).Select(cluster => cluster.Id.Value) : []);
    }

    // A preset says what is updated; how, stays as it was chosen.
    private void Take(Preset preset) =>
        Go(
            preset.Name, [.. preset.Settings, .. Asked.Settings.Where(setting => !Preset.Decides(setting))],
            preset.Name is Preset.ByHand ? null : AskedStart);

    private void TakeLast() => Go(Preset.Last, lastSettings, AskedStart);

    private void Keep(OrderForm form) => Go(preset: null, form.Settings, AskedStart);

    private void SetSnapshotRemoval(bool isOn)
    {
        var form = Asked;
        form["remove_snapshots"] = isOn ? "true" : "false";
        Keep(form);
    }

    private void SetLater(string? when)
    {
        var night = TimeZoneInfo.ConvertTime(Clock.GetUtcNow(), Wall).AddHours(-UsualHour).Date.AddDays(1).AddHours(UsualHour);
        var start = LocalTime.Write(Readers.Zones.ToInstant(night, Wall), Wall);
        Go(AskedPreset, Asked.Settings, when is "later" ? LocalTime.ToUtc(start, Wall) : null);
    }

    // An empty field must not turn into a start now.
    private void SetStart(string? local) => Go(AskedPreset, Asked.Settings, LocalTime.ToUtc(local, Wall) ?? "none");

    private void Go(string? preset, IEnumerable<string> settings, string? start) =>
        Navigation.NavigateTo(AddressOf(AskedCluster, preset, settings, start), replace: true);

    private string AddressOf(string? cluster, string? preset, IEnumerable<string> settings, string? start) =>
        Navigation.GetUriWithQueryParameters(
            Navigation.ToAbsoluteUri("/campaigns/new").ToString(),
            new Dictionary<string, object?> { ["cluster"] = cluster, ["preset"] = preset, ["set"] = settings.ToArray(), ["at"] = start });

    private Task Start()
    {
        if (Chosen is Preset.Containers)
        {
            return UpdateContainers();
        }

        return AskedStart is null ? StartNow() : StartLater();
    }

    // A filter has room for so many clusters.
    private async Task UpdateContainers()
    {
        const int MostNamed = 30;
        IEnumerable<string> filters = Targets.Count == clusters.Value!.Count
            ? [string.Empty]
            : Targets.Chunk(MostNamed)
                .Select(some => $"&&({string.Join("||", some.Select(one => $"id~{AgentFilter.Quote($"{one.Id}-")}"))})");
        var batches = new List<string?>();
        foreach (var filter in filters)
        {
            var body = new PatchRequest(Mode: "apply")
            {
                Filter = $"proxmox_type=='lxc'&&status=='running'&&template!=true{filter}",
                StartAt = AskedStart,
            };
            var batch = await Do(HttpMethod.Post, "/api/patches", body);
            if (batch.IsOk)
            {
                batches.Add(batch.Read<BatchView>().Id);
            }
        }

        if (batches.Count > 0)
        {
            Navigation.NavigateTo(batches is [var only] ? $"/operations?batch={only}" : "/operations");
        }
    }

    private async Task StartLater()
    {
        var failed = new List<(string, string)>();
        foreach (var cluster in Targets)
        {
            var answer = await Client.Send(HttpMethod.Post, $"/api/clusters/{cluster.Id}/campaigns/planned", Body());
            if (answer.Problem is { } refusal)
            {
                failed.Add((cluster.Name, refusal.All));
            }
        }

        refused = failed;
        if (failed is [])
        {
            Navigation.NavigateTo("/campaigns");
        }
    }

    private async Task StartNow()
    {
        var body = Body();
        body["clusters"] = Targets.Select(cluster => cluster.Id.Value).ToArray();
        var answer = await Client.Send(HttpMethod.Post, "/api/campaigns", body);
        problem = answer.Problem;
        if (!answer.IsOk)
        {
            return;
        }

        var started = answer.Read<IReadOnlyList<StartedCampaign>>();
        refused = [.. started.Where(one => one.Refusal is not null).Select(one => (NameOf(one.Cluster), one.Refusal!.Message))];
        if (refused.Count is 0)
        {
            Navigation.NavigateTo(started is [{ Campaign: { } only }] ? $"/campaigns/{only.Cluster}/{only.Id}" : "/campaigns");
        }

        string NameOf(string id) => Targets.FirstOrDefault(cluster => cluster.Id.Value == id)?.Name ?? id;
    }
}
