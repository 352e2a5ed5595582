using CsCheck;
using NannyOrleans.Domain.Access;
using NannyOrleans.Domain.Batches;
using NannyOrleans.Domain.Groups;
using NannyOrleans.Domain.Operations;
using NannyOrleans.Domain.Schedules;
using NannyOrleans.Domain.Updates;
using NannyOrleans.Protocol.Ids;
using NannyOrleans.Readers;

namespace NannyOrleans.Domain.Tests.Schedules;

/// <summary>
/// Two schedules, their batches and the line of groups, wired as the grains wire them, in random worlds. Each step is picked by chance and
/// starts from stored state alone, which is what a server killed between any two steps leaves.
/// </summary>
public sealed class ScheduleLawsTests
{
    [Theory]
    [InlineData("Europe/Berlin", "2027-03-26")]
    [InlineData("Europe/Berlin", "2027-10-29")]
    [InlineData("America/New_York", "2027-03-12")]
    [InlineData("America/New_York", "2027-11-05")]
    [InlineData("Australia/Lord_Howe", "2027-04-01")]
    [InlineData("Australia/Lord_Howe", "2027-09-30")]
    public void Nothing_starts_outside_its_window_in_a_freeze_twice_or_against_a_group(string zone, string from)
    {
        var starts = 0;
        var first = Moments.ReadDate(from, TimeZoneInfo.Utc).Value;
        Gen.Int.Repeatable().Sample(seed => { starts += new World(new(seed), zone, first).Live(); }, iter: TestSize.Of(12, 40), threads: 1);
        Assert.InRange(starts, TestSize.Of(50, 300), int.MaxValue); // or the laws would hold of next to nothing
    }

    private sealed class World(Random dice, string zone, DateTimeOffset began)
    {
        private static readonly Rights Owner = new([new(Role.Operator)]);
        private static readonly string[][] Kinds = [["db"], ["db"], ["db", "web"], ["dns"], ["web"], []];
        private readonly GroupRules rules =
            new([new("db") { MaxUnavailable = dice.Next(1, 3) }, new("dns"), new("web") { After = ["dns"] }]);
        private readonly ScheduleState[] states = [new(), new()];
        private readonly Dictionary<JobId, (BatchState State, ScheduleRun Run)> batches = [];
        private readonly Dictionary<string, OperationStatus> statuses = [];
        private readonly Dictionary<string, BatchTarget> running = [];
        private readonly HashSet<(string, DateTimeOffset, string)> started = [];
        private ScheduleBook book = new();
        private GroupLine line = new();
        private RunTarget[] targets = [];
        private DateTimeOffset now;
        private int ids;

        private bool IsKilled => dice.Next(6) is 0;

        public int Live()
        {
            now = began;
            book = new() { Schedules = [Schedule("a"), Schedule("b")] };
            var frozen = book.Schedules[0].WindowsAfter(began).ElementAt(dice.Next(4)).Start.AddMinutes(dice.Next(-30, 60));
            book = book.With(new Freeze("f", [new(frozen, frozen.AddMinutes(dice.Next(10, 200)))]) { Groups = Kinds[dice.Next(4, 6)] })
                .Value!;
            targets = [.. Enumerable.Range(0, 8).Select(at => new RunTarget($"g{at}", $"g{at}", Some.Key)
            {
                Groups = Kinds[dice.Next(Kinds.Length)],
                Takes = new(60, dice.Next(60, 1500)),
            })];
            Action[] steps = [() => Tick(0), () => Tick(1), Advance, Advance, Finish, PassTime];
            for (var step = 0; now < began.AddDays(5) || states.Any(state => state.Run is not null) || line.Claims is not []; step++)
            {
                Assert.True(step < 100_000, "A run or a claim never ends.");
                steps[dice.Next(steps.Length)]();
            }

            return started.Count;
        }

