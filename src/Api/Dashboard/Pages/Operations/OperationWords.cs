using NannyOrleans.Api.Dashboard.Pages.ReleaseUpgrades;
using NannyOrleans.Api.Dashboard.Shell;
using NannyOrleans.Domain;
using NannyOrleans.Domain.Operations;

namespace NannyOrleans.Api.Dashboard.Pages.Operations;

/// <summary>How operations' states are meant.</summary>
internal static class OperationWords
{
    /// <summary>How a status is meant. One that nobody knows here is not taken for a good one.</summary>
    public static Mood MoodOf(string status) => status switch
    {
        "succeeded" or "completed" or "done" => Mood.Good,
        "running" => Mood.Busy,
        "pending" or "waiting" => Mood.Waiting,
        "failed" or "timeout" or "refused" => Mood.Bad,
        "interrupted" => Mood.Warning,
        "cancelled" or "dropped" => Mood.Neutral,
        _ => Mood.Unknown,
    };

    /// <summary>How a task's chip is meant. A plan that has found a blocking obstacle has succeeded, and is no good news.</summary>
    public static Mood MoodOf(OperationEntry operation) =>
        IsBlockedPlan(operation) || IsPartlyTried(operation) ? Mood.Warning : MoodOf(operation.Status);

    /// <summary>What a task does, in words.</summary>
    public static string WhatOf(OperationEntry operation)
    {
        var words = operation.Work.Words();
        return UpgradeTask.Of(operation)?.Name ?? (words.IsStep ? Show.Line(operation.Reason ?? words.Name, 200) : words.Name);
    }

    /// <summary>The title of a task's page.</summary>
    public static string TitleOf(OperationEntry operation)
    {
        if (operation.Failure?.Code is "rolled-back")
        {
            var what = operation.Work.IsOfRelease() ? "release upgrade" : "update";
            return $"The {what} of {operation.Called} failed and was undone";
        }

        return $"{HeadingOf(operation)} {operation.Called}";
    }

    /// <summary>The word of a task's chip. "Failed" beside an undone update would read as if the rollback had failed.</summary>
    public static string StatusOf(OperationEntry operation) => operation switch
    {
        { Failure.Code: "rolled-back" } => "undone",
        { Status: "pending" } => "waiting",
        _ when IsBlockedPlan(operation) => "blocked",
        _ when IsPartlyTried(operation) => "partly tried",
        _ => operation.Status,
    };

    /// <summary>What the button says that helps after a failure.</summary>
    public static string ButtonOf(FailureHelp help) => help switch
    {
        FailureHelp.Install => "Install updates",
        FailureHelp.CheckAgain => "Check again",
        FailureHelp.RunChecks => "Diagnose",
        _ => "Try again",
    };

    /// <summary>What is or was done to a machine, as the beginning of a heading that ends with its name.</summary>
    public static string HeadingOf(OperationEntry operation)
    {
        var words = operation.Work.Words();
        if (words.IsStep)
        {
            words = WorkWords.OfStep(WhatOf(operation));
        }

        var done = UpgradeTask.Of(operation) is { } upgrade ? $"{upgrade.Name} on" : words.Done;
        return !operation.IsOver ? words.Running : operation switch
        {
            { Status: "succeeded" or "completed" } => done,
            { Failure.Code: "packages-failed" } => "Updated a part of",
            { Failure.Code: OperationMachine.SecurityLeftOpen } => "Security updates are left open on",
            { Failure.Code: ServiceRestarts.ServiceFailed } => "A service did not start again on",
            { Failure.Code: "probe-failed" } => "Probes failed on",
            { Status: "cancelled" } => "Cancelled:",
            _ => words.Failed,
        };
    }

    private static bool IsBlockedPlan(OperationEntry operation) =>
        operation.Status is "succeeded" && UpgradeTask.Of(operation) is { Work: not WorkKind.ReleaseUpgrade, Blockers: > 0 };

    private static bool IsPartlyTried(OperationEntry operation) =>
        operation.Status is "succeeded" && operation.Rehearsal?.IsPartial() is true;

    /// <summary>What came of it, in a few words; null while nothing is known.</summary>
    public static string? ResultOf(OperationEntry operation) => operation switch
    {
        { Failure: { } failure } => FailureAdvice.All.TryGetValue(failure.Code, out var advice)
            ? $"{char.ToUpperInvariant(advice.Cause[0])}{advice.Cause[1..]}"
            : failure.Message,
        { IsOver: false, CancelRequested: true } => "Cancelling",
        { IsOver: false, WaitingFor: { } waits } => waits,
        { IsOver: false, Steps: { } steps } => UpgradeTask.StepOf(steps),
        { Warning: { } warning } => $"Warning: {warning}",
        { Status: "succeeded" } when UpgradeTask.Of(operation) is { } upgrade => upgrade.Result,
        { Packages: null or [], ServicesRestarted: [_, ..] restarted } => $"{Show.Count(restarted.Count, "service")} restarted",
        { Work: WorkKind.ServiceRestart, ServicesRestarted: [] } => "no service restarted",
        { Packages: null } => null,
        { Packages: [], SecurityLeftOpen: [_, ..] } => "security updates left open",
        { Packages: [], Gaps: [_, ..] } => "fixes can't arrive",
        { Packages: [], NotChecked: [_, ..] } => "not all checked",
        { Work: WorkKind.Download, Packages: [] } => "nothing to download",
        { Packages: { } kept, DownloadBytes: > 0 } => $"{Show.Count(kept.Count, "package")}, {Show.Bytes(operation.DownloadBytes)}",
        { Packages.Count: 0 } => operation.Mode is "dry-run" ? "up to date" : "nothing to install",
        { Packages: { } packages } => $"{Show.Count(packages.Count, "package")}{(packages.Count(package => package.Security) is > 0 and var security ? $", {Show.Number(security)} for security" : string.Empty)}",
    };
}
