using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Options;
using NannyOrleans.Domain;
using NannyOrleans.Domain.Metrics;
using NannyOrleans.Domain.Nodes;
using NannyOrleans.Domain.Operations;
using NannyOrleans.Domain.Protections;
using NannyOrleans.Grains.Advisories;
using NannyOrleans.Grains.Dependencies;
using NannyOrleans.Grains.Fleet;
using NannyOrleans.Grains.History;
using NannyOrleans.Grains.Operations;
using NannyOrleans.Grains.Telemetry;
using NannyOrleans.Protocol.Ids;
using NannyOrleans.Protocol.Inventories;
using NannyOrleans.Protocol.Jobs;
using NannyOrleans.Protocol.Metrics;
using NannyOrleans.Protocol.Protections;

namespace NannyOrleans.Grains.Nodes;

/// <summary>Routes a node's calls to its parts, which live as long as the activation and run in its turns.</summary>
[GrainType("node")]
internal sealed class NodeGrain : Grain, INodeGrain
{
    private readonly TimeProvider clock;
    private readonly NodeStore store;
    private readonly InventoryStore inventory;
    private readonly NodeSamples samples;
    private readonly AgentConnection connection;
    private readonly NodeLedgers ledgers;
    private readonly HoldReleases releases;
    private readonly RollbackGate rollbackGate;
    private readonly JobResultRecorder results;
    private readonly RollbackRecovery rollbackRecovery;
    private readonly AbandonedJobs abandoned;
    private readonly JobForwarder forwarder;
    private readonly JobDispatcher dispatcher;
    private readonly JobQueue queue;
    private readonly JobReportHandler reports;
    private readonly AgentLifecycle lifecycle;

    public NodeGrain(
        [PersistentState("node")] IPersistentState<NodeState> storedNode,
        [PersistentState("inventory")] IPersistentState<NodeInventory> storedInventory,
        IMetricsHistory history,
        IAuditLog audit,
        IPackageLists lists,
        PatchSettings settings,
        JobProviders providers,
        DataWatch data,
        IOptions<NodeOptions> options,
        Instruments instruments,
        TimeProvider clock,
        ILogger<NodeGrain> logger)
    {
        // Each part uses only those above it. The two exceptions are callbacks: the timer sends jobs, and follow-ups queue them.
        var key = NodeKey.Parse(this.GetPrimaryKeyString());
        var grains = GrainFactory;
        var retry = new DispatchTimer(this, SendDue);
        this.clock = clock;
        store = new(key, storedNode, this);
        inventory = new(key, storedInventory, this, audit, clock, logger);
        samples = new(key, history);
        connection = new(store, clock, logger);
        ledgers = new(key.Cluster, inventory, connection, grains);

        // Holds
        var badUpdateHolds = new BadUpdateHolds(grains, clock, logger);
        releases = new(ledgers, grains);
        var ownerRollbacks = new OwnerRollbackHolds(ledgers, grains, clock);
        rollbackGate = new(store, inventory, data, grains, clock, logger);

        // Recording results
        var manifests = new ManifestSharing(ledgers, retry, grains, logger);
        var vmSteps = new VmUpdateSteps(store, connection, retry, grains, clock);
        var rebootChecks = new HostRebootChecks(store, inventory, grains, clock);
        var followUps = new JobFollowUps(
            inventory, ledgers, connection, badUpdateHolds, releases, ownerRollbacks, vmSteps, Enqueue, lists, settings, grains, clock);
        var protection = new JobProtection(key, inventory, ledgers, settings, providers, grains);
        results = new(store, ledgers, badUpdateHolds, manifests, vmSteps, rebootChecks, followUps, protection, grains, logger);
        rollbackRecovery = new(store, inventory, badUpdateHolds, results, grains, clock, logger);
        abandoned = new(store, connection, results, retry, grains, clock, logger);

        // Sending jobs
        var scripts = new ScriptCompatibility(connection, settings);
        var holds = new JobHolds(store, rollbackGate, new(data, clock), results, retry, settings, logger);
        var rules = new JobRuleRefresher(store, inventory, scripts, holds, results, retry, settings, options.Value, grains, logger);
        var vmUpdates = new VmUpdateCoordinator(store, inventory, connection, vmSteps, results, retry, grains, clock);
        forwarder = new(store, results, grains, logger);
        dispatcher = new(
            store, connection, abandoned, forwarder, rules, vmUpdates, scripts, holds, ownerRollbacks, protection, manifests, retry,
            options.Value, instruments, grains, logger);

        // Handling calls
        queue = new(store, inventory, connection, scripts, holds, rebootChecks, dispatcher, results, options.Value, grains, clock);
        reports = new(store, new PackageListExtractor(lists, logger), vmUpdates, results, dispatcher, options.Value, clock);
        lifecycle = new(store, connection, rollbackGate, abandoned, dispatcher, audit, clock, logger);
    }

