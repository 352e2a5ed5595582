using NannyOrleans.Domain.Protections;

namespace NannyOrleans.Contracts.Groups;

/// <summary>A group as shown.</summary>
/// <param name="Name">Its name.</param>
/// <param name="Spec">Its settings, as <c>PUT</c> takes them.</param>
/// <param name="Filter">All its members as one filter, for <c>GET /api/agents</c> and <c>POST /api/patches</c>.</param>
/// <param name="Members">The number of members that the caller sees.</param>
/// <param name="Names">The first ten of them.</param>
public sealed record GroupView(string Name, GroupSpec Spec, string Filter, int Members, IReadOnlyList<string> Names)
{
    /// <summary>Its members that can't have their protection, each with the cause and the choices.</summary>
    public IReadOnlyList<ProtectionGap> Unprotected { get; init; } = [];
}
