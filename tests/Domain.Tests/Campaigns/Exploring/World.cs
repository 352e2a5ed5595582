using System.Collections.Immutable;
using System.Globalization;
using System.Text;
using NannyOrleans.Domain.Campaigns;
using NannyOrleans.Protocol.Ids;
using NannyOrleans.Protocol.Inventories;
using NannyOrleans.Protocol.Jobs;

namespace NannyOrleans.Domain.Tests.Campaigns.Exploring;

/// <summary>A node as it truly is, and the last that was heard of it.</summary>
internal sealed record WorldNode
{
    public bool Up { get; init; } = true;
    public int Boot { get; init; }
    public bool Silent { get; init; }
    public int Patched { get; init; }
    public bool NeedsReboot { get; init; }
    public int? Release { get; init; }

    /// <summary>Whether a person is in the middle of its upgrade.</summary>
    public bool IsHalfDone { get; init; }

    public BadKernel Kernel { get; init; }

    /// <summary>Whether the previous kernel is pinned for its next boot.</summary>
    public bool IsPinnedOnce { get; init; }

    public NodePicture? Heard { get; init; }

    /// <summary>What was heard, of the cluster and the node's guest, and of the node itself.</summary>
    public (string Cluster, string Own) HeardText { get; init; } = ("-", "-");
}

/// <summary>Something an agent was asked for.</summary>
internal sealed record WorldJob(CampaignWork Work, DateTimeOffset Expires)
{
    public bool Started { get; init; }
    public WorkEnd? End { get; init; }

    /// <summary>Of a reboot that the agent runs itself; null for other work.</summary>
    public RebootPlan? Plan { get; init; }

    public bool PinsKernel { get; init; }

    /// <summary>The boot in which such a reboot has begun.</summary>
    public int? Boot { get; init; }
}

