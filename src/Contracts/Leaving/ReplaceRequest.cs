using System.ComponentModel.DataAnnotations;

namespace NannyOrleans.Contracts.Leaving;

/// <summary>What <c>POST /api/agents/{id}/replace</c> takes.</summary>
/// <param name="Successor">The new host, by its id or name.</param>
public sealed record ReplaceRequest([property: Required] string? Successor = null) : IAudited;
