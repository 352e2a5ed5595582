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

/// <summary>Cuts the guest off from its clients before an application's snapshot, or finds out why it has to stay online.</summary>
internal sealed class Isolate : IUpdateStep
{
    private const string FailedStart = "isolation-failed";

    private static readonly TimeSpan RecoveryTime = TimeSpan.FromSeconds(15);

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
                update.Runs.Log.Heading("Isolating the guest, and restarting its applications so that they save their data");
                await isolation.Begin(before);
            }
        }

        if (isolation.Report?.Obstacle is { } obstacle)
        {
            update.Runs.Log.Heading($"The guest is updated live, because {obstacle}");
        }

        if (!isolation.HasBegun && isolation.MayHaveRestarted)
        {
            // Later steps would only repeat the outage.
            await (update.Whole ?? update).Journal.Once(FailedStart, isolation.Report!.Obstacle!);
            await Recover(update, before);
        }
    }

    // The live update must not be blamed for what the restart has left down, and a guest that stays down gets no update on top.
    private static async Task Recover(ProtectedUpdate update, IReadOnlyList<ProbeResult> before)
    {
        var checks = await update.Journal.Once("isolation-recovery", async () =>
        {
            if (await update.Checker.WaitForRestart(before, RecoveryTime) is not null)
            {
                await update.Isolation!.RestartAgain(before);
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

/// <summary>
/// Lets the clients back in at once if the isolation has become pointless, and otherwise marks the start of the installation.
/// </summary>
internal sealed class ReviewIsolation : IUpdateStep
{
    public async Task Run(ProtectedUpdate update, CancellationToken stopping)
    {
        if (update.Isolation is not { HasBegun: true } isolation)
        {
            return;
        }

        if (update is { GoesOn: true, Evidence: { Snapshot: not null, NoRollback: null } })
        {
            await isolation.BeginInstallation();
            return;
        }

        await isolation.End();
        isolation.Forgo(update.GoesOn ? update.Evidence.NoRollback ?? IsolationObstacles.NoSnapshot : null);
    }
}
