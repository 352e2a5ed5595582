using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Options;
using NannyOrleans.Domain;
using NannyOrleans.Domain.Agents;
using NannyOrleans.Domain.Clusters;
using NannyOrleans.Domain.Exceptions;
using NannyOrleans.Domain.Guests;
using NannyOrleans.Domain.Nodes;
using NannyOrleans.Domain.Targets;
using NannyOrleans.Domain.Upgrades;
using NannyOrleans.Domain.Vulnerabilities;
using NannyOrleans.Grains.Advisories;
using NannyOrleans.Grains.Changes;
using NannyOrleans.Grains.Operations;
using NannyOrleans.Grains.Updates;
using NannyOrleans.Protocol.Ids;
using NannyOrleans.Protocol.Metrics;

namespace NannyOrleans.Grains.Clusters;

/// <summary>Routes a cluster's calls to its parts, which live as long as the activation and run in its turns.</summary>
[GrainType("cluster")]
internal sealed class ClusterGrain : Grain, IClusterGrain
{
    private readonly IOptions<CheckOptions> checkOptions;
    private readonly ClusterTopology topology;
    private readonly ClusterStore store;
    private readonly NodeLivenessMonitor liveness;
    private readonly GuestSettingsCache guestSettings;
    private readonly FindingMatcherCache findings;
    private readonly ClusterQueries queries;
    private readonly VulnerabilityQueries vulnerabilities;
    private readonly CampaignSubscription campaign;
    private readonly UpdateCheckScheduler updateChecks;
    private readonly FollowUpScheduler followUps;
    private readonly PendingUpdateCleanup cleanup;

    public ClusterGrain(
        [PersistentState("cluster")] IPersistentState<ClusterState> stored,
        IOptions<CheckOptions> checkOptions,
        PatchSettings settings,
        Announcer changes,
        ShownClusters shownClusters,
        AdvisoryCache advisories,
        TimeProvider clock,
        ILogger<ClusterGrain> logger)
    {
        var grains = GrainFactory;
        this.checkOptions = checkOptions;
        topology = new(ClusterId.Parse(this.GetPrimaryKeyString()), clock);
        var notifier = new ClusterChangeNotifier(topology.Id, changes, shownClusters, this, rebuildView: Overview);
        var fleetLinks = new FleetLinkNotifier(topology, grains, clock, logger);
        store = new(stored, topology, notifier, fleetLinks, this, grains, clock, logger);
        liveness = new(topology, notifier, this, grains, clock);
        guestSettings = new(topology, notifier, grains, clock, logger);
        findings = new(topology, notifier, advisories, grains, clock, logger);
        queries = new(topology, store, guestSettings, findings, shownClusters, clock);
        vulnerabilities = new(topology, queries, findings, advisories);
        campaign = new(topology, grains, clock);
        updateChecks = new(topology, campaign, checkOptions, settings, grains, clock, logger);
        followUps = new(topology, this, settings, grains, clock, logger);
        cleanup = new(topology, grains, logger);
    }

    private ClusterId Id => topology.Id;

    public override Task OnActivateAsync(CancellationToken cancellationToken)
    {
        store.Initialize(checkOptions.Value.Rhythm);
        return Task.CompletedTask;
    }

    public override Task OnDeactivateAsync(DeactivationReason reason, CancellationToken cancellationToken)
    {
        queries.StopPublishing();
        return Task.CompletedTask;
    }

    public async Task Enrol(NodeName node, Enrolment enrolment)
    {
        await store.Load();
        await store.Enrol(node, enrolment);
    }

    public async Task<Refusal?> ProveMembership(MembershipClaim claim)
    {
        await store.Load();
        if (claim.Refused(Id, topology.Index.MembershipKey) is { } refusal)
        {
            return refusal;
        }

        if (claim.Key is { } key)
        {
            await store.Apply(index => index.EnrolMembership(key));
        }

        return null;
    }

    public Task<bool> Admits(MembershipClaim claim) => Task.FromResult(topology.Index.Admits(Id, claim));

    public async Task ForgetNode(NodeName node)
    {
        await store.Load();
        await store.ForgetNode(node);
    }

    public Task ForgetGuest(Vmid vmid) => LoadAndApply(index => index.Without(vmid));

    public Task Revoke(NodeName node) => LoadAndApply(index => index.Revoke(node), node);

    public async Task RecordInventory(NodeName node, NodeInventory inventory)
    {
        if (store.IsForgotten(node))
        {
            return;
        }

        await store.Load();
        await store.RecordInventory(node, inventory);
        liveness.Refresh(node);
        liveness.QueryOverlappingNodes(node);
        await campaign.NotifyIfActive();
        if (AgentUpgrades.IsPackaged(inventory.Report?.AgentVersion))
        {
            await GrainFactory.GetGrain<IAgentUpgradesGrain>(Id.Value).Resume();
        }

        await guestSettings.Refresh();
        updateChecks.StartDueChecks(node);
        followUps.StartDueChecks();
        _ = cleanup.CleanDeletedGuests(node);
        _ = cleanup.CleanRemovedSources(node);
    }

