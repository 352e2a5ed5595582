using Microsoft.Extensions.Logging;
using NannyOrleans.Agent.Journal;
using NannyOrleans.Agent.Linux;
using NannyOrleans.Agent.Proxmox;
using NannyOrleans.Protocol.Ids;
using NannyOrleans.Protocol.Inventories;
using NannyOrleans.Protocol.Jobs;

namespace NannyOrleans.Agent.Jobs;

/// <summary>Containers that are stopped and run for their patch alone.</summary>
internal sealed partial class StoppedContainers(Host host, TimeProvider clock, ILogger logger)
{
    private readonly Programs programs = new(host);

    /// <summary>
    /// Starts a container that is stopped, having noted durably that it was: it is stopped again whatever comes of the job.
    /// </summary>
    /// <returns>Why it could not be; null when it runs.</returns>
    public async Task<Cause?> Start(PatchGuest job, string conf, HaFiles ha, JournalEntry entry, CancellationToken wanted)
    {
        var process = await new GuestProcesses(host).Find(GuestType.Lxc, job.Vmid, wanted);
        switch (process.Status)
        {
            case GuestStatus.Running:
                return null;
            case GuestStatus.Stopped:
                break;
            default:
                return Cause.Unknown($"it is not known whether the container runs: {process.Problem}");
        }

        if (ha.Manages(GuestType.Lxc, job.Vmid) is not false)
        {
            return new(
                JobCode.HaManaged, "the container is stopped and managed by HA, which decides when it runs; start it through HA first");
        }

        entry.NoteStopped();
        var start = await programs.RunApart("pct", ["start", job.Vmid.ToString()], StartLimit, OutputLimit, wanted);
        if (start.Problem is { } problem)
        {
            return new(JobCode.CommandFailed, $"the stopped container could not be started: {problem}");
        }

        await UntilReady(job.Vmid, conf, wanted);
        return null;
    }

    /// <summary>Stops a container that was started for the job. After a crash it is done again: a stopped one stays stopped.</summary>
    /// <returns>That it could not be, and why; null when it is as it was before the job.</returns>
    public async Task<string?> StopAgain(PatchJob job, JournalEntry entry, CancellationToken stopping)
    {
        if (job.Target is not { } vmid || !entry.WasStopped)
        {
            return null;
        }

        var end = await programs.RunApart(
            "pct", ["shutdown", vmid.ToString(), "--timeout", "60", "--forceStop", "1"], StopLimit, OutputLimit, stopping);
        if (end.Problem is not { } problem
            || (await new GuestProcesses(host).Find(GuestType.Lxc, vmid, stopping)).Status is GuestStatus.Stopped)
        {
            return null;
        }

        Log.NotStopped(logger, entry.Id, vmid, problem);
        return $"the container was stopped before and could not be stopped again: {PlainText.Of(problem)}";
    }

    // It has an address once DHCP has answered; a container without a network, or a slow one, is not waited for longer.
    private async Task UntilReady(Vmid vmid, string conf, CancellationToken wanted)
    {
        if (GuestConf.Parse(GuestType.Lxc, conf) is not { Networks.Count: > 0 })
        {
            return;
        }

        var began = clock.GetTimestamp();
        while (clock.GetElapsedTime(began) < ReadyLimit)
        {
            var addresses = await programs.Run("lxc-info", ["-n", vmid.ToString(), "-iH"], StartLimit, OutputLimit, wanted);
            if (addresses is { Problem: null } && !string.IsNullOrWhiteSpace(addresses.Output))
            {
                return;
            }

            await Task.Delay(ReadyPoll, clock, wanted);
        }
    }

    private static readonly TimeSpan StartLimit = TimeSpan.FromMinutes(3);
    private static readonly TimeSpan StopLimit = TimeSpan.FromMinutes(3);
    private static readonly TimeSpan ReadyLimit = TimeSpan.FromSeconds(30);
    private static readonly TimeSpan ReadyPoll = TimeSpan.FromSeconds(1);
    private const int OutputLimit = 4096;

    private static partial class Log
    {
        [LoggerMessage(2005, LogLevel.Error, "Job {Job}: container {Vmid} was stopped before it and could not be stopped again: {Reason}",
            EventName = "GuestNotStopped")]
        public static partial void NotStopped(ILogger logger, JobId job, Vmid vmid, string reason);
    }
}
