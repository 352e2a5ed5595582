using NannyOrleans.Domain.Guests;
using NannyOrleans.Health.Checks;
using NannyOrleans.Health.Comparisons;
using NannyOrleans.Protocol.Applications;
using NannyOrleans.Protocol.Jobs;
using NannyOrleans.Protocol.Protections;
using NannyOrleans.Readers;

namespace NannyOrleans.Domain.Operations;

/// <summary>The decisions about one operation.</summary>
public static class OperationMachine
{
    /// <summary>The failure of an apply that ran to its end and left updates over, each named in the findings.</summary>
    public const string PackagesFailed = "packages-failed";

    /// <summary>The failure of an apply that ran to its end, and names security updates that can't be installed.</summary>
    public const string SecurityLeftOpen = "security-left-open";

    /// <summary>The failure of an installation in which an update would have removed a package.</summary>
    public const string WouldRemove = "would-remove";

    /// <summary>The failure of a job whose script the agent did not trust: another content, or no signature of a key it has pinned.</summary>
    public const string ScriptRefused = JobCode.ScriptRefused;

    /// <summary>The failure of what did not end within its time.</summary>
    public const string Timeout = JobCode.Timeout;

    /// <summary>The failure of a job of which nothing was or will be run.</summary>
    public const string NeverRan = JobCode.NeverRan;

    // A script's word for its end when it was told to stop.
    private const string Stopped = "stopped";

    /// <summary>The failure of an apply that would have installed something else than the dry run it was approved from listed.</summary>
    public const string PlanChanged = "plan-changed";

    private const string NoAnswer = "the agent has not answered for";
    private const int MaxWaitingFor = 500;
    private const int MaxCode = 64;
    private const int MostNamed = 10;

    /// <summary>Whether nothing more will come.</summary>
    public static bool IsFinal(this OperationStatus status) => status is not (OperationStatus.Pending or OperationStatus.Running);

    /// <summary>True for an update of which some projects were rolled back, while others keep their updates.</summary>
    public static bool HasUndoneProject(this OperationRecord operation) => operation.Findings?.Error?.Code is JobCode.ProjectRolledBack;

    /// <summary>True for an update that its own task has rolled back or reverted, at least in part.</summary>
    public static bool IsUndone(this OperationRecord update) =>
        update.Evidence is { RolledBack: true } || update.Evidence?.IsReverted() is true || update.HasUndoneProject();

    /// <summary>
    /// Takes what the agent says. A final operation keeps its status for ever; of a restart that the server gave up waiting for, what comes
    /// late is noted beside it. Repeating a report changes nothing.
    /// </summary>
    public static OperationRecord Report(OperationRecord operation, JobReport report, DateTimeOffset now)
    {
        if (operation.Status.IsFinal())
        {
            return IsGivenUp(operation) && operation.LateAnswer is null && report.Outcome.IsFinal()
                ? operation with { LateAnswer = new(report.Outcome, Bounded(report.Detail), now) }
                : operation;
        }

        if (!report.Outcome.IsFinal())
        {
            var next = report.Outcome switch
            {
                JobOutcome.Running => operation with { Status = OperationStatus.Running, StartedAt = report.StartedAt ?? operation.StartedAt, WaitingFor = null },
                JobOutcome.Accepted when operation.Status is OperationStatus.Pending => operation with { WaitingFor = Bounded(report.Detail) },
                _ => operation,
            };
            if (report.Outcome is JobOutcome.Running)
            {
                next = next with { Steps = ReleaseReports.Next(operation.Steps, report.Steps) };
            }

            return next == operation ? operation : next;
        }

        if (operation.UpgradeCheck is { } check)
        {
            operation = operation with { UpgradeCheck = check with { Result = UpgradeCheckText.Read(report.StandardOutput) } };
        }

        var findings = operation.Kind is OperationKind.Patch
            ? HeldVersions.Sift(operation, PatchFindings.Read(report.StandardOutput, operation.Source))
            : null;
        var diagnosis = operation.Kind is OperationKind.Diagnosis && report.Outcome is JobOutcome.Succeeded ? DiagnosisText.Read(report.StandardOutput) : null;

        // Evidence is about the machine itself, and leads to holds and aftercare. A rehearsal has none.
        var isRehearsal = operation.Work.IsRehearsal();
        var evidence = !isRehearsal && report.Evidence?.IsSound() is true ? report.Evidence : null;
        var rehearsal = isRehearsal ? ReleaseReports.Sound(report.Rehearsal) : null;
        var (status, failure) = VerdictOfProbes(operation, evidence, findings) is { } worse
            ? (OperationStatus.Failed, worse)
            : Judge(operation, report, findings, diagnosis);
        if (isRehearsal && failure is null && VerdictOfCopy(rehearsal, findings!) is { } notPassed)
        {
            (status, failure) = (OperationStatus.Failed, notPassed);
        }

        // Traits only serve the hold after a failure, now or after the second health check.
        if (findings is { Traits: not null, Error: not { Code: JobCode.ProjectRolledBack } }
            && evidence is not ({ Failed: [_, ..] } or { Watched: [_, ..] }))
        {
            findings = findings with { Traits = null };
        }

        return operation with
        {
            Status = status,
            Failure = failure,
            Exclusions = HeldVersions.ListAppliedExclusions(operation, findings),
            Findings = WithoutReverted(Kept(findings, operation), evidence),
            Diagnosis = WithServerChecks(diagnosis, operation),
            Evidence = evidence,
            Commands = CommandRun.Sound(report.Commands),
            Obstacles = ReleaseReports.Sound([.. operation.Obstacles ?? [], .. report.Obstacles ?? []]),
            Rehearsal = rehearsal,
            Steps = ReleaseReports.Next(operation.Steps, report.Steps),
            WaitingFor = null,
            Warning = Bounded(report.Warning),
            ExitCode = report.ExitCode,
            StartedAt = report.StartedAt ?? operation.StartedAt,
            CompletedAt = report.CompletedAt ?? now,
            ReportedAt = now,
        };
    }

