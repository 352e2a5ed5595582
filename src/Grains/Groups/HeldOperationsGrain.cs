using Microsoft.Extensions.Logging;
using NannyOrleans.Domain;
using NannyOrleans.Domain.Groups;
using NannyOrleans.Domain.Nodes;
using NannyOrleans.Domain.Operations;
using NannyOrleans.Grains.Nodes;
using NannyOrleans.Grains.Operations;
using NannyOrleans.Protocol.Ids;
using NannyOrleans.Protocol.Jobs;

namespace NannyOrleans.Grains.Groups;

/// <summary>Keeps single operations on members of groups from their hosts until it is their turn. There is one, key 0.</summary>
[GrainInterfaceType("held-operations")]
public interface IHeldOperationsGrain : IGrainWithIntegerKey
{
    /// <summary>Opens an operation and queues it at its turn; stored when this returns. Idempotent.</summary>
    [Alias("Add")]
    Task<Outcome<OperationRecord>> Add(OutboxEntry entry);

    /// <summary>Ends an operation that still waits; null when it does not wait here.</summary>
    [Alias("Cancel")]
    Task<OperationRecord?> Cancel(JobId id);

    /// <summary>Goes on after a restart.</summary>
    [Alias("Resume")]
    Task Resume();
}

[GrainType("held-operations")]
internal sealed partial class HeldOperationsGrain(
    [PersistentState("held")] IPersistentState<HeldOperations> stored, TimeProvider clock, ILogger<HeldOperationsGrain> logger)
    : Grain, IHeldOperationsGrain
{
    private static readonly TimeSpan Period = TimeSpan.FromSeconds(1);
    private IGrainTimer? timer;

    public async Task<Outcome<OperationRecord>> Add(OutboxEntry entry)
    {
        if (stored.State.Waiting.Count >= HeldOperations.MaxCount)
        {
            return new Refusal("outbox-full", $"{HeldOperations.MaxCount} single operations wait for their groups already. Use a batch.");
        }

        if (stored.State.Tickets.All(ticket => ticket.Id != entry.Job.Id))
        {
            await stored.Replace(stored.State with { Waiting = [.. stored.State.Waiting, entry] }, this);
        }

        await Resume();
        await Operation(entry.Job.Id).Open(entry.Operation);
        return entry.Operation;
    }

    public async Task<OperationRecord?> Cancel(JobId id) =>
        stored.State.Waiting.FirstOrDefault(entry => entry.Job.Id == id) is { } held && await Node(held).Unended(id) is null
            ? await Operation(id).Report(new(id, JobOutcome.Cancelled, "Cancelled while waiting for its groups."))
            : null;

    public Task Resume()
    {
        if (stored.State.Tickets is not [])
        {
            timer ??= this.RegisterGrainTimer(Tick, new GrainTimerCreationOptions(TimeSpan.Zero, Period) { KeepAlive = true });
        }

        return Task.CompletedTask;
    }

    private async Task Tick()
    {
        try
        {
            await Advance();
        }
        catch (Exception failure)
        {
            LogNotAdvanced(failure);
        }
    }

    // The line hears of an end before the operation is dropped here: the other way round, a crash would leave its room taken for ever.
    private async Task Advance()
    {
        var (held, started) = (stored.State, new HashSet<JobId>());
        await Task.WhenAll(held.Waiting.Select(entry => Operation(entry.Job.Id).Open(entry.Operation)));
        var tickets = held.Tickets;
        var operations = await Task.WhenAll(tickets.Select(ticket => Operation(ticket.Id).Get()));
        var ended = tickets.Where((_, at) => operations[at]?.Status.IsFinal() is not false).Select(ticket => ticket.Id).ToHashSet();
        held = held.After(started, ended);
        var waits = await GrainFactory.GetGrain<IGroupsGrain>(0).Ask("single", held.Tickets);
        foreach (var entry in held.Waiting)
        {
            var id = entry.Job.Id;
            if (clock.GetUtcNow() - entry.Operation.CreatedAt > GroupLine.Patience && await Node(entry).Unended(id) is null)
            {
                await Operation(id)
                    .Report(new(id, JobOutcome.Failed, "Its groups had no turn for it in a day.") { Code = JobCode.TooLate });
                continue;
            }

            await Operation(id).Report(new(id, JobOutcome.Accepted, waits.GetValueOrDefault(id)));
            if (waits.ContainsKey(id))
            {
                continue;
            }

            started.Add(id);
            if ((await Node(entry).Enqueue(entry)).Refusal is { } refusal)
            {
                await Operation(id).Report(new(id, JobOutcome.Failed, refusal.Message) { Code = refusal.Code });
            }
        }

        await stored.Replace(stored.State.After(started, ended), this);
        if (held.Tickets is [])
        {
            timer?.Dispose();
            timer = null;
        }
    }

    private IOperationGrain Operation(JobId id) => GrainFactory.GetGrain<IOperationGrain>(id.Value);

    private INodeGrain Node(OutboxEntry entry) =>
        GrainFactory.GetGrain<INodeGrain>(new NodeKey(entry.Operation.Cluster, entry.Operation.Node).ToString());

    [LoggerMessage(2701, LogLevel.Warning, "Operations that wait for their groups could not go on, retrying")]
    private partial void LogNotAdvanced(Exception failure);
}
