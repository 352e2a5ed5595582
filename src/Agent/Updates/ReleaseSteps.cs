using System.Text.Json;
using NannyOrleans.Agent.Backups;
using NannyOrleans.Agent.HealthChecks;
using NannyOrleans.Agent.Jobs;
using NannyOrleans.Agent.Rollbacks;
using NannyOrleans.Health.Checks;
using NannyOrleans.Health.Comparisons;
using NannyOrleans.Protocol.Jobs;
using NannyOrleans.Protocol.Protections;

namespace NannyOrleans.Agent.Updates;

/// <summary>The titles of a release upgrade's steps.</summary>
internal static class UpgradeTitles
{
    public const string Before = "Health checks before";
    public const string Download = "Download";
    public const string Save = "Snapshot or backup";
    public const string Install = "Installation";
    public const string Restart = "Stop and start";
    public const string After = "Health checks after";
    public const string Tidy = "Cleanup";

    /// <summary>Takes the place of the steps that are left.</summary>
    public const string Rollback = "Rollback";

    public static IReadOnlyList<string> All { get; } = [Before, Download, Save, Install, Restart, After, Tidy];
}

/// <summary>Refuses a release upgrade for what its host sees in the way.</summary>
internal sealed class CheckHost : IUpdateStep
{
    public async Task Run(ProtectedUpdate update, CancellationToken stopping)
    {
        if (!update.Job.IsOfRelease || !update.GoesOn)
        {
            return;
        }

        var json = await update.Journal.Once("obstacles", async () =>
            JsonSerializer.Serialize(await ReleaseObstacles.Find(update.Guest!, update.Policy), AgentJson.Default.ObstacleArray));
        update.Obstacles = JsonSerializer.Deserialize(json, AgentJson.Default.ObstacleArray)!;
        if (ReleaseObstacles.Refusal(update.Obstacles) is { } cause)
        {
            update.Refuse(cause);
        }
    }
}

/// <summary>Refuses a release upgrade whose snapshot has failed, if the backup in its place lacks data.</summary>
internal sealed class CheckBackup : IUpdateStep
{
    public async Task Run(ProtectedUpdate update, CancellationToken stopping)
    {
        if (!update.Job.IsOfRelease || !update.GoesOn || update.Evidence.Backup is null)
        {
            return;
        }

        var policy = update.Policy with { Method = ProtectionMethod.Backup };
        var json = await update.Journal.Once("backup-obstacles", async () =>
            JsonSerializer.Serialize(await ReleaseObstacles.Find(update.Guest!, policy), AgentJson.Default.ObstacleArray));
        var found = JsonSerializer.Deserialize(json, AgentJson.Default.ObstacleArray)!;
        update.Obstacles = [.. update.Obstacles.Where(obstacle => !IsOfMounts(obstacle)), .. found.Where(IsOfMounts)];
        if (ReleaseObstacles.Refusal(update.Obstacles) is { } cause)
        {
            update.Refuse(cause);
        }
    }

    private static bool IsOfMounts(Obstacle obstacle) =>
        obstacle.Code is OmittedMounts.DataNotSaved or OmittedMounts.MountNotSaved or JobCode.StateUnknown;
}

/// <summary>Stops and starts an upgraded container. One that is half upgraded is not stopped: it might never start again.</summary>
internal sealed class RebootAfterUpgrade : IUpdateStep
{
    public async Task Run(ProtectedUpdate update, CancellationToken stopping)
    {
        if (!update.Job.IsOfRelease || update.Effect is not PatchEffect.Changed)
        {
            return;
        }

        update.Show(UpgradeTitles.Restart);
        update.Restart = await new UpgradeReboot(update.Guest!, update.Journal).Run();
        update.Runs.Log.Heading(UpgradeTitles.Restart);
        update.Runs.Log.Add($"Container {update.Guest!.Vmid}: {update.Restart.Problem ?? "it was stopped and started"}\n");
    }
}

