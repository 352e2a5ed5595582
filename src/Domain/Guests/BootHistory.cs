namespace NannyOrleans.Domain.Guests;

/// <summary>When a machine last booted healthy, by its agent's clock. Any later update may still fail at the next boot.</summary>
/// <param name="HealthyAt">The last boot that passed all of its health checks; null when none is known.</param>
/// <param name="UnconfirmedAt">A later boot that is waiting for its second health check; null when there is none.</param>
public sealed record BootHistory(DateTimeOffset? HealthyAt, DateTimeOffset? UnconfirmedAt);
