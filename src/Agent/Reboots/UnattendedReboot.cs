using NannyOrleans.Agent.Guests;
using NannyOrleans.Agent.HealthChecks;
using NannyOrleans.Agent.Jobs;
using NannyOrleans.Agent.Journal;
using NannyOrleans.Health.Reboots;
using NannyOrleans.Protocol.Inventories;
using NannyOrleans.Protocol.Jobs;

namespace NannyOrleans.Agent.Reboots;

/// <summary>
/// A reboot that only goes ahead if a boot starts what is running now. Without a guest, it reboots the agent's own machine.
/// </summary>
internal sealed class UnattendedReboot(
    PveGuest? guest, MachineObserver observer, JobProgress progress, TimeProvider clock, CancellationToken stopping)
{
    private const int MostNamed = 3;

    // A job of cron or of a timer often ends within seconds, and must not cost a week.
    private static readonly TimeSpan ShortJobs = TimeSpan.FromSeconds(20);
    private static readonly TimeSpan Pause = TimeSpan.FromSeconds(10);

    /// <summary>
    /// Observes the machine, and reboots it at once if nothing is in the way. A reboot that has begun is followed to its end.
    /// </summary>
    public async Task Run(Job job, JournalEntry step, Func<Job, Task> restart)
    {
        var wait = job is RebootGuest ofGuest ? TimeSpan.FromSeconds(ofGuest.WaitSeconds) : ShortJobs;
        if (step.Started is null && await FindObstacle(job.RestartCheck!, step, wait) is { } obstacle)
        {
            step.Fail(obstacle);
            return;
        }

        // It must not wait for a lock, because the observation would be outdated by then.
        var atOnce = job is RebootGuest waiting ? waiting with { WaitSeconds = 0 } : job;
        await restart(atOnce with { RestartCheck = null });
    }

    private async Task<Cause?> FindObstacle(RestartCheck check, JournalEntry step, TimeSpan wait)
    {
        try
        {
            if (guest is not null && await FindObstacleOnHost(guest, step, wait) is { } onHost)
            {
                return onHost;
            }

            var began = clock.GetTimestamp();
            while (true)
            {
                var obstacle = await FindObstacleInside(check);
                var waited = clock.GetElapsedTime(began);
                if (obstacle is not { Code: JobCode.RebootPostponed } || waited >= ShortJobs || waited >= wait)
                {
                    return obstacle;
                }

                await Task.Delay(Pause, clock, stopping);
            }
        }
        catch (StepException failure)
        {
            return new(JobCode.RebootPostponed, $"It is not known what runs there: {PlainText.Of(failure.Message, 300).TrimEnd('.')}.");
        }
    }

    private async Task<Cause?> FindObstacleInside(RestartCheck check)
    {
        var isContainer = guest is not null && (await guest.Read()).Type is GuestType.Lxc;
        var obstacles = RebootSafety.FindObstacles(await observer.ReadFacts(HealthScripts.ObserveReboot(isContainer), seconds: 240), check);
        if (obstacles is [])
        {
            return null;
        }

        // What needs a person is named first, because it would still be there when the rest has gone.
        var lasting = Array.FindAll(obstacles, obstacle => obstacle.NeedsPerson);
        var named = (lasting is [] ? obstacles : lasting).Take(MostNamed).Select(obstacle => obstacle.Message);
        return new(lasting is [] ? JobCode.RebootPostponed : JobCode.RebootNeedsPerson, string.Join(' ', named));
    }

    private async Task<Cause?> FindObstacleOnHost(PveGuest target, JournalEntry step, TimeSpan wait)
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
            return new(JobCode.RebootPostponed, $"It is locked ({held}).");
        }

        if (file.PendingKeys.Length > 0)
        {
            return new(JobCode.RebootNeedsPerson, "It has pending changes in Proxmox VE, which a reboot applies. Reboot it yourself.");
        }

        return null;
    }
}
