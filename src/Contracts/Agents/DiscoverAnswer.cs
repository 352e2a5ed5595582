namespace NannyOrleans.Contracts.Agents;

/// <summary>What <c>POST /api/agents/{id}/discover</c> answers.</summary>
/// <param name="Id">Who was asked about.</param>
/// <param name="RequestedAt">When, by the server's clock. It is done once <c>last_seen</c> is later.</param>
public sealed record DiscoverAnswer(string Id, DateTimeOffset RequestedAt);
