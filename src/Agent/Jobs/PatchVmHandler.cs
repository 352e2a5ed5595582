using System.Text.Json;
using Microsoft.Extensions.Logging;
using NannyOrleans.Agent.Journal;
using NannyOrleans.Agent.Linux;
using NannyOrleans.Protocol.Ids;
using NannyOrleans.Protocol.Jobs;

namespace NannyOrleans.Agent.Jobs;

/// <summary>
/// Patches a VM through its QEMU guest agent. What is known of a run is in the VM (<see cref="VmRun"/>); here it is asked for at growing
/// intervals, since each <c>qm</c> costs the host most of a second.
/// </summary>
internal sealed partial class PatchVmHandler(Host host, PatchHandler patches, TimeProvider clock, ILogger logger) : IJobHandler<PatchVm>
{
    /// <summary>How long after the start it is looked for the first time, and the shortest time between looks.</summary>
    public TimeSpan FirstPoll { get; init; } = TimeSpan.FromSeconds(2);

    /// <inheritdoc/>
    public async Task Run(PatchVm job, JournalEntry entry, JobProgress progress, CancellationToken stopping)
    {
        Cause? notStarted = null;
        var vm = new VmShell(host, job, new(host, job.Vmid, clock));
        if (entry.Started is not { } started)
        {
            var (refusal, script) = await patches.Preparation.Run(job, entry, progress, stopping);
            if (script is null || progress.Cancelled.IsCancellationRequested)
            {
                entry.Finish(refusal is null ? JobOutcome.Cancelled : JobOutcome.Failed, refusal?.Text ?? "cancelled before it was started", code: refusal?.Code);
                return;
            }

            entry.IsInVm = true;
            started = entry.Start(host.BootId());
            Log.Starting(logger, entry.Id, job.Vmid);

            // Whatever it says, the VM is asked next: an answer that was lost says nothing of what was done.
            var run = job with { JobWaitSeconds = JobWait.FindSeconds(job, started.At) };
            var command = PatchChecks.Command(run, isHost: false, patches.RunsUpdateCommands);
            notStarted = await vm.Start(command, script, entry.Run.Input, stopping);
        }

        progress.Running();
        var (end, exitCode) = await Watch(vm, job, entry, started, notStarted, progress, stopping);
        entry.Finish(end.Outcome, end.Detail, exitCode, code: end.Code);
    }

    /// <summary>
    /// Removes what a job whose end is on disk has left in its VM. A run whose end nobody knows is left as it is: its directory is the claim that
    /// keeps it from being started late, and a later job in the VM sweeps it away.
    /// </summary>
    public async Task CleanUp(JournalEntry entry, CancellationToken stopping)
    {
        await Task.Yield();
        try
        {
            for (var wait = FirstRetry; entry is { End.ExitCode: not null, Received.Job: PatchVm job }; wait *= 2)
            {
                var vm = new VmShell(host, job, new(host, job.Vmid, clock));
                if ((await vm.Run(VmRun.Remove, [], stopping)).Problem is not { } problem)
                {
                    break;
                }

                Log.NotRemoved(logger, entry.Id, job.Vmid, problem.Text);
                if (wait > LastRetry)
                {
                    return; // the next start of the agent tries again
                }

                await Task.Delay(wait, clock, stopping);
            }

            entry.IsInVm = false;
        }
        catch (OperationCanceledException) when (stopping.IsCancellationRequested)
        {
            // The next agent does it.
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException or JsonException)
        {
            Log.NotCleanedUp(logger, entry.Id, e.Message);
        }
    }

    private async Task<(SeenEnd End, int? ExitCode)> Watch(
        VmShell vm, PatchVm job, JournalEntry entry, JobStart started, Cause? notStarted, JobProgress progress, CancellationToken stopping)
    {
        var (began, late) = (clock.GetTimestamp(), TimeSpan.FromSeconds(job.TimeoutSeconds) + Late);
        var (ending, since, forced) = ((SeenEnd?)null, TimeSpan.Zero, false);
        var frozenBefore = vm.Frozen;
        using var tail = new OutputTail(entry.Id, entry.Run);

        // What an agent before this one had fetched may not have reached the disk: all of it is fetched again. That there was some is known.
        var spoke = Exists(entry.Run.StandardOutput) || Exists(entry.Run.StandardError);
        await using var stdout = new FetchedOutput(entry.Run.StandardOutput);
        await using var stderr = new FetchedOutput(entry.Run.StandardError);
        while (true)
        {
            var (seen, problem) = await Fetch(vm, stdout, stderr, stopping);
            tail.Read(progress.Output);
            spoke |= seen is { Out: > 0 } or { Err: > 0 };

            // While the VM is frozen nothing in it can begin, go on or end, so that time does not count.
            var frozen = vm.Frozen - frozenBefore;
            var watched = clock.GetElapsedTime(began) - frozen;
            var isOverdue = seen?.Age - frozen > late
                || (seen is not null && watched > late);
            if (ending is null && (progress.Cancelled.IsCancellationRequested || isOverdue))
            {
                // timeout(1) in the VM should have ended an overdue one. No wall clock is asked: one that is set must not kill a package manager.
                ending = progress.Cancelled.IsCancellationRequested ? new(JobOutcome.Cancelled, "cancelled while it ran") : SeenEnd.Of(PatchVerdict.TimedOut(job));
                since = watched;
                Log.Ending(logger, entry.Id, ending.Detail!);
            }

            var overdue = ending is not null && watched - since > patches.GraceOf(job);
            switch (seen)
            {
                case { State: "ended" } when !stdout.IsWhole || !stderr.IsWhole:
                    continue; // the rest at once
                case { State: "ended", ExitCode: { } code } when ending is not null && code is not 0:
                    return (ending.And(forced ? "it did not end when asked and was killed" : "it ended as asked"), code);
                case { State: "ended", ExitCode: { } code }:
                    return (EndOf(PatchVerdict.Of(job, code, clock.GetUtcNow() - started.At, EndReport.Errors(entry)), frozen), code);
                case { State: "prevented" }:
                    return (SeenEnd.Of(notStarted is null
                        ? new(JobCode.NotStarted, "could not be started in the VM")
                        : notStarted with { Text = $"could not be started in the VM: {notStarted.Text}" }), null);
                case { State: "gone" } when forced:
                    return (ending!.And("it was killed"), null);
                case { State: "none" } when spoke: // a snapshot that was rolled back, a restored backup
                case { State: "gone" }:
                    return (new(JobOutcome.Interrupted, Unknown), null);
                case { State: "none" }: // the start was answered or given up before, so it will not come any more; should it, this claim is in its way
                case { State: "claimed" } when watched > ClaimPatience:
                    await vm.Run(VmRun.Prevent, [], stopping); // its answer may be lost, the claim is not: the next look tells
                    break;
                case { State: "runs" } when ending is not null:
                    forced |= overdue;
                    await vm.Run(VmRun.Signal, [forced ? "KILL" : "TERM"], stopping);
                    break;
                default:
                    break;
            }

            if (problem is not null && (overdue || watched > late + patches.Grace))
            {
                return (new(JobOutcome.Interrupted, $"{Unknown}: {problem.Text}"), null);
            }

            if (ending is not null && watched - since > patches.Grace * 10)
            {
                return (new(JobOutcome.Interrupted, $"{ending.Detail}, and it still runs although it was killed"), null); // a VM may say for ever that it runs
            }

            await Wait(ending is null || overdue ? Poll(watched) : FirstPoll, ending is null ? progress.Cancelled : CancellationToken.None, stopping);
        }
    }

