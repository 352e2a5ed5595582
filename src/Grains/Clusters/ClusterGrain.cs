using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Options;
using NannyOrleans.Domain;
using NannyOrleans.Domain.Agents;
using NannyOrleans.Domain.Campaigns;
using NannyOrleans.Domain.Clusters;
using NannyOrleans.Domain.Guests;
using NannyOrleans.Domain.Nodes;
using NannyOrleans.Domain.Targets;
using NannyOrleans.Domain.Upgrades;
using NannyOrleans.Grains.Campaigns;
using NannyOrleans.Grains.Changes;
using NannyOrleans.Grains.Guests;
using NannyOrleans.Grains.Nodes;
using NannyOrleans.Grains.Operations;
using NannyOrleans.Grains.Updates;
using NannyOrleans.Protocol.Ids;
using NannyOrleans.Protocol.Metrics;

namespace NannyOrleans.Grains.Clusters;

[GrainType("cluster")]
internal sealed partial class ClusterGrain(
    [PersistentState("cluster")] IPersistentState<ClusterState> stored,
    IOptions<CheckOptions> checks,
    PatchSettings settings,
    Announcer changes,
    ShownClusters shownClusters,
    TimeProvider clock,
    ILogger<ClusterGrain> logger) : Grain, IClusterGrain
{
    private readonly ShownNodes shown = new();
    private readonly HashSet<NodeName> unread = [];
    private readonly HashSet<NodeName> forgotten = [];
    private readonly Dictionary<NodeName, (Freshness Freshness, bool IsOld)> told = [];
    private readonly Dictionary<NodeName, string> troubles = [];
    private readonly Dictionary<NodeName, DateTimeOffset> askedAboutSilence = [];
    private ClusterIndex index = new() { Stored = new() };
    private IReadOnlyList<MachineLink> machines = [];
    private Task gathering = Task.CompletedTask;
    private DateTimeOffset readAgainAt;
    private DateTimeOffset watchedUntil;
    private IGrainTimer? aging;
    private DateTimeOffset agesAt = DateTimeOffset.MaxValue;

    private ClusterId Id => ClusterId.Parse(this.GetPrimaryKeyString());

    public override Task OnActivateAsync(CancellationToken cancellationToken)
    {
        // What was found stands until the next look, and a day longer: that one may fail.
        index = new()
        {
            Stored = stored.State,
            LooksForUpdates = checks.Value.Rhythm is not null,
            UpdatesStandFor = checks.Value.Rhythm is { } rhythm ? rhythm.Every + TimeSpan.FromDays(1) : UpdateStatuses.UsuallyStandsFor,
        };
        unread.UnionWith(stored.State.Nodes.Select(member => member.Node));
        return Task.CompletedTask;
    }

    public async Task Enrol(NodeName node, Enrolment enrolment)
    {
        await Gather();
        await Store(index => index.Enrol(node, enrolment), node);
        forgotten.Remove(node);
    }

    public async Task<Refusal?> ProveMembership(MembershipClaim claim)
    {
        await Gather();
        if (claim.Refused(Id, index.MembershipKey) is { } refusal)
        {
            return refusal;
        }

        if (claim.Key is { } key)
        {
            await Store(index => index.EnrolMembership(key));
        }

        return null;
    }

    public Task<bool> Admits(MembershipClaim claim) => Task.FromResult(index.Admits(Id, claim));

    public async Task ForgetNode(NodeName node)
    {
        await Gather();
        await Store(index => index.Without(node));
        unread.Remove(node);
        forgotten.Add(node);
    }

    public async Task ForgetGuest(Vmid vmid)
    {
        await Gather();
        await Store(index => index.Without(vmid));
    }

    public async Task Revoke(NodeName node)
    {
        await Gather();
        await Store(index => index.Revoke(node), node);
    }

    public async Task RecordInventory(NodeName node, NodeInventory inventory)
    {
        if (forgotten.Contains(node))
        {
            return; // a report that was on its way would bring the node back
        }

        await Gather();
        await Store(index => index.RecordInventory(node, inventory, remembered: false, clock.GetUtcNow()), node);
        unread.Remove(node); // only now: a reader in between would see neither this nor what is stored
        Heard(node);
        AskAboutOverlaps(node);
        if (clock.GetUtcNow() < watchedUntil)
        {
            await GrainFactory.GetGrain<IClusterPatchOrchestrator>(this.GetPrimaryKeyString()).Look();
        }

        if (AgentUpgrades.IsPackaged(inventory.Report?.AgentVersion))
        {
            await GrainFactory.GetGrain<IAgentUpgradesGrain>(Id.Value).Resume();
        }

        await KnowAccess();
        await DropSettingsOfDeleted();
        LookForUpdates(node);
        AskForDueLooks();
        _ = ForgetUpdatesOfDeleted(node);
        _ = ForgetRemovedSources(node);
    }

    public Task RecordMetrics(NodeName node, NodeMetrics metrics)
    {
        if (!SampleStates.AreSame(index.Known.GetValueOrDefault(node)?.Metrics, metrics))
        {
            Outdate();
        }

        index = index.RecordMetrics(node, metrics, clock.GetUtcNow());
        Heard(node);
        return Task.CompletedTask;
    }

    public Task RecordContact(NodeName node)
    {
        index = index.RecordContact(node, clock.GetUtcNow());
        Heard(node);
        return Task.CompletedTask;
    }

    public async Task RecordPatch(Vmid vmid, PatchState patches)
    {
        await Gather();
        if (!ReferenceEquals(index.RecordPatch(vmid, patches), index))
        {
            await Store(index => index.RecordPatch(vmid, patches));
            LookAtNextGuest(vmid, patches);
            if (patches.Aftercare is not null)
            {
                AskForDueLooks();
            }
        }
    }

    public async Task<Refusal?> AnnotateGuest(Vmid vmid, AnnotationChange change)
    {
        await Gather();
        return index.Find(vmid) is null ? Unknown(vmid) : await Store(index => index.Annotate(vmid, change));
    }

    public async Task<Refusal?> AnnotateNode(NodeName node, AnnotationChange change)
    {
        await Gather();
        return await Store(index => index.Annotate(node, change, Id.IsMachine), node);
    }

    public async Task<ClusterView> View(IReadOnlyList<MachineLink> machines)
    {
        await GatherWithAccess();
        this.machines = machines;
        return Show();
    }

    public async Task<ClusterOverview> Overview()
    {
        await GatherWithAccess();
        return Show().Overview;
    }

    public async Task<IReadOnlyList<Target>> Find(string text, IReadOnlyList<MachineLink>? machines)
    {
        await GatherWithAccess();
        this.machines = machines ?? this.machines;
        if (Targets.ContainerOf(text) is { } container && container.Cluster == Id && index.Find(container.Vmid) is { } placed
            && index.Stored.Nodes.FirstOrDefault(member => member.Node == placed.Node) is { } parent)
        {
            var node = shown.One(Id, index, this.machines, parent, clock.GetUtcNow());
            if (node.Guests?.FirstOrDefault(guest => guest.Vmid == container.Vmid) is { } guest && guest.Id == text)
            {
                return [new Target(Id, index.Stored.Name ?? Id.Value, node with { Guests = null }, guest)];
            }
        }

        return [.. Targets.Matching(Id, index.Stored.Name ?? Id.Value, Shown().Views, text)];
    }

    public async Task<AgentPage> List(AgentQuery query, IReadOnlyList<MachineLink> machines)
    {
        await GatherWithAccess();
        this.machines = machines;
        return query.Of(Shown().Rows);
    }

    public async Task<IReadOnlyList<LinkedVm>> Linked(IReadOnlyList<MachineLink> machines)
    {
        await Gather();
        this.machines = machines;
        return [.. LinkedVm.In(Id, index.Stored.Name ?? Id.Value, Shown().Views)];
    }

    public async Task<CampaignView> Picture(TimeSpan? pace)
    {
        await Gather();
        var now = clock.GetUtcNow();
        watchedUntil = pace is null ? watchedUntil : now + WatchedFor;
        var server = ClusterPictures.ServerOf(index, ServerMachine.Macs);
        return new(ClusterPictures.Of(index, pace, now, server?.Seen.Vmid), server?.Node);
    }

    public async Task<bool> HasUnreadNode()
    {
        await Gather();
        return unread.Count > 0;
    }

    // A host that can't be read now may well have reported it.
    private Refusal Unknown(Vmid vmid) => unread.Count is 0
        ? new("unknown-guest", "No host has reported this guest.")
        : new("node-unread", $"What {string.Join(", ", unread.OrderBy(node => node.Value, StringComparer.Ordinal))} reported can't be read at the moment, and no other host has guest {vmid}. Try again in a minute.");

    private (IReadOnlyList<NodeView> Views, IEnumerable<AgentRow> Rows) Shown() => shown.Of(Id, index, machines, clock.GetUtcNow());

    /// <summary>
    /// Reads what the nodes have stored, once after each activation. Not while it activates: a node that waits for its silo would hold up
    /// the activation until it times out. One that can't be read is shown as silent, which must not hide the others, and asked again.
    /// </summary>
    private Task Gather() => unread.Count is 0 ? Task.CompletedTask
        : !gathering.IsCompleted ? gathering
        : clock.GetUtcNow() < readAgainAt ? Task.CompletedTask
        : gathering = GatherOnce();

    private async Task GatherOnce()
    {
        var read = await Task.WhenAll(unread.ToArray().Select(async node => (Node: node, Inventory: await Read(node))));
        foreach (var (node, inventory) in read.Where(one => one.Inventory is not null).OrderBy(one => one.Inventory!.ReceivedAt))
        {
            if (unread.Remove(node) && inventory!.Report is not null)
            {
                index = index.RecordInventory(node, inventory, remembered: true, clock.GetUtcNow()) with { Stored = index.Stored };
            }
        }

        readAgainAt = clock.GetUtcNow() + ReadAgainAfter;
        SayChanged(); // to those who have looked before
        await TellLinks();
    }

    private async Task<NodeInventory?> Read(NodeName node)
    {
        var limit = readAgainAt == default ? FirstReadLimit : ReadLimit;
        try
        {
            return await GrainFactory.GetGrain<INodeGrain>(new NodeKey(Id, node).ToString()).Inventory().WaitAsync(limit, clock);
        }
        catch (Exception failure)
        {
            Log.NotRead(logger, this.GetPrimaryKeyString(), node, failure.Message);
            return null;
        }
    }

    /// <summary>
    /// Stores what a change does to the stored part, then makes it: what is shown must not be ahead of what a restart would show. Made once
    /// more on the index of then if reads came in between and have gathered more.
    /// </summary>
    private async Task<Refusal?> Store(Func<ClusterIndex, Outcome<ClusterIndex>> change, NodeName? node = null)
    {
        var before = index;
        var outcome = change(before);
        if (outcome.IsRefused)
        {
            return outcome.Refusal;
        }

        if (ReferenceEquals(outcome.Value, before))
        {
            return null;
        }

        // First: once the cluster's copy is gone, nothing says that the guest's own ledger is of an earlier guest of its number.
        await Task.WhenAll(before.LedgersDroppedIn(outcome.Value).Select(ForgetLedger));
        try
        {
            await stored.Replace(outcome.Value.Stored, this);
            index = ReferenceEquals(index, before) ? outcome.Value
                : change(index) is { IsRefused: false } again ? again.Value with { Stored = outcome.Value.Stored } : outcome.Value;
        }
        finally
        {
            SayChanged(node); // also after a failure, which may have landed
        }

        await TellLinks();
        return null;
    }

    private Task ForgetLedger(Vmid vmid) => GrainFactory.GetGrain<IGuestGrain>(new GuestKey(Id, vmid).ToString()).Forget();

    private void Heard(NodeName node)
    {
        changes.Say(new(ChangeKind.Metrics, Id, node.Value));
        if (index.Stored.Nodes.FirstOrDefault(member => member.Node == node) is { } member)
        {
            Look(member, clock.GetUtcNow());
        }
    }

    // What a node has said grows old of itself: nothing is done then, and yet it is shown as another.
    private void Look(Member member, DateTimeOffset now)
    {
        var fresh = Freshness.Of(index, member, now);
        var known = index.Known.GetValueOrDefault(member.Node) ?? NodeKnown.Nothing;
        var isOld = known.IsOld(known.Inventory?.ReceivedAt, now);
        if (!told.TryGetValue(member.Node, out var before) || before != (fresh, isOld))
        {
            told[member.Node] = (fresh, isOld);
            SayChanged(member.Node);
            if (before.Freshness.Online && !fresh.Online)
            {
                AskOthers(member, now);
            }
        }

        NoteTroubles(member.Node, fresh.Online);
        if (known.NextOldAfter(now) is { } at && at < agesAt)
        {
            agesAt = at;
            aging?.Dispose();
            aging = this.RegisterGrainTimer(Age, at - now + Tick, Timeout.InfiniteTimeSpan);
        }
    }

    // Only to be quick: if this is lost, the cluster is searched at its usual moment.
    private void NoteTroubles(NodeName node, bool isOnline)
    {
        var mark = NodeTroubles.MarkOf(index, index.Known.GetValueOrDefault(node) ?? NodeKnown.Nothing, isOnline);
        if (troubles.GetValueOrDefault(node) != mark)
        {
            SearchSoon();
        }

        troubles[node] = mark;
    }

    private void SearchSoon() => GrainFactory.GetGrain<ISearchRequests>(0).SearchSoon(Id).Ignore();

    // Whether its host is down or its agent alone, the others see: their last word of it may be minutes old. Nobody waits, and who is silent too is not there to be asked.
    private void AskOthers(Member silent, DateTimeOffset now)
    {
        // An answer from the last third of this silence knows of it. To an overloaded server all seem silent, one after the other.
        var lastThird = now - (now - index.Known.GetValueOrDefault(silent.Node)?.HeardAt) / NodeKnown.MissedIntervals;
        foreach (var other in index.Stored.Nodes.Where(other => other.Node != silent.Node && index.Known.GetValueOrDefault(other.Node)?.IsOnline(now) is true))
        {
            if (askedAboutSilence.TryGetValue(other.Node, out var askedAt) && lastThird < askedAt && askedAt <= now)
            {
                continue;
            }

            askedAboutSilence[other.Node] = now;
            GrainFactory.GetGrain<INodeGrain>(new NodeKey(Id, other.Node).ToString()).Discover(new(null) { HostOnly = true }).Ignore();
        }
    }

    // Their next reports tell a migration from two guests with one number, and may be minutes away. Nobody waits.
    private void AskAboutOverlaps(NodeName reporter)
    {
        var awaited = index.Overlaps.Where(overlap => overlap.Last == reporter).Select(overlap => overlap.Awaited).Distinct();
        foreach (var other in awaited.Where(other => index.Known[other].IsOnline(clock.GetUtcNow())))
        {
            GrainFactory.GetGrain<INodeGrain>(new NodeKey(Id, other).ToString()).Discover(new(null) { HostOnly = true }).Ignore();
        }
    }

    private Task Age()
    {
        agesAt = DateTimeOffset.MaxValue;
        foreach (var member in index.Stored.Nodes)
        {
            Look(member, clock.GetUtcNow());
        }

        return Task.CompletedTask;
    }

    // A campaign that runs looks far more often.
    private static readonly TimeSpan WatchedFor = TimeSpan.FromMinutes(1);

    // A server that has just started compiles the code that reads a node, which takes seconds on a busy machine.
    private static readonly TimeSpan FirstReadLimit = TimeSpan.FromSeconds(10);
    private static readonly TimeSpan ReadLimit = TimeSpan.FromSeconds(3);
    private static readonly TimeSpan ReadAgainAfter = TimeSpan.FromSeconds(30);
    private static readonly TimeSpan Tick = TimeSpan.FromMilliseconds(10); // the last moment at which a word stands for the present is not over yet

    private static partial class Log
    {
        [LoggerMessage(1201, LogLevel.Warning, "Cluster {Cluster}: what node {Node} has reported can't be read: {Reason}")]
        public static partial void NotRead(ILogger logger, string cluster, NodeName node, string reason);

        [LoggerMessage(1202, LogLevel.Warning, "{Target}: its updates could not be looked for: {Reason}")]
        public static partial void NotLookedFor(ILogger logger, string target, string reason);

        [LoggerMessage(1203, LogLevel.Warning, "Node {Node}: pending updates of deleted guests could not be dropped: {Reason}")]
        public static partial void NotForgotten(ILogger logger, NodeName node, string reason);

        [LoggerMessage(1209, LogLevel.Warning, "{Target}: pending updates of the removed source {Source} could not be dropped: {Reason}")]
        public static partial void SourceNotForgotten(ILogger logger, string target, string source, string reason);
    }
}
