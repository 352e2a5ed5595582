using NannyOrleans.Health.Checks;
using NannyOrleans.Protocol.Jobs;
using NannyOrleans.Protocol.Protections;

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

    /// <summary>True when the guest was rolled back and is now broken in another way.</summary>
    public static bool IsStillWrong(this Evidence evidence) =>
        evidence is { RolledBack: true, StillFailing: [_, ..] } && !evidence.IsCleared();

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

        return evidence.LeavesWorse() && !evidence.InDoubt && evidence.NoRollback is not Evidence.NothingInstalled;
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
    public static (string Code, string Message)? DescribeFailure(this Evidence evidence, string? cause = null)
    {
        if (evidence.Failed is null or [])
        {
            return null;
        }

        var (code, failed) = DescribeFailedChecks(evidence);
        if (cause is not null)
        {
            failed += $" {cause.TrimEnd('.')}.";
        }

        if (evidence.IsReverted())
        {
            return (JobCode.Reverted, $"Update reverted: {failed} {evidence.Repair!.DescribeSuccess()}");
        }

        failed = string.Join(' ', (evidence.Repair?.DescribeAttempts() ?? []).Prepend(failed));
        if (!evidence.RolledBack)
        {
            return (code, $"{failed} Not rolled back: {evidence.NoRollback ?? "there is no snapshot"}.");
        }

        var message = $"{RollbackText.Title}: {failed} Changes since the snapshot are lost.";
        if (evidence.IsCleared())
        {
            message += $" {RollbackText.Cleared}";
        }
        else if (evidence.StillFailing is [_, ..])
        {
            message += $" Still wrong after the rollback: {CheckText.Summarize(evidence.StillFailing)}.";
        }

        return (JobCode.RolledBack, message);
    }

    private static (string Code, string Sentences) DescribeFailedChecks(Evidence evidence)
    {
        var isOnlyRestart = evidence.NoRollback is Evidence.NothingInstalled;
        var failed = evidence.Failed.ToChecks();
        var starts = Array.FindAll(failed, result => result.Id.Type is CheckType.ServiceStart);
        var others = failed.Except(starts).ToArray();
        var sentences = starts.Take(3).Select(start => $"{start.Failure}").ToList();
        if (starts.Length > 3)
        {
            sentences.Add("More services do not start.");
        }

        if (others is not [] && !evidence.LeavesWorse() && starts is [])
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

        return (isOnlyRestart ? JobCode.WorseAfterRestart : JobCode.ProbeFailed, text);
    }
}