    // The script's document is from before the repair. What was reverted since counts as failed to install.
    private static PatchFindings? WithoutReverted(PatchFindings? found, Evidence? evidence)
    {
        if (found is null || evidence is not { RolledBack: false, Repair.Reverted: [_, ..] reverted })
        {
            return found;
        }

        var names = reverted.Select(package => package.Name).ToHashSet();
        var traits = reverted.Select(package => new PackageTraits(package.Name, package.Version, package.Name));
        return found with
        {
            Packages = [.. found.Packages.Where(package => package is not null && !names.Contains(package.Name))],
            Removed = [.. found.Removed.Except(names)],
            Failed = [.. found.Failed.Union(reverted.Where(package => package.Version is not "").Select(package => package.Name))],
            Traits = [.. (found.Traits ?? []).UnionBy(traits, known => known.Name)],
            ServicesToRestart = null,
            InstalledList = null,
            IsListLost = found.IsListLost || found.InstalledList is not null,
        };
    }

    // Services are restarted after the installation, and apt installs all but what needs a removal. The lists of such a run are whole,
    // and the failure is the operation's.
    private static PatchFindings? Kept(PatchFindings? found, OperationRecord operation)
    {
        var ranToItsEnd = found is { Error.Code: ServiceRestarts.ServiceFailed, ServicesFailed: [_, ..] }
            || (found is { Error.Code: WouldRemove, KeptBack: [_, ..] } && operation.Family is PlatformFamily.Debian);
        if (found is null || !ranToItsEnd)
        {
            return found;
        }

        var isSound = found.Packages.All(package => package is { Name.Length: > 0, To.Length: > 0 })
            && found.Held.All(held => held is { Name.Length: > 0 })
            && found.KeptBack.Concat(found.Removed).Concat(found.Failed).All(name => name is { Length: > 0 });
        return isSound ? found with { Error = null } : found;
    }

    private static Refusal? VerdictOfProbes(OperationRecord operation, Evidence? evidence, PatchFindings? findings)
    {
        if (operation.Work is WorkKind.ServiceRestart)
        {
            return ServiceRestarts.RefuseIfUnhealthy(evidence);
        }

        // Its agent words the result of a revert.
        if (operation.Work is WorkKind.Revert)
        {
            return null;
        }

        // An installation that has failed on a node keeps its own code, unless it was undone or the owner has set checks.
        var keepsCode = operation is { IsOfHost: true, Protection: null or { Probes: null or [] } } && evidence?.IsReverted() is not true;
        if (keepsCode && findings?.Error is not null)
        {
            return null;
        }

        // An application's script may stop a service and then fail. Where no probe has failed, the agent has made its cause one.
        var isCauseMissing = findings?.Tried is not null && evidence?.Failed.ToChecks() is not [{ Id.Type: CheckType.Application }];
        if (evidence?.DescribeFailure(isCauseMissing ? findings!.Error?.Message : null, operation.IsOfHost) is not var (code, message))
        {
            return null;
        }

        var isUndoneUpgrade = operation.Work is WorkKind.ReleaseUpgrade && evidence.RolledBack && evidence.BlamesUpdate();
        return new(code, isUndoneUpgrade ? UpgradeRepairs.WithChoice(message, operation.Name) : message);
    }

