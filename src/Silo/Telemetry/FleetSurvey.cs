using System.Diagnostics.Metrics;
using System.Text.Json;
using Microsoft.EntityFrameworkCore;
using NannyOrleans.Domain.Access;
using NannyOrleans.Domain.Alerts;
using NannyOrleans.Domain.Campaigns;
using NannyOrleans.Domain.Clusters;
using NannyOrleans.Domain.Operations;
using NannyOrleans.Domain.Verdicts;
using NannyOrleans.Domain.Vulnerabilities;
using NannyOrleans.Grains.Advisories;
using NannyOrleans.Grains.Clusters;
using NannyOrleans.Grains.Compliance;
using NannyOrleans.Grains.Fleet;
using NannyOrleans.Grains.Recurring;
using NannyOrleans.Grains.Telemetry;
using NannyOrleans.Protocol.Ids;
using NannyOrleans.Silo.History;

namespace NannyOrleans.Silo.Telemetry;

/// <summary>
/// Looks at the whole fleet now and then, for figures that nobody can count up: who asks for metrics can't wait for grains. Every silo looks and
/// says the same; add them up and they are too many. A figure that is old is no figure any more, and is left out rather than shown.
/// </summary>
internal sealed partial class FleetSurvey : RecurringService
{
    private const string NodeStatusOf = "nanny.node.status";
    private const string QuorumOf = "nanny.cluster.quorum";
    private const string Unknown = "unknown";

    private readonly IGrainFactory grains;
    private readonly IDbContextFactory<HistoryDb> databases;
    private readonly ILogger<FleetSurvey> logger;
    private Figures? fleet;
    private Figures? work;
    private Figures? findings;
    private TimeSpan period = Shortest;

    public FleetSurvey(
        IGrainFactory grains, IDbContextFactory<HistoryDb> databases, Instruments instruments, Passes passes, ILogger<FleetSurvey> logger)
        : base("fleet-survey", passes)
    {
        this.grains = grains;
        this.databases = databases;
        this.logger = logger;
        Add(
            "nanny.nodes", "{node}",
            "Proxmox VE hosts and machines, by nanny_node_status. Those that are offline do not report; no-agent is unknown.",
            () => fleet, NodeStatusOf);
        Add(
            "nanny.clusters", "{cluster}",
            "Clusters, by nanny_cluster_quorum: quorate, lost, standalone or unknown. It is unknown also where they could not be asked.",
            () => fleet, QuorumOf);
        Add(
            "nanny.verdicts", "{machine}",
            "Machines that can be updated, by their nanny_verdict.",
            () => fleet, "nanny.verdict");
        Add(
            "nanny.outbox.jobs", "{job}",
            "Tasks that have not ended, by nanny_operation_kind and nanny_operation_status. Pending ones wait, running ones are at their "
            + "agents.",
            () => work, Instruments.OperationKind, Instruments.OperationStatus);
        Add("nanny.outbox.oldest.age", "s", "How long the oldest pending task has waited; 0 when none is pending.", () => work);
        Add(
            "nanny.campaigns", "{campaign}",
            "Rolling updates that have not ended, by nanny_campaign_state, such as halted.",
            () => work, Instruments.CampaignState);

        Add(
            "nanny.alerts", "{alert}",
            "Open alerts that are not muted, by nanny_alert_kind and nanny_alert_severity.",
            () => work, "nanny.alert.kind", "nanny.alert.severity");
        Add(
            "nanny.updates.open", "{update}",
            "Pending updates of all machines, by nanny_update_kind: security or other.",
            () => work, "nanny.update.kind");
        Add(
            "nanny.machines", "{machine}",
            "Machines that are not compliant, by nanny_compliance, such as overdue or unchecked.",
            () => work, "nanny.compliance");
        Add(
            "nanny.vulnerabilities", "{vulnerability}",
            "Open vulnerabilities that nobody has accepted, by nanny_vulnerability_kind: exploited, fixable, old-code or no-fix. A "
            + "number counts once in a kind, and an exploited one is in another kind too. It is missing while advisories are off. While "
            + "they are too old, or no machine is checked, it has only the counts above 0. The kind exploited is 0 only with a current "
            + "list of them.",
            () => findings, "nanny.vulnerability.kind");
        Add(
            "nanny.vulnerabilities.unchecked", "{machine}",
            "Machines whose vulnerabilities are not all known. The counts of nanny_vulnerabilities may lack theirs.",
            () => findings);
        Add(
            "nanny.advisories.age", "s",
            "The age of the advisories of each nanny_feed. After seven days the data does not count.",
            () => findings, "nanny.feed");

        void Add(string name, string unit, string what, Func<Figures?> figures, params string[] attributes) =>
            instruments.Meter.CreateObservableGauge(name, () => Fresh(figures()).Where(figure => figure.Name == name).Select(figure =>
                new Measurement<double>(figure.Value, attributes.Zip(figure.Attributes).Select(pair => KeyValuePair.Create(pair.First, (object?)pair.Second)))), unit, what);
    }