    public override Task OnDeactivateAsync(DeactivationReason reason, CancellationToken cancellationToken)
    {
        samples.Flush(); // A crash loses the current five minutes, along with the samples.
        return Task.CompletedTask;
    }

    public Task Enrol(Enrolment enrolment) => lifecycle.Enrol(enrolment);

    public Task Revoke() => lifecycle.Revoke();

    public async Task Forget()
    {
        await lifecycle.Revoke();
        await abandoned.EndUnsent(_ => true, $"Host {store.Key.Node} was removed from NannyOrleans before this task started.");
        await inventory.Clear();
    }

    public async Task ForgetGuest(Vmid vmid)
    {
        await abandoned.EndUnsent(job => job.Target == vmid, $"Guest {vmid} was removed from NannyOrleans before this task started.");
        await inventory.RemoveGuest(vmid);
    }

    public Task<Outcome<SessionTicket>> Attach(AgentId agent, IAgentSession session) => lifecycle.Attach(agent, session);

    public Task<bool> Renew(SessionTicket ticket, IAgentSession session) => lifecycle.Renew(ticket, session);

    public Task Detach(SessionTicket ticket)
    {
        lifecycle.Detach(ticket);
        return Task.CompletedTask;
    }

    public async Task<Outcome<NodeInventory>> RecordInventory(AgentId agent, Inventory inventory)
    {
        var refusal = NodeMachine.Speaks(store.State, agent) ?? await this.inventory.Record(agent, inventory);
        if (refusal is not null)
        {
            return refusal;
        }

        await rollbackGate.SkipIfUnsupported(inventory);
        return this.inventory.Latest;
    }

    public async Task<Refusal?> RecordMetrics(AgentId agent, NodeMetrics metrics)
    {
        if (NodeMachine.Speaks(store.State, agent) is { } refusal)
        {
            return refusal;
        }

        samples.Add(metrics, clock.GetUtcNow());
        await GrainFactory.GetCluster(store.Key.Cluster).RecordMetrics(store.Key.Node, metrics);
        return null;
    }

    public Task<NodeInventory> Inventory() => Task.FromResult(inventory.Latest);

    public Task<NodeInventory> TakeRollback(OperationRecord rollback) => ledgers.RecordVmRollback(rollback);

    public Task<NodeInventory> DoubtPackages() => ledgers.InvalidatePackageList();

    public Task<IReadOnlyList<NodeSample>> Samples(DateTimeOffset from, DateTimeOffset to) => Task.FromResult(samples.Between(from, to));

    public Task<Refusal?> Discover(Discover ask) => connection.RequestInventory(ask);

    public Task<Outcome<TakenReport>> TakeReport(AgentId agent, JobReport report) => reports.Handle(agent, report);

    public async Task<Refusal?> RecordRollbacks(AgentId agent, RollbackReport report)
    {
        if (NodeMachine.Speaks(store.State, agent) is { } refusal)
        {
            return refusal;
        }

        await rollbackRecovery.RecoverAll(agent, report.Rollbacks);
        await rollbackGate.RecordReport(report);
        var installations = store.State.Outbox.Where(RememberedRollbacks.Installs);
        if (connection.Current is { } session && installations.Any(entry => !session.Sent.Contains(entry.Job.Id)))
        {
            await dispatcher.SendDue();
            await connection.SendCancellations();
        }

        return null;
    }

    public Task<Outcome<OperationRecord>> Enqueue(OutboxEntry entry) => queue.Enqueue(entry);

    public async Task<TakenReport> Accept(OutboxEntry acceptance)
    {
        await releases.ReleaseAfterAcceptance(acceptance.Operation);
        return await results.Record(acceptance, new(acceptance.Job.Id, JobOutcome.Succeeded, null));
    }

    public Task<bool> Moved(JobId job, Refusal? refusal) => forwarder.Complete(job, refusal);

    public Task<Outcome<OperationRecord>> Cancel(JobId id) => queue.Cancel(id);

    public Task EndOverdue() => abandoned.EndOverdue();

    public Task<OutboxEntry?> HeldRestart() => Task.FromResult(HeldReboots.AtItsTurn(store.State));

    public Task<OutboxEntry?> Unended(JobId job) => Task.FromResult(store.FindJob(job));

    public Task<OperationRecord?> DecideRestart(JobId job, Refusal? refusal) => queue.DecideReboot(job, refusal);

    public Task<bool> IsAgent(AgentId agent) => Task.FromResult(store.State.Agent == agent);

    public Task<bool> HasLostApproval(AgentId agent, RestoredBackup backup) =>
        Task.FromResult(backup.HasLostApprovalOf(agent, store.State, clock.GetUtcNow()));

    private Task SendDue() => dispatcher.SendDue();
}
