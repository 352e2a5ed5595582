using System.ComponentModel.DataAnnotations;

namespace NannyOrleans.Contracts.Protections;

/// <summary>What <c>POST /api/rollbacks</c> takes.</summary>
/// <param name="AgentId">The guest, by its id or any short form of it.</param>
/// <param name="To">The name of one of its restore points.</param>
public sealed record RollbackRequest([property: Required] string? AgentId = null, [property: Required] string? To = null) : IAudited
{
    string? IAudited.AuditTarget => AgentId;
}
