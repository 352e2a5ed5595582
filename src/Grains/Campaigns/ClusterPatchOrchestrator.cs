using Microsoft.Extensions.Logging;
using NannyOrleans.Domain;
using NannyOrleans.Domain.Access;
using NannyOrleans.Domain.Campaigns;
using NannyOrleans.Domain.Updates;
using NannyOrleans.Grains.Changes;
using NannyOrleans.Grains.Clusters;
using NannyOrleans.Grains.FeatureLevels;
using NannyOrleans.Grains.Fleet;
using NannyOrleans.Grains.Nodes;
using NannyOrleans.Grains.Operations;
using NannyOrleans.Grains.Schedules;
using NannyOrleans.Grains.Telemetry;
using NannyOrleans.Grains.Updates;
using NannyOrleans.Protocol.Ids;
using NannyOrleans.Protocol.Jobs;

namespace NannyOrleans.Grains.Campaigns;

/// <summary>
/// Holds the state of <see cref="CampaignMachine"/> and does what is due: it asks the world, takes the steps that can be taken, stores, and only then
/// has anything done. It may end between any two lines: what should be under way follows from the stored state alone, and each piece of work has an id
/// that makes asking for it twice harmless.
/// </summary>
[GrainType("cluster-patch-orchestrator")]
internal sealed partial class ClusterPatchOrchestrator(
    [PersistentState("campaign")] IPersistentState<CampaignState> stored,
    ICampaignHistory history,
    PatchSettings settings,
    DataWatch data,
    Instruments instruments,
    Announcer changes,
    TimeProvider clock,
    ILogger<ClusterPatchOrchestrator> logger) : Grain, IClusterPatchOrchestrator, IRemindable
{
    private readonly Dictionary<NodeName, DateTimeOffset> asked = [];
    private DateTimeOffset? lastEnd;
    private DateTimeOffset? lookedAt;
    private CampaignWorkers? workers;
    private TaskCompletionSource news = NewNews();
    private IGrainTimer? timer;
    private long version;
    private bool isArmed;

    private ClusterId Id => ClusterId.Parse(this.GetPrimaryKeyString());

    private CampaignWorkers Workers => workers ??= new(Id, GrainFactory, settings, clock);

    private CampaignGroups Groups => field ??= new(Id, GrainFactory);

    private CampaignProbes Probes => field ??= new(Id, GrainFactory);

    private Deactivation Deactivation => field ??= new(GrainContext);

    // Also for readers: a turn that hangs, or can't store, takes back nothing.
    private CampaignState Expired => HandOver.Expire(stored.State, lookedAt, clock.GetUtcNow());

    private IClusterGrain Cluster => GrainFactory.GetGrain<IClusterGrain>(this.GetPrimaryKeyString());

    public override Task OnActivateAsync(CancellationToken cancellationToken)
    {
        // Not 0, which somebody who has seen nothing says.
        version = clock.GetUtcNow().ToUnixTimeMilliseconds();
        StartTimer();
        return Task.CompletedTask;
    }

    public async Task<CampaignPlan> Plan(CampaignOrder order)
    {
        var installs = order is { Mode: PatchMode.Apply, ByHand: false, RemoveKernel: null, DebianSecurity: false };
        if (installs && (await GrainFactory.Book().Get()).RemovesBadKernelsIn(Id))
        {
            order = order with { RemoveBadKernels = true };
        }

        var seen = order.MayStopCeph() ? await GrainFactory.PictureForTakeDown(Id, order.Nodes, clock) : await Cluster.Picture(pace: null);
        var picture = await Groups.WithHolds(await Groups.WithWatches(await Groups.Into(seen.Picture)));
        var chosen = picture.Nodes.Where(node => order.Nodes?.Contains(node.Node) is not false);
        var pending = (await Task.WhenAll(chosen.Select(async node => (node.Node, await PendingOn(node.Agent))))).ToDictionary();
        var offered = HostForecast.FindManager(order, pending.Values.SelectMany(updates => updates ?? []));
        var now = clock.GetUtcNow();
        var plan = CampaignPlan.Of(order, picture, seen.ServerOn, now, offered);
        order = order.RemoveKernel is null ? order : plan.Order; // "newest" is a release by now
        var nodes = plan.Nodes.Select(node => node with
        {
            Forecast = HostForecast.Of(order, node, picture, pending.GetValueOrDefault(node.Node), now, offered),
        });
        plan = plan.WithForecasts([.. nodes], picture);
        if (order.Guests is GuestsFirst.None)
        {
            return plan;
        }

        var forecast = await Groups.Forecast(order);
        return forecast.Into(plan.With(await GrainFactory.ReadCluster(Id, ClusterScope.All)));
    }

    public async Task<Outcome<CampaignState>> Start(JobId id, CampaignOrder order)
    {
        if (order.ByHand && await GrainFactory.RefusedByOlderRelease("A rolling update that drains nodes for you") is { } tooNew)
        {
            return tooNew;
        }

        if (await IsRewound())
        {
            return RewoundCampaigns.Refusal;
        }

        // While one is under way it is refused whatever its plan, and the turns of that one wait for no agent.
        var plan = stored.State.IsOver || KernelReverts.CanTakeOver(stored.State, order) ? await Plan(order) : new(order, [], null, null);
        if (stored.State.IsOver)
        {
            await Store(await Probes.Look(stored.State, clock.GetUtcNow())); // once queued, they mark their guests by themselves
            await Tell(); // what replaces an end that is not in history yet would have it lost, and the one before would be there as one that never ended
        }

        var before = stored.State;
        var outcome = CampaignMachine.Start(before, id, plan, clock.GetUtcNow());
        if (outcome.IsRefused || ReferenceEquals(outcome.Value, before))
        {
            return outcome;
        }

        await Arm();
        if (outcome.Value.Id == before.Id)
        {
            await Store(outcome.Value); // the revert of a kernel has taken over the halted one
            StartTimer();
            return stored.State;
        }

        await Store(outcome.Value with { Probing = await GrainFactory.AreAllSilosUpgraded() ? new() : null });
        Log.Started(logger, this.GetPrimaryKeyString(), id, order.RequestedBy, plan.Nodes.Count);
        StartTimer(); // it runs now, whether or not history can be written
        await history.Keep(Id, stored.State, plan);
        changes.Say(new(ChangeKind.Campaign, Id, id.Value)); // it is on the list of them only now
        return stored.State;
    }

    public Task<Outcome<CampaignState>> Pause(JobId id, string by) => Change(id, (campaign, now) => CampaignMachine.Pause(campaign, by, now));

    public async Task<Outcome<CampaignState>> Resume(JobId id, string by, DateTimeOffset? windowEnd)
    {
        if (await IsRewound())
        {
            return RewoundCampaigns.Refusal;
        }

        if (stored.State.Id == id && KernelHalt.NodeOf(stored.State) is { } node)
        {
            var seen = await GrainFactory.NewReportOf(Id, node.Node, clock);
            if (KernelHalt.Refusal(node, seen, clock.GetUtcNow()) is { } refusal)
            {
                return refusal;
            }
        }

        return await Change(id, (campaign, now) => CampaignMachine.Resume(campaign, by, windowEnd, now));
    }

    public Task<Outcome<CampaignState>> Abort(JobId id, string by) => Change(id, (campaign, now) => CampaignMachine.Abort(campaign, by, now));

    public Task<Outcome<CampaignState>> Approve(JobId id, NodeName node, string by) => Change(id, (campaign, now) => CampaignMachine.Approve(campaign, node, by, now));

    public Task<Outcome<CampaignState>> Skip(JobId id, string guest, string by) =>
        Change(id, (campaign, now) => GuestSkips.Skip(campaign, guest, by, now));

    public async Task<Outcome<CampaignState>> SkipHost(JobId id, NodeName node, string by)
    {
        // No report is asked for while it is halted.
        if (stored.State.Id == id && HostSkips.Obstacle(stored.State) is null && stored.State.Current!.Node == node)
        {
            await GrainFactory.NewReportOf(Id, node, clock);
        }

        var seen = await Cluster.Picture(pace: null);
        return await Change(id, (campaign, now) => HostSkips.Skip(campaign, node, seen.Picture, by, now));
    }

    public Task<CampaignState> Get() => Task.FromResult(Expired);

    public async Task<CampaignPage> Watch(long version, TimeSpan wait)
    {
        if (version == this.version && HasMore)
        {
            await Deactivation.WaitFor(news.Task, wait < CampaignPage.MaxWait ? wait : CampaignPage.MaxWait, clock);
        }

        return new(stored.State, this.version);
    }

    public async Task Look()
    {
        if (HasMore)
        {
            await Arm();
            StartTimer();
            await Turn();
        }
    }

    public Task ReceiveReminder(string reminderName, TickStatus status) => HasMore ? Look() : Disarm();

    private async Task<IReadOnlyList<PendingUpdate>?> PendingOn(AgentId? host)
    {
        if (host is not { } agent)
        {
            return null;
        }

        try
        {
            var query = new PendingQuery(0, MostPackages) { AgentId = agent.Value, Source = SourceName.Packages };
            return (await GrainFactory.GetGrain<IUpdatesGrain>(0).List(query)).Items;
        }
        catch (Exception failure)
        {
            // A campaign starts whether or not history can be read. Its plan then says that the restart is not known.
            Log.NotLooked(logger, this.GetPrimaryKeyString(), failure);
            return null;
        }
    }

    private static TaskCompletionSource NewNews() => new(TaskCreationOptions.RunContinuationsAsynchronously);

    private async Task<Outcome<CampaignState>> Change(JobId id, Func<CampaignState, DateTimeOffset, Outcome<CampaignState>> change)
    {
        if (stored.State.Id != id)
        {
            return new Refusal("campaign-not-running", $"Rolling update {id} of this cluster does not run.");
        }

        var outcome = change(stored.State, clock.GetUtcNow());
        if (!outcome.IsRefused)
        {
            await Store(outcome.Value);
            StartTimer();
        }

        return outcome;
    }

    // What happened waits in the state for as long as it is not in history, also after the end.
    private bool HasMore => !stored.State.IsOver || stored.State.News.Count > 0 || GuestProbes.Due(stored.State) is not null;

    private void StartTimer()
    {
        if (timer is null && HasMore)
        {
            timer = this.RegisterGrainTimer(Turn, new GrainTimerCreationOptions(TimeSpan.Zero, Period) { KeepAlive = true });
        }
    }

    /// <summary>
    /// Sees to it that the campaign goes on even if nobody asks for it again. Before it is stored: a tick with nothing to do is harmless, a campaign
    /// without one may be stuck.
    /// </summary>
    private async Task Arm()
    {
        if (!isArmed)
        {
            try
            {
                await this.RegisterOrUpdateReminder(Reminder, ReminderPeriod, ReminderPeriod);
                isArmed = true;
            }
            catch (Exception failure)
            {
                Log.NotArmed(logger, this.GetPrimaryKeyString(), failure); // the caller only gets 503
                throw;
            }
        }
    }

    private async Task Disarm()
    {
        if (await this.GetReminder(Reminder) is { } reminder)
        {
            await this.UnregisterReminder(reminder);
        }

        isArmed = false;
    }

    private async Task Turn()
    {
        try
        {
            // Before anything that may fail. Lists, alerts and streams read it from history.
            var expired = Expired;
            if (!ReferenceEquals(expired, stored.State))
            {
                await Store(expired);
                await Tell();
            }

            await StopIfRewound();
            while (HasMore && await TakeSteps())
            {
            }

            if (!HasMore)
            {
                timer?.Dispose();
                timer = null;
                await Disarm();
            }
            else if (stored.State is { Status: CampaignStatus.Running, Current: { Step: NodeStep.Settle } node } && node.Deadline - clock.GetUtcNow() is { Ticks: > 0 } left && left < Period)
            {
                timer?.Change(left, Period); // nobody tells that the time is over
            }
        }
        catch (Exception failure)
        {
            // The tick is a loop's turn: whatever failed is looked at again by the next one.
            Log.NotLooked(logger, this.GetPrimaryKeyString(), failure);
        }
    }

    private async Task<bool> IsRewound() => await data.Check() is { HoldsWork: true };

    private async Task StopIfRewound()
    {
        if (stored.State.IsOver || !await IsRewound())
        {
            return;
        }

        var stopped = RewoundCampaigns.Stop(stored.State, clock.GetUtcNow());
        if (stopped.IsOver)
        {
            foreach (var work in CampaignMachine.ToCancel(stored.State with { Status = CampaignStatus.Aborting }))
            {
                await Workers.Cancel(work);
            }
        }

        await Store(stopped);
    }

    /// <summary>Takes what steps can be taken now, and has done what is due.</summary>
    /// <returns>Whether something has ended at once, so that more can be taken.</returns>
    private async Task<bool> TakeSteps()
    {
        var picture = await Groups.WithHolds(await Groups.Into((await Cluster.Picture(CampaignReports.Pace)).Picture));
        if (stored.State.Order is { RemoveSnapshots: true })
        {
            picture = await Groups.WithWatches(picture);
        }

        var now = clock.GetUtcNow();
        var probesDue = GuestProbes.Due(stored.State);
        var next = await WithEnds(await Probes.Look(stored.State, now), now);
        picture = await WithDuties(next, await Groups.Reserve(next, picture, now));
        for (CampaignState? last = null; !ReferenceEquals(last, next);)
        {
            last = next;
            next = CampaignMachine.Look(last, picture, now, () => JobId.Parse(Ulid.NewUlid(now).ToString()));
        }

        await Store(next);
        lookedAt = now;
        if (next.IsOver)
        {
            await Groups.Reserve(next, picture, now); // while its news wait, a crash here brings another turn
        }

        await Tell();
        if (picture.Duties is { Gates: not [] } && DutyGates.TakenDown(next) is not null)
        {
            // Another cluster's campaign may have decided at the same moment. Now both are there to be seen.
            picture = await WithDuties(next, picture);
        }

        var work = CampaignMachine.Due(stored.State, picture, now);
        await Ask(picture, await IsUnasked(stored.State), now);
        var ended = GuestProbes.Due(stored.State) is { } round && round != probesDue; // it is stored now, so it can be asked for
        foreach (var one in work)
        {
            await Workers.Begin(stored.State, one, picture, now);
            ended |= await Workers.End(one, isLate: false) is not null;
        }

        foreach (var one in CampaignMachine.ToCancel(stored.State))
        {
            await Workers.Cancel(one);
        }

        return ended;
    }

    private async Task<ClusterPicture> WithDuties(CampaignState campaign, ClusterPicture picture)
    {
        if (!DutyGates.AreWanted(campaign))
        {
            return picture with { Duties = new(null, []) };
        }

        IReadOnlyList<GateResult> gates;
        try
        {
            gates = await new RebootDependencies(GrainFactory, clock).Before(Id, campaign, picture);
            if (campaign.Order!.ByHand)
            {
                gates = [.. gates, await GrainFactory.LookBeforeHandOver(new(Id, campaign.Current!.Node))];
            }
        }
        catch (Exception failure)
        {
            // A condition, so that the trouble of another cluster does not keep this campaign from its deadlines.
            Log.NotLooked(logger, this.GetPrimaryKeyString(), failure);
            gates = [DutyGates.Unknown("The server could not check Backup Servers and QDevices. Its log says why.")];
        }

        return picture with { Duties = new(campaign.Current!.Node, gates) };
    }

    private async Task<CampaignState> WithEnds(CampaignState campaign, DateTimeOffset now)
    {
        if (campaign.IsOver || campaign.Current is not { } node)
        {
            return campaign;
        }

        foreach (var work in node.Work.Where(work => work.End is null))
        {
            var mayBeUnasked = work.Kind is NodeWork.RemoveSnapshots or NodeWork.PatchNode;
            var isLate = now >= node.Deadline || (campaign.Status is CampaignStatus.Aborting && mayBeUnasked);
            if (await Workers.End(work, isLate, isOnWayHome: node.Step is NodeStep.GuestsHome) is { } end)
            {
                campaign = CampaignMachine.Ended(campaign, work.Job, GuestSkips.WithoutForeseen(campaign.Order!, end));
                lastEnd = now;
            }
        }

        return campaign;
    }

    private async Task<bool> IsUnasked(CampaignState campaign)
    {
        foreach (var work in campaign.IsOver ? [] : campaign.Current?.Work ?? [])
        {
            if (work.End is null && !await Workers.IsAsked(work))
            {
                return true;
            }
        }

        return false;
    }

    // History first: what was dropped from the state before it is there would never be.
    private async Task Tell()
    {
        if (stored.State.News is [.., var last])
        {
            await history.Keep(Id, stored.State, plan: null);
            await Store(CampaignMachine.Told(stored.State, last.Number));
        }
    }

    private async Task Ask(ClusterPicture picture, bool due, DateTimeOffset now)
    {
        foreach (var node in CampaignReports.Wanted(stored.State, picture, due, lastEnd, now))
        {
            var seen = picture.Find(node)!;
            var answered = CampaignReports.SaidAt(stored.State, seen, due) is { } at && asked.TryGetValue(node, out var when) && at >= when;
            if (!answered && asked.TryGetValue(node, out var last) && now - last < AskAgainAfter)
            {
                continue;
            }

            asked[node] = now;
            // Not to be had is an answer, too: the node's word becomes old, and the conditions say so.
            _ = await GrainFactory.GetGrain<INodeGrain>(new Domain.Nodes.NodeKey(Id, node).ToString())
                .Discover(new(Vmid: null) { HostOnly = true, ForTakeDown = CampaignReports.AsksTakeDown(stored.State, seen, due) });
        }
    }

    private async Task Store(CampaignState next)
    {
        if (ReferenceEquals(next, stored.State))
        {
            return;
        }

        var (id, status) = (stored.State.Id, stored.State.Status);
        await stored.Replace(next, this, changes, new(ChangeKind.Campaign, Id, next.Id?.Value));
        if (id != next.Id || status != next.Status)
        {
            instruments.Changed(next.Status);
        }

        if (status != next.Status)
        {
            Log.Is(logger, this.GetPrimaryKeyString(), next.Id, next.Status, next.Reason);
        }

        version++;
        var before = news;
        news = NewNews();
        before.SetResult();
    }

    // Operations that end and nodes that report have it look at once. This is for what nobody tells: time that passes, and words that got lost.
    private static readonly TimeSpan Period = TimeSpan.FromSeconds(2);
    private static readonly TimeSpan AskAgainAfter = TimeSpan.FromSeconds(5);
    private static readonly TimeSpan ReminderPeriod = TimeSpan.FromMinutes(1); // Orleans' shortest
    private const string Reminder = "look";
    private const int MostPackages = 2000;

    private static partial class Log
    {
        [LoggerMessage(2401, LogLevel.Information, "Cluster {Cluster}: {By} started campaign {Campaign} over {Nodes} node(s)", EventName = "CampaignStarted")]
        public static partial void Started(ILogger logger, string cluster, JobId campaign, string by, int nodes);

        [LoggerMessage(2402, LogLevel.Information, "Cluster {Cluster}: campaign {Campaign} is {Status}: {Reason}", EventName = "CampaignIs")]
        public static partial void Is(ILogger logger, string cluster, JobId? campaign, CampaignStatus status, string? reason);

        [LoggerMessage(2403, LogLevel.Error, "Cluster {Cluster}: the rolling update could not read its state, trying again",
            EventName = "CampaignNotLooked")]
        public static partial void NotLooked(ILogger logger, string cluster, Exception failure);

        [LoggerMessage(2404, LogLevel.Error, "Cluster {Cluster}: this server can't store reminders. If that lasts, restart it",
            EventName = "CampaignNotArmed")]
        public static partial void NotArmed(ILogger logger, string cluster, Exception failure);
    }
}
