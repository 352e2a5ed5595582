using NannyOrleans.Agent.Guests;
using NannyOrleans.Agent.Jobs;
using NannyOrleans.Agent.Journal;
using NannyOrleans.Protocol.Jobs;

namespace NannyOrleans.Agent.Updates;

/// <summary>Makes the plan of a release upgrade: the script's dry run, and what the host sees in its way.</summary>
internal sealed class ReleasePlanHandler(PveNode node, PatchHandler patches) : IJobHandler<PatchGuest>
{
    /// <inheritdoc/>
    public async Task Run(PatchGuest job, JournalEntry entry, JobProgress progress, CancellationToken stopping)
    {
        var step = entry.AsStep();
        try
        {
            if (step.End is null)
            {
                await patches.Run(job, step, progress, stopping);
            }
        }
        catch (TooLateException late)
        {
            step.Fail(new(JobCode.TooLate, late.Message));
        }

        var end = step.End!;
        var warning = await patches.Stopped.StopAgain(job, entry, stopping);
        Obstacle[] obstacles = [];
        if (end.Outcome is JobOutcome.Succeeded)
        {
            obstacles = await ReleaseObstacles.FindForPlan(new(node, job.Vmid), job.UpgradeProtection);
        }

        entry.Finish(end with { Warning = warning, Obstacles = obstacles is [] ? null : obstacles });
    }
}