    // The VM's own clock has gone on.
    private static SeenEnd EndOf(Cause? failure, TimeSpan frozen)
    {
        if (failure is null)
        {
            return SeenEnd.Good;
        }

        if (failure.Code is JobCode.Timeout && frozen > TimeSpan.Zero)
        {
            return SeenEnd.Of(failure).And($"the VM's file systems were frozen for {(long)frozen.TotalSeconds} s of that time");
        }

        return SeenEnd.Of(failure);
    }

    /// <summary>Looks, and takes what is new of both outputs.</summary>
    private static async Task<(VmLook? Seen, Cause? Problem)> Fetch(
        VmShell vm, FetchedOutput stdout, FetchedOutput stderr, CancellationToken stopping)
    {
        var (offset, length) = stdout.Wanted;
        var (seen, problem) = await vm.Look(false, offset, length, stopping);
        if (seen is null)
        {
            return (null, problem);
        }

        stdout.Take(offset, seen.Block, seen.Out, seen.State is "ended");
        stderr.Take(stderr.Length, [], seen.Err, seen.State is "ended");
        (offset, length) = stderr.Wanted;
        if (length is 0 || !stderr.HasMore)
        {
            return (seen, null);
        }

        var state = seen;
        (seen, problem) = await vm.Look(true, offset, length, stopping);
        if (seen is not null)
        {
            // What it says of the other output is newer than what was taken of that.
            stdout.Take(stdout.Length, [], seen.Out, seen.State is "ended");
            stderr.Take(offset, seen.Block, seen.Err, seen.State is "ended");
        }

        return (seen ?? (state.State is "ended" ? null : state), problem);
    }

    private static bool Exists(string path) => new FileInfo(path) is { Exists: true, Length: > 0 };

    private TimeSpan Poll(TimeSpan watched) => watched / 10 is var poll && poll < FirstPoll ? FirstPoll : poll < LastPoll ? poll : LastPoll;

    private async Task Wait(TimeSpan poll, CancellationToken cancelled, CancellationToken stopping)
    {
        using var either = CancellationTokenSource.CreateLinkedTokenSource(stopping, cancelled);
        try
        {
            await Task.Delay(poll, clock, either.Token);
        }
        catch (OperationCanceledException) when (!stopping.IsCancellationRequested)
        {
            // Cancelled: the loop looks at once.
        }
    }

    private const string Unknown = "the task was started in the VM, its end is unknown";
    private static readonly TimeSpan Late = TimeSpan.FromSeconds(60);
    private static readonly TimeSpan LastPoll = TimeSpan.FromSeconds(30);
    private static readonly TimeSpan ClaimPatience = TimeSpan.FromSeconds(30);
    private static readonly TimeSpan FirstRetry = TimeSpan.FromMinutes(1);
    private static readonly TimeSpan LastRetry = TimeSpan.FromHours(1);

    private static partial class Log
    {
        [LoggerMessage(2011, LogLevel.Information, "Job {Job}: patching VM {Vmid} through its guest agent", EventName = "VmJobStarting")]
        public static partial void Starting(ILogger logger, JobId job, Vmid vmid);

        [LoggerMessage(2012, LogLevel.Warning, "Job {Job}: its directory in VM {Vmid} could not be removed: {Reason}", EventName = "VmJobNotRemoved")]
        public static partial void NotRemoved(ILogger logger, JobId job, Vmid vmid, string reason);

        [LoggerMessage(2013, LogLevel.Warning, "Job {Job}: {Reason}; ending it in the VM", EventName = "VmJobEnding")]
        public static partial void Ending(ILogger logger, JobId job, string reason);

        [LoggerMessage(
            2014, LogLevel.Error, "Job {Job}: leftovers in its VM could not be removed: {Reason}", EventName = "VmJobNotCleanedUp")]
        public static partial void NotCleanedUp(ILogger logger, JobId job, string reason);
    }
}
