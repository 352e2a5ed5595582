using System.Collections.Concurrent;
using NannyOrleans.Domain;
using NannyOrleans.Domain.Nodes;
using NannyOrleans.Grains.Clusters;
using NannyOrleans.Grains.FeatureLevels;
using NannyOrleans.Grains.Fleet;
using NannyOrleans.Grains.Nodes;
using NannyOrleans.Protocol.Ids;
using NannyOrleans.Protocol.Inventories;
using NannyOrleans.Protocol.Jobs;
using NannyOrleans.Protocol.Protections;

namespace NannyOrleans.Tests.InProcess;

/// <summary>The agent of a played host together with its hub: it calls the grains that the hub calls.</summary>
internal sealed class InProcessAgent(InProcessFleet fleet, NodeKey key, PlayedHost host) : IAgentSession
{
    private readonly AgentId id = AgentId.Parse(Ulid.NewUlid(fleet.Now).ToString());

    // The server sends a job again if a renewal overtakes its acknowledgement. Like a real agent, this one runs it only once.
    private readonly ConcurrentDictionary<JobId, Lazy<Task<JobReport>>> journal = [];
    private DateTimeOffset? askedAt;
    private Discover? unanswered;
    private SessionTicket ticket = null!;
    private IAgentSession reference = null!;

    public AgentId Id => id;

    public PlayedHost Host => host;

    /// <summary>While this is set, the agent neither connects nor reports.</summary>
    public bool IsSilent { get; set; }

    /// <summary>What it reports of rollbacks; null for an agent that is too old for that.</summary>
    public RollbackReport? Rollbacks { get; set; }

    /// <summary>Gives the end of a job in the place of its host; null leaves the job to the host.</summary>
    public Func<Job, Task<JobReport>?>? Instead { get; set; }

    /// <summary>Called when the server requests an inventory, before the agent answers.</summary>
    public Action<Discover>? OnDiscover { get; set; }

    /// <summary>Whether its inventories name the server's last request for one, as those of a real agent do.</summary>
    public bool EchoesRequests { get; set; }

    private string ClusterName => $"lab-{key.Cluster.Value[^8..]}";

    private INodeGrain Node => fleet.Grains.GetGrain<INodeGrain>(key.ToString());

    private IClusterGrain Cluster => fleet.Grains.GetGrain<IClusterGrain>(key.Cluster.Value);

    public async Task Enrol()
    {
        var enrolment = new Enrolment(id, key.Node.Value, ClusterName);
        await fleet.Grains.GetGrain<IFleetGrain>(0).Add(key.Cluster);
        await Cluster.Enrol(key.Node, enrolment);
        await Node.Enrol(enrolment);
    }

    public async Task Connect()
    {
        await Attach();
        await ReportRollbacks();
        await ReportInventory();
    }

    public async Task Attach()
    {
        reference = fleet.Grains.CreateObjectReference<IAgentSession>(this);
        FeatureLevel.Announce();
        ticket = (await Node.Attach(id, reference)).Value!;
    }

    public async Task ReportRollbacks()
    {
        if (Rollbacks is not null)
        {
            Assert.Null(await Node.RecordRollbacks(id, Rollbacks));
        }
    }

    public async Task Renew()
    {
        FeatureLevel.Announce();
        await Node.Renew(ticket, reference);
        await ReportInventory();
    }

    public Task Run(Job job)
    {
        Answer(job).Ignore();
        return Task.CompletedTask;
    }

    public Task Cancel(CancelJob ask)
    {
        host.Cancel(ask.Id);
        return Task.CompletedTask;
    }

    public Task Discover(Discover ask)
    {
        OnDiscover?.Invoke(ask);
        if (Interlocked.Exchange(ref unanswered, ask) is null)
        {
            fleet.Start(AnswerDiscover).Ignore();
        }

        return Task.CompletedTask;
    }

    public Task Close(string reason) => Task.CompletedTask;

    public Task ReportSettling(Job job) => Report(new(job.Id, JobOutcome.Running, null) { IsSettling = true });

    private async Task Answer(Job job)
    {
        await fleet.Start(() => Report(new(job.Id, JobOutcome.Running, null)));
        var end = await journal.GetOrAdd(job.Id, _ => new(() => Instead?.Invoke(job) ?? host.Do(job))).Value;
        await fleet.Start(() => Report(end));
    }

    // As with a real agent, an inventory takes time and answers all requests so far. The server asks again and again until it has one that
    // is later than the event that it wants to know about.
    private async Task AnswerDiscover()
    {
        await fleet.NextStep();
        var ask = Interlocked.Exchange(ref unanswered, null)!;
        askedAt = EchoesRequests ? ask.AskedAt : null;
        await ReportInventory();
    }

    private async Task ReportInventory()
    {
        var inventory = host.Inventory(ClusterName);
        inventory = inventory with { AskedAt = askedAt ?? inventory.AskedAt };
        if (Rollbacks is not null)
        {
            inventory = inventory with { Capabilities = [Capability.Protection, Capability.Rollbacks] };
        }

        var taken = await Node.RecordInventory(id, inventory);
        await Cluster.RecordInventory(key.Node, taken.Value!);
    }

    private Task<Refusal?> Report(JobReport report) => fleet.Grains.TakeReport(key, id, report);
}
