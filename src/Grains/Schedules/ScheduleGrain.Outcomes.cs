using NannyOrleans.Domain;
using NannyOrleans.Domain.Guests;
using NannyOrleans.Domain.Operations;
using NannyOrleans.Domain.Schedules;
using NannyOrleans.Grains.Clusters;
using NannyOrleans.Grains.Exceptions;
using NannyOrleans.Grains.Fleet;
using NannyOrleans.Protocol.Ids;

namespace NannyOrleans.Grains.Schedules;

// What has become of the updates of its runs: for people, and for the next ring.
internal sealed partial class ScheduleGrain
{
    private const string Unwell = "update_failure!=null||(status!='running'&&status!='online'&&status!='maintenance')";

    private static readonly TimeSpan ReadOutcomesEvery = TimeSpan.FromSeconds(30);

    private DateTimeOffset outcomesReadAt;
    private DateTimeOffset plansReadAt;

    public async Task<PackageVersion[]> Tested(Ring ring)
    {
        var machines = All.SelectMany(run => run.Targets).ToLookup(target => target.Id);
        var rejections = await Portions.Ask(machines, RejectionsOn);
        return [.. ring.Tested(State.Trials, rejections.SelectMany(ofMachine => ofMachine), clock.GetUtcNow())];
    }

    public async Task<Refusal?> Stops(Ring ring)
    {
        var earlier = State with { Run = Shown };
        var clusters = Ring.ClustersOf(earlier);
        var hasUnreadNode = await GrainFactory.HasUnreadNode(clusters);
        var unwell = (await GrainFactory.List(new(Unwell, Sort: null, Take: null, Deleted: false), clusters)).Rows;
        var troubled = unwell.Where(row => row.UpdateFailure is not null).Select(row => row.Id).ToHashSet();
        var ledgers = await Portions.Ask(
            Ring.MachinesOf(earlier).Where(machine => troubled.Contains(machine.Id)),
            async machine => (machine.Id, await GrainFactory.ReadLedger(machine.Via, machine.Vmid)));
        var refusal = ring.Stops(earlier, unwell, ledgers.ToDictionary());
        if (refusal is null && hasUnreadNode)
        {
            return ring.Unread();
        }

        return refusal;
    }

    // A machine has a target in each run, and for each of its sources. The newest come first.
    private async Task<List<RingRejection>> RejectionsOn(IEnumerable<RunTarget> targets)
    {
        var rejections = new List<RingRejection>();
        var machine = targets.First();
        foreach (var recorded in RingRejection.In(await GrainFactory.ReadLedger(machine.Via, machine.Vmid)))
        {
            if (await history.Find(recorded.Update.Value) is { } update)
            {
                var systems = targets.Where(target => (target.Source ?? update.Source) == update.Source).Select(target => target.System);
                rejections.AddRange(systems.Distinct().SelectMany(system => RingRejection.Of(update, recorded, system)));
            }
        }

        return rejections;
    }

    // A machine that has turned worse since its task ended stops its groups too.
    private async Task<ScheduleRun> WithSecondTries(ScheduleRun run, IReadOnlyList<OperationRecord> operations, ScheduleContext context)
    {
        var ended = operations.Where(task => task.CompletedAt is not null);
        var outcomes = await Portions.Ask(ended, async task => (task.Id, await GrainFactory.ReadOutcome(task)));
        var holds = await GrainFactory.GetGrain<IPackageExceptionsGrain>(0).All();
        return SecondTries.Add(run, operations, outcomes.ToDictionary(), holds, context, NewId);
    }

    private async Task ReadOutcomes(DateTimeOffset now)
    {
        if (State.Past is [] || (now - outcomesReadAt).Duration() < ReadOutcomesEvery)
        {
            return;
        }

        outcomesReadAt = now;
        var undone = await history.UndoneSince(State.Past[^1].BegunAt);
        var read = await Portions.Ask(RunOutcomes.Unsettled(State, undone).Distinct(), async id => (Id: id, Outcome: await OutcomeOf(id)));
        var outcomes = read.Where(update => update.Outcome is not null).ToDictionary(update => update.Id, update => update.Outcome!.Value);
        await Store(RunOutcomes.Take(State, outcomes));

        async Task<UpdateOutcome?> OutcomeOf(JobId id) =>
            await history.Find(id.Value) is { } update ? await GrainFactory.ReadOutcome(update) : null;
    }

    // A plan may wait days for its approval, and a run takes hours. A test machine may be rolled back meanwhile.
    private async Task DropUntested(ScheduleContext context)
    {
        if (State.Run is not { Status: RunStatus.Ready or RunStatus.Running, Schedule.Follows: not null } run
            || context.Now < run.Window.Start || context.Ring is not null || (context.Now - plansReadAt).Duration() < ReadOutcomesEvery)
        {
            return;
        }

        var tested = await TestedByEarlierRing(run.Schedule);
        var plans = await Portions.Ask(run.Open.Select(target => target.Plan).OfType<JobId>(), plan => history.Find(plan.Value));
        await Store(State.With(RunPlans.WithoutUntested(run, [.. plans.OfType<OperationRecord>()], tested!)));
        plansReadAt = context.Now;
    }
}
