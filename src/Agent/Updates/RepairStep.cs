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
        if (!IsWanted(update))
        {
            return;
        }

        var evidence = update.Evidence;
        if (evidence.InDoubt && await update.Journal.Once("repair-provider", () => FindBrokenProvider(update)) is not "")
        {
            update.Evidence = evidence with { Repair = RepairReport.Nothing with { IsPostponed = true } };
            return;
        }

        var tools = new RepairTools(update.Job, update.Job.Id, evidence.Before!, update.Journal, update.Checker, update.Runs);
        var result = await new RepairLadder(DescribeCase(update, await tools.FindServices(evidence.Failed!)), tools).Run();
        var revertsUpdate = !result.Report.IsHealthy && update.Job.SaveDays is not null;
        if (revertsUpdate && update.HasStages && !evidence.InDoubt)
        {
            result = await RevertImages(update, tools, result);
        }
        else if (revertsUpdate && !update.HasStages)
        {
            await tools.KeepSavedVersions();
        }

        await update.Journal.Once(Ended, string.Empty);
        update.Evidence = AddResult(update, result);
    }

    private static bool IsWanted(ProtectedUpdate update)
    {
        if (update.Evidence is not { Failed: [_, ..] failed, Before: not null } evidence || update.HasNoProtection || update.IsOfHost)
        {
            return false;
        }

        // An agent of an earlier release may have begun the rollback already.
        var isTooLate = update.Journal.Has("ha") && !update.Journal.Has("repair-services");
        var isAllowed = update.Policy.Revert is true || update.Job.RestartServices is not null;
        var hasOtherCause = evidence.InDoubt && evidence.NoRollback is not HealthOutcome.Unexplained;
        var hasInstalled = update.Effect is not (PatchEffect.Nothing or PatchEffect.Restarted);
        return isAllowed && hasInstalled && !isTooLate && !hasOtherCause && failed.FindSilence() is null;
    }

    private static async Task<string> FindBrokenProvider(ProtectedUpdate update) =>
        await update.Checker.Providers.FindDoubt(update.Evidence.Failed.ToChecks()) ?? string.Empty;

    private static RepairCase DescribeCase(ProtectedUpdate update, FailedServices services)
    {
        // A restart can't finish an installation, and the script has just tried to start those services.
        var isBeyondRestart = update.Effect is PatchEffect.Broken
            || update.Evidence.Failed.ToChecks().Any(result => result.Id.Type is CheckType.Packages or CheckType.ServiceStart);
        var failure = new RepairCase(services) { MayRestart = !isBeyondRestart };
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

        return failure with { Scope = update.Evidence.InDoubt ? RevertScope.Programs : RevertScope.Everything };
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
