namespace NannyOrleans.Domain.Operations;

/// <summary>The kinds of work that can be in each other's way.</summary>
public enum WorkType
{
    /// <summary>An automatic check for updates, or look at a machine after its update.</summary>
    Check,

    /// <summary>An installation, or a dry run that was asked for.</summary>
    Update,

    /// <summary>An update that is tried on a copy. It holds its container as an installation does.</summary>
    Rehearsal,

    /// <summary>A restart. In a cluster, that of a host is meant.</summary>
    Restart,

    /// <summary>A rollback or restore.</summary>
    Rollback,

    /// <summary>The upgrade of an agent.</summary>
    AgentUpgrade,

    /// <summary>A rolling update, or one of its steps.</summary>
    Campaign,

    /// <summary>A download before an installation. It waits for all other work on its machine, and gives way to it.</summary>
    Download,
}

/// <summary>How far a conflict reaches.</summary>
public enum ConflictScope
{
    /// <summary>One machine. A host's own work counts for its guests too.</summary>
    Machine,

    /// <summary>All hosts of one cluster.</summary>
    Cluster,
}

/// <summary>One kind of work that must not begin beside another.</summary>
/// <param name="Asked">The work that is to begin.</param>
/// <param name="Present">The work that has not ended.</param>
/// <param name="Scope">Where they meet.</param>
/// <param name="Refusal">The code with which the asked work is refused; null when it waits.</param>
public sealed record WorkConflict(WorkType Asked, WorkType Present, ConflictScope Scope, string? Refusal = null);

/// <summary>
/// What must not run beside what. On one machine nothing ever runs beside anything: its outbox lets the later work wait. This table has
/// what is refused there instead, and all that meets across a cluster.
/// </summary>
public static class WorkConflicts
{
    /// <summary>The refusal of an automatic check. It is tried again later.</summary>
    public const string Busy = "busy";

    /// <summary>The refusal of a host's restart that its cluster could not bear now.</summary>
    public const string ClusterNotReady = "cluster-not-ready";

    /// <summary>All conflicts.</summary>
    public static readonly IReadOnlyList<WorkConflict> All =
    [
        // What nobody asked for waits behind nothing, so that nothing waits behind much of it.
        new(WorkType.Check, WorkType.Check, ConflictScope.Machine, Busy),
        new(WorkType.Check, WorkType.Update, ConflictScope.Machine, Busy),
        new(WorkType.Check, WorkType.Rehearsal, ConflictScope.Machine, Busy),
        new(WorkType.Check, WorkType.Restart, ConflictScope.Machine, Busy),
        new(WorkType.Check, WorkType.Rollback, ConflictScope.Machine, Busy),
        new(WorkType.Check, WorkType.AgentUpgrade, ConflictScope.Machine, Busy),
        new(WorkType.Check, WorkType.Campaign, ConflictScope.Machine, Busy),
        new(WorkType.Check, WorkType.Download, ConflictScope.Machine, Busy),

        // The person has agreed to lose what the guest has now, not what it has after more work.
        new(WorkType.Rollback, WorkType.Rollback, ConflictScope.Machine, "rollback-under-way"),
        new(WorkType.Rollback, WorkType.Update, ConflictScope.Machine, "update-under-way"),

        // It would wait for hours, and the guest would work on meanwhile.
        new(WorkType.Rollback, WorkType.Rehearsal, ConflictScope.Machine, "update-under-way"),

        // Two hosts that are away at once may cost the quorum.
        new(WorkType.Restart, WorkType.Restart, ConflictScope.Cluster, ClusterNotReady),

        // A campaign needs the agents of all hosts.
        new(WorkType.Campaign, WorkType.AgentUpgrade, ConflictScope.Cluster),
        new(WorkType.AgentUpgrade, WorkType.Campaign, ConflictScope.Cluster),
    ];

    /// <summary>Lists what can be in the way of some work.</summary>
    public static IEnumerable<WorkConflict> Of(WorkType asked, ConflictScope scope) =>
        All.Where(conflict => conflict.Asked == asked && conflict.Scope == scope);

    /// <summary>Refuses a user's revert or rollback because of an earlier one that has not ended.</summary>
    public static Refusal RefuseSecondUndo(OperationRecord earlier) => new(
        earlier.Work is WorkKind.Rollback ? "rollback-under-way" : "update-under-way",
        $"Task {earlier.Id} is already undoing or repairing an update of this machine. Wait for it, or cancel it.");

    /// <summary>Says which kind of work an operation is. Diagnoses and the other small jobs count as updates.</summary>
    public static WorkType TypeOf(OperationRecord operation)
    {
        var isAutomaticLook = operation is { Origin: OperationOrigin.Automatic, Work: WorkKind.Check or WorkKind.Probe };
        return isAutomaticLook ? WorkType.Check : operation.Work.ConflictType();
    }
}
