using NannyOrleans.Contracts.Patches;
using NannyOrleans.Domain.Operations;
using NannyOrleans.Domain.Targets;

namespace NannyOrleans.Contracts.Reboots;

/// <summary>What <c>POST /api/service-restarts</c> takes.</summary>
public sealed record ServiceRestartRequest : IAudited
{
    /// <summary>The container, VM or machine, by its id or any short form of it.</summary>
    public string? AgentId { get; init; }

    /// <inheritdoc cref="PatchRequest.AgentIds"/>
    public IReadOnlyList<string?>? AgentIds { get; init; }

    /// <inheritdoc cref="PatchRequest.Filter"/>
    public string? Filter { get; init; }

    /// <summary>Why, for the record and the audit log.</summary>
    public string? Reason { get; init; }

    /// <summary>How long it may run, 1 to 86400 seconds; 900 without it.</summary>
    public int? TimeoutSeconds { get; init; }

    /// <inheritdoc cref="PatchRequest.WaitSeconds"/>
    public int? WaitSeconds { get; init; }

    string? IAudited.AuditTarget => ((IAudited)AsPatch(string.Empty)).AuditTarget;

    /// <summary>The same targets and time limits, as an update names them.</summary>
    internal PatchRequest AsPatch(string requestedBy) => new(AgentId, "apply")
    {
        AgentIds = AgentIds,
        Filter = Filter,
        TimeoutSeconds = TimeoutSeconds,
        WaitSeconds = WaitSeconds,
        FixedOrder = new PatchOrder(WorkKind.ServiceRestart, requestedBy) with
        {
            Reason = Reason,
            TimeoutSeconds = TimeoutSeconds ?? OperationTarget.UsualRebootSeconds,
            WaitSeconds = WaitSeconds ?? PatchOrder.UsualWaitSeconds,
        },
    };
}
