using System.ComponentModel.DataAnnotations;

namespace NannyOrleans.Contracts.Protections;

/// <summary>What <c>POST /api/agents/{id}/restore-points/remove</c> takes.</summary>
/// <param name="Name">The name of one of the guest's restore points.</param>
public sealed record PointRemovalRequest([property: Required] string? Name = null) : IAudited;
