using NannyOrleans.Contracts.Operations;
using NannyOrleans.Domain;
using NannyOrleans.Domain.Operations;
using NannyOrleans.Protocol.Jobs;

namespace NannyOrleans.Contracts.Diagnoses;

/// <summary>A diagnosis as shown.</summary>
/// <param name="Id">Its id.</param>
/// <param name="AgentId">What was looked at.</param>
/// <param name="Name">Its name.</param>
/// <param name="Node">The node whose agent looked.</param>
/// <param name="Status">How far it is.</param>
/// <param name="Failure">Why it did not come to its end; null otherwise.</param>
/// <param name="Checks">What was found; null until it has ended, and when that can't be told.</param>
/// <param name="RequestedBy">Who asked.</param>
/// <param name="CreatedAt">When it was asked for.</param>
/// <param name="CompletedAt">When it ended; null while it has not.</param>
public sealed record DiagnosisView(
    string Id,
    string AgentId,
    string Name,
    string Node,
    OperationStatus Status,
    Refusal? Failure,
    IReadOnlyList<Check>? Checks,
    string RequestedBy,
    DateTimeOffset CreatedAt,
    DateTimeOffset? CompletedAt)
{
    /// <summary>The target's cluster, or the machine outside Proxmox VE that is the target.</summary>
    public string? Cluster { get; init; }

    /// <summary>What it does.</summary>
    public WorkKind Work { get; init; }

    /// <summary>What it does, for people, such as "Installation". Programs use <c>work</c>.</summary>
    public string? Title { get; init; }

    /// <summary>Its status for people, such as "undone" for an update that was rolled back. Programs use <c>status</c>.</summary>
    public string? StatusText { get; init; }

    /// <summary>What came of it or what it waits for, in a few words; null while nothing is known.</summary>
    public string? Summary { get; init; }

    /// <summary>The view of an operation.</summary>
    internal static DiagnosisView Of(OperationRecord operation) => new(
        operation.Id.Value,
        operation.Target,
        operation.Name,
        operation.Node.Value,
        operation.Status,
        operation.Failure,
        operation.Status is OperationStatus.Succeeded ? operation.Diagnosis?.Checks : null,
        operation.RequestedBy,
        operation.CreatedAt,
        operation.CompletedAt)
    {
        Work = operation.Work,
        Title = TaskTexts.Title(operation),
        StatusText = TaskTexts.Status(operation),
        Summary = TaskTexts.Summary(operation),
        Cluster = operation.Cluster.Value,
    };
}
