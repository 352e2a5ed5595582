using NannyOrleans.Agent.Proxmox;
using NannyOrleans.Agent.Repairs;
using NannyOrleans.Health.Checks;
using NannyOrleans.Health.Comparisons;
using NannyOrleans.Protocol.Jobs;
using NannyOrleans.Protocol.Protections;

namespace NannyOrleans.Agent.Updates;

/// <summary>Tries a restart and a revert on a machine that has failed its health checks, before a rollback is considered.</summary>
internal sealed class RepairStep : IUpdateStep
{
    /// <summary>The step of the journal whose time is the end of the repair.</summary>
    public const string Ended = "repair-ended";

    public async Task Run(ProtectedUpdate update, CancellationToken stopping)
    {
        if (!IsWanted(update) || update.Stops?.Doubt is not null)
        {
            return;
        }

        var evidence = update.Evidence;
        if (evidence.InDoubt && await update.Journal.Once("repair-provider", () => FindBrokenProvider(update)) is not "")
        {
            update.Evidence = evidence with { Repair = evidence.Repair ?? RepairReport.Nothing with { IsPostponed = true } };
            return;
        }

        // The providers are healthy now, so they only forbid the rollback. A bad answer may still come from one of them.
        var hadProviderDoubt = evidence.Repair is not null;
        if (hadProviderDoubt)
        {
            evidence = evidence with { Repair = null, InDoubt = evidence.Failed.ToChecks().All(failed => failed.IsBadAnswer) };
            update.Evidence = evidence;
        }

        var job = update.Job;
        var tools = new RepairTools(job, job.StepOf ?? job.Id, evidence.Before!, update.Journal, update.Checker, update.Runs)
        {
            Packages = job.StepOf is null ? null : ListPackagesOfStep(update),
        };
        var services = await tools.FindServices(evidence.Failed!);
        var result = await new RepairLadder(DescribeCase(update, services, hadProviderDoubt), tools).Run();
        var revertsUpdate = !result.Report.IsHealthy && update.Job.SaveDays is not null;
        if (revertsUpdate && update.HasStages && !evidence.InDoubt)
        {
            result = await RevertImages(update, tools, result);
        }
        else if (revertsUpdate && !update.HasStages)
        {
            await tools.KeepSavedVersions();
        }

        var obstacle = await StopsDuringRepair.FindRollbackObstacle(update, result);
        await update.Journal.Once(Ended, string.Empty);
        var repaired = AddResult(update, result);
        update.Evidence = repaired with { NoRollback = repaired.NoRollback ?? obstacle };
    }

    private static bool IsWanted(ProtectedUpdate update)
    {
        if (update.Evidence is not { Failed: [_, ..] failed, Before: not null } evidence || update.HasNoProtection)
        {
            return false;
        }

        // On a node, only Debian's own fixes are safe to revert without a user.
        if (update.IsOfHost && update.Job is not PatchHost { DebianSecurity: true })
        {
            return false;
        }

        // An agent of an earlier release may have begun the rollback already.
        var isTooLate = update.Journal.Has("ha") && !update.Journal.Has("repair-services");
        var isAllowed = update.Policy.Revert is true || update.Job.RestartServices is not null;
        var hasOtherCause = evidence.InDoubt && evidence.Repair is null
            && evidence.GetNoRollbackReason() is not NoRollbackReason.Unexplained;
        var hasInstalled = update.Effect is not (PatchEffect.Nothing or PatchEffect.Restarted);
        return isAllowed && hasInstalled && !isTooLate && !hasOtherCause && failed.FindSilence() is null;
    }

    private static HashSet<string> ListPackagesOfStep(ProtectedUpdate update) =>
        [.. update.Projects.SelectMany(step => step.Names), .. StageResult.ListChangedPackages(update.Report.StandardOutput)];

    private static async Task<string> FindBrokenProvider(ProtectedUpdate update) =>
        await update.Checker.Providers.FindReasonToWait(update.Evidence.Failed.ToChecks()) ?? string.Empty;

