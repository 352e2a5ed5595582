using NannyOrleans.Agent.Guests;
using NannyOrleans.Agent.Jobs;
using NannyOrleans.Agent.Journal;
using NannyOrleans.Agent.Linux;
using NannyOrleans.Protocol.Ids;
using NannyOrleans.Protocol.Jobs;

namespace NannyOrleans.Agent.Drains;

/// <summary>
/// Runs a rolling update's reboot from the journal alone: shuts the guests down, reboots, and starts them again. However the reboot ends,
/// the job only ends after that last part.
/// </summary>
internal sealed class PlannedReboot(PveNode node, DrainKeeper drains, RebootHostHandler reboots) : IJobHandler<RebootHost>
{
    // For the checks after the last guest has stopped, and for a restart of the agent.
    private static readonly TimeSpan Margin = TimeSpan.FromMinutes(3);
    private static readonly TimeSpan QuorumLimit = TimeSpan.FromMinutes(10);

    private readonly DrainJournal journal = new(node.Host);

    private GuestRestarter Guests => new(node, journal);

    /// <inheritdoc/>
    public async Task Run(RebootHost job, JournalEntry entry, JobProgress progress, CancellationToken stopping)
    {
        if (job.Plan is not { } plan || (entry.Started is null && reboots.IsRepeat(job)))
        {
            await reboots.Run(job, entry, progress, stopping);
            return;
        }

        var started = entry.Started;
        if (started is null)
        {
            if (await FindObstacle(job, plan, stopping) is { } obstacle)
            {
                entry.Fail(obstacle);
                return;
            }

            started = entry.Start(node.Host.BootId());
        }

        progress.Running();
        var step = entry.Within("reboot");
        var reboot = job with
        {
            TimeoutSeconds = plan.RebootSeconds,
            StartBy = started.At + TimeSpan.FromSeconds(plan.ShutdownSeconds) + Margin,
            EndsBoot = started.BootId,
        };
        if (!step.Exists)
        {
            step.Open(reboot, script: null);
        }

        if (step is { Started: null, End: null } && !reboots.IsRepeat(reboot) && await Prepare(job, plan, step, progress) is { } failure)
        {
            step.Fail(failure);
        }

        await Reboot(reboot, step, progress, stopping);
        var problem = await StartGuests(hasStayedUp: !reboots.IsRepeat(reboot) && step.Started is null);
        entry.Finish(step.End! with { StartedAt = started.At, Warning = problem ?? step.End.Warning });
    }

    private static Cause Refuse(string reason) => Cause.NotReady($"not rebooted: {reason}");

    private async Task Reboot(RebootHost job, JournalEntry step, JobProgress progress, CancellationToken stopping)
    {
        try
        {
            if (step.End is null)
            {
                await reboots.Run(job, step, progress, stopping);
            }
        }
        catch (TooLateException)
        {
            step.Fail(new(JobCode.ShutdownFailed, "not rebooted: the time for shutting down the guests was over"));
        }
    }

    private async Task<Cause?> FindObstacle(RebootHost job, RebootPlan plan, CancellationToken stopping)
    {
        if (plan is not { Guests: not null, ShutdownSeconds: >= 0 and <= 86400, RebootSeconds: >= 1 and <= 86400 })
        {
            return Cause.Invalid("the plan of the reboot has no list of guests, or a time that is more than a day");
        }

        try
        {
            var reason = await new RebootConditions(node, plan).FindObstacle() ?? await FindLockedGuest(plan.Guests);
            return reason is null ? await reboots.FindObstacle(job, stopping) : Refuse(reason);
        }
        catch (UnreadableException e)
        {
            return Refuse(PlainText.Of(e.Message));
        }
    }

    private async Task<string?> FindLockedGuest(IReadOnlyList<Vmid> vmids)
    {
        foreach (var vmid in vmids)
        {
            if ((await new PveGuest(node, vmid).Placement()).Conf?.Lock is { } held)
            {
                return $"guest {vmid} is locked ({PlainText.Of(held, 40)})";
            }
        }

        return null;
    }

    // A restarted agent begins again, and finds the guests that it has already stopped in the record.
    private async Task<Cause?> Prepare(RebootHost job, RebootPlan plan, JournalEntry step, JobProgress progress)
    {
        try
        {
            var running = new List<StoppedGuest>();
            foreach (var vmid in plan.Guests)
            {
                if (await Guests.FindRunning(vmid) is { ThroughHa: false } guest)
                {
                    running.Add(guest);
                }
            }

            drains.RecordReboot(job, running);
            var conditions = new RebootConditions(node, plan);
            if (plan.ShutdownSeconds > 0 && running is not [])
            {
                var deadline = step.Received.Job.StartBy!.Value - Margin;
                var vmids = running.ConvertAll(guest => guest.Vmid);
                if (await new OrderedPower(node).ShutDown(vmids, deadline, progress.Cancelled) is { } problem)
                {
                    return new(JobCode.ShutdownFailed, $"{PlainText.Of(problem).TrimEnd('.')}.");
                }
            }

            var reason = await conditions.FindCephObstacle() ?? await conditions.FindObstacle();
            return reason is null ? null : Refuse(reason);
        }
        catch (Exception e) when (e is StepException or UnreadableException)
        {
            return new(JobCode.ShutdownFailed, PlainText.Of($"not rebooted: {e.Message}"));
        }
    }

    // What can't be started now stays in the record, and the keeper tries again.
    private async Task<string?> StartGuests(bool hasStayedUp)
    {
        Guests.MarkDue(includingHa: false);
        if (journal.Read().Guests.FirstOrDefault(guest => guest.IsDue) is not { } first)
        {
            return null;
        }

        try
        {
            if (hasStayedUp)
            {
                await Guests.ForgetUnasked();
            }

            if (await node.Until(() => HasQuorum(first.Vmid), QuorumLimit))
            {
                await new OrderedPower(node).WaitForBoot();
            }

            return await Guests.StartDue() is { } problem ? PlainText.Of(problem) : null;
        }
        catch (Exception e) when (e is StepException or UnreadableException)
        {
            return PlainText.Of($"the guests are not started yet: {e.Message}");
        }
    }

    private async Task<bool> HasQuorum(Vmid anyGuest)
    {
        try
        {
            return (await new PveGuest(node, anyGuest).Placement()).Cluster.Quorate;
        }
        catch (UnreadableException)
        {
            return false; // pmxcfs has not started yet
        }
    }
}