    // An agent that passes the option over ends with a good dry run. That is no rehearsal, unless there was nothing to try.
    private static Refusal? VerdictOfCopy(RehearsalReport? rehearsal, PatchFindings found) => rehearsal switch
    {
        { Failed: [_, ..] } =>
            new(JobCode.RehearsalFailed, $"The copy failed its health checks after the update: {CheckText.Summarize(rehearsal.Failed)}."),
        null when found is not { Packages: [], Removed: [] } => new(JobCode.NoCopy, "The agent does not say that it has tried a copy."),
        _ => null,
    };

    // What the server has checked itself is in the operation from its start.
    private static Diagnosis? WithServerChecks(Diagnosis? ofAgent, OperationRecord operation)
    {
        if (ofAgent is null || operation.Diagnosis is not { } ofServer)
        {
            return ofAgent;
        }

        return new([.. ofServer.Checks, .. ofAgent.Checks]);
    }

    /// <summary>Ends a restart that the agent has not answered in time. One that has ended stays as it is.</summary>
    /// <param name="operation">The operation.</param>
    /// <param name="waited">How long the server has waited since the agent last had something to say of it.</param>
    /// <param name="now">When.</param>
    public static OperationRecord GiveUp(OperationRecord operation, TimeSpan waited, DateTimeOffset now) => operation.Status.IsFinal() ? operation : operation with
    {
        Status = OperationStatus.Failed,
        Failure = new(Timeout, $"{NoAnswer} {(long)waited.TotalSeconds} s: {(operation.Vmid is null ? "the machine" : "its host")} may be down, unreachable, or still rebooting. A later answer of its agent is shown here."),
        WaitingFor = null,
        CompletedAt = now,
        ReportedAt = now,
    };

    /// <summary>Notes that a person wants it ended. An ended one stays as it is; asking twice changes nothing.</summary>
    public static OperationRecord Cancel(OperationRecord operation) =>
        operation.CancelRequested || operation.Status.IsFinal() ? operation : operation with { CancelRequested = true };

    /// <summary>Takes what was read when an operation's turn came. One that has begun stays as it is.</summary>
    /// <param name="known">The operation as it was opened.</param>
    /// <param name="prepared">The operation as it is sent.</param>
    public static OperationRecord Prepare(OperationRecord known, OperationRecord prepared)
    {
        var isSame = known.Exclusions.SequenceEqual(prepared.Exclusions) && known.Exceptions?.Count == prepared.Exceptions?.Count
            && known.Protection == prepared.Protection && known.Script == prepared.Script && known.Node == prepared.Node
            && known.ServiceOrder == prepared.ServiceOrder && known.Applications == prepared.Applications
            && (known.Obstacles ?? []).SequenceEqual(prepared.Obstacles ?? []);
        if (isSame || known.Status is not OperationStatus.Pending || known.LeftNodes is not null || prepared.LeftNodes is not null)
        {
            return known;
        }

        return known with
        {
            Node = prepared.Node,
            Script = prepared.Script,
            Exclusions = prepared.Exclusions,
            Exceptions = prepared.Exceptions,
            Protection = prepared.Protection,
            ServiceOrder = prepared.ServiceOrder,
            Applications = prepared.Applications,
            Obstacles = prepared.Obstacles,
        };
    }

    // An agent's own timeout is its last word; only one of ours can be followed by another.
    private static bool IsGivenUp(OperationRecord operation) => operation.IsTimedOutReboot && operation.Failure!.Message.StartsWith(NoAnswer, StringComparison.Ordinal);

