using NannyOrleans.Domain;
using NannyOrleans.Domain.Operations;
using NannyOrleans.Protocol.Jobs;
using NannyOrleans.Readers;

namespace NannyOrleans.Contracts.Operations;

/// <summary>The words for what a plan, a rehearsal or a release upgrade has found.</summary>
/// <param name="Work">Which of them it is.</param>
/// <param name="Release">What it has found; null while nothing is known.</param>
/// <param name="Rehearsal">What happened on the copy; null when none was tried.</param>
internal sealed record UpgradeTask(WorkKind Work, ReleaseFindings? Release, RehearsalReport? Rehearsal)
{
    /// <summary>The release that it leads to, such as <c>Debian 13</c>; null while that is not known.</summary>
    public string? Target => Release is null or { To: "" } ? null : TargetOf(Release);

    /// <summary>How many obstacles keep the upgrade from running.</summary>
    public int Blockers => Release?.Blockers() ?? 0;

    /// <summary>Its name in a list.</summary>
    public string Name => Work switch
    {
        _ when Target is null => Work.Words().Name,
        WorkKind.ReleaseRehearsal => $"Rehearsal of the upgrade to {Target}",
        WorkKind.ReleasePlan => $"Plan of the upgrade to {Target}",
        _ => $"Release upgrade to {Target}",
    };

    /// <summary>What came of one that has succeeded.</summary>
    public string Result => this switch
    {
        { Work: not WorkKind.ReleaseUpgrade, Blockers: > 0 } => $"Blocked by {Wording.Count(Blockers, "obstacle")}",
        { Rehearsal: { NotTried: [_, ..] untried } tried } => $"{Worked(tried)}, {Wording.Count(untried.Count, "health check")} not tried",
        { Rehearsal: { } tried } => Worked(tried),
        { Release: null or { Packages: [] } } when Work.IsOfRelease() => "No upgrade found, or it is held",
        _ when Work.IsRehearsal() => "Nothing was tried on a copy",
        { Work: WorkKind.ReleasePlan, Release.Obstacles: [_, ..] warnings } => $"{Packages}, {Wording.Count(warnings.Count, "warning")}",
        { Work: WorkKind.ReleasePlan } => $"{Packages}, no obstacles",
        _ => $"{Packages} installed",
    };

    private string Packages => Wording.Count(Release!.Packages.Count, "package");

    /// <summary>The words for a task; null for other work.</summary>
    public static UpgradeTask? Of(OperationRecord task) =>
        task.Work.IsOfRelease() || task.Work.IsRehearsal() ? new(task.Work, ReleaseOf(task), task.Rehearsal) : null;

    /// <summary>Its findings with all obstacles. The host may refuse before the script has named any release.</summary>
    public static ReleaseFindings? ReleaseOf(OperationRecord operation)
    {
        var release = operation.Findings?.Release;
        if (operation.Work.IsOfRelease() && operation is { Obstacles: not null, CompletedAt: not null })
        {
            release ??= new(string.Empty, ReleaseStep.PinnedIn(operation)?.To ?? string.Empty);
        }

        return release is null ? null : release with { Obstacles = operation.AllObstacles };
    }

    /// <summary>Names the release that findings lead to.</summary>
    public static string TargetOf(ReleaseFindings release) => $"Debian {PrintableText.Line(release.To, 20)}";

    /// <summary>The step that runs, in a line; null for a task without steps.</summary>
    public static string? StepOf(StepProgress? steps)
    {
        if (steps?.Titles.ElementAtOrDefault(steps.Current) is not { } title)
        {
            return null;
        }

        if (steps.DescribeState() is { } state)
        {
            return PrintableText.Line(state, 300);
        }

        var percent = steps.Percent is { } done ? $", {done:0} %" : null;
        return $"Step {steps.Current + 1} of {steps.Titles.Count}: {PrintableText.Line(title, 100)}{percent}";
    }

    private static string Worked(RehearsalReport tried) =>
        $"{(tried.IsPartial() ? "Partly tried" : "Worked")} on a copy in {Wording.Span(TimeSpan.FromSeconds(tried.Seconds))}";
}
