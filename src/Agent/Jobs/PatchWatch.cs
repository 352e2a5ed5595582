using Microsoft.Extensions.Logging;
using NannyOrleans.Agent.Journal;
using NannyOrleans.Agent.Linux;
using NannyOrleans.Protocol.Ids;
using NannyOrleans.Protocol.Jobs;

namespace NannyOrleans.Agent.Jobs;

/// <summary>A patch that runs: its output goes to the server, and it ends in time or when a person has cancelled it.</summary>
/// <param name="host">The machine.</param>
/// <param name="grace">How long one that was asked to end may take to do so before it is killed.</param>
/// <param name="clock">Measures.</param>
/// <param name="logger">For the operator.</param>
internal sealed partial class PatchWatch(Host host, TimeSpan grace, TimeProvider clock, ILogger logger)
{
    /// <summary>Comes back when it has ended, with what is known of that.</summary>
    public async Task<(SeenEnd End, int? ExitCode, DateTimeOffset? At)> UntilEnd(
        PatchJob job, JournalEntry entry, JobStart started, JobProgress progress, CancellationToken stopping)
    {
        var run = entry.Run;
        var patience = clock.GetTimestamp();
        var late = TimeSpan.FromSeconds(job.TimeoutSeconds) + Late;
        var (ending, told, nextOutput) = (new Ending(), false, TimeSpan.Zero);
        using var output = new OutputTail(entry.Id, run);
        var theirs = new List<TreeProcess>();
        while (true)
        {
            var boot = host.BootId();

            // Another boot only if both are known: one that cannot be read just now says nothing, and pid and start time remain.
            var anotherBoot = boot is not null && started.BootId is not null && boot != started.BootId;
            var runner = anotherBoot ? null : run.RunnerProcess();
            var alive = runner?.IsAlive() is true;
            var watched = clock.GetElapsedTime(patience);
            if (watched >= nextOutput)
            {
                // Whoever watches reads it no faster than this; each piece is a message to the server.
                output.Read(piece => PassOn(piece, progress));
                nextOutput = watched + OutputPeriod;
            }

            // Asked after the runner: it writes the code and then ends, so a dead one has written what it ever will.
            if (run.Ended() is { } end)
            {
                if (end.Code is not 0)
                {
                    await ProcessTree.End(theirs, grace < Leftovers ? grace : Leftovers, clock, stopping);
                }

                return Ended(job, end, started, ending, anotherBoot, EndReport.Errors(entry));
            }

            if (runner is not null && !alive)
            {
                return (ending.End?.And("it was killed") ?? new(JobOutcome.Interrupted, Unknown), null, null);
            }

            if (runner is null && watched > RunnerPatience)
            {
                // No runner ever said who it is. In the same boot its claim tells whether it began; in another one the claim itself may be
                // lost.
                var prevented = boot is not null && boot == started.BootId && run.TryPrevent();
                return (prevented ? SeenEnd.Of(Cause.NeverRan) : new(JobOutcome.Interrupted, Unknown), null, null);
            }

            if (alive)
            {
                // The runner's age, not the wall clock's word: a clock that is set must not kill a package manager.
                if (ending.End is null && progress.Cancelled.IsCancellationRequested)
                {
                    ending = new(new(JobOutcome.Cancelled, "cancelled while it ran"), clock.GetTimestamp());
                    Log.Cancelling(logger, entry.Id);
                }
                else if (ending.End is null && runner!.Value.Age() is { } age && age > late)
                {
                    // timeout(1) in the container should have ended it. A frozen container answers nobody.
                    ending = new(SeenEnd.Of(PatchVerdict.TimedOut(job)), clock.GetTimestamp());
                    Log.EndingFromOutside(logger, entry.Id);
                }

                // apt gives dpkg a session of its own, which timeout(1) does not reach, and without its parent nobody finds it any more.
                if (ending.End is not null || runner!.Value.Age() >= TimeSpan.FromSeconds(job.TimeoutSeconds) - BeforeDeadline)
                {
                    theirs.AddRange(ProcessTree.Below(runner!.Value));
                }

                EndIfDue(ending, runner!.Value);
            }

            if (!told && (OutputSpace.GiveBack(run.StandardOutput) ?? OutputSpace.GiveBack(run.StandardError)) is { } grows)
            {
                told = true;
                Log.NoSpaceGivenBack(logger, entry.Id, grows);
            }

            await Wait(run, watched, progress, ending, stopping);
        }
    }

