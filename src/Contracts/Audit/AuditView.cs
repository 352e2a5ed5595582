namespace NannyOrleans.Contracts.Audit;

/// <summary>An entry as shown.</summary>
public sealed record AuditView(
    long Sequence,
    DateTimeOffset At,
    string Actor,
    string? Address,
    string Action,
    string Target,
    string? Cluster,
    string Result,
    string? Detail,
    string PreviousHash,
    string Hash);
