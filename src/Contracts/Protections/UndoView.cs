namespace NannyOrleans.Contracts.Protections;

/// <summary>How an update can be undone now.</summary>
/// <param name="Update">The ID of its task.</param>
/// <param name="At">When it ended.</param>
/// <param name="Text">What it installed.</param>
/// <param name="Ways">Revert, rollback and restore, from the least to the most destructive.</param>
public sealed record UndoView(string Update, DateTimeOffset At, string Text, IReadOnlyList<UndoWay> Ways)
{
    /// <summary>The method of the first way without an obstacle; null when the update can't be undone.</summary>
    public string? Method => Ways.FirstOrDefault(way => way.Obstacle is null)?.Method;
}

/// <summary>One way to undo an update.</summary>
/// <param name="Method">
/// <c>revert</c>, which <c>POST /api/agents/{id}/revert</c> starts; or <c>rollback</c> or <c>restore</c>, which <c>POST /api/rollbacks</c>
/// starts.
/// </param>
/// <param name="Obstacle">What stands in the way; null when it is available.</param>
public sealed record UndoWay(string Method, string? Obstacle)
{
    /// <summary>What it does and what would be lost; null when there is an obstacle.</summary>
    public string? Effect { get; init; }

    /// <summary>The packages of a revert.</summary>
    public RevertibleUpdateView? Revert { get; init; }

    /// <summary>The snapshot or backup of a rollback or restore.</summary>
    public RestorePointView? RestorePoint { get; init; }
}