    private static void PassOn(JobOutput piece, JobProgress progress)
    {
        progress.Output(piece);
        if (piece.Channel is OutputChannel.StandardError && piece.Text.Contains(PatchVerdict.SettlingMarker, StringComparison.Ordinal))
        {
            progress.Settling();
        }
    }

    private (SeenEnd End, int? ExitCode, DateTimeOffset? At) Ended(
        PatchJob job, (int Code, DateTimeOffset At) end, JobStart started, Ending ending, bool anotherBoot, string stderr)
    {
        if (anotherBoot && !PatchVerdict.HasStarted(stderr))
        {
            return (new(JobOutcome.Interrupted, Unknown), end.Code, end.At); // the code outlived the power loss, the output did not
        }

        if (ending.End is { } asked && end.Code is not 0)
        {
            return (asked.And(ending.IsForced(clock, grace) ? "it did not end when asked and was killed" : "it ended as asked"),
                end.Code, end.At);
        }

        return (PatchVerdict.Of(job, end.Code, end.At - started.At, stderr) is { } why ? SeenEnd.Of(why) : SeenEnd.Good, end.Code, end.At);
    }

    // First asked, so that the script's own way out is taken; then, when it takes too long, everything that is left of it is killed.
    private void EndIfDue(Ending ending, ProcessStat runner)
    {
        if (ending.End is null)
        {
            return;
        }

        if (ending.IsForced(clock, grace))
        {
            ProcessTree.Kill(runner);
        }
        else if (!ending.Asked)
        {
            ending.Asked = ProcessTree.AskScript(runner);
        }
    }

    // Until it has ended, which is noticed late by a hundredth of its time at most, or until the next whole look: those read a dozen files
    // and send what was printed. Woken by a cancel, so that it is not noticed late; from then on each look is a whole one, since what is
    // left over has to be known.
    private async Task Wait(DetachedRun run, TimeSpan watched, JobProgress progress, Ending ending, CancellationToken stopping)
    {
        var began = clock.GetTimestamp();
        using var either = CancellationTokenSource.CreateLinkedTokenSource(
            stopping, ending.End is null ? progress.Cancelled : CancellationToken.None);
        try
        {
            do
            {
                await Task.Delay(Share(watched, 100, FirstPoll), clock, either.Token);
            }
            while (ending.End is null && !run.HasEnded && clock.GetElapsedTime(began) < Share(watched, 30, OutputPeriod));
        }
        catch (OperationCanceledException) when (!stopping.IsCancellationRequested)
        {
            // Cancelled: the loop looks at once.
        }
    }

    /// <summary>A share of a job's time so far: it is looked at the rarer the longer it runs.</summary>
    private static TimeSpan Share(TimeSpan watched, int part, TimeSpan least) =>
        watched / part is var share && share < least ? least : share < LastPoll ? share : LastPoll;

    private const string Unknown = "the task was started, its end is unknown";
    private static readonly TimeSpan Late = TimeSpan.FromSeconds(60);
    private static readonly TimeSpan BeforeDeadline = TimeSpan.FromSeconds(3);
    private static readonly TimeSpan Leftovers = TimeSpan.FromSeconds(10); // as timeout(1) gives to what it can reach
    private static readonly TimeSpan RunnerPatience = TimeSpan.FromSeconds(5);
    private static readonly TimeSpan FirstPoll = TimeSpan.FromMilliseconds(20);
    private static readonly TimeSpan LastPoll = TimeSpan.FromSeconds(1);
    private static readonly TimeSpan OutputPeriod = TimeSpan.FromMilliseconds(250);

    /// <summary>Whether and why a running job is being ended.</summary>
    private sealed class Ending(SeenEnd? end = null, long since = 0)
    {
        public SeenEnd? End => end;

        public bool Asked { get; set; }

        public bool IsForced(TimeProvider clock, TimeSpan grace) => clock.GetElapsedTime(since) > grace;
    }

    private static partial class Log
    {
        [LoggerMessage(
            2006, LogLevel.Warning, "Job {Job} prints a lot and its output keeps taking space: {Reason}", EventName = "JobOutputGrows")]
        public static partial void NoSpaceGivenBack(ILogger logger, JobId job, string reason);

        [LoggerMessage(2004, LogLevel.Information, "Job {Job}: cancelled; it is asked to end", EventName = "JobCancelling")]
        public static partial void Cancelling(ILogger logger, JobId job);

        [LoggerMessage(
            2003, LogLevel.Warning, "Job {Job} is far over its timeout; ending it from the host", EventName = "JobEndedFromOutside")]
        public static partial void EndingFromOutside(ILogger logger, JobId job);
    }
}