        private Schedule Schedule(string name) => Scheduled.Daily with
        {
            Name = name,
            When = $"daily {dice.Next(1, 3)}:{dice.Next(4) * 15:00}",
            TimeZone = zone,
            Length = TimeSpan.FromMinutes(dice.Next(20, 180)),
            ChangedAt = began,
        };

        private void PassTime() => now = dice.Next(30) switch
        {
            0 => now.AddMinutes(-dice.Next(90)),
            1 => now.AddMinutes(dice.Next(200)),
            < 10 when states.All(state => state.Run is null) =>
                book.Schedules.Min(one => one.WindowsAfter(now).First().Start).AddMinutes(-1),
            _ => now.AddSeconds(dice.Next(240)),
        };

        private void Tick(int at)
        {
            var (state, world) = (states[at], new ScheduleContext(book, book.Schedules[at], Owner, now));
            var next = ScheduleMachine.Step(state, world, NewId);
            next = state.Run switch
            {
                _ when !ReferenceEquals(next, state) => next,
                { Status: RunStatus.Starting } => ScheduleMachine.Select(state, targets, world, NewId),
                { Batch: { } id } run when !batches.TryAdd(id, (RunWork.Batch(run, now), run)) && !batches[id].State.TakesTurns =>
                    ScheduleMachine.End(state, run.WithOpen(RunWork.Results(batches[id].State, [])), [], now),
                _ => state,
            };
            states[at] = IsKilled ? state : next;
        }

        private void Advance()
        {
            var open = batches.Where(one => one.Value.State.TakesTurns && !BatchMachine.IsEarly(one.Value.State, now)).ToArray();
            if (open is [])
            {
                return;
            }

            var (id, (batch, run)) = open[dice.Next(open.Length)];
            var outcomes = statuses.Where(status => status.Value.IsFinal()).ToDictionary(
                status => JobId.Parse(status.Key), status => UpdateLedger.OutcomeAtEnd(Some.Operation() with { Status = status.Value }));
            batch = BatchTurns.Settle(batch, statuses, outcomes, rules, new Dictionary<JobId, string>(), now);
            var tickets = BatchTurns.Tickets(batch, statuses);
            (line, var waits) = line.Ask(id.Value, tickets, rules, [], now);
            batches[id] = (batch with { TakesTurns = tickets is not [] || BatchMachine.HasWaiting(batch) }, run);

            // No start is stored here: the next turn has to find it among the operations.
            foreach (var target in BatchTurns.Next(batch, statuses, waits, 4).ToArray().TakeWhile(_ => !IsKilled))
            {
                Start(target, batch, run);
            }
        }

        private void Start(BatchTarget target, BatchState batch, ScheduleRun run)
        {
            var work = new Period(now, now.AddSeconds(targets.Single(one => one.Id == target.AgentId).Takes.LongSeconds));
            var window = run.Schedule.WindowsAfter(began).First(one => one.End > now);
            Assert.True(window.Start <= work.Start && work.End <= window.End, $"{work} is outside of {window}");
            Assert.True(started.Add((run.Schedule.Name, window.Start, target.AgentId)), $"{target} started twice");
            Assert.DoesNotContain(book.Freezes, one => one.Periods[0].Overlaps(work) && one.Groups.All(target.Groups!.Contains));
            Assert.DoesNotContain(batch.Targets, other => target.Groups!.Contains("web") && other.Groups!.Contains("dns")
                && (other.Step is BatchStep.Waiting || running.ContainsKey(other.Operation.Value)));
            statuses.Add(target.Operation.Value, OperationStatus.Running);
            running.Add(target.Operation.Value, target);
            Assert.InRange(running.Values.Count(one => one.Groups!.Contains("db")), 0, rules.Find("db")!.MaxUnavailable!.Value);
        }

        private void Finish()
        {
            if (running.Keys.ElementAtOrDefault(dice.Next(running.Count + 1)) is { } id && running.Remove(id))
            {
                statuses[id] = dice.Next(8) is 0 ? OperationStatus.Failed : OperationStatus.Succeeded;
            }
        }

        private JobId NewId() => Some.Id(++ids);
    }
}
