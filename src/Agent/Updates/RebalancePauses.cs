using Microsoft.Extensions.Logging;
using NannyOrleans.Agent.Guests;
using NannyOrleans.Agent.Jobs;
using NannyOrleans.Protocol.Ids;
using NannyOrleans.Protocol.Jobs;

namespace NannyOrleans.Agent.Updates;

/// <summary>
/// Keeps HA's load balancer away from guests while they are updated. Updates cause load, and the balancer moves a container by stopping
/// it, even in the middle of dpkg. A VM keeps running, but leaves the agent that would check it and roll it back.
/// </summary>
internal sealed partial class RebalancePauses(PveNode node, ILogger logger)
{
    /// <summary>Runs a job, with a pause if it installs updates in a guest. The pause covers the health checks and a rollback.</summary>
    public async Task Around(Job job, Func<Task> run)
    {
        if (job is not PatchJob { Mode: PatchMode.Apply, Target: { } vmid })
        {
            await run();
            return;
        }

        // A refusal does not hold up the update: the first ha-manager with a balancer has no such setting.
        var pause = new RebalancePause(new PveGuest(node, vmid));
        if (await Try(pause.Begin) is { } problem)
        {
            LogNotPaused(vmid, problem);
        }

        // No finally: after an exception the job goes on from its journal, and still needs the pause.
        await run();
        await End(pause);
    }

    /// <summary>Sweeps at the agent's start and after each interval, with or without a server.</summary>
    public async Task Run(JobRuntime jobs, TimeSpan interval)
    {
        while (!node.Stopping.IsCancellationRequested)
        {
            if (await Try(() => Sweep(jobs)) is { } problem)
            {
                LogNotSwept(problem);
            }

            await Task.Delay(interval, node.Clock, node.Stopping).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }
    }

    /// <summary>Ends the pauses that their jobs could not end, for example without quorum.</summary>
    public async Task Sweep(JobRuntime jobs)
    {
        foreach (var pause in RebalancePause.ListAll(node))
        {
            await jobs.WhenIdle(pause.Guest.Vmid, () => End(pause));
        }
    }

    private async Task End(RebalancePause pause)
    {
        if (await Try(pause.End) is { } problem)
        {
            LogNotRestored(pause.Guest.Vmid, problem);
        }
    }

    // Returns why the work has failed, or null.
    private async Task<string?> Try(Func<Task> work)
    {
        try
        {
            await work();
            return null;
        }
        catch (OperationCanceledException) when (node.Stopping.IsCancellationRequested)
        {
            return "the agent is stopping";
        }
        catch (Exception e) when (e is StepException or IOException or UnauthorizedAccessException)
        {
            return e.Message;
        }
    }

    [LoggerMessage(2061, LogLevel.Warning, "Guest {Vmid}: HA's auto-rebalance stays on: {Reason}", EventName = "RebalanceNotPaused")]
    private partial void LogNotPaused(Vmid vmid, string reason);

    [LoggerMessage(2062, LogLevel.Warning, "Guest {Vmid}: HA's auto-rebalance is still off: {Reason}", EventName = "RebalanceNotRestored")]
    private partial void LogNotRestored(Vmid vmid, string reason);

    [LoggerMessage(2063, LogLevel.Warning, "Pauses of HA's auto-rebalance cannot be listed: {Reason}", EventName = "RebalanceNotSwept")]
    private partial void LogNotSwept(string reason);
}