    public Task RecordMetrics(NodeName node, NodeMetrics metrics)
    {
        liveness.RecordMetrics(node, metrics);
        return Task.CompletedTask;
    }

    public Task RecordContact(NodeName node)
    {
        liveness.RecordContact(node);
        return Task.CompletedTask;
    }

    public async Task RecordPatch(Vmid vmid, PatchState patches)
    {
        await store.Load();
        if (ReferenceEquals(topology.Index.RecordPatch(vmid, patches), topology.Index))
        {
            return;
        }

        await store.Apply(index => index.RecordPatch(vmid, patches));
        updateChecks.ContinueAfter(vmid, patches);
        if (patches.SourcesSeen is not null && topology.Index.Find(vmid) is { } placed)
        {
            _ = cleanup.CleanRemovedSources(placed.Node);
        }

        if (patches.Aftercare is not null)
        {
            followUps.StartDueChecks();
        }
    }

    public async Task<Refusal?> AnnotateGuest(Vmid vmid, AnnotationChange change)
    {
        await store.Load();
        if (topology.Index.Find(vmid) is null)
        {
            return store.RefuseUnknownGuest(vmid);
        }

        return await store.Apply(index => index.Annotate(vmid, change));
    }

    public Task<Refusal?> AnnotateNode(NodeName node, AnnotationChange change) =>
        LoadAndApply(index => index.Annotate(node, change, Id.IsMachine), node);

    public Task<ClusterState> Stored() => Task.FromResult(topology.Index.Stored);

    public Task Inherit(ExceptionTarget successor, Annotation inherited) =>
        LoadAndApply(index => index.Inherit(successor.Vmid, successor.Node, inherited, Id.IsMachine), successor.Node);

    public Task RecordRestore(Vmid vmid, Vmid restoredAs) => LoadAndApply(index => index.RecordRestore(vmid, restoredAs));

    public Task<ClusterView> View(IReadOnlyList<MachineLink> machines) => queries.GetView(machines);

    public Task<ClusterOverview> Overview() => queries.GetOverview();

    public Task<IReadOnlyList<Target>> Find(string text, IReadOnlyList<MachineLink>? machines) => queries.Find(text, machines);

    public Task<AgentPage> List(AgentQuery query, IReadOnlyList<MachineLink> machines) => queries.List(query, machines);

    public Task<IReadOnlyList<LinkedVm>> Linked(IReadOnlyList<MachineLink> machines) => queries.ListLinkedVms(machines);

    public Task<IReadOnlyList<Target>> VmsAround(AgentId agent, IReadOnlyList<MachineLink> machines) =>
        queries.FindVmsAround(agent, machines);

    public Task GuestSettingsChanged()
    {
        guestSettings.Invalidate();
        return Task.CompletedTask;
    }

    public async Task<ClusterLinks> Links()
    {
        await store.Load();
        return ClusterLinks.Of(Id, topology.Index) with { Silo = GrainContext.Address.SiloAddress?.ToParsableString() };
    }

    public async Task<CampaignView> Picture(TimeSpan? pace)
    {
        await store.Load();
        return campaign.CreatePicture(pace);
    }

    public async Task<bool> HasUnreadNode()
    {
        await store.Load();
        return store.HasUnreadNode;
    }

    public Task AdvisoriesChanged()
    {
        findings.Invalidate();
        return Task.CompletedTask;
    }

    public Task<ClusterHoles> SumHoles(IReadOnlyList<MachineLink> machines) => vulnerabilities.SumFindings(machines);

    public Task<IReadOnlyList<MachineHoleList>> ListHoles(HoleQuery query, IReadOnlyList<MachineLink> machines) =>
        vulnerabilities.ListFindings(query, machines);

    public Task<CveAnswers> FindCve(CveQuery query, IReadOnlyList<MachineLink> machines) => vulnerabilities.FindCve(query, machines);

    public Task<string[]> NeededFeeds(IReadOnlyList<MachineLink> machines) => vulnerabilities.ListNeededFeeds(machines);

    public Task<PackageAnswers> FindPackages(PackageQuery query, IReadOnlyList<MachineLink> machines) =>
        vulnerabilities.FindPackages(query, machines);

    public async Task<IReadOnlyList<ApplicationCount>> CountApplications(ApplicationQuery query, IReadOnlyList<MachineLink> machines) =>
        (await queries.GetApplications(machines)).Count(query);

    public async Task<IReadOnlyList<ApplicationRow>> ListApplications(ApplicationQuery query, IReadOnlyList<MachineLink> machines) =>
        (await queries.GetApplications(machines)).List(query);

    public async Task CheckSoon(string machine, string source)
    {
        if (await queries.Find(machine, machines: null) is [var target])
        {
            updateChecks.RequestCheck(target, source);
        }
    }

    private async Task<Refusal?> LoadAndApply(Func<ClusterIndex, Outcome<ClusterIndex>> change, NodeName? node = null)
    {
        await store.Load();
        return await store.Apply(change, node);
    }
}
