using NannyOrleans.Domain;
using NannyOrleans.Domain.Access;
using NannyOrleans.Domain.Agents;
using NannyOrleans.Domain.Batches;
using NannyOrleans.Domain.Groups;
using NannyOrleans.Domain.Schedules;
using NannyOrleans.Domain.Sources;
using NannyOrleans.Grains.Changes;
using NannyOrleans.Grains.FeatureLevels;
using NannyOrleans.Grains.Fleet;
using NannyOrleans.Grains.Groups;
using NannyOrleans.Grains.History;
using NannyOrleans.Grains.Nodes;
using NannyOrleans.Grains.Operations;
using NannyOrleans.Protocol.Ids;

namespace NannyOrleans.Grains.Schedules;

[GrainType("schedule")]
internal sealed partial class ScheduleGrain(
    [PersistentState("schedule")] IPersistentState<ScheduleState> stored,
    IOperationHistory history,
    IAuditLog audit,
    UpdateSources sources,
    Announcer changes,
    TimeProvider clock) : Grain, IScheduleGrain
{
    private static readonly TimeSpan ReportStands = TimeSpan.FromMinutes(1);
    private static readonly TimeSpan LookAgainAfter = TimeSpan.FromSeconds(10);

    private ScheduleBook book = new();

    // A run that waits for installations does not read the fleet at each tick.
    private DateTimeOffset waitedAt;

    // It looks months ahead, and each search for alerts asks for it.
    private (ScheduleBook Book, ScheduleState State, DateTimeOffset At, Standstill? Found)? lastReport;

    // The run with the progress of its work, which batches and campaigns store themselves.
    private ScheduleRun? progress;

    private (JobId Run, GuestAgentRetries Retries)? guestAgents;

    private ScheduleState State => stored.State;

    private ScheduleRun? Shown => progress?.Id == State.Run?.Id ? progress : State.Run;

    private IEnumerable<ScheduleRun> All => State.Past.Prepend(Shown).OfType<ScheduleRun>();

    private RunWorkers Workers => field ??= new(GrainFactory, history);

    public async Task Tick(Rights? owner)
    {
        while (true)
        {
            if (await Evaluate(owner) is not { } context)
            {
                return;
            }

            await Report();
            if (OneTime.IsUsedUp(context.Schedule, State, context.Now))
            {
                await Delete();
                return;
            }

            await Store(Standstill.Note(State, context));
            await DropUntested(context);
            var last = State;
            var next = ScheduleMachine.Step(State, context, NewId);
            if (ReferenceEquals(next, State))
            {
                next = await Work(context);
            }

            await Store(next);
            if (ReferenceEquals(last, State))
            {
                // Last, so that their failures keep no run from its steps.
                await Download(context);
                await ReadOutcomes(context.Now);
                return;
            }
        }
    }

    public async Task<Outcome<RunSummary>> RunNow(Rights? owner)
    {
        if (await Evaluate(owner) is not { } context)
        {
            return new Refusal("not-found", "The schedule was deleted.");
        }

        return await Commit(ScheduleMachine.RunNow(State, context, NewId()));
    }

    public Task<Outcome<RunSummary>> Answer(JobId run, bool isApproved, string person) =>
        Commit(ScheduleMachine.Answer(State, run, isApproved, person));

    public async Task<Refusal?> Delete()
    {
        if (await Evaluate(owner: null) is not { } context)
        {
            return null;
        }

        if (!book.Without(context.Schedule).IsRefused && State.Run?.Status is RunStatus.Planning or RunStatus.Running)
        {
            var switchedOff = context with { Schedule = context.Schedule with { Enabled = false } };
            await Store(ScheduleMachine.Step(State, switchedOff, NewId));
            await Work(context);
        }

        if (State.Download is not null && !book.Without(context.Schedule).IsRefused)
        {
            await WithdrawDownload();
        }

        if (await GrainFactory.Book().Remove(context.Schedule) is { } refusal)
        {
            return refusal;
        }

        await stored.ClearStateAsync();
        DeactivateOnIdle();
        return null;
    }

    public Task<RunSummary[]> Runs(int count) => Task.FromResult(All.Take(count).Select(RunSummary.Of).ToArray());

    public async Task<Standstill?> StandstillToReport()
    {
        // A tick may be under way, so its book is left alone. Before the first tick there is none.
        var current = book;
        if (Own(current) is null)
        {
            current = await GrainFactory.Book().Get();
        }

        var now = clock.GetUtcNow();
        if (lastReport is { } last && ReferenceEquals(last.Book, current) && ReferenceEquals(last.State, State)
            && (now - last.At).Duration() < ReportStands)
        {
            return last.Found;
        }

        if (Own(current) is not { } schedule)
        {
            return null;
        }

        var found = Standstill.ToReport(current, schedule, State, now);
        lastReport = (current, State, now, found);
        return found;
    }

    public Task<ScheduleRun?> Find(JobId run) => Task.FromResult(All.FirstOrDefault(kept => kept.Id == run));

    private Schedule? Own(ScheduleBook all) => all.Schedules.FirstOrDefault(schedule => schedule.Id.Value == this.GetPrimaryKeyString());

    private async Task<ScheduleContext?> Evaluate(Rights? owner)
    {
        book = await GrainFactory.Book().Changed(book.Revision) ?? book;
        if (Own(book) is not { } schedule)
        {
            return null;
        }

        var context = new ScheduleContext(book, schedule, owner, clock.GetUtcNow());
        var hasWindowOpened = context.Now >= State.Run?.Window.Start;
        if (!hasWindowOpened)
        {
            return context;
        }

        var groups = await GrainFactory.ReadGroups();
        return await GrainFactory.WithRing(context with { Groups = groups });
    }

    private async Task<ScheduleState> Work(ScheduleContext context)
    {
        if (State.Run is not { } run)
        {
            return State;
        }

        if (run.Status is RunStatus.Starting)
        {
            if (context.Halt is not null || await AwaitsHosts(run.Schedule, run.BegunAt, context.Now))
            {
                return State;
            }

            return OldCodeReboots.MayWait(run, context.Now) ? await SelectAfterInstallations(context) : await Select(context);
        }

        if (run.Status is RunStatus.Planning)
        {
            return await Plan(run, context);
        }

        if (run.Status is RunStatus.Running)
        {
            return await Follow(run, context);
        }

        return State;
    }

    private async Task<bool> AwaitsHosts(Schedule schedule, DateTimeOffset since, DateTimeOffset now)
    {
        if (now - since >= ScheduleMachine.HostsAwaited)
        {
            return false;
        }

        var clusterScope = ClusterScope.All;
        if (schedule.Clusters.Count > 0)
        {
            clusterScope = new ClusterScope(schedule.Clusters.ToHashSet());
        }

        var silent = new AgentQuery("status=='offline'||status=='unknown'", Sort: null, Take: 0, Deleted: false);
        var page = await GrainFactory.List(silent, clusterScope);
        return page.Total > 0;
    }

    private async Task<ScheduleState> Select(ScheduleContext context)
    {
        if (guestAgents?.Run != State.Run!.Id)
        {
            guestAgents = (State.Run.Id, new(GrainFactory, clock));
        }

        var retries = guestAgents.Value.Retries;
        if (retries.IsWaiting)
        {
            return State;
        }

        var fleet = await GrainFactory.ReadMembers(await GrainFactory.ReadGroups(), context.Schedule.Clusters);
        var targets = await TargetsOf(context.Schedule, fleet);
        if (targets.IsRefused)
        {
            return ScheduleMachine.Refuse(State, targets.Refusal, context.Now);
        }

        var skipped = targets.Value.Where(target => !target.IsOpen).Select(target => target.Id).ToHashSet();
        if (retries.Start(fleet.Select(member => member.Target).Where(machine => skipped.Contains(machine.Id))))
        {
            return State;
        }

        return ScheduleMachine.Select(State, targets.Value, context, NewId);
    }

    private async Task<ScheduleState> SelectAfterInstallations(ScheduleContext context)
    {
        if ((context.Now - waitedAt).Duration() < LookAgainAfter)
        {
            return State;
        }

        waitedAt = context.Now;
        foreach (var other in OldCodeReboots.Before(context.Schedule, book))
        {
            if (OldCodeReboots.IsInstalling(other, await GrainFactory.RunsOf(other).Runs(2), context.Now))
            {
                return State;
            }
        }

        var selected = await Select(context);
        var isProbed = selected.Run?.Targets.Any(target => target.Reason?.Code is CheckedReboots.BeingProbed) is true;
        return isProbed ? State : selected;
    }

    private async Task<Outcome<RunTarget[]>> TargetsOf(Schedule schedule, IReadOnlyList<FleetMember> fleet)
    {
        var durations = await GrainFactory.GetGrain<IDurationsGrain>(0).Of(schedule.Action);
        var chosen = sources.Of(schedule.Patch);
        if (chosen.IsRefused)
        {
            return chosen.Refusal;
        }

        RunTarget[] targets = [.. RunTargets.Of(schedule, chosen.Value, fleet, durations), .. RunTargets.ListLeftOut(schedule, fleet)];
        var scopes = (await GrainFactory.GetGrain<IGroupsGrain>(0).All()).Protections;
        return new RunProtection(schedule, fleet, scopes).Skip(targets);
    }

    private async Task<ScheduleState> Plan(ScheduleRun run, ScheduleContext context)
    {
        var now = context.Now;
        var batch = await Workers.Batch(run, context);
        if (!RunWorkers.IsOver(batch, run, now))
        {
            return State;
        }

        var tested = await TestedByEarlierRing(run.Schedule);
        var operations = await Workers.Operations(run);
        var planned = RunPlans.Take(run, batch.Batch, operations, tested);
        var next = RunPlans.Continue(planned, now, NewId);
        return State.With(next.Status is RunStatus.AwaitingApproval ? await Workers.PrepareApproval(next, operations) : next);
    }

    private async Task<PackageVersion[]?> TestedByEarlierRing(Schedule schedule)
    {
        if (schedule.Follows is not { } ring)
        {
            return null;
        }

        if (book.Find(ring.Schedule) is not { } earlier)
        {
            return [];
        }

        return await GrainFactory.RunsOf(earlier).Tested(ring);
    }

    private async Task<ScheduleState> Follow(ScheduleRun run, ScheduleContext context)
    {
        var now = context.Now;
        if (run.Schedule.Campaign is not null)
        {
            var hosts = await Workers.Campaigns(run, now);
            if (hosts.Open.Any())
            {
                return State.With(hosts);
            }

            return ScheduleMachine.End(State, hosts, await Workers.Operations(run), now);
        }

        var batch = await Workers.Batch(run, context);
        if (RunWorkers.IsOver(batch, run, now))
        {
            var operations = await Workers.Operations(run);
            var ended = await Workers.AddCheckResults(run.WithOpen(RunWork.Results(batch.Batch, operations)), batch.Batch);

            // An older silo does not know that a second try is only for some packages.
            if (!batch.Batch.Cancelled && SecondTries.AreDue(ended, operations) && !await GrainFactory.MustUpdatesWait())
            {
                ended = await WithSecondTries(ended, operations, context);
            }

            return ended.Open.Any() ? State.With(ended) : ScheduleMachine.End(State, ended, operations, now);
        }

        var before = Shown!;
        progress = RunWork.Progress(run, batch.Batch, batch.Statuses, batch.Waits, await Workers.ReadUnsuccessful(batch));
        if (!progress.Targets.SequenceEqual(before.Targets))
        {
            changes.Say(new(ChangeKind.Schedules));
        }

        return State;
    }

    private async Task Report()
    {
        if (State.Past is [var run, ..] && run.Id != State.Reported)
        {
            var detail = $"run {run.Id} of {run.Window.Start:u}, for {run.Schedule.Patch.RequestedBy}: {RunSummary.Of(run).Text}";
            await audit.Add(new(clock.GetUtcNow(), AuditEntry.System, "end-run", run.Schedule.Name, run.Reason?.Code ?? "done", detail));
            await Store(State with { Reported = run.Id });
        }
    }

    private async Task<Outcome<RunSummary>> Commit(Outcome<ScheduleState> next)
    {
        await Store(next.Value ?? State);
        if (next.IsRefused)
        {
            return next.Refusal;
        }

        return RunSummary.Of(State.Run!);
    }

    private Task Store(ScheduleState next) => stored.Replace(next, this, changes, new(ChangeKind.Schedules));

    private JobId NewId() => JobId.Parse(Ulid.NewUlid(clock.GetUtcNow()).ToString());
}