    protected override TimeSpan Period => period;

    /// <summary>Surveys a large fleet less often. The limit is for a pass that only took long because the server was suspended.</summary>
    internal static TimeSpan ChoosePeriod(TimeSpan lastPass) =>
        TimeSpan.FromTicks(Math.Clamp(Rest * lastPass.Ticks, Shortest.Ticks, Longest.Ticks));

    protected override async Task Pass(CancellationToken stopping)
    {
        var began = Clock.GetTimestamp();
        var ofFleet = await LookAtFleet(stopping);
        var ofWork = await LookAtWork(stopping);
        var ofHoles = await LookAtHoles();
        period = ChoosePeriod(Clock.GetElapsedTime(began));
        fleet = new(Clock.GetTimestamp(), 3 * period, ofFleet);
        work = new(Clock.GetTimestamp(), 3 * period, ofWork);
        findings = new(Clock.GetTimestamp(), 3 * period, ofHoles);
    }

    // What can't be read here must not hide the other figures.
    private async Task<IReadOnlyList<Figure>> LookAtHoles()
    {
        var figures = new List<Figure>();
        try
        {
            var now = Clock.GetUtcNow();
            var book = await grains.GetGrain<IAdvisoriesGrain>(0).Book();
            foreach (var feed in book.Feeds)
            {
                figures.Add(new("nanny.advisories.age", Math.Max(0, (now - feed.DataAt).TotalSeconds), feed.Name));
            }

            if (book.IsOn)
            {
                var clusters = await SumHoles();
                figures.Add(new("nanny.vulnerabilities.unchecked", clusters.Sum(cluster => cluster.Unknown.Count)));
                var sums = FindingMerging.Known(book, clusters, now);
                figures.AddRange(sums.Select(sum => new Figure("nanny.vulnerabilities", sum.Value, sum.Key)));
            }
        }
        catch (Exception failure)
        {
            LogHolesNotRead(failure.Message);
        }

        return figures;
    }

    private async Task<ClusterHoles[]> SumHoles()
    {
        if (await FleetParts.OfAll(grains, ClusterScope.All) is { } parts)
        {
            return await parts.HoleTotals();
        }

        // A few at a time: during an upgrade the fleet may be large, and its answers would not fit into memory together.
        ClusterHoles[] clusters = [];
        foreach (var some in (await grains.GetGrain<IFleetGrain>(0).Clusters()).Chunk(AtOnce))
        {
            clusters = [FindingSums.ForTotals([.. clusters, .. await grains.SumHoles(some)])];
        }

        return clusters;
    }

    private async Task<IReadOnlyList<Figure>> LookAtFleet(CancellationToken cancellationToken)
    {
        var census = await CountInParts() ?? await CountSingly(cancellationToken);
        var nodes = census.Nodes;
        (NodeStatus Status, int Count)[] byStatus =
        [
            (NodeStatus.NoAgent, nodes.NoAgent), (NodeStatus.Offline, nodes.Offline), (NodeStatus.Online, nodes.Online - nodes.Maintenance),
            (NodeStatus.Maintenance, nodes.Maintenance),
        ];
        return
        [
            .. byStatus.Select(some => new Figure("nanny.nodes", some.Count, Instruments.Word(some.Status))),
            .. FleetCensus.QuorumStates.Select(quorum => new Figure("nanny.clusters", census.Quorums.GetValueOrDefault(quorum), quorum)),
            .. FiguresOf(census.Verdicts),
        ];
    }

    // Null for a small fleet, and when a cluster can't be asked.
    private async Task<FleetCensus?> CountInParts()
    {
        try
        {
            return await FleetParts.OfAll(grains, ClusterScope.All) is { } parts ? await parts.Census() : null;
        }
        catch (Exception failure)
        {
            LogPartsNotAsked(failure.Message);
            return null;
        }
    }

    private async Task<FleetCensus> CountSingly(CancellationToken cancellationToken)
    {
        var counted = new List<FleetCensus>();
        foreach (var some in (await grains.GetGrain<IFleetGrain>(0).Clusters()).Chunk(AtOnce))
        {
            cancellationToken.ThrowIfCancellationRequested();
            counted.Add(FleetCensus.Of([.. some.Zip(await Task.WhenAll(some.Select(Ask)))]));
        }

        return FleetCensus.Sum(counted);
    }

