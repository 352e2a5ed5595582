using NannyOrleans.Api.Dashboard.Pages.Operations;
using NannyOrleans.Api.Dashboard.Shell;
using NannyOrleans.Api.Patches;
using NannyOrleans.Domain;
using NannyOrleans.Domain.Operations;
using NannyOrleans.Protocol.Jobs;

namespace NannyOrleans.Api.Dashboard.Pages.ReleaseUpgrades;

/// <summary>The words for a plan, a rehearsal or a release upgrade. The API calls them all checks and installations.</summary>
/// <param name="IsOfRelease">False for the rehearsal of an ordinary update.</param>
/// <param name="IsDryRun">False for the upgrade itself.</param>
/// <param name="IsRehearsal">True when it is tried on a copy.</param>
/// <param name="Release">What it has found; null while nothing is known.</param>
/// <param name="Rehearsal">What happened on the copy; null when none was tried.</param>
internal sealed record UpgradeTask(bool IsOfRelease, bool IsDryRun, bool IsRehearsal, ReleaseFindings? Release, RehearsalReport? Rehearsal)
{
    /// <summary>The release that it leads to, such as <c>Debian 13</c>; null while that is not known.</summary>
    public string? Target => Release is null or { To: "" } ? null : TargetOf(Release);

    /// <summary>How many obstacles keep the upgrade from running.</summary>
    public int Blockers => Release?.Obstacles.Count(obstacle => obstacle.Blocks) ?? 0;

    /// <summary>Its name in a list.</summary>
    public string Name => this switch
    {
        { IsOfRelease: false } => "Rehearsal of updates",
        { IsRehearsal: true } => $"Rehearsal of the {Upgrade}",
        { IsDryRun: true } => $"Plan of the {Upgrade}",
        { Target: null } => "Release upgrade",
        _ => $"Release upgrade to {Target}",
    };

    /// <summary>What it does while it runs.</summary>
    public string Doing => this switch
    {
        { IsOfRelease: false } => "Trying the updates on a copy",
        { IsRehearsal: true } => "Trying the release upgrade on a copy",
        { IsDryRun: true } => "Planning the release upgrade",
        _ => "Upgrading the release",
    };

    /// <summary>The beginnings of a heading that ends with the container's name.</summary>
    public (string Now, string Done, string Failed) Headings => this switch
    {
        { IsRehearsal: true } => ($"{Doing} of", $"{Name} on", "The rehearsal failed for"),
        { IsDryRun: true } => ($"{Doing} of", $"{Name} on", "Could not plan the release upgrade of"),
        _ => ($"{Doing} of", $"{Name} on", "Could not upgrade"),
    };

    /// <summary>What came of one that has succeeded.</summary>
    public string Result => this switch
    {
        { IsDryRun: true, Blockers: > 0 } => $"Blocked by {Show.Count(Blockers, "obstacle")}",
        { Rehearsal: { NotTried: [_, ..] untried } tried } => $"{Worked(tried)}, {Show.Count(untried.Count, "probe")} not tried",
        { Rehearsal: { } tried } => Worked(tried),
        { IsOfRelease: true, Release: null or { Packages: [] } } => "No upgrade found, or it is held",
        { IsRehearsal: true } => "Nothing was tried on a copy",
        { IsDryRun: true, Release.Obstacles: [_, ..] warnings } => $"{Packages}, {Show.Count(warnings.Count, "warning")}",
        { IsDryRun: true } => $"{Packages}, no obstacles",
        _ => $"{Packages} installed",
    };

    private string Upgrade => Target is null ? "release upgrade" : $"upgrade to {Target}";

    private string Packages => Show.Count(Release!.Packages.Count, "package");

    /// <summary>The words for a task; null for an ordinary check or installation.</summary>
    public static UpgradeTask? Of(PatchView task) =>
        Of(task.Source, task.Mode is PatchMode.DryRun, task.Rehearse, task.Release, task.Rehearsal);

    /// <summary>The words for a task of any kind; null for other work.</summary>
    public static UpgradeTask? Of(OperationEntry task) =>
        Of(task.Source, task.Mode is "dry-run", task.Rehearse, task.Release, task.Rehearsal);

    /// <summary>The words for the tasks of a batch; null for ordinary checks or installations.</summary>
    public static UpgradeTask? Of(string? source, PatchMode mode, bool rehearse) =>
        Of(source, mode is PatchMode.DryRun, rehearse, release: null, rehearsal: null);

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

    private static UpgradeTask? Of(string? source, bool isDryRun, bool rehearse, ReleaseFindings? release, RehearsalReport? rehearsal)
    {
        var isOfRelease = source is SourceName.Release;
        return isOfRelease || rehearse ? new(isOfRelease, isDryRun, rehearse, release, rehearsal) : null;
    }

    private static string Worked(RehearsalReport tried) =>
        $"{(tried.IsPartial() ? "Partly tried" : "Worked")} on a copy in {Show.Span(TimeSpan.FromSeconds(tried.Seconds))}";
}
