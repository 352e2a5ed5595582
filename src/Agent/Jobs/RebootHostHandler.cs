using System.Globalization;
using Microsoft.Extensions.Logging;
using NannyOrleans.Agent.Configuration;
using NannyOrleans.Agent.Inventories;
using NannyOrleans.Agent.Journal;
using NannyOrleans.Agent.Linux;
using NannyOrleans.Agent.Proxmox;
using NannyOrleans.Protocol.Ids;
using NannyOrleans.Protocol.Jobs;

namespace NannyOrleans.Agent.Jobs;

/// <summary>
/// Restarts the machine the agent runs on, by one <c>systemctl reboot</c> in the job's life, and is done when the agent is back under another
/// boot id. In a container, whose boot id is its host's, by its first process.
/// </summary>
internal sealed partial class RebootHostHandler(Host host, bool isProxmox, TimeProvider clock, ILogger logger) : IJobHandler<RebootHost>
{
    /// <summary>How containers are looked into.</summary>
    public ContainerProbe Probe { get; init; }

    /// <summary>Whether a new kernel is booted only once at first.</summary>
    public bool BootsOnce { get; init; }

    private BootTrial Trial => new(host, clock) { IsOn = BootsOnce && isProxmox };

    /// <inheritdoc/>
    public async Task Run(RebootHost job, JournalEntry entry, JobProgress progress, CancellationToken stopping)
    {
        var (started, resumed) = (entry.Started, true);
        if (started is null)
        {
            if (IsRepeat(job))
            {
                entry.Finish(JobOutcome.Succeeded, "it has already rebooted since this was requested");
                return;
            }

            if (await FindObstacle(job, stopping) is { } refusal)
            {
                entry.Fail(refusal);
                return;
            }

            // Whoever ends the agent now wants no restart begun by it; the next one begins it.
            stopping.ThrowIfCancellationRequested();
            if (progress.Cancelled.IsCancellationRequested)
            {
                entry.Finish(JobOutcome.Cancelled, "cancelled before it was begun");
                return;
            }

            if (job.BootsKernel is { } older && await new NodeKernels(host, clock, stopping).PinOnceAndVerify(older) is { } unpinned)
            {
                entry.Fail(new(JobCode.NoFallback, $"not rebooted, because kernel {older} could not be pinned: {unpinned}"));
                return;
            }

            // Durable before anything happens: after this line systemctl is never called again.
            var kernels = new BootKernel(host, isProxmox).Look();
            started = entry.Start(host.BootId(), FirstOfAll(), kernels.Next);
            resumed = false;
            progress.Running();
            if (await Trial.Prepare(kernels).WaitAsync(stopping) is { } unprepared)
            {
                entry.Fail(RefuseWithoutFallback(unprepared));
                return;
            }

            Log.Restarting(logger, entry.Id);

            // Not ended with the agent, which the restart itself ends.
            var end = await new Programs(host).Run(
                "sh", ["-c", ClaimAndReboot, "nannyagent-job", entry.Run.Claim], CommandLimit, OutputLimit, CancellationToken.None, shown: "systemctl reboot").WaitAsync(stopping);
            stopping.ThrowIfCancellationRequested();
            if (end is { ExitCode: > 0 and < SignalCodes, Problem: { } problem })
            {
                await Trial.CallOff();
                entry.Fail(new(JobCode.CommandFailed, PlainText.Of(problem)), end.ExitCode);
                return;
            }

            // Without an answer, or ended by a signal, as the restart itself does: the boot id will say.
        }
        else if (host.BootId() is { } boot && !IsAnother(boot, started) && entry.Run.TryPrevent())
        {
            await Trial.CallOff();
            entry.Fail(Cause.NeverRan);
            return;
        }
        else
        {
            progress.Running();
        }

        await Watch(job, entry, started, resumed, stopping);
    }

    /// <summary>True when the boot that the job was to end is already over.</summary>
    public bool IsRepeat(RebootHost job) => job.EndsBoot is { } ended && host.BootId() is { } boot && boot != ended;

    /// <summary>Says why this machine must not reboot now; null when it may.</summary>
    public async Task<Cause?> FindObstacle(RebootHost job, CancellationToken stopping)
    {
        if ((Refusal(job) ?? await BackupRefusal(job, stopping)) is { } refusal)
        {
            return refusal;
        }

        if (job.BootsKernel is { } older)
        {
            var kernels = new NodeKernels(host, clock, stopping);
            var unfit = await kernels.FindObstacleToBoot(older) ?? await kernels.FindObstacleToRemoveAbove(older);
            return unfit is null ? null : new(JobCode.NoFallback, $"not rebooted: {unfit}");
        }

        var isTrial = Trial.IsOn && Trial.IsWanted(new BootKernel(host, isProxmox).Look());
        return isTrial && await Trial.FindObstacle() is { } unsupported ? RefuseWithoutFallback(unsupported) : null;
    }

    private static Cause RefuseWithoutFallback(string reason) =>
        new(JobCode.NoFallback, $"not rebooted, because boot_once is on and there would be no fallback: {reason}");

