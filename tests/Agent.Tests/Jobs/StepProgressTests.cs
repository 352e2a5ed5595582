using Microsoft.Extensions.Logging.Abstractions;
using NannyOrleans.Agent.Jobs;
using NannyOrleans.Agent.Journal;
using NannyOrleans.Agent.Tests.Support;
using NannyOrleans.Protocol.Jobs;

namespace NannyOrleans.Agent.Tests.Jobs;

public sealed class StepProgressTests
{
    private static readonly string[] Titles = ["Download", "Installation", "Cleanup"];

    [Theory]
    [InlineData(7, "Unpacking", "nanny-progress: 5 Reading\nother\nnanny-progress: 7 Unpacking\n")]
    [InlineData(42, "Unpacking", "nanny-progress: 4", "2 Unpack", "ing\nnanny-progress: 50 No line yet")]
    [InlineData(100, null, "nanny-progress: 100\n")]
    [InlineData(1, "\uFFFD[2J", "nanny-progress: 1 \u001b[2J\n")]
    [InlineData(null, null, "nanny-progress: 101 a\nnanny-progress: -1 b\nnanny-progress: \nsaid nanny-progress: 5 c\n")]
    public void The_last_whole_line_counts(int? percent, string? detail, params string[] pieces)
    {
        var last = Reported(reporter => Print(reporter, pieces));
        Assert.Equal((1, percent, detail), (last.Current, last.Percent, last.Detail));
    }

    [Fact]
    public void A_long_text_is_cut() =>
        Assert.Equal(121, Reported(reporter => Print(reporter, $"nanny-progress: 1 {new string('a', 5000)}\n")).Detail!.Length);

    [Fact]
    public void An_unplanned_step_takes_the_place_of_the_rest()
    {
        var last = Reported(reporter => reporter.Begin("Rollback"));
        Assert.Equal(["Download", "Installation", "Rollback"], last.Titles);
        Assert.Equal(2, last.Current);
    }

    [Fact]
    public async Task Many_changes_are_one_report_and_a_restarted_agent_does_not_go_back()
    {
        using var host = new LabHost();
        var clock = new HurriedClock { Hurried = false };
        var job = RunningAgent.Job(new("a.sh", new string('a', 64))) with { Protection = new(new(), "admin") };
        var waits = 0;
        clock.OnWait = () => waits++;

        using var stopping = new CancellationTokenSource();
        var first = Runtime(async (_, progress) =>
        {
            for (var percent = 1; percent <= 5; percent++)
            {
                progress.Steps(new(Titles, 1, percent));
            }

            await stopping.CancelAsync();
            stopping.Token.ThrowIfCancellationRequested();
        });
        first.Resume(stopping.Token);
        first.Receive(job);
        await first.Stopped();
        Assert.Equal(1, waits);

        clock.Hurried = true;
        var mayEnd = new TaskCompletionSource();
        var second = Runtime(async (entry, progress) =>
        {
            progress.Steps(new(Titles, 0, 100));
            progress.Steps(new(Titles, 1));
            progress.Steps(new(Titles, 1, 6));
            progress.WaitsFor("its backup");
            await mayEnd.Task;
            entry.Finish(JobOutcome.Failed, "it broke");
        });
        Assert.Equal((JobOutcome.Running, 5), Summary(second.Report(Assert.Single(second.Unacknowledged()))));
        second.Resume(default);
        Assert.Equal((JobOutcome.Running, 6), Summary(second.Report(await second.Due.ReadAsync().AsTask().Within("a report"))));
        await second.Due.ReadAsync().AsTask().Within("the wait's report");
        var waiting = second.Report(new(job.Id, JobOutcome.Accepted))!;
        Assert.Equal((JobOutcome.Running, "waiting for its backup"), (waiting.Outcome, waiting.Steps!.Detail));
        mayEnd.SetResult();
        Assert.Equal((JobOutcome.Failed, 6), Summary(second.Report(await second.Due.ReadAsync().AsTask().Within("the end"))));

        JobRuntime Runtime(Func<JournalEntry, JobProgress, Task> work) =>
            new(new(host.Host, clock), null!, clock, NullLogger.Instance) { Protections = new Handler(work) };
    }

    private static (JobOutcome, int?) Summary(JobReport? report) => (report!.Outcome, report.Steps?.Percent);

    private static StepProgress Reported(Action<StepReporter> work)
    {
        var steps = new List<StepProgress>();
        var reporter = new StepReporter(new(() => { }, _ => { }, _ => { }, default) { Steps = steps.Add }, Titles);
        reporter.Begin("Installation");
        work(reporter);
        return steps[^1];
    }

    private static void Print(StepReporter reporter, params string[] pieces)
    {
        var offset = 0;
        foreach (var piece in pieces)
        {
            reporter.Progress.Output(new(default, OutputChannel.StandardError, offset, piece.Length, piece));
            offset += piece.Length;
        }
    }

    private sealed class Handler(Func<JournalEntry, JobProgress, Task> work) : IJobHandler<Job>
    {
        public Task Run(Job job, JournalEntry entry, JobProgress progress, CancellationToken stopping) => work(entry, progress);
    }
}
