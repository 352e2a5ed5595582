namespace NannyOrleans.Domain.Operations;

/// <summary>The one table of what follows from a kind of work.</summary>
public static class WorkKinds
{
    private static readonly Dictionary<WorkKind, Row> Table = new()
    {
        [WorkKind.Check] = new(
            WorkType.Update, Traits.InLedger | Traits.Diagnosed,
            new("Check for updates", "Checking for updates", "Checking", "Checked", "Could not check")),
        [WorkKind.Download] = new(
            WorkType.Download, Traits.Diagnosed,
            new("Download", "Downloading updates", "Downloading updates for", "Downloaded updates for", "Could not download updates for")),
        [WorkKind.Rehearsal] = new(
            WorkType.Rehearsal, Traits.InLedger | Traits.OnCopy | Traits.TakesHours,
            new("Rehearsal of updates", "Trying the updates on a copy", "Trying the updates on a copy of", "Rehearsal of updates on",
                "The rehearsal failed for")),
        [WorkKind.Install] = new(
            WorkType.Update, Traits.Changes | Traits.TakesTurns | Traits.InLedger | Traits.Diagnosed,
            new("Installation", "Installing updates", "Updating", "Updated", "Could not update")),
        [WorkKind.ReleasePlan] = new(
            WorkType.Update, Traits.OfRelease,
            new("Plan of the release upgrade", "Planning the release upgrade", "Planning the release upgrade of",
                "Plan of the release upgrade on", "Could not plan the release upgrade of")),
        [WorkKind.ReleaseRehearsal] = new(
            WorkType.Rehearsal, Traits.OfRelease | Traits.OnCopy | Traits.TakesHours,
            new("Rehearsal of the release upgrade", "Trying the release upgrade on a copy", "Trying the release upgrade on a copy of",
                "Rehearsal of the release upgrade on", "The rehearsal failed for")),
        [WorkKind.ReleaseUpgrade] = new(
            WorkType.Update, Traits.OfRelease | Traits.Changes | Traits.TakesTurns | Traits.InLedger | Traits.Diagnosed | Traits.TakesHours,
            new("Release upgrade", "Upgrading the release", "Upgrading the release of", "Release upgrade on", "Could not upgrade")),
        [WorkKind.ServiceRestart] = new(
            WorkType.Update, Traits.Changes | Traits.TakesTurns | Traits.InLedger | Traits.Diagnosed,
            new("Restart of services", "Restarting services", "Restarting services of", "Restarted services of",
                "Could not restart services of")),
        [WorkKind.Reboot] = new(
            WorkType.Restart, Traits.Changes | Traits.TakesTurns | Traits.InLedger,
            new("Reboot", "Rebooting", "Rebooting", "Rebooted", "Could not reboot")),
        [WorkKind.Rollback] = new(
            WorkType.Rollback, Traits.Changes | Traits.InLedger,
            new("Rollback", "Rolling back", "Rolling back", "Rolled back", "Could not roll back")),
        [WorkKind.Revert] = new(
            WorkType.Update, Traits.Changes | Traits.InLedger,
            new("Revert", "Reverting an update", "Reverting an update of", "Reverted an update of", "Could not revert the update of")),
        [WorkKind.Probe] = new(
            WorkType.Update, Traits.InLedger,
            new("Health checks", "Running health checks", "Running health checks on", "Checked", "Could not check")),
        [WorkKind.Acceptance] = new(
            WorkType.Update, Traits.InLedger, new("Acceptance", "Accepting", "Accepting", "Accepted", "Could not accept")),
        [WorkKind.ProtectionStep] = new(WorkType.Update, Traits.None, WorkWords.OfStep("Step of a protected update")),
        [WorkKind.Diagnosis] = new(
            WorkType.Update, Traits.None, new("Diagnosis", "Diagnosing", "Diagnosing", "Diagnosed", "Could not diagnose")),
        [WorkKind.UpgradeCheck] = new(
            WorkType.Update, Traits.None,
            new("Upgrade check", "Checking for the upgrade", "Upgrade check of", "Upgrade check of", "Could not run the upgrade check of")),
        [WorkKind.CampaignStep] = new(WorkType.Campaign, Traits.None, WorkWords.OfStep("Step of a rolling update")),
        [WorkKind.AgentUpgrade] = new(WorkType.AgentUpgrade, Traits.Changes, WorkWords.OfStep("Upgrade of the agent")),
        [WorkKind.Notification] = new(WorkType.Update, Traits.None, WorkWords.OfStep("Notification")),
    };

    [Flags]
    private enum Traits
    {
        None = 0,
        Changes = 1,
        TakesTurns = 2,
        InLedger = 4,
        Diagnosed = 8,
        OnCopy = 16,
        OfRelease = 32,
        TakesHours = 64,
    }

    /// <summary>True when it changes its machine, so that people are told of its failure.</summary>
    public static bool ChangesMachine(this WorkKind work) => work.Has(Traits.Changes);

    /// <summary>True when it waits in the line of its machine's groups.</summary>
    public static bool TakesTurns(this WorkKind work) => work.Has(Traits.TakesTurns);

    /// <summary>True when its end goes into its machine's ledger.</summary>
    public static bool IsInLedger(this WorkKind work) => work.Has(Traits.InLedger);

    /// <summary>True when a diagnosis may follow its failure.</summary>
    public static bool IsDiagnosed(this WorkKind work) => work.Has(Traits.Diagnosed);

    /// <summary>True when it installs in a copy of its container.</summary>
    public static bool IsRehearsal(this WorkKind work) => work.Has(Traits.OnCopy);

    /// <summary>True when it is about the next release of a distribution.</summary>
    public static bool IsOfRelease(this WorkKind work) => work.Has(Traits.OfRelease);

    /// <summary>The timeout of a patch for which nobody has named one, in seconds.</summary>
    public static int UsualTimeoutSeconds(this WorkKind work) =>
        work.Has(Traits.TakesHours) ? PatchOrder.LongTimeoutSeconds : PatchOrder.UsualTimeoutSeconds;

    /// <summary>What people read of it.</summary>
    public static WorkWords Words(this WorkKind work) => Table[work].Words;

    /// <summary>What people read of a task, which tells a restore from a rollback.</summary>
    public static WorkWords Words(this OperationRecord task) => task.IsRestore ? WorkWords.Restore : task.Work.Words();

    /// <summary>Its row in <see cref="WorkConflicts"/>.</summary>
    internal static WorkType ConflictType(this WorkKind work) => Table[work].Conflicts;

    private static bool Has(this WorkKind work, Traits trait) => Table[work].Traits.HasFlag(trait);

    private sealed record Row(WorkType Conflicts, Traits Traits, WorkWords Words);
}

/// <summary>The words for a kind of work.</summary>
/// <param name="Name">Its name in a list.</param>
/// <param name="Doing">What it does, on the page of its machine.</param>
/// <param name="Running">A heading while it runs. The machine's name follows, as for the next two.</param>
/// <param name="Done">A heading after its success.</param>
/// <param name="Failed">A heading after its failure.</param>
public sealed record WorkWords(string Name, string Doing, string Running, string Done, string Failed)
{
    /// <summary>The words for a rollback that restores a backup.</summary>
    public static WorkWords Restore { get; } = new("Restore", "Restoring a backup", "Restoring", "Restored", "Could not restore");

    /// <summary>True when a task's reason says better what it does.</summary>
    public bool IsStep { get; private init; }

    /// <summary>The words for a step of other work.</summary>
    public static WorkWords OfStep(string name) => new(name, name, $"{name} of", $"{name} of", $"{name} of") { IsStep = true };
}
