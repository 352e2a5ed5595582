using Microsoft.Extensions.Logging;
using NannyOrleans.Agent.Journal;
using NannyOrleans.Agent.Linux;
using NannyOrleans.Agent.Proxmox;
using NannyOrleans.Protocol.Ids;
using NannyOrleans.Protocol.Jobs;

namespace NannyOrleans.Agent.Jobs;

/// <summary>
/// Patches one container, or the machine itself. Called again after a restart of the agent, it goes on where the journal says the job
/// is. Without a <paramref name="node"/> this is a machine outside Proxmox VE, which has no containers.
/// </summary>
internal sealed partial class PatchHandler(Host host, NodeName? node, BoundedReads reads, ScriptCache scripts, TimeProvider clock, ILogger logger)
    : IJobHandler<PatchJob>
{
    /// <summary>Starts and stops containers that run for their patch alone.</summary>
    public StoppedContainers Stopped { get; } = new(host, clock, logger);

    /// <summary>Whether the agent's configuration says <c>update_commands: true</c>.</summary>
    public bool RunsUpdateCommands { get; init; }

    /// <summary>How runs that only prepare an installation or a revert enter a container; null for <c>pct exec</c>.</summary>
    public ContainerEntry? HelperEntry { get; init; }

    /// <summary>What comes before the job begins.</summary>
    public PatchPreparation Preparation =>
        field ??= new(host, node, reads, scripts, Stopped, clock, logger) { RunsUpdateCommands = RunsUpdateCommands };

    /// <summary>How long a job that was asked to end may take to do so before it is killed: a package manager in the middle of a package needs a while.</summary>
    public TimeSpan Grace { get; init; } = TimeSpan.FromSeconds(60);

    /// <summary>The <see cref="Grace"/> of one job. A download is in the middle of no package, and other work may wait for it.</summary>
    public TimeSpan GraceOf(PatchJob job) => job.KeepDownloadUntil is not null && Grace > DownloadGrace ? DownloadGrace : Grace;

    /// <inheritdoc/>
    public async Task Run(PatchJob job, JournalEntry entry, JobProgress progress, CancellationToken stopping)
    {
        if ((entry.Started ?? await Begin(job, entry, progress, stopping)) is not { } started)
        {
            return;
        }

        if (progress.RunsToItsEnd)
        {
            progress = progress with { Cancelled = CancellationToken.None };
        }

        progress.Running();
        var watch = new PatchWatch(host, GraceOf(job), clock, logger);
        var (end, exitCode, at) = await watch.UntilEnd(job, entry, started, progress, stopping);
        var warning = await Stopped.StopAgain(job, entry, stopping);
        entry.Finish(end.Outcome, end.Detail, exitCode, at, warning, end.Code);
    }

    // Null when it has ended before it began.
    private async Task<JobStart?> Begin(PatchJob job, JournalEntry entry, JobProgress progress, CancellationToken stopping)
    {
        try
        {
            var (refusal, script) = await Preparation.Run(job, entry, progress, stopping);
            if (script is null)
            {
                var left = await Stopped.StopAgain(job, entry, stopping);
                entry.Finish(refusal is null ? JobOutcome.Cancelled : JobOutcome.Failed, refusal?.Text ?? "cancelled before it was started", warning: left, code: refusal?.Code);
                return null;
            }

            // Durable before anything runs: after this line the job is never started again, whatever happens.
            var started = entry.Start(host.BootId());
            Log.Starting(logger, entry.Id, job.Target?.ToString() ?? "this machine");
            var run = job with { JobWaitSeconds = JobWait.FindSeconds(job, started.At) };
            var command = PatchChecks.Command(run, node is not null, RunsUpdateCommands, HelperEntry);
            if (await entry.Run.Start(host, script, command, job.Script.Sha256) is { } problem)
            {
                var left = await Stopped.StopAgain(job, entry, stopping);
                entry.Fail(new(JobCode.NotStarted, $"could not be started: {problem}"), warning: left);
                return null;
            }

            return started;
        }
        catch (TooLateException)
        {
            await Stopped.StopAgain(job, entry, stopping);
            throw;
        }
    }

    private static readonly TimeSpan DownloadGrace = TimeSpan.FromSeconds(10);

    private static partial class Log
    {
        [LoggerMessage(2001, LogLevel.Information, "Job {Job}: patching {Target}", EventName = "JobStarting")]
        public static partial void Starting(ILogger logger, JobId job, string target);
    }
}