/// <summary>Probes a container after its release upgrade, in the place of <see cref="ProbeAfter"/>.</summary>
internal sealed class ProbeAfterUpgrade : IUpdateStep
{
    public async Task Run(ProtectedUpdate update, CancellationToken stopping)
    {
        if (update.Effect is PatchEffect.Nothing)
        {
            await new ProbeAfter().Run(update, stopping);
            return;
        }

        if (update.Restart is not { } restart)
        {
            var reason = StageResult.Error(update.Report.StandardOutput) ?? update.Installation.End!.Detail;
            update.Evidence = UpdateVerdict.HalfUpgraded(update.Evidence, reason);
            return;
        }

        if (restart is { WasStopped: true, Problem: { } problem })
        {
            update.Evidence = update.Evidence with { Failed = [CheckId.Machine.FailWith(problem)] };
            return;
        }

        update.Show(UpgradeTitles.After);
        var removed = HealthChecker.ReadRemovedUnits(await update.Journal.Once("dropped", async () =>
        {
            await update.StartAfterBoot();
            return await update.Checker.FindRemovedUnits(update.Evidence.Before!);
        }));
        update.Evidence = await update.Journal.Once("after", () => Probe(update, restart, removed));
        if (update.Evidence.Failed is [])
        {
            update.Warn(RemovedUnits.Warn(removed));
        }
    }

    private static async Task<Evidence> Probe(ProtectedUpdate update, RebootEnd restart, CheckId[] removed)
    {
        var hostRebooted = await update.StartAfterBoot();
        var probed = await update.Checker.CheckAfter(update.Evidence.Before!, restart.WasStopped || hostRebooted, removed: removed);
        update.Warn(probed.Warning);

        // A container that is stopped again can't be looked at later.
        if (update.Policy.LookAgainSeconds is 0 || update.IsStartedForIt)
        {
            probed = probed with { Restarted = [] };
        }

        // Our own shutdown is a task too, and the times of tasks have whole seconds.
        var stoppedBy = update.Guest!.StoppedBy(restart.EndedAt.AddSeconds(2));
        var evidence = UpdateVerdict.Probed(update.Evidence, PatchEffect.Changed, probed, detail: null, stoppedBy);
        return await ProbeAfter.WeighProviders(update, UpdateVerdict.WithReboot(evidence, restart.Problem));
    }
}

/// <summary>Ends a release upgrade, however it went: the container is with HA again, and the download is removed.</summary>
internal sealed class TidyAfterUpgrade : IUpdateStep
{
    private const string Download = "/var/cache/nannyorleans/release";

    public async Task Run(ProtectedUpdate update, CancellationToken stopping)
    {
        if (update.Runs.StartedAt is null)
        {
            return;
        }

        await update.Warn(new UpgradeReboot(update.Guest!, update.Journal).ReturnToHa);
        if (await RemoveDownload(update) is { } reason)
        {
            update.Warn($"the download was not removed ({PlainText.Of(reason, 300)}); remove {Download} in the container");
        }
    }

    // Says why it is still there; null when it is gone.
    private static async Task<string?> RemoveDownload(ProtectedUpdate update)
    {
        var isRollingBack = await update.Journal.Once("tidy-rolling-back", async () =>
            (await update.Guest!.Placement()).Conf?.Tags.Contains(GuestRollback.Tag) is true ? "yes" : "no");
        if (isRollingBack is "yes")
        {
            return "the rollback has not finished";
        }

        var job = update.Job with { Stage = "tidy", StartBy = null };
        if (UpdateVerdict.MayTidy(update.Evidence, update.Effect, update.Outcome))
        {
            update.Show(UpgradeTitles.Tidy);
            job = job with { Versions = update.Fetched };
        }
        else
        {
            job = job with { Mode = PatchMode.DryRun, Plan = null, Versions = null, RestartServices = null };
            job = job with { CommandBefore = null, CommandAfter = null };
        }

        var run = await update.Runs.StageUntil(job, UpgradeTitles.Tidy, CancellationToken.None);
        var end = run.End!;
        if (end.Outcome is JobOutcome.Succeeded)
        {
            return null;
        }

        return StageResult.Error(EndReport.Of(run, end).StandardOutput) ?? end.Detail ?? "no reason is known";
    }
}
