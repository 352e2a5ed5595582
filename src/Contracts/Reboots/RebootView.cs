using NannyOrleans.Contracts.Operations;
using NannyOrleans.Domain;
using NannyOrleans.Domain.Operations;

namespace NannyOrleans.Contracts.Reboots;

/// <summary>A restart as shown.</summary>
public sealed record RebootView(
    string Id,
    string AgentId,
    string Name,
    string Node,
    string? Reason,
    string Status,
    Refusal? Failure,
    string? WaitingFor,
    bool CancelRequested,
    string RequestedBy,
    DateTimeOffset CreatedAt,
    DateTimeOffset? StartedAt,
    DateTimeOffset? CompletedAt,
    LateAnswer? LateAnswer)
{
    /// <summary>The target's cluster, or the machine outside Proxmox VE that is the target.</summary>
    public string? Cluster { get; init; }

    /// <summary>The campaign it is part of; null when it is part of none.</summary>
    public string? Campaign { get; init; }

    /// <summary>Whether it was asked for whatever its cluster's conditions say.</summary>
    public bool Forced { get; init; }

    /// <summary>What its agent could not do or check, though it may have succeeded; null when there is nothing.</summary>
    public string? Warning { get; init; }

    /// <summary>What it does.</summary>
    public WorkKind Work { get; init; }

    /// <summary>What it does, for people, such as "Installation". Programs use <c>work</c>.</summary>
    public string? Title { get; init; }

    /// <summary>Its status for people, such as "undone" for an update that was rolled back. Programs use <c>status</c>.</summary>
    public string? StatusText { get; init; }

    /// <summary>What came of it or what it waits for, in a few words; null while nothing is known.</summary>
    public string? Summary { get; init; }

    /// <summary>The view of an operation.</summary>
    internal static RebootView Of(OperationRecord operation) => new(
        operation.Id.Value,
        operation.Target,
        operation.Name,
        operation.Node.Value,
        operation.Reason,
        operation switch
        {
            { Status: OperationStatus.Succeeded } => "completed",
            { IsTimedOutReboot: true } => "timeout",
            _ => operation.Status.ToString().ToLowerInvariant(),
        },
        operation.Failure,
        operation.WaitingFor,
        operation.CancelRequested,
        operation.RequestedBy,
        operation.CreatedAt,
        operation.StartedAt,
        operation.CompletedAt,
        operation.LateAnswer)
    {
        Work = operation.Work,
        Title = TaskTexts.Title(operation),
        StatusText = TaskTexts.Status(operation),
        Summary = TaskTexts.Summary(operation),
        Cluster = operation.Cluster.Value,
        Campaign = operation.Campaign?.Value,
        Forced = operation.Forced,
        Warning = operation.Warning,
    };
}
