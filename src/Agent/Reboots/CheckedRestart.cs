using NannyOrleans.Agent.Guests;
using NannyOrleans.Agent.HealthChecks;
using NannyOrleans.Agent.Jobs;
using NannyOrleans.Agent.Journal;
using NannyOrleans.Protocol.Jobs;

namespace NannyOrleans.Agent.Reboots;

/// <summary>A restart with a <see cref="RestartCheck"/>. Without a <paramref name="guest"/> it is that of this machine.</summary>
internal sealed class CheckedRestart(PveGuest? guest, Prober prober, JobProgress progress, TimeProvider clock, CancellationToken stopping)
{
    // A job of cron or of a timer often ends within seconds, and must not cost a week.
    private static readonly TimeSpan ShortJobs = TimeSpan.FromSeconds(20);
    private static readonly TimeSpan Pause = TimeSpan.FromSeconds(10);

    /// <summary>Looks, and restarts at once if nothing stands in the way. A restart that was begun is only followed to its end.</summary>
    public async Task Run(Job job, JournalEntry step, Func<Job, Task> restart)
    {
        var wait = job is RebootGuest ofGuest ? TimeSpan.FromSeconds(ofGuest.WaitSeconds) : ShortJobs;
        if (step.Started is null && await Obstacle(job.RestartCheck!, step, wait) is { } obstacle)
        {
            step.Fail(obstacle);
            return;
        }

        // It must not wait for a lock until the look is old.
        var atOnce = job is RebootGuest waiting ? waiting with { WaitSeconds = 0 } : job;
        await restart(atOnce with { RestartCheck = null });
    }

    private async Task<Cause?> Obstacle(RestartCheck check, JournalEntry step, TimeSpan wait)
    {
        try
        {
            if (guest is not null && await ObstacleOnHost(guest, step, wait) is { } onHost)
            {
                return onHost;
            }

            var began = clock.GetTimestamp();
            while (true)
            {
                var obstacle = await prober.FindRestartObstacle(check);
                var waited = clock.GetElapsedTime(began);
                if (obstacle is not { Code: JobCode.RestartPostponed } || waited >= ShortJobs || waited >= wait)
                {
                    return obstacle;
                }

                await Task.Delay(Pause, clock, stopping);
            }
        }
        catch (StepException failure)
        {
            return RestartObstacles.Unknown(failure.Message);
        }
    }

    private async Task<Cause?> ObstacleOnHost(PveGuest target, JournalEntry step, TimeSpan wait)
    {
        await target.Node.Until(
            async () =>
            {
                step.ThrowIfTooLate();
                return progress.Cancelled.IsCancellationRequested || (await target.Read()).Conf.Lock is null;
            },
            wait);
        var file = await target.Read();
        if (file.Conf.Lock is { } held)
        {
            return new(JobCode.RestartPostponed, $"It is locked ({held}).");
        }

        if (file.HasPendingChanges)
        {
            return new(JobCode.RestartNeedsPerson, "It has pending changes in Proxmox VE, which a restart applies. Restart it yourself.");
        }

        return null;
    }
}
