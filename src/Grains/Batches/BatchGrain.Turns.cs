using NannyOrleans.Domain;
using NannyOrleans.Domain.Batches;
using NannyOrleans.Domain.Groups;
using NannyOrleans.Domain.Guests;
using NannyOrleans.Domain.Operations;
using NannyOrleans.Domain.Updates;
using NannyOrleans.Grains.Clusters;
using NannyOrleans.Grains.Groups;
using NannyOrleans.Grains.Operations;
using NannyOrleans.Protocol.Ids;

namespace NannyOrleans.Grains.Batches;

// Batches that obey groups or a schedule.
internal sealed partial class BatchGrain
{
    private readonly Dictionary<JobId, UpdateOutcome> outcomes = [];
    private readonly Dictionary<JobId, OperationRecord> probed = [];
    private Dictionary<JobId, string> waits = [];

    public async Task Withdraw(Dictionary<JobId, Refusal> reasons, bool alsoRunning)
    {
        var statuses = await Statuses();
        var withdrawn = BatchTurns.Refuse(stored.State, statuses, target => reasons.GetValueOrDefault(target.Operation));
        await Store(BatchMachine.ForbidRepairs(withdrawn));
        var queued = reasons.Keys.Where(id => statuses.TryGetValue(id.Value, out var status)
            && (status is OperationStatus.Pending || (alsoRunning && status is OperationStatus.Running)));
        foreach (var some in queued.Chunk(AtOnce))
        {
            await Task.WhenAll(some.Select(CancelOne));
        }
    }

    // Once, before the first start: a filter may name what the patch itself changes.
    private async Task<bool> FindGroups(GroupRules rules)
    {
        if (rules.All is [] || !stored.State.Disturbs || !stored.State.Targets.Any(IsUnplaced))
        {
            return true;
        }

        var targets = new List<BatchTarget>();
        foreach (var some in stored.State.Targets.Chunk(AtOnce))
        {
            targets.AddRange(await Task.WhenAll(some.Select(WithGroups)));
        }

        var takesTurns = stored.State.NamesSources || rules.TakesTurns(targets.SelectMany(target => target.Groups ?? []).Distinct());
        await Store(stored.State with { Targets = targets, TakesTurns = takesTurns });
        return !targets.Any(IsUnplaced);

        static bool IsUnplaced(BatchTarget target) => target is { Step: BatchStep.Waiting, Groups: null };

        async Task<BatchTarget> WithGroups(BatchTarget target)
        {
            if (!IsUnplaced(target))
            {
                return target;
            }

            var (found, gone) = await Find(target);
            if (found is null)
            {
                return gone is null ? target : target with { Step = BatchStep.Refused, Refusal = gone };
            }

            var machine = await GrainFactory.Inside(found);
            return target with { Machine = machine.Id, Groups = machine.IsHost ? [] : await GrainFactory.GroupsOf(rules, machine) };
        }
    }

    private async Task TakeTurns(GroupRules rules)
    {
        var id = stored.State.Id!.Value;
        var statuses = await Statuses();
        await ReadOutcomes(statuses, rules);
        var unstopped = BatchSources.StopAfterFailures(stored.State, statuses, outcomes);
        await Store(BatchTurns.Settle(unstopped, statuses, outcomes, rules, waits, clock.GetUtcNow()));
        var order = await Turns.ReadOrder(stored.State, statuses);
        var tickets = BatchTurns.Tickets(stored.State, statuses);
        var ofGroups = await GrainFactory.AskForTurn(rules, id.Value, DependencyTurns.SortTickets(stored.State, order, tickets));
        var forTurns = BatchSources.Waits(stored.State, statuses, ofGroups);
        Turns.AddWaits(stored.State, order, forTurns, unready.Keys);
        forTurns = CheckedReboots.PutServerLast(stored.State, statuses, forTurns, rebootsOfServer, unready.Keys);
        waits = WithUnready(forTurns);
        await ShowAlone();
        if (tickets is [] && !BatchMachine.HasWaiting(stored.State))
        {
            await Store(stored.State with { TakesTurns = false });
            return;
        }

        // A few at a time: requests of people share the databases with these.
        var tried = new Dictionary<JobId, Refusal?>();
        var settling = await new SettlingUpdates(GrainFactory, nodes.Value, rules).Find(stored.State, statuses, forTurns);
        var next = BatchTurns.Next(stored.State, statuses, forTurns, nodes.Value.GuestJobsAtOnce, settling);
        foreach (var some in next.Chunk(InOrderAtOnce).TakeWhile(_ => tried.Count < PerTick))
        {
            var answers = await Task.WhenAll(some.Select(target => TryStart(target, statuses)));
            foreach (var answer in answers.Where(answer => answer is { Known: true, Refusal: not { Code: BatchMachine.OutboxFull } }))
            {
                tried[answer.Operation] = answer.Refusal;
            }
        }

        await Store(BatchMachine.Tried(stored.State, tried));
        if (tried.Count > 0)
        {
            timer?.Change(Period / 5, Period);
        }
    }

    // Nobody waits for a second round of probes. But once it has failed, no further member begins.
    private async Task ReadOutcomes(IReadOnlyDictionary<string, OperationStatus> statuses, GroupRules rules)
    {
        var canStop = stored.State.NamesSources || rules.All.Any(group => group.StopAfterFailures is not null);
        if (!canStop || !stored.State.Disturbs || !BatchMachine.HasWaiting(stored.State))
        {
            return;
        }

        var undone = await history.UndoneSince(stored.State.CreatedAt);
        var ended = statuses.Where(status => status.Value.IsFinal()).Select(status => JobId.Parse(status.Key));
        var unsettled = ended.Where(id => !outcomes.TryGetValue(id, out var outcome) || outcome.IsProbed() || undone.Contains(id));
        foreach (var some in unsettled.ToArray().Chunk(AtOnce))
        {
            await Task.WhenAll(some.Select(ReadOutcome));
        }
    }

    private async Task ReadOutcome(JobId id)
    {
        if ((probed.GetValueOrDefault(id) ?? await history.Find(id.Value)) is not { } operation)
        {
            return;
        }

        outcomes[id] = await GrainFactory.ReadOutcome(operation);
        probed.Remove(id);
        if (outcomes[id].IsProbed())
        {
            probed[id] = operation;
        }
    }

    private const int InOrderAtOnce = 4;
}
