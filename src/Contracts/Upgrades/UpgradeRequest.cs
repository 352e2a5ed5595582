using System.ComponentModel.DataAnnotations;
using NannyOrleans.Domain;

namespace NannyOrleans.Contracts.Upgrades;

/// <summary>What <c>POST /api/agents/upgrade</c> takes.</summary>
/// <param name="Filter">The hosts and machines, in the filter language of <c>GET /api/agents</c>.</param>
public sealed record UpgradeRequest([property: Required] string? Filter = null) : IAudited;

/// <summary>The upgrade of one agent among many.</summary>
/// <param name="AgentId">The agent.</param>
/// <param name="Name">Its node.</param>
/// <param name="OperationId">The operation, at <c>/api/operations</c>; null when there is none.</param>
/// <param name="Refusal">Why there is none; null otherwise.</param>
public sealed record StartedUpgrade(string AgentId, string Name, string? OperationId, Refusal? Refusal);
