namespace NannyOrleans.Contracts.Protections;

/// <summary>A snapshot or backup that a guest can go back to.</summary>
/// <param name="Name">What <c>POST /api/rollbacks</c> takes as <c>to</c>.</param>
/// <param name="Kind"><c>snapshot</c> or <c>backup</c>.</param>
/// <param name="At">When it was made.</param>
/// <param name="Until">When a snapshot is removed at the latest.</param>
/// <param name="Owner">Who asked for the update that a snapshot is for.</param>
/// <param name="Obstacle">Why the guest can't go back to it; null when nothing is known against that.</param>
/// <param name="Undoes">The packages that were updated since.</param>
/// <param name="Warning">What going back costs, for the person who decides.</param>
public sealed record RestorePointView(
    string Name, string Kind, DateTimeOffset At, DateTimeOffset? Until, string? Owner, string? Obstacle, IReadOnlyList<string> Undoes,
    string Warning)
{
    /// <summary>True for a snapshot that stays beyond its end, since the guest is worse than it was then.</summary>
    public bool Kept { get; init; }

    /// <summary>True for the snapshot or backup from just before the update that has left the guest unhealthy.</summary>
    public bool LastGood { get; init; }

    /// <summary>True for the snapshot to take when none is named: the newest, or of a guest that is worse the last good one.</summary>
    public bool Default { get; init; }

    /// <summary>Of a guest that is worse: how it was at that point. Null when nothing is to say.</summary>
    public string? Note { get; init; }

    /// <summary>The packages that going back puts on hold, with <c>*</c> for all.</summary>
    public IReadOnlyList<string>? Holds { get; init; }

    /// <summary>True when this server runs in the guest, and forgets everything since this restore point.</summary>
    public bool RewindsServer { get; init; }

    /// <summary>Identifies the guest's newest update, revert or rollback. Send it with a rollback, to confirm only this state.</summary>
    public string? LastChange { get; init; }

    /// <summary>True when its update has been rolled back already, so that going back again would only discard newer data.</summary>
    public bool AlreadyRolledBack { get; init; }

    /// <summary>What its removal costs, for the person who decides.</summary>
    public string? RemovalWarning { get; init; }

    /// <summary>Why it can't be removed now; null when nothing is known against that.</summary>
    public string? RemovalObstacle { get; init; }
}