/// <summary>Everything there is at one moment: the campaign as stored, the machines, what is on its way. Never changed, only followed by another.</summary>
internal sealed partial record World(
    Model Model, CampaignState Campaign, ImmutableArray<WorldNode> Nodes, ImmutableSortedDictionary<JobId, WorldJob> Jobs,
    DateTimeOffset Now, int Faults)
{
    private static readonly ImmutableSortedDictionary<JobId, WorldJob> NoJobs =
        ImmutableSortedDictionary.Create<JobId, WorldJob>(Comparer<JobId>.Create((one, other) => string.CompareOrdinal(one.Value, other.Value)));

    private static readonly DateTimeOffset Noon = new(2026, 11, 23, 12, 0, 0, TimeSpan.Zero);

    private static readonly ClusterId Cluster = ClusterId.Parse("c0123456789abcdef");

    private const int Unfresh = 4_000_000;

    public int Ids { get; init; }

    /// <summary>Nodes HA is asked to have in maintenance mode, as bits.</summary>
    public int Maintenance { get; init; }

    public bool CephFlag { get; init; }

    /// <summary>The node that has the guest.</summary>
    public int GuestAt { get; init; }

    public bool GuestRuns { get; init; } = true;

    /// <summary>Whether the agents have said where the guest could go since it last changed.</summary>
    public bool Answered { get; init; }

    /// <summary>Whether an agent has shut the guest down for its own reboot, and will start it.</summary>
    public bool IsGuestInJournal { get; init; }

    /// <summary>The node that has failed its health checks, until a person has resumed a halt.</summary>
    public int? Harmed { get; init; }

    public int LocksMet { get; init; }

    /// <summary>Whether the guest has migrated home because it was down on another node. It is then not tried on a third.</summary>
    public bool WasGuestRecalled { get; init; }

    /// <summary>Whether the bad kernel has failed its trial somewhere, so that no update installs it any more.</summary>
    public bool IsKernelHeld { get; init; }

    public static World Begin(Model model)
    {
        var nodes = Enumerable.Range(0, model.Nodes)
            .Select(node => new WorldNode { Release = model.Releases?[node], Kernel = BadKernels.AtStart(model, node) });
        var world = new World(model, new(), [.. nodes], NoJobs, Noon, model.Faults).Report();
        var plan = CampaignPlan.Of(model.Order, world.Picture(), null, world.Now);
        var start = CampaignMachine.Start(new(), Id(900_000), plan, world.Now);
        var campaign = start.Value ?? throw new InvalidOperationException(start.Refusal!.Message);
        return world with { Campaign = campaign with { Probing = world.HasOsds || model.NewAgents is not 0 ? new() : null } };
    }

    public int OnlineVotes => Enumerable.Range(0, Nodes.Length).Where(node => Nodes[node].Up).Sum(node => Model.Votes[node]) + Model.Device;

    public bool IsQuorate => OnlineVotes >= Model.Needed;

    // An agent's own reboot may outlast its step's deadline, by how long the job has taken and how old the node's last report is.
    private string RebootTimeKey
    {
        get
        {
            if (Campaign.Current is not { Step: NodeStep.Reboot, RunsOwnReboot: true } node)
            {
                return string.Empty;
            }

            var limit = TimeSpan.FromSeconds(Model.Order.Limits.RebootSeconds);
            return $"{Math.Min((int)((Now - node.Since) / limit), 3)}{Now - Nodes[Index(node.Node)].Heard?.At < limit}";
        }
    }

    private string NewAgentsKey => Model is { NewAgents: 0, Locks: 0 } ? string.Empty
        : $"{IsGuestInJournal}{Harmed}-{LocksMet}{RebootTimeKey}{Campaign.Harm?.Node}{Campaign.Probing?.Stage}{Campaign.Probing?.HaltsFor}"
            + $"{Campaign.Current?.HasFailedChecks}{Campaign.Current?.RunsOwnReboot}"
            + Campaign.Current?.Work.Any(work => Now < work.NotBefore)
            + string.Concat(Jobs.Values.Where(job => job.End is null).Select(job => job.Boot));

    public ClusterPicture Picture() => new([.. Nodes.Select((node, index) => node.Heard ?? new NodePicture { Node = Model.Name(index) })]);

    /// <summary>All that can happen next. A fault uses up one of those there may be.</summary>
    public IEnumerable<(string Name, bool IsFault, Func<World> Next)> Next()
    {
        if (Campaign.IsOver)
        {
            yield break;
        }

        yield return ("reports arrive", false, Report);
        yield return ("looks", false, Look);
        if (Model.Answers && !Answered)
        {
            yield return ("the agents are answered by Proxmox VE", false, () => (this with { Answered = true }).Report());
        }

        foreach (var (name, next) in HaWorks().Concat(PersonWorks()).Concat(CephWorks()))
        {
            yield return (name, false, next);
        }

        foreach (var step in NewAgents.ListSteps(this))
        {
            yield return step;
        }

        if (Campaign.Current is { } current)
        {
            yield return ("asks for what is due", false, Ask);
            if (current.Work.Max(work => work.NotBefore) is { } retry && Now < retry)
            {
                yield return ("the pause after a lock passes", false, () => At(retry));
            }

            if (current is { Step: NodeStep.Reboot, RunsOwnReboot: true } && Now >= current.Deadline && Now < current.Since.AddDays(1))
            {
                yield return ("the agent's time passes", false, () => At(current.Since.AddDays(1)));
            }

            if (Now < current.Deadline)
            {
                yield return ("time passes", false, () => At(current.Deadline));
            }
            else if (Now < current.Deadline + TimeSpan.FromSeconds(Model.Order.Limits.GateSeconds) && current.Step is NodeStep.Settle)
            {
                yield return ("more time passes", false, () => At(current.Deadline + TimeSpan.FromSeconds(Model.Order.Limits.GateSeconds)));
            }
        }

        foreach (var (id, job) in Jobs)
        {
            if (job.End is not null)
            {
                // What is no news leads to this same world: that is a law.
                if (CampaignMachine.Ended(Campaign, id, job.End) is var told && !ReferenceEquals(told, Campaign))
                {
                    yield return ($"hears of {job.Work.Kind}", false, () => this with { Campaign = told });
                }
            }
            else if (Now >= job.Expires && !job.Started)
            {
                yield return (
                    $"{job.Work.Kind} has expired", false,
                    () => With(job with { End = new(false, "It was not started in time.") { NeverRan = true, TooLate = true } }));
            }
            else if (Nodes[Index(job.Work.Via)] is { Up: true, Silent: false } && job.Boot is null)
            {
                foreach (var next in Carry(job))
                {
                    yield return next;
                }
            }
        }

        for (var node = 0; node < Nodes.Length; node++)
        {
            var each = node;
            if (!Nodes[node].Up)
            {
                yield return ($"n{node} comes up", false, () => PowerOn(each));
            }
            else if (Faults > 0)
            {
                yield return ($"n{node} loses power", true, () => Down(each) with { Faults = Faults - 1 });
            }

            if (Nodes[node].Silent)
            {
                yield return ($"the agent of n{node} is heard again", false, () => With(each, Nodes[each] with { Silent = false }));
            }
            else if (Faults > 0)
            {
                yield return ($"the agent of n{node} falls silent", true, () => With(each, Nodes[each] with { Silent = true }) with { Faults = Faults - 1 });
            }

            if ((Nodes[node].Silent || !Nodes[node].Up) && Nodes[node].Heard?.IsFresh(Now) is true)
            {
                yield return ($"the last word of n{node} grows old", false, () => With(each, Nodes[each] with { Heard = Nodes[each].Heard! with { At = Now.AddDays(-Unfresh / 1000) }, HeardText = ("-", "-") }));
            }
        }

        foreach (var (name, outcome) in People())
        {
            if (!outcome.IsRefused && !ReferenceEquals(outcome.Value, Campaign))
            {
                var isWithoutGuest = WasResumedWithoutGuest || (IsHaltedWithoutGuest && outcome.Value.Status is CampaignStatus.Running);
                var harmed = (Campaign.Status, outcome.Value.Status) is (CampaignStatus.Halted, CampaignStatus.Running) ? null : Harmed;
                var next = this with { Campaign = outcome.Value, WasResumedWithoutGuest = isWithoutGuest, Harmed = harmed };
                yield return (name, false, () => next);
            }
        }
    }

    private IEnumerable<(string, Outcome<CampaignState>)> People()
    {
        yield return ("a user pauses it", CampaignMachine.Pause(Campaign, "admin", Now));
        yield return ("a user resumes it", CampaignMachine.Resume(Campaign, "admin", null, Now));
        yield return ("a user aborts it", CampaignMachine.Abort(Campaign, "admin", Now));
        if (BadKernels.TakeOver(this) is { } reverted)
        {
            yield return ("a user reverts the kernel", reverted);
        }

        if (Campaign.Current is { } node)
        {
            yield return ("a user approves", CampaignMachine.Approve(Campaign, node.Node, "admin", Now));
            if (Model.SkipsHosts && HostSkips.Skip(Campaign, node.Node, Picture(), "admin", Now) is { IsRefused: false } skipped)
            {
                Laws.MaySkip(this, node.Node);
                yield return ("a user skips the node", skipped);
            }
        }
    }

    private World Look()
    {
        var (campaign, ids, picture) = (Campaign, Ids, Picture());
        for (var steps = 0; ; steps++)
        {
            campaign = GuestProbes.Due(campaign) is null ? campaign : GuestProbes.Take(campaign, [], Now); // nobody probes here
            var next = steps < 100 ? CampaignMachine.Look(campaign, picture, Now, () => Id(++ids)) : throw new BrokenLaw("It looks for ever.");
            if (ReferenceEquals(next, campaign))
            {
                Laws.HasLooked(this, campaign);
                return this with { Campaign = CampaignMachine.Told(campaign, campaign.Events), Ids = ids };
            }

            campaign = next;
        }
    }

    // What is asked for a second time is known by its id. What was not started by its step's deadline never is.
    private World Ask()
    {
        var world = this;
        foreach (var work in Model.Due(Campaign, Picture(), Now))
        {
            Laws.MayAsk(this, work);
            var reboot = work.Kind is NodeWork.Reboot ? (RebootHost)CampaignJobs.Of(Cluster, Campaign, work, Picture(), Now).Job : null;
            var plan = reboot?.Plan;
            Laws.MayLeaveToAgent(this, work, plan);
            var asked = new WorldJob(work, Campaign.Current!.Deadline) { Plan = plan, PinsKernel = reboot?.BootsKernel is not null };
            world = world.Jobs.ContainsKey(work.Job) ? world : world.With(asked);
        }

        foreach (var work in CampaignMachine.ToCancel(Campaign))
        {
            var known = world.Jobs.GetValueOrDefault(work.Job) ?? new WorldJob(work, Now);
            world = known is { Started: false, End: null } ? world.With(known with { End = new(false, "Cancelled.") }) : world;
        }

        return world;
    }

    private IEnumerable<(string, bool, Func<World>)> Carry(WorldJob job)
    {
        var node = Index(job.Work.Via);
        var name = $"{job.Work.Kind} on n{node}";
        if (job.Work.Kind is NodeWork.MoveGuest && LocksMet < Model.Locks)
        {
            var locked = job with { Started = true, End = new(false, "It is locked.") { WasLocked = true } };
            yield return ($"{name} meets a lock", false, () => With(locked) with { LocksMet = LocksMet + 1 });
        }

        if (job.Work.Kind is NodeWork.PatchNode && Model.MayExceedApproval)
        {
            var unapproved = new WorkEnd(false, "It was not approved.") { ChangedNothing = true, IsUnapproved = true };
            yield return ($"{name} exceeds its approval", false, () => With(job with { Started = true, End = unapproved }));
        }

        if (job.Plan is not null)
        {
            yield return (name, false, () => NewAgents.Begin(this, job));
        }
        else if (job.Work.Kind is NodeWork.Reboot)
        {
            // It ends when the node is back; what then reports is another boot.
            yield return (name, false, () => Reboot(job).With(job with { Started = true }));
        }
        else if (job.Work.Kind is NodeWork.RemoveKernel && Nodes[node].Kernel is BadKernel.Running)
        {
            yield return ($"{name} is refused",
                false, () => With(job with { Started = true, End = new(false, "That kernel is running.") }));
        }
        else if (job.Work.Kind is NodeWork.MoveGuest or NodeWork.StartGuest && GuestAt == node
            && (Model.Unstartable & (1 << Index(job.Work.Target ?? job.Work.Via))) is not 0
            && (GuestRuns || job.Work.Kind is NodeWork.StartGuest))
        {
            var failed = job with { Started = true, End = new(false, "It did not start.") };
            yield return ($"{name} does not start the guest", false, () => Effect(job.Work, node).With(failed) with { GuestRuns = false });
        }
        else if (job.Work is { Kind: NodeWork.MoveGuest, Target: { } target }
            && (((Model.Refused | Model.Barred) & (1 << Index(target))) is not 0 || IsTooOld(Index(target))))
        {
            yield return ($"{name} is refused", false, () => With(job with { Started = true, End = new(false, "Proxmox VE refuses it.") }));
        }
        else
        {
            yield return (name, false, () => Effect(job.Work, node).With(job with { Started = true, End = new(true, null) }));
        }

        if (Faults > 0)
        {
            yield return ($"{name} fails", true, () => With(job with { Started = true, End = new(false, "It failed.") }) with { Faults = Faults - 1 });
            yield return ($"{name} never runs", true, () => With(job with { Started = true, End = new(false, "It never ran.") { NeverRan = true } }) with { Faults = Faults - 1 });
        }
    }

    private World Effect(CampaignWork work, int node) => work.Kind switch
    {
        NodeWork.PatchNode when Model.Osds is CephUpdate.OldCode =>
            With(node, Nodes[node] with { Patched = Nodes[node].Patched + 1 }) with { OldOsds = OldOsds | (1 << node) },
        NodeWork.RestartCeph => StopOsd(node),
        NodeWork.RemoveKernel => With(node, Nodes[node] with { Kernel = BadKernel.Absent }),
        NodeWork.PatchNode => With(
            node, Nodes[node] with { Patched = Nodes[node].Patched + 1, NeedsReboot = true, Kernel = BadKernels.AfterUpdate(this, node) }),
        // Without quorum /etc/pve can't be written; then the command fails, which the failing branch shows.
        NodeWork.MaintenanceOn => this with { Maintenance = Maintenance | (1 << Index(Campaign.Current!.Node)) },
        NodeWork.MaintenanceOff => AfterMaintenance(Index(Campaign.Current!.Node)),
        NodeWork.CephFlagsOn or NodeWork.CephFlagsOff => Flag(isSet: work.Kind is NodeWork.CephFlagsOn),
        NodeWork.StopGuest when GuestAt == node => this with { GuestRuns = false, HaIsToStop = IsHas, Answered = false },
        NodeWork.StartGuest when GuestAt == node => this with { GuestRuns = true, HaIsToStop = false, Answered = false },
        NodeWork.MoveGuest when GuestAt == node => MoveGuest(Index(work.Target!.Value)) with
        {
            Answered = false,
            WasGuestRecalled = WasGuestRecalled || (!GuestRuns && node is not 0 && Campaign.Current?.Step is NodeStep.Drain),
        },
        _ => this,
    };

    internal World Reboot(WorldJob job)
    {
        var node = Index(job.Work.Via);
        var kernel = BadKernels.AtReboot(this, node, job.PinsKernel);
        return With(node, Nodes[node] with { IsPinnedOnce = job.PinsKernel, Kernel = kernel }).Down(node);
    }

    internal World Down(int node) =>
        StopOsd(node).With(node, Nodes[node] with { Up = false }) with
        {
            GuestRuns = GuestRuns && GuestAt != node,
            HaMoves = HaMoves && GuestAt != node,
            Answered = false,
        };

    private World PowerOn(int node)
    {
        var world = With(node, Nodes[node] with
        {
            Up = true,
            Boot = Nodes[node].Boot + 1,
            NeedsReboot = false,
            Kernel = BadKernels.AfterBoot(Nodes[node]),
            IsPinnedOnce = false,
        });
        world = world with { IsKernelHeld = IsKernelHeld || world.Nodes[node].Kernel is BadKernel.Failed };
        world = IsHas && GuestAt == node && !HaIsToStop ? world with { GuestRuns = true } : world;
        var reboots = Jobs.Values.Where(job => job is { Started: true, End: null, Plan: null, Work.Kind: NodeWork.Reboot });
        return reboots.FirstOrDefault(job => job.Work.Via == Model.Name(node)) is { } reboot
            ? world.With(reboot with { End = BadKernels.EndReboot(world.Nodes[node]) })
            : world;
    }

    /// <summary>Every node that is up and heard says how it sees the cluster.</summary>
    private World Report()
    {
        var at = Now.AddSeconds(1);
        var members = Nodes.Select((node, index) => new MemberSeen(Model.Name(index), node.Up, Model.Votes[index])).ToArray();
        var states = Nodes.Select((node, index) => (Model.Name(index).Value, State: (Maintenance & (1 << index)) is not 0 ? "maintenance" : "online")).ToDictionary(one => one.Value, one => one.State);
        var sees = new ClusterSeen("lab", IsQuorate, members)
        {
            Clustered = true,
            TwoNode = Model.TwoNode,
            QDevice = Model.Device is 0 ? null : new("net", "qdevice", "ffsplit", Model.Device, Voting: true),
            Ha = new(Model.Ha, Model.Ha ? Model.Name(0) : null, Model.Ha, Model.Ha ? states : new Dictionary<string, string>(), [])
            {
                MaintenanceRequested = [.. states.Where(state => state.Value is "maintenance").Select(state => state.Key)],
                ActiveServices = ActiveServices(),
                Lrms = new Dictionary<string, LrmSeen>(),
            },
            Ceph = !Model.Ceph ? null : CephFlag ? new("HEALTH_WARN", ["OSDMAP_FLAGS: noout flag(s) set"], null) : new("HEALTH_OK", [], null),
        };
        var common = $"{(IsQuorate ? 'q' : '-')}{string.Concat(Nodes.Select(node => node.Up ? '1' : '0'))}{Maintenance}{(CephFlag ? 'f' : '-')}{(Answered ? 'a' : '-')}";
        return this with
        {
            Now = at,
            Nodes = [.. Nodes.Select((node, index) => !node.Up || node.Silent ? node : node with
            {
                Heard = WithOsd(BadKernels.AddTo(new()
                {
                    Node = Model.Name(index),
                    At = at,
                    Interval = TimeSpan.FromDays(1000),
                    Sees = sees,
                    BootId = node.Boot.ToString(CultureInfo.InvariantCulture),
                    KernelRunning = node.NeedsReboot ? "old" : Model.PinnedOnce && node.Boot is 1 ? "pinned" : "new",
                    KernelNewest = Model.PinnedOnce && node.Boot is 0 ? "pinned" : "new",
                    RebootRequired = node.NeedsReboot,
                    PendingUpdates = 1,
                    RepositoryProblems = [],
                    RunningTasks = [],
                    RootFreeBytes = 10L << 30,
                    BootFreeBytes = 1L << 30,
                    MemoryBytes = 8L << 30,
                    MemoryFreeBytes = 4L << 30,
                    AgentVersion = "1.0.0",
                    PveRelease = node.Release,
                    PveVersion = VersionOf(node),
                    HasUnfinishedPackages = node.IsHalfDone,
                    Guests = Model.Guest && index == GuestAt ? [Guest()] : [],
                    AnswersTakeDown = Model.Answers,
                    RunsOwnReboot = NewAgents.IsAt(this, index),
                    TakeDownAt = Answered ? at : null,
                }, Model, node), index),
                HeardText = (
                    $"{common}{(index != GuestAt ? '-' : GuestRuns ? 'g' : 'h')}{HaKey}{CephKey}{VersionKey}",
                    $"{node.Boot}{(node.NeedsReboot ? 'r' : '-')}{UpgradeKey(node)}{(int)node.Kernel}"),
            })],
        };
    }

    private World At(DateTimeOffset time) => this with
    {
        Now = time,
        // Who speaks goes on speaking, and has said nothing newer for it.
        Nodes = Nodes,
    };

    private World With(int node, WorldNode now) => this with { Nodes = Nodes.SetItem(node, now) };

    internal World With(WorldJob job) => this with { Jobs = Jobs.SetItem(job.Work.Job, job) };

    internal static JobId Id(int number) => JobId.Parse($"01M83HW1FS84TGPXTCYJ{number:D6}");

    internal static int Index(NodeName node) => int.Parse(node.Value.AsSpan(1), CultureInfo.InvariantCulture);

    /// <summary>What two worlds have in common that can only go on alike: times as they stand to each other, ids by what they are for.</summary>
    /// <param name="whole">
    /// Also what no step reads again. Of a node that has ended the core reads nothing but that it has, and of its reports only how it sees the cluster and
    /// which guests it has: how it ended, whether it was patched, its boots, and whether it needs one make no difference any more. What the laws ask of
    /// that, they ask of each world as it is come to, and that nothing may still patch such a node is one of them. Without it there are fewer worlds, and
    /// a test holds them against all of them.
    /// </param>
    public string Key(bool whole)
    {
        var key = new StringBuilder(256);
        key.Append((int)Campaign.Status)
            .Append(Campaign.CephFlags.Count)
            .Append(CephFlag ? 'f' : '-')
            .Append(Maintenance)
            .Append(GuestAt)
            .Append(GuestRuns ? 'g' : '-')
            .Append(Answered ? 'a' : '-')
            .Append(HaKey)
            .Append(PersonKey)
            .Append(CephKey)
            .Append(VersionKey)
            .Append(NewAgentsKey)
            .Append(IsKernelHeld ? 'k' : '-')
            .Append(WasGuestRecalled ? 'c' : '-')
            .Append(Campaign.Order!.RemoveKernel is null ? '-' : 'v')
            .Append('|')
            .Append(Faults)
            .Append('|');
        var current = Campaign.Current;
        var past = 0;
        foreach (var node in Campaign.Nodes)
        {
            if (!whole && node.Step.IsEnd())
            {
                past |= 1 << Index(node.Node);
                key.Append("e;");
                continue;
            }

            key.Append((int)node.Step).Append(',')
                .Append(node.PatchedAt is null ? '-' : 'p').Append(node.Rebooted ? 'r' : '-').Append(node.Maintenance ? 'm' : '-').Append(node.Approved ? 'a' : '-')
                .Append(node.Failed ? 'x' : '-')
                    .Append(node.Halts ? 'h' : '-')
                    .Append(node.WaitsForOthers ? 'w' : '-')
                    .Append(Model.SkipsHosts && node.PartlyUpdated ? 'i' : '-')
                    .Append(node.MissesDaemons ? 'c' : '-').Append(node.CephDaemons?.Count).Append('/').Append(node.RestartedDaemons?.Count)
                    .Append('/').Append(node.Anew)
                    .Append(node.BootId ?? "-")
                    .Append(node.Kernel)
                    .Append(node.BadKernel)
                    .Append(node.MissedKernel);
            foreach (var move in node.Guests ?? [])
            {
                key.Append((int)move.Way).Append(move.Target?.Value).Append(move.ThroughHa ? 't' : '-').AppendJoin('+', move.Barred ?? [])
                    .Append(move.DownSince is null ? '-' : 'd')
                    .Append(move.IsRecalled ? 'r' : '-')
                    .Append(move.Way is GuestWay.Ha ? null : string.Concat(Nodes.Select(one => one.Heard?.At > move.DownSince)))
                    .Append(Now - move.DownSince >= TimeSpan.FromSeconds(Model.Order.Limits.SwitchSeconds) ? 'D' : '-');
            }

            key.Append(node.Guests is null ? '-' : '.');
            if (ReferenceEquals(node, current))
            {
                key.Append(Now >= node.Deadline ? 'd' : '-').Append(Now >= node.Since + TimeSpan.FromSeconds(30) ? 's' : '-')
                    .Append(Now >= node.Deadline + TimeSpan.FromSeconds(Model.Order.Limits.GateSeconds) ? 'D' : '-');
            }

            key.Append(';');
        }

        // Jobs that are not the step's own matter only while they may still do something.
        var own = current?.Work ?? [];
        foreach (var work in own)
        {
            var job = Jobs.GetValueOrDefault(work.Job);
            key.Append('w').Append((int)work.Kind).Append(work.Via.Value).Append('>').Append(work.Target?.Value).Append(End(work.End)).Append(job is null ? 'n' : job.Started ? 's' : Now >= job.Expires ? 'x' : 'q').Append(End(job?.End));
        }

        foreach (var job in Jobs.Values.Where(job => job.End is null && own.All(work => work.Job != job.Work.Job) && (job.Started || Now < job.Expires)).OrderBy(job => job.Work.Kind))
        {
            key.Append('o').Append((int)job.Work.Kind).Append(job.Work.Via.Value).Append('>').Append(job.Work.Target?.Value).Append(job.Started ? 's' : 'q');
        }

        for (var index = 0; index < Nodes.Length; index++)
        {
            var node = Nodes[index];
            key.Append('|').Append(node.Up ? 'u' : '-').Append(node.Silent ? 's' : '-').Append(node.HeardText.Cluster).Append(node.Heard is { } heard && current is not null && heard.At > current.Since ? '>' : '-');
            if ((past & (1 << index)) is 0)
            {
                key.Append(node.Patched).Append(node.Boot).Append(node.NeedsReboot ? 'r' : '-').Append(node.HeardText.Own)
                    .Append((int)node.Kernel).Append(node.IsPinnedOnce ? 'p' : '-');
            }
        }

        return key.ToString();

        static char End(WorkEnd? end) => end switch
        {
            null => '?',
            { HasFailedChecks: true } => 'h',
            { WrongKernel: true } => 'w',
            { IsUnapproved: true } => 'a',
            { Succeeded: true } => '+',
            { TooLate: true } => 'l',
            { NeverRan: true } => '0',
            { StayedUp: true } => 'u',
            { WasLocked: true } => 'k',
            _ => '!',
        };
    }
}
