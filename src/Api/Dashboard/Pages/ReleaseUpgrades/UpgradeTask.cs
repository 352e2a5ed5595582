using NannyOrleans.Api.Dashboard.Pages.Operations;
using NannyOrleans.Api.Dashboard.Shell;
using NannyOrleans.Api.Patches;
using NannyOrleans.Contracts.Patches;
using NannyOrleans.Domain;
using NannyOrleans.Domain.Operations;
using NannyOrleans.Protocol.Jobs;

namespace NannyOrleans.Api.Dashboard.Pages.ReleaseUpgrades;

/// <summary>The words for what a plan, a rehearsal or a release upgrade has found.</summary>
/// <param name="Work">Which of them it is.</param>
/// <param name="Release">What it has found; null while nothing is known.</param>
/// <param name="Rehearsal">What happened on the copy; null when none was tried.</param>
internal sealed record UpgradeTask(WorkKind Work, ReleaseFindings? Release, RehearsalReport? Rehearsal)
{
    /// <summary>The release that it leads to, such as <c>Debian 13</c>; null while that is not known.</summary>
    public string? Target => Release is null or { To: "" } ? null : TargetOf(Release);

    /// <summary>How many obstacles keep the upgrade from running.</summary>
    public int Blockers => Release?.Obstacles.Count(obstacle => obstacle.Blocks) ?? 0;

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
        { Work: not WorkKind.ReleaseUpgrade, Blockers: > 0 } => $"Blocked by {Show.Count(Blockers, "obstacle")}",
        { Rehearsal: { NotTried: [_, ..] untried } tried } => $"{Worked(tried)}, {Show.Count(untried.Count, "probe")} not tried",
        { Rehearsal: { } tried } => Worked(tried),
        { Release: null or { Packages: [] } } when Work.IsOfRelease() => "No upgrade found, or it is held",
        _ when Work.IsRehearsal() => "Nothing was tried on a copy",
        { Work: WorkKind.ReleasePlan, Release.Obstacles: [_, ..] warnings } => $"{Packages}, {Show.Count(warnings.Count, "warning")}",
        { Work: WorkKind.ReleasePlan } => $"{Packages}, no obstacles",
        _ => $"{Packages} installed",
    };

    private string Packages => Show.Count(Release!.Packages.Count, "package");

    /// <summary>The words for a task; null for an ordinary check or installation.</summary>
    public static UpgradeTask? Of(PatchView task) => Of(task.Work, task.Release, task.Rehearsal);

    /// <summary>The words for a task of any kind; null for other work.</summary>
    public static UpgradeTask? Of(OperationEntry task) => Of(task.Work, task.Release, task.Rehearsal);

    /// <summary>Names the release that findings lead to.</summary>
    public static string TargetOf(ReleaseFindings release) => $"Debian {Show.Line(release.To, 20)}";

    /// <summary>The step that runs, in a line; null for a task without steps.</summary>
    public static string? StepOf(StepProgress? steps)
    {
        if (steps?.Titles.ElementAtOrDefault(steps.Current) is not { } title)
        {
            return null;
        }

        var percent = steps.Percent is { } done ? $", {Show.Percent(done)}" : null;
        return $"Step {steps.Current + 1} of {steps.Titles.Count}: {Show.Line(title, 100)}{percent}";
    }

    private static UpgradeTask? Of(WorkKind work, ReleaseFindings? release, RehearsalReport? rehearsal) =>
        work.IsOfRelease() || work.IsRehearsal() ? new(work, release, rehearsal) : null;

    private static string Worked(RehearsalReport tried) =>
        $"{(tried.IsPartial() ? "Partly tried" : "Worked")} on a copy in {Show.Span(TimeSpan.FromSeconds(tried.Seconds))}";
}
