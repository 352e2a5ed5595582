using NannyOrleans.Api.Dashboard.Shell;
using NannyOrleans.Contracts.Operations;
using NannyOrleans.Contracts.Patches;
using NannyOrleans.Domain.Agents;
using NannyOrleans.Domain.Operations;
using NannyOrleans.Protocol.Jobs;

namespace NannyOrleans.Api.Dashboard.Pages.ReleaseUpgrades;

/// <summary>How far one container is on its way to the next release, as its tasks say.</summary>
/// <param name="Row">The container.</param>
public sealed record UpgradeStory(AgentRow Row)
{
    /// <summary>True when its tasks could not be read. Nothing is offered then.</summary>
    public bool IsUnread { get; init; }

    /// <summary>The plan, rehearsal or upgrade that runs or is next; null for none.</summary>
    public PatchView? Running { get; init; }

    /// <summary>The one that has ended last; null for none.</summary>
    public PatchView? Latest { get; init; }

    /// <summary>The newest plan or rehearsal that lists what would be done; null for none since the last upgrade.</summary>
    public PatchView? Plan { get; init; }

    /// <summary>The newest rehearsal of this upgrade; null for none.</summary>
    public PatchView? Rehearsal { get; init; }

    /// <summary>The last upgrade that has ended; null for none.</summary>
    public PatchView? Upgrade { get; init; }

    /// <summary>The task that an upgrade is held to; null while it is blocked, or there is none that says what is shown.</summary>
    public string? HeldTo { get; init; }

    /// <summary>The container's name.</summary>
    public string Name => AgentRow.NameOf(Row);

    /// <summary>The release that it can be upgraded to; null for none.</summary>
    public string? Next => (Row as GuestRow)?.UpgradeTo;

    /// <summary>Whether a plan or rehearsal can be started now.</summary>
    public bool CanStart => this is { Next: not null, Running: null, IsUnread: false, Row.Status: "running" };

    /// <summary>Whether the upgrade can be started now.</summary>
    public bool CanUpgrade => CanStart && HeldTo is not null && !IsHeld;

    /// <summary>Whether the upgrade has worked on a copy.</summary>
    public bool IsRehearsed => Rehearsal is { Status: OperationStatus.Succeeded, Rehearsal: not null };

    /// <summary>Whether it has worked on a copy on which a service of the container did not run.</summary>
    public bool IsPartlyTried => IsRehearsed && Rehearsal!.Rehearsal!.IsPartial();

    /// <summary>Whether the upgrade has failed on a copy, or made it worse.</summary>
    public bool HasFailedOnCopy => Rehearsal?.Failure?.Code is JobCode.RehearsalFailed;

    /// <summary>Whether the last plan has found the upgrade itself held, as it is after a rollback.</summary>
    public bool IsHeld => Latest is { Status: OperationStatus.Succeeded, Packages: [], PackagesHeld: [_, ..] };

    /// <summary>Whether the container still lacks the release of its last upgrade. A rollback by hand is not among its tasks.</summary>
    public bool IsUndone =>
        Upgrade is { Failure.Code: JobCode.RolledBack } || (Upgrade?.Release is { } tried && UpgradeTask.TargetOf(tried) == Next);

    /// <summary>Whether the upgrade is held, or may be: no plan has got past the hold of a rollback yet.</summary>
    public bool CanTryAgain => IsHeld || (IsUndone && Plan is null);

    /// <summary>The task whose packages and obstacles are shown; null for none.</summary>
    public PatchView? Listed => IsHeld || Plan is null ? Latest : Plan;

