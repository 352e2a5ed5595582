namespace NannyOrleans.Contracts.Operations;

/// <summary>One change to a machine.</summary>
/// <param name="Id">The ID of its task.</param>
/// <param name="At">When the task ended.</param>
/// <param name="AgentId">The machine's ID at that time.</param>
/// <param name="Name">The machine's name at that time.</param>
/// <param name="Kind">
/// <c>updated</c>, <c>repaired</c>, <c>undone</c> (by a user), <c>rebooted</c>, <c>restarted</c> (services), <c>moved</c> (shut down,
/// started or migrated by a rolling update) or <c>failed</c>.
/// </param>
/// <param name="Text">What happened.</param>
/// <param name="By">The schedule or user that did it, in words.</param>
public sealed record HistoryEntry(string Id, DateTimeOffset At, string AgentId, string Name, string Kind, string Text, string By)
{
    /// <summary>The cause of a repair or failure, and what else the task did; null for nothing.</summary>
    public string? Detail { get; init; }

    /// <summary>The schedule that started it; null for other work, and for tasks of earlier releases.</summary>
    public string? Schedule { get; init; }

    /// <summary>The packages, images and applications that it installed and that stayed.</summary>
    public IReadOnlyList<HistoryPackage> Packages { get; init; } = [];

    /// <summary>True for an update that may have left something installed. <c>GET /api/agents/{id}/undo</c> says how to undo it.</summary>
    public bool IsUpdate { get; init; }
}

/// <summary>A package, image or application that an update installed.</summary>
/// <param name="Name">Its name.</param>
/// <param name="From">Its previous version; null if it is new.</param>
/// <param name="To">The installed version.</param>
/// <param name="Security">True for a known security fix.</param>
public sealed record HistoryPackage(string Name, string? From, string To, bool Security);
