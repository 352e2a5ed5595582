using NannyOrleans.Agent.Isolations;
using NannyOrleans.Agent.Jobs;
using NannyOrleans.Health.Checks;
using NannyOrleans.Health.Isolations;
using NannyOrleans.Protocol.Jobs;
using NannyOrleans.Protocol.Protections;

namespace NannyOrleans.Agent.Updates;

/// <summary>Gives each application of an update a step of its own, if the guest can be isolated. Images come in projects already.</summary>
internal sealed class DivideIntoSteps : IUpdateStep
{
    public async Task Run(ProtectedUpdate update, CancellationToken stopping)
    {
        if (!update.GoesOn || update.Whole is not null || update.Isolation is not { } isolation)
        {
            return;
        }

        var job = update.Job;
        var steps = update.Downloaded is { } download ? ApplicationSteps.DividePackages(download, job) : [];
        if (!update.HasStages && job.Applications is null && steps.Count is 0)
        {
            return;
        }

        update.Saving?.KeepsForWeek = true;
        if (update.HasStages || await isolation.FindObstacle(update.Evidence.Before!) is not null)
        {
            return;
        }

        if (job.Applications is not null)
        {
            var check = await update.Runs.Repeatable("applications", DownloadFirst.DryRunOf(job) with { Fetches = false }, "Check");
            steps = ApplicationSteps.DivideApplications(EndReport.Of(check, check.End!).StandardOutput, job);
        }

        if (ApplicationSteps.FindObstacle(steps, job) is { } obstacle)
        {
            isolation.Forgo(obstacle);
            return;
        }

        update.Projects = steps;
    }
}

/// <summary>Arranges the guest's isolation for an application's snapshot, or reports why it stays online.</summary>
internal sealed class Isolate : IUpdateStep
{
    /// <summary>The step of the task's journal that says why an isolation has failed after it had restarted the applications.</summary>
    public const string FailedStart = "isolation-failed";

    public async Task Run(ProtectedUpdate update, CancellationToken stopping)
    {
        if (!update.GoesOn || update.Isolation is not { } isolation)
        {
            return;
        }

        var before = update.Evidence.Before!;
        if (update.Projects.Any(project => !project.IsOfDistribution))
        {
            if (update.Saving is null || update.Evidence.NoRollback is not null)
            {
                isolation.Forgo(update.Evidence.NoRollback ?? IsolationObstacles.NoSnapshot);
            }
            else if (!isolation.MayHaveRestarted && update.Whole?.Journal.Has(FailedStart) is true)
            {
                isolation.Forgo(await update.Whole.Journal.Once(FailedStart, string.Empty));
            }
            else if (await isolation.FindObstacle(before) is null)
            {
                await isolation.Prepare();
                update.Saving.BeforeSnapshot = () => isolation.Begin(before);
                update.Saving.AfterFailedSnapshot = () => isolation.End();
                update.Runs.Log.Heading("The guest is isolated for this step, and its applications are stopped for the snapshot");
            }
        }

        ReportObstacle(update, isolation);
    }

    public static void ReportObstacle(ProtectedUpdate update, GuestIsolation isolation)
    {
        if (isolation.Report?.Obstacle is { } obstacle)
        {
            update.Runs.Log.Heading($"The guest is updated live, because {obstacle}");
        }
    }
}

/// <summary>Starts the applications after the snapshot, and ends an isolation that has become pointless.</summary>
internal sealed class ReviewIsolation : IUpdateStep
{
    private static readonly TimeSpan RecoveryTime = TimeSpan.FromSeconds(15);

    public async Task Run(ProtectedUpdate update, CancellationToken stopping)
    {
        if (update.Isolation is not { IsWanted: true } isolation)
        {
            return;
        }

        var before = update.Evidence.Before!;
        if (update is { GoesOn: true, Evidence: { Snapshot: not null, NoRollback: null } })
        {
            await isolation.BeginInstallation(before);
        }
        else
        {
            await isolation.End();
            isolation.Forgo(update.GoesOn ? update.Evidence.NoRollback ?? IsolationObstacles.NoSnapshot : null);
        }

        Isolate.ReportObstacle(update, isolation);
        if (isolation.HasBegun || !isolation.MayHaveRestarted)
        {
            return;
        }

        if (isolation.Report?.Obstacle is { } obstacle)
        {
            // Later steps would only repeat the outage.
            await (update.Whole ?? update).Journal.Once(Isolate.FailedStart, obstacle);
        }

        await Recover(update, isolation, await isolation.ListExpectedChecks(before));
    }

    // The live update must not be blamed for what the restart has left down, and a guest that stays down gets no update on top.
    private static async Task Recover(ProtectedUpdate update, GuestIsolation isolation, IReadOnlyList<ProbeResult> before)
    {
        var checks = await update.Journal.Once("isolation-recovery", async () =>
        {
            if (await update.Checker.WaitForRestart(before, RecoveryTime) is not null)
            {
                await isolation.RestartAgain(before);
            }

            return new Evidence { Failed = (await update.Checker.CheckAfter(before)).Failed.ToProbes() };
        });
        if (checks.Failed is [_, ..])
        {
            update.Evidence = update.Evidence with { Failed = checks.Failed, NoRollback = Evidence.NothingInstalled };
            update.Refuse(new(JobCode.UnhealthyAfterReboot, "its services did not come back from their restart, so nothing was installed"));
        }
    }
}