    // Success is claimed by the exit code and must be borne out by the document: either alone proves nothing.
    private static (OperationStatus Status, Refusal? Failure) Judge(OperationRecord operation, JobReport report, PatchFindings? findings, Diagnosis? diagnosis) => report.Outcome switch
    {
        JobOutcome.Interrupted => (OperationStatus.Interrupted, new("interrupted", report.Detail ?? "It was started; its end is unknown.")),
        JobOutcome.Cancelled when report is { Code: JobCode.RebootPostponed or JobCode.RebootNeedsPerson, Detail: not null } =>
            (OperationStatus.Cancelled, new(report.Code, report.Detail)),
        JobOutcome.Cancelled => (OperationStatus.Cancelled, new("cancelled", report.Detail ?? "It was cancelled.")),
        JobOutcome.AlreadyReported => (OperationStatus.Interrupted, new("result-lost", "The agent reported the end before, but no result is stored.")),
        // The script only knows that it was told to stop; the agent knows why.
        JobOutcome.Failed when findings?.Error is { Code: Stopped } told && CodeOf(report) == Timeout => (OperationStatus.Failed, new(Timeout, $"{report.Detail}: {told.Message}")),
        JobOutcome.Failed => (OperationStatus.Failed, findings?.Error ?? new(CodeOf(report), report.Detail ?? $"Exit code {report.ExitCode}.")),
        _ when operation.Kind is not (OperationKind.Patch or OperationKind.Diagnosis) =>
            (OperationStatus.Succeeded, null),
        _ when operation.UpgradeCheck?.Result is { Problem: { } problem } => (OperationStatus.Failed, new("unreadable-result", problem)),
        _ when operation.Work is WorkKind.UpgradeCheck => (OperationStatus.Succeeded, null),
        _ when operation.Work is WorkKind.Diagnosis => diagnosis is not null
            ? (OperationStatus.Succeeded, null)
            : (OperationStatus.Failed, new("unreadable-result", "The diagnosis ended, but its result could not be read.")),
        _ when findings is null => (OperationStatus.Failed, new("unreadable-result", "The script ended without an error, but its result could not be read.")),
        _ when findings.Error is { } error => (OperationStatus.Failed, error),
        _ when findings.ServicesFailed is [_, ..] services =>
            (OperationStatus.Failed, new(ServiceRestarts.ServiceFailed, $"These services did not start again: {Some(services)}.")),
        _ when operation.Work is WorkKind.ServiceRestart => findings.ServicesRestarted is not null
            ? (OperationStatus.Succeeded, null)
            : (OperationStatus.Failed, new("unreadable-result",
                "The script ended without an error, but does not say which services it restarted.")),
        _ when findings.Mode != operation.Mode => (OperationStatus.Failed, new("unreadable-result", "The result is of another mode than was asked for.")),
        _ when findings.Failed.Count > 0 => (OperationStatus.Failed, new(PackagesFailed, $"Still pending: {string.Join(", ", findings.Failed.Take(10))}.")),
        _ when findings is { Mode: PatchMode.Apply, SecurityLeftOpen: [_, ..] open } =>
            (OperationStatus.Failed, new(SecurityLeftOpen, $"These security updates could not be installed: {Some(open)}.")),
        _ => (OperationStatus.Succeeded, null),
    };

    // The agent knows the cause. A code is a word and no text: another agent's may be anything.
    private static string CodeOf(JobReport report) =>
        report.Code is { Length: > 0 and <= MaxCode } code && code.All(letter => char.IsAsciiLetterLower(letter) || char.IsAsciiDigit(letter) || letter is '-') ? code : CodeByWords(report);

    // Agents of the first release send no code. These are their sentences; nothing else may rest on an agent's words.
    private static string CodeByWords(JobReport report) => report.Detail switch
    {
        { } detail when detail.StartsWith("timeout:", StringComparison.Ordinal) || detail.StartsWith("timed out after ", StringComparison.Ordinal) => Timeout,
        JobReport.NeverRan => NeverRan,
        "container not running" => JobCode.ContainerNotRunning,
        "the VM is not running" => JobCode.VmNotRunning,
        { } detail when detail.StartsWith("the QEMU guest agent ", StringComparison.Ordinal) => JobCode.GuestAgentSilent,
        { } detail when detail.StartsWith(ScriptSignature.Refused, StringComparison.Ordinal) => ScriptRefused,
        _ when report.StartedAt is null => JobCode.NotStarted,
        _ => JobCode.ScriptFailed,
    };

    private static string? Bounded(string? detail) => detail switch
    {
        null or "" => null,
        { Length: > MaxWaitingFor } => detail[..MaxWaitingFor],
        _ => detail,
    };

    private static string Some(IReadOnlyList<string> names) => Wording.FirstOf(names, MostNamed);
}
