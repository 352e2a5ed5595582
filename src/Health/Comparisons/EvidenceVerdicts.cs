using NannyOrleans.Health.Checks;
using NannyOrleans.Protocol.Jobs;
using NannyOrleans.Protocol.Protections;
using NannyOrleans.Readers;

namespace NannyOrleans.Health.Comparisons;

/// <summary>Draws conclusions from the evidence of an update. The agent and the server both use these, so they always agree.</summary>
public static class EvidenceVerdicts
{
    /// <summary>True when the same checks still fail after the rollback, so the update was not the cause.</summary>
    public static bool IsCleared(this Evidence evidence)
    {
        if (evidence is not { RolledBack: true, Failed: [_, ..] failed, StillFailing: { } stillFailing })
        {
            return false;
        }

        // A machine that doesn't answer proves nothing, and neither does a service that the boot hasn't given a fair chance.
        var remaining = stillFailing.ToChecks();
        if (remaining.Any(result => result.Failure is { Type: FailureType.NeedsPassword or FailureType.StartedByBoot })
            || remaining.Any(result => result.Id == CheckId.Boot))
        {
            return false;
        }

        var reproduced = remaining.Where(result => result.Failure is not { IsCausedByBoot: true }).Select(result => result.Id).ToHashSet();
        return failed.ToChecks().All(result => result.Id != CheckId.Machine && reproduced.Contains(result.Id.Subject));
    }

    /// <summary>True when checks fail after the rollback, whether or not the update is to blame.</summary>
    public static bool FailsAfterRollback(this Evidence evidence) => evidence is { RolledBack: true, StillFailing: [_, ..] };

    /// <summary>True when all failures are reloads, so that the old processes are still serving.</summary>
    public static bool AreOnlyReloads(this IReadOnlyList<ProbeResult>? failed) =>
        failed is [_, ..] && failed.All(probe => probe.IsOfType(CheckType.ServiceReload));

    /// <summary>True when the update's packages are to be held.</summary>
    public static bool BlamesUpdate(this Evidence evidence)
    {
        if (evidence.RolledBack)
        {
            return !evidence.IsCleared();
        }

        if (evidence.IsReverted())
        {
            return true;
        }

        return evidence.LeavesUnhealthy() && !evidence.InDoubt && evidence.GetNoRollbackReason() is not NoRollbackReason.NothingInstalled;
    }

    /// <summary>Lists the services that failed to start both after their restart and after the rollback.</summary>
    public static string[] ListServicesDownAfterRollback(this Evidence evidence)
    {
        var down =
            evidence.StillFailing.ToChecks().Where(result => result.Failure is not { IsCausedByBoot: true }).Select(result => result.Id);
        var starts = evidence.Failed.ToChecks().Select(result => result.Id).Where(id => id.Type is CheckType.ServiceStart);
        return [.. starts.IntersectBy(down, start => start.Subject).Select(start => start.Name)];
    }

    /// <summary>Returns the code and message of an update that broke its guest; null when it did not.</summary>
    /// <param name="evidence">The update's evidence.</param>
    /// <param name="cause">Why the update itself failed, in whole sentences; null when it didn't, or when that adds nothing.</param>
    /// <param name="isOfNode">True for a Proxmox VE node, which is never rolled back.</param>
    public static (string Code, string Message)? DescribeFailure(this Evidence evidence, string? cause = null, bool isOfNode = false)
    {
        if (evidence.Failed is null or [])
        {
            return null;
        }

        if (evidence.FailedKernel is { } kernel && evidence.IsReverted())
        {
            var removal = $"Kernel {kernel} could not be installed, so it was removed and is on hold";
            return (JobCode.Reverted, $"{removal}. {evidence.Failed[0].Problem}. The other updates stay.");
        }

        var (code, failed) = DescribeFailedChecks(evidence);
        if (cause is not null)
        {
            failed += $" {cause.TrimEnd('.')}.";
        }

        var blocked = evidence.Isolation.DescribeBlocked();
        if (evidence.IsReverted())
        {
            // The code "reverted" promises that no data was lost.
            var mayHaveLostData = evidence.Repair!.RolledBack is not null && evidence.Isolation is not { IsLossless: true };
            var text = $"Update reverted: {failed} {evidence.Repair.DescribeSuccess(evidence.Isolation)}{blocked}";
            return (mayHaveLostData ? JobCode.ProjectRolledBack : JobCode.Reverted, text);
        }

        // After a lossless rollback, the reason against a revert would only push the good news out of a shortened alert.
        var repair = evidence.Repair;
        if (evidence.RolledBack && evidence.Isolation?.IsLossless is true && repair is not null)
        {
            repair = repair with { Obstacle = null };
        }

        failed = string.Join(' ', (repair?.DescribeAttempts() ?? []).Prepend(failed));
        if (!evidence.RolledBack)
        {
            var breach = evidence.Isolation?.Breach is { } reason ? $" Its isolation did not hold, because {reason}." : null;
            return (code, isOfNode ? failed : $"{failed}{breach} Not rolled back: {evidence.NoRollback ?? "there is no snapshot"}.");
        }

        var message = $"{RollbackText.Title}: {failed} {evidence.Isolation.DescribeLoss()}";
        if (evidence.DescribeDiscardedPending() is { } discarded)
        {
            message += $" {Wording.Capital(discarded)}.";
        }

        if (evidence.IsCleared())
        {
            message += $" {RollbackText.Cleared}";
        }
        else if (evidence.StillFailing is [_, ..])
        {
            message += $" Still wrong after the rollback: {CheckText.Summarize(evidence.StillFailing)}.";
        }
        else
        {
            message += blocked;
        }

        return (JobCode.RolledBack, message);
    }

    /// <summary>Names the pending changes that a rollback has discarded; null when there were none.</summary>
    public static string? DescribeDiscardedPending(this Evidence evidence) => evidence.DiscardedPending is { } keys
        ? $"the rollback has discarded its pending changes in Proxmox VE ({keys}), so set them again"
        : null;

    private static (string Code, string Sentences) DescribeFailedChecks(Evidence evidence)
    {
        var isOnlyRestart = evidence.GetNoRollbackReason() is NoRollbackReason.NothingInstalled;
        var failed = evidence.Failed.ToChecks();
        var starts = Array.FindAll(failed, result => result.Id.Type is CheckType.ServiceStart);
        var others = failed.Except(starts).ToArray();
        var sentences = starts.Take(3).Select(start => $"{start.Failure}").ToList();
        if (starts.Length > 3)
        {
            sentences.Add("More services do not start.");
        }

        if (others is not [] && !evidence.LeavesUnhealthy() && starts is [])
        {
            sentences.Add($"{CheckText.Summarize(others)}.");
        }
        else if (others is not [])
        {
            var cause = isOnlyRestart ? "the restart of services" : "the update";
            sentences.Add($"Health checks failed after {cause}: {CheckText.Summarize(others)}.");
        }

        var text = string.Join(' ', sentences);
        if (starts is not [])
        {
            return (JobCode.ServiceFailed, text);
        }

        return (isOnlyRestart ? JobCode.UnhealthyAfterReboot : JobCode.ProbeFailed, text);
    }
}