    private static Figure[] FiguresOf(VerdictCounts? counts)
    {
        const string Name = "nanny.verdicts";
        if (counts is null)
        {
            return [];
        }

        return
        [
            new(Name, counts.Fine, "fine"), new(Name, counts.NeedsWork, "needs-work"), new(Name, counts.Urgent, "urgent"),
            new(Name, counts.Unknown, Unknown),
        ];
    }

    // One that can't be asked must not hide the others.
    private async Task<ClusterOverview?> Ask(ClusterId id)
    {
        try
        {
            return await grains.GetGrain<IClusterGrain>(id.Value).Overview();
        }
        catch (Exception failure)
        {
            LogNotAsked(id, failure.Message);
            return null;
        }
    }

    private async Task<IReadOnlyList<Figure>> LookAtWork(CancellationToken cancellationToken)
    {
        await using var database = await databases.CreateDbContextAsync(cancellationToken);
        var alive = await database.Operations.Where(row => row.Completed == null).GroupBy(row => new { row.Kind, row.Status })
            .Select(group => new { group.Key.Kind, group.Key.Status, Count = group.Count(), Oldest = group.Min(row => row.Created) }).ToListAsync(cancellationToken);
        var campaigns = (await database.Campaigns.Where(row => row.Completed == null).Select(row => row.Record).ToListAsync(cancellationToken))
            .Select(record => JsonElement.Parse(record).GetProperty("status").GetString()).ToLookup(status => status);
        var alerts = await database.Alerts.Where(row => !row.Settled && row.Ended == null && !row.Muted)
            .GroupBy(row => new { row.Kind, row.Severity }).Select(rows => new { rows.Key, Count = rows.Count() })
            .ToDictionaryAsync(one => (one.Key.Kind, (AlertLevel)one.Key.Severity), one => one.Count, cancellationToken);
        var today = await grains.GetGrain<IComplianceGrain>(0)
            .Trend(DateOnly.FromDateTime(Clock.GetUtcNow().AddHours(-1).UtcDateTime), null);
        var oldest = alive.Where(row => row.Status == $"{OperationStatus.Pending}").Min(row => (long?)row.Oldest);
        return
        [
            .. from kind in Enum.GetValues<OperationKind>()
               from status in (OperationStatus[])[OperationStatus.Pending, OperationStatus.Running]
               select new Figure("nanny.outbox.jobs", alive.Find(row => row.Kind == $"{kind}" && row.Status == $"{status}")?.Count ?? 0, Instruments.Word(kind), Instruments.Word(status)),
            .. from kind in AlertKind.All.Keys
               from level in Enum.GetValues<AlertLevel>()
               select new Figure("nanny.alerts", alerts.GetValueOrDefault((kind, level)), kind, Instruments.Word(level)),
            .. today.TakeLast(1).SelectMany(day => new Figure[]
            {
                new("nanny.updates.open", day.Security, "security"), new("nanny.updates.open", day.Open - day.Security, "other"),
                new("nanny.machines", day.Overdue, "overdue"), new("nanny.machines", day.Unchecked, "unchecked"),
            }),
            new Figure("nanny.outbox.oldest.age", oldest is null ? 0 : Math.Max(0, (Clock.GetUtcNow().ToUnixTimeMilliseconds() - oldest.Value) / 1000.0)),
            .. from status in (CampaignStatus[])[CampaignStatus.Running, CampaignStatus.Paused, CampaignStatus.Halted, CampaignStatus.Aborting]
               select new Figure("nanny.campaigns", campaigns[Instruments.Word(status)].Count(), Instruments.Word(status)),
        ];
    }

    private IReadOnlyList<Figure> Fresh(Figures? figures) =>
        figures is not null && Clock.GetElapsedTime(figures.At) < figures.Good ? figures.All : [];

    private const int AtOnce = 100;
    private const int Rest = 20;
    private static readonly TimeSpan Shortest = TimeSpan.FromSeconds(15);
    private static readonly TimeSpan Longest = TimeSpan.FromHours(1);

    private sealed record Figures(long At, TimeSpan Good, IReadOnlyList<Figure> All);

    private sealed record Figure(string Name, double Value, params string[] Attributes);

    [LoggerMessage(3029, LogLevel.Warning, "Vulnerabilities could not be counted for metrics: {Reason}", EventName = "HolesNotSurveyed")]
    private partial void LogHolesNotRead(string reason);

    [LoggerMessage(3030, LogLevel.Debug, "Each cluster is asked for metrics, since a silo has failed: {Reason}")]
    private partial void LogPartsNotAsked(string reason);

    [LoggerMessage(3022, LogLevel.Warning, "Cluster {Cluster} could not be asked for metrics: {Reason}", EventName = "ClusterNotSurveyed")]
    private partial void LogNotAsked(ClusterId cluster, string reason);
}