    private static RepairCase DescribeCase(ProtectedUpdate update, FailedServices services, bool hadProviderDoubt)
    {
        // A restart can't finish an installation, and the script has just tried to start those services, unless a provider was away then.
        var unstartable = update.Evidence.Failed.ToChecks().Where(result => result.Id.Type is CheckType.ServiceStart);
        var isBeyondRestart = update.Effect is PatchEffect.Broken || update.Evidence.Failed.HasFailure(CheckType.Packages)
            || unstartable.Any(start => !hadProviderDoubt || !services.Restartable.Contains(start.Id.Name));
        services = services with { Restartable = [.. (update.Stops?.ToStart ?? []).Union(services.Restartable)] };
        var failure = new RepairCase(services) { MayRestart = !isBeyondRestart && !update.IsOfHost, IsAllAtOnce = update.IsOfHost };
        if (update.Job is { SaveDays: null } or { Source: not null })
        {
            return failure;
        }

        // A revert first finishes the installation, so it would run the hanging script again, this time without a way to cancel it.
        var wasStopped = update.Report.Outcome is JobOutcome.Cancelled || update.Report.Code is JobCode.Timeout;
        if (wasStopped && update.Evidence.Failed.ToChecks().Any(result => result.Id.Type is CheckType.Packages))
        {
            return failure;
        }

        if (update.Evidence.InDoubt)
        {
            return failure with { Scope = RevertScope.Programs };
        }

        // Nothing is down after a failed reload, and its cause may be a configuration error from before the update.
        var isOnlyReload = !update.IsOfHost && update.Evidence.Failed.AreOnlyReloads();
        return failure with { Scope = isOnlyReload ? RevertScope.Libraries : RevertScope.Everything };
    }

    private static async Task<RepairResult> RevertImages(ProtectedUpdate update, RepairTools tools, RepairResult restart)
    {
        if (update.Projects.Select(project => project.Share).OfType<string>().FirstOrDefault() is { } share)
        {
            var obstacle = $"The new image may have migrated the data on the network share {share}.";
            return restart with { Report = restart.Report with { Obstacle = obstacle } };
        }

        var (document, failure) = await tools.RevertImages();
        var images = StageResult.Read(document, root => LenientJson.Items(LenientJson.Property(root, "packages"))
            .Select(image => new RevertedPackage(
                LenientJson.Text(image, "name") ?? "", LenientJson.Text(image, "from") ?? "", LenientJson.Text(image, "to") ?? "", true))
            .Where(image => image.IsSound()).Take(RepairReport.MaxReverted).ToArray());
        var report = restart.Report with { Reverted = images ?? [] };
        if (failure is not null || images is null or [])
        {
            var obstacle = PlainText.Of(StageResult.Error(document) ?? failure ?? "The script has reverted no image.", 400);
            return restart with { Report = report with { Obstacle = obstacle } };
        }

        var check = await tools.Check("check-images", isLast: true);
        return new(report with { IsHealthy = check.Failed is [] }, check);
    }

    private static Evidence AddResult(ProtectedUpdate update, RepairResult result)
    {
        var (report, check) = result;
        var evidence = update.Evidence;
        if (!report.IsHealthy)
        {
            // A step may have taken a further service down.
            evidence = evidence with { Failed = [.. evidence.Failed!.UnionBy(check?.Failed ?? [], probe => probe.Name)] };
            return report is { Restarted: [], Reverted: [], Obstacle: null } ? evidence : evidence with { Repair = report };
        }

        // A container that is stopped again can't be checked later.
        var watched = update.IsStartedForIt ? null : check!.Watched;
        evidence = evidence with { Repair = report, Watched = watched, InDoubt = false, NoRollback = null };
        if (report.Reverted is not [])
        {
            return evidence;
        }

        update.Warn($"restarted {string.Join(", ", report.Restarted)}, which had stopped working after the update");
        return evidence with { Failed = [] };
    }
}