    /// <summary>Its state in a word or two. Only an upgrade that has worked, on a copy or for real, is green.</summary>
    public (string Word, Mood Mood) State => this switch
    {
        { IsUnread: true } => ("Not known", Mood.Unknown),
        { Running.Status: OperationStatus.Pending } => ("Waiting", Mood.Waiting),
        { Running.Work: WorkKind.ReleaseRehearsal } => ("Trying on a copy", Mood.Busy),
        { Running.Mode: PatchMode.DryRun } => ("Planning", Mood.Busy),
        { Running: not null } => ("Upgrading", Mood.Busy),
        { Latest.Failure.Code: JobCode.RolledBack } => ("Rolled back", Mood.Bad),
        { Latest.Failure.Code: JobCode.UpgradeBlocked } => ("Blocked", Mood.Bad),
        { Latest.Status: OperationStatus.Cancelled } => ("Cancelled", Mood.Neutral),
        { Latest: { Mode: PatchMode.Apply, Status: not OperationStatus.Succeeded } } => ("Upgrade failed", Mood.Bad),
        { Latest: { Mode: PatchMode.Apply, Release: { } done } } when UpgradeTask.TargetOf(done) == Row.Release => ("Upgraded", Mood.Good),
        { IsHeld: true } => ("Held", Mood.Warning),
        { Plan: { } plan } when IsBlocked(plan) => ("Blocked", Mood.Bad),
        { HasFailedOnCopy: true } => ("Failed on a copy", Mood.Bad),
        { Latest.Failure.Code: JobCode.NoCopy } => ("No copy possible", Mood.Warning),
        { Latest: { Work: WorkKind.ReleaseRehearsal, Failure: not null } } => ("Rehearsal failed", Mood.Bad),
        { Latest.Failure: not null } => ("Plan failed", Mood.Bad),
        { IsPartlyTried: true, Plan: not null } => ("Partly tried", Mood.Warning),
        { IsRehearsed: true, Plan: not null } => ("Worked on a copy", Mood.Good),
        { Plan: not null } => ("Not tried on a copy", Mood.Unknown),
        _ => ("No plan yet", Mood.Unknown),
    };

    /// <summary>Reads it from the container's tasks, of any source and in any order.</summary>
    public static UpgradeStory Of(AgentRow row, IEnumerable<PatchView> tasks)
    {
        var own = tasks.Where(task => task.Work.IsOfRelease())
            .OrderByDescending(task => task.CreatedAt).ThenByDescending(task => task.OperationId, StringComparer.Ordinal).ToArray();
        var ended = own.Where(task => task.CompletedAt is not null).ToArray();
        var next = (row as GuestRow)?.UpgradeTo;

        // Even an upgrade that has failed may have changed what is installed, so earlier plans are void.
        var plans = ended.TakeWhile(task => task.Mode is PatchMode.DryRun).Where(task => task.Release is not null && Fits(task)).ToArray();
        var sinceUpgraded = ended.TakeWhile(task => task is not { Mode: PatchMode.Apply, Status: OperationStatus.Succeeded });
        var sinceUndone = ended.TakeWhile(task => !HasMadeItUnhealthy(task)).ToHashSet();
        var rehearsals = sinceUpgraded.Where(task => task.Work.IsRehearsal() && Fits(task))
            .Where(task => task.Status is not OperationStatus.Succeeded || sinceUndone.Contains(task)).ToArray();
        return new(row)
        {
            Running = own.LastOrDefault(task => task.CompletedAt is null),
            Latest = ended.FirstOrDefault(),
            Plan = plans.FirstOrDefault(),

            // One that was cancelled or refused has tried nothing, and must not hide a failure before it.
            Rehearsal = rehearsals.FirstOrDefault(task => task.Rehearsal is not null || task.Failure?.Code is JobCode.RehearsalFailed),
            Upgrade = ended.FirstOrDefault(task => task.Mode is PatchMode.Apply),
            HeldTo = BasisOf(plans),
        };

        bool Fits(PatchView task) => task.Release is null or { To: "" } || UpgradeTask.TargetOf(task.Release) == next;
    }

    // The container itself has shown that what worked on a copy is not enough.
    private static bool HasMadeItUnhealthy(PatchView task) =>
        task is { Mode: PatchMode.Apply } and ({ Failure.Code: JobCode.RolledBack } or { Evidence.Failed: [_, ..] });

    private static bool IsBlocked(PatchView plan) => plan.Release!.Blockers() > 0;

    // The server takes only a task that has succeeded. After a failed rehearsal, an earlier plan serves if it removes the same.
    private static string? BasisOf(PatchView[] plans)
    {
        if (plans is not [var shown, ..] || IsBlocked(shown))
        {
            return null;
        }

        var basis = plans.FirstOrDefault(plan => plan.Status is OperationStatus.Succeeded);
        if (basis is not { Packages: [_, ..], PackagesRemoved: { } removed } || IsBlocked(basis) || shown.PackagesRemoved is null)
        {
            return null;
        }

        return removed.ToHashSet().SetEquals(shown.PackagesRemoved) ? basis.OperationId : null;
    }
}
