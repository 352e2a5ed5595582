namespace NannyOrleans.Domain.Operations;

/// <summary>Selects one page of History, newest first.</summary>
/// <param name="Take">The most tasks.</param>
public sealed record HistoryQuery(int Take)
{
    /// <summary>The parts of one machine's past; null for all machines.</summary>
    public IReadOnlyList<HistoryPart>? Parts { get; init; }

    /// <summary>The clusters that the user may see; null for all.</summary>
    public IReadOnlyList<string>? Clusters { get; init; }

    /// <summary>A part of the name of a package, image or application.</summary>
    public string? Package { get; init; }

    /// <summary>The earliest end of a task.</summary>
    public DateTimeOffset? Since { get; init; }

    /// <summary>The last task of the previous page.</summary>
    public string? Before { get; init; }
}

/// <summary>The tasks of one target that belong to a machine's History.</summary>
/// <param name="Target">The target's ID.</param>
public sealed record HistoryPart(string Target)
{
    /// <summary>The start of the time in which it was this machine; null for always.</summary>
    public DateTimeOffset? From { get; init; }

    /// <summary>The end of that time; null while it still is.</summary>
    public DateTimeOffset? Until { get; init; }

    /// <summary>Only tasks of this kind; null for all.</summary>
    public WorkKind? Work { get; init; }

    /// <summary>Lists a guest and the guests that it was restored from, each for the time in which it was in use.</summary>
    /// <param name="guest">The guest's ID.</param>
    /// <param name="rollbacks">The rollbacks and restores of its cluster.</param>
    public static IEnumerable<HistoryPart> FollowRestores(string guest, IReadOnlyList<OperationRecord> rollbacks)
    {
        HistoryPart? part = new(guest);
        while (part is not null)
        {
            var restore = rollbacks.Where(task => FindSuccessor(task) == part.Target && !(task.CompletedAt >= part.Until))
                .MaxBy(task => task.CompletedAt);

            // An earlier guest may have had the number that the restore has taken.
            yield return part with { From = restore?.CompletedAt };
            part = restore is null ? null : new(restore.Target) { Until = restore.CompletedAt };
        }
    }

    private static string? FindSuccessor(OperationRecord rollback) =>
        rollback is { Status: OperationStatus.Succeeded, CompletedAt: not null, Evidence.RestoredAs: { } vmid }
            ? (rollback with { Vmid = vmid }).Target
            : null;
}
