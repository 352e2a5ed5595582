using NannyOrleans.Domain.Dependencies;
using NannyOrleans.Domain.Groups;
using NannyOrleans.Domain.Operations;
using NannyOrleans.Protocol.Ids;

namespace NannyOrleans.Domain.Batches;

/// <summary>Applies the dependencies between guests to the targets of one batch.</summary>
/// <param name="batch">The batch.</param>
/// <param name="statuses">Its operations by id.</param>
/// <param name="guests">The guests of its clusters.</param>
public sealed class BatchOrder(BatchState batch, IReadOnlyDictionary<string, OperationStatus> statuses, ConnectedGuests guests)
{
    private readonly ILookup<string, BatchTarget> unfinished = batch.Targets.Where(target => BatchSources.IsUnended(target, statuses))
        .Where(target => guests.Find(target.AgentId) is not null).ToLookup(target => guests.Find(target.AgentId)!.Guest.Id);

    /// <summary>True when a waiting guest is missing, as it is until its host's report has been read after a start of the server.</summary>
    public bool LacksGuests() =>
        batch.Targets.Any(target => target is { Step: BatchStep.Waiting, Vmid: not null } && guests.Find(target.AgentId) is null);

    /// <summary>True when any of the unfinished guests must wait for another one.</summary>
    public bool HasDependencies() =>
        guests.FindWaits(unfinished.ToDictionary(tasks => tasks.Key, _ => GuestProgress.Waiting), followsStartupOrder: true).Count > 0;

    /// <summary>Lists the guests that can't start for another reason than their dependencies, by guest id.</summary>
    /// <param name="otherWaits">The operations that wait for a group, a Backup Server or a QDevice.</param>
    public HashSet<string> FindStalled(IReadOnlySet<JobId> otherWaits) =>
        [.. unfinished.Where(tasks => IsStalled(tasks, otherWaits)).Select(tasks => tasks.Key)];

    /// <summary>Says what each waiting target waits for.</summary>
    /// <param name="passedOver">The stalled guests that nobody waits for any more.</param>
    public Dictionary<JobId, string> FindWaits(IReadOnlySet<string> passedOver)
    {
        var progress = unfinished.ToDictionary(tasks => tasks.Key, tasks => ProgressOf(tasks, passedOver));
        var waits = new Dictionary<JobId, string>();
        foreach (var (guest, reason) in guests.FindWaits(progress, followsStartupOrder: true))
        {
            foreach (var target in unfinished[guest].Where(target => StatusOf(target) is null))
            {
                waits[target.Operation] = reason;
            }
        }

        return waits;
    }

    /// <summary>
    /// True when no guest is being worked on and none can start. Then the dependents of a stalled guest go ahead, because that guest may
    /// be waiting for them in a group, or for a host that never comes back.
    /// </summary>
    public bool IsStuck(IReadOnlySet<string> stalled, IReadOnlyDictionary<JobId, string> waits) => unfinished.All(tasks =>
        stalled.Contains(tasks.Key) || waits.ContainsKey(tasks.First().Operation) || (GoesLast(tasks.Key) && waits.Count > 0));

    /// <summary>Sorts tickets providers first. Otherwise a dependent would take the room in a group that its provider needs.</summary>
    public Ticket[] SortProvidersFirst(IEnumerable<Ticket> tickets) =>
        [.. tickets.OrderBy(ticket => guests.Find(ticket.Machine) is { } guest ? guests.FindPlace(guest) : default)];

    private bool IsStalled(IEnumerable<BatchTarget> tasks, IReadOnlySet<JobId> otherWaits)
    {
        var next = tasks.First();
        if (StatusOf(next) is OperationStatus.Running)
        {
            return false;
        }

        var isHostSilent = !guests.Find(next.AgentId)!.Target.Node.IsReporting;
        return isHostSilent || (StatusOf(next) is null && otherWaits.Contains(next.Operation));
    }

    private GuestProgress ProgressOf(IGrouping<string, BatchTarget> tasks, IReadOnlySet<string> passedOver)
    {
        if (passedOver.Contains(tasks.Key))
        {
            return GuestProgress.Deferred;
        }

        if (tasks.Any(task => StatusOf(task) is not null))
        {
            return GuestProgress.Running;
        }

        return GoesLast(tasks.Key) ? GuestProgress.Deferred : GuestProgress.Waiting;
    }

    private bool GoesLast(string guest) => batch.Order!.RebootsServer && guests.RunsServer(guests.Find(guest)!);

    private OperationStatus? StatusOf(BatchTarget target) => statuses.TryGetValue(target.Operation.Value, out var status) ? status : null;
}