    private async Task Watch(RebootHost job, JournalEntry entry, JobStart started, bool resumed, CancellationToken stopping)
    {
        var (deadline, poll) = (new JobDeadline(job.TimeoutSeconds, started, resumed, clock), FirstPoll);
        while (true)
        {
            var boot = host.BootId();
            if (boot is not null && IsAnother(boot, started))
            {
                // However late: a machine that was restarted is no timeout.
                if (await Trial.WaitForVerdict(started.Kernel, stopping) is { } failed)
                {
                    var running = new BootKernel(host, isProxmox).Look().Running;
                    var detail = $"fell back to kernel {running}, because {failed.Release} has failed: {failed.Reason}";
                    entry.Finish(JobOutcome.Failed, detail, code: JobCode.WrongKernel, evidence: new() { FailedKernel = failed.Release });
                    return;
                }

                if (Trial.IsUnderWay)
                {
                    const string Undecided = "rebooted, but its trial boot has not been concluded, so the previous kernel may still be "
                        + "pinned. See: journalctl -u nanny-boot-once";
                    entry.Finish(JobOutcome.Failed, Undecided, code: JobCode.WrongKernel);
                    return;
                }

                var verdict = await Judge(entry, started, stopping);
                entry.Finish(verdict.Outcome, verdict.Detail, code: verdict.Code);
                return;
            }

            if (deadline.HasPassed())
            {
                entry.Fail(new(JobCode.Timeout, boot is null
                    ? "timeout: the boot id cannot be read, so it is not known whether the machine was rebooted"
                    : "timeout: the machine has not been rebooted; it may still be shutting down"));
                return;
            }

            await Task.Delay(poll, clock, stopping);
            poll = poll < LastPoll ? poll * 1.5 : LastPoll;
        }
    }

    // Where the new kernel did not come up, the next boot gets the one that did. The failure is journalled first: with the pin, the host
    // looks as if it ran the right kernel.
    private async Task<SeenEnd> Judge(JournalEntry entry, JobStart started, CancellationToken stopping)
    {
        var (seen, steps, programs) =
            (new BootKernel(host, isProxmox).Look(), new JobSteps(host, entry, clock, stopping), new Programs(host));
        var verdict = HostRebootVerdict.Of(seen, started.Kernel);
        if (!steps.Has("verdict") && (verdict.Code is null || seen.Pinned || programs.Find(BootTool) is null))
        {
            return verdict;
        }

        var failure = await steps.Once("verdict", verdict.Detail!);
        var problem = await new NodeKernels(host, clock, stopping).PinOnce(seen.Running ?? string.Empty);
        return SeenEnd.Of(new(JobCode.WrongKernel, failure)).And(problem ?? $"{seen.Running} is pinned for the next boot");
    }

    private bool IsAnother(string boot, JobStart started) => boot != started.BootId || (started.Process is { } before && FirstOfAll() is { } now && now != before);

    private Cause? Refusal(RebootHost job) => job switch
    {
        { TimeoutSeconds: < 1 or > 86400 } => Cause.Invalid($"a timeout of {job.TimeoutSeconds.ToString(CultureInfo.InvariantCulture)} s is not from 1 to 86400"),
        _ when host.BootId() is null => Cause.Unknown($"{host.At("/proc/sys/kernel/random/boot_id")} cannot be read, so a reboot could not be confirmed"),
        _ when new Programs(host).Find("systemctl") is null => new(JobCode.UnsupportedJob, $"there is no systemctl in {host.SearchPath}"),
        _ => null,
    };

    private async Task<Cause?> BackupRefusal(RebootHost job, CancellationToken stopping)
    {
        if (job.Forced)
        {
            return null;
        }

        // The server has no conditions for a host without a cluster, and a backup may have begun since it looked at another.
        if (isProxmox && RunningTasks.On(host).Any(task => task.Type is "vzdump"))
        {
            return Cause.NotReady("not rebooted: a backup runs on this host. Try again after it, or force the reboot");
        }

        var inContainer = isProxmox ? await new ContainerBackupServers(host, Probe, clock).HostObstacle(stopping) : null;
        var obstacle = inContainer ?? new BackupServerFacts(host).RebootObstacle();
        return obstacle is null ? null : Cause.NotReady($"not rebooted: {obstacle}");
    }

    private FirstProcess? FirstOfAll()
    {
        var text = new HostTexts(host).Read("/proc/1/stat", []);
        return text is not null && ProcessStat.TryParse(text, out var first) ? new(first.Pid, first.StartTime) : null;
    }

    // The run's claim is made by the very process that becomes systemctl: an agent that finds it missing can make it, and then knows that
    // nothing was or will be begun.
    private const string ClaimAndReboot = """mkdir "$1" && exec systemctl reboot""";
    private const string BootTool = "proxmox-boot-tool";
    private const int SignalCodes = 129; // and more: ended by a signal
    private const int OutputLimit = 4096;
    private static readonly TimeSpan CommandLimit = TimeSpan.FromSeconds(60);
    private static readonly TimeSpan FirstPoll = TimeSpan.FromMilliseconds(200);
    private static readonly TimeSpan LastPoll = TimeSpan.FromSeconds(2);

    private static partial class Log
    {
        [LoggerMessage(2021, LogLevel.Warning, "Job {Job}: restarting this machine", EventName = "HostRebootStarting")]
        public static partial void Restarting(ILogger logger, JobId job);
    }
}
