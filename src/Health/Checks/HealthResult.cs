using NannyOrleans.Protocol.Protections;

namespace NannyOrleans.Health.Checks;

/// <summary>The result of one health check. <see cref="ProbeResult"/> is its form on the wire and in storage.</summary>
/// <param name="Id">The check.</param>
/// <param name="Failure">Why it failed; null when it passed.</param>
public sealed record HealthResult(CheckId Id, CheckFailure? Failure = null)
{
    /// <summary>Creates a failure that has no details.</summary>
    public HealthResult(CheckId id, FailureType failure)
        : this(id, new CheckFailure(failure))
    {
    }

    /// <inheritdoc cref="ProbeResult.Kind"/>
    public ProbeKind? Kind { get; init; }

    /// <summary>The unit or process that listens on a port; null when unknown.</summary>
    public CheckId? Owner { get; init; }

    /// <inheritdoc cref="ProbeResult.Run"/>
    public string? Run { get; init; }

    /// <inheritdoc cref="ProbeResult.Status"/>
    public int? Status { get; init; }

    /// <inheritdoc cref="ProbeResult.Rules"/>
    public int? Rules { get; init; }

    /// <inheritdoc cref="ProbeResult.IsPublic"/>
    public bool IsPublic { get; init; }

    /// <inheritdoc cref="ProbeResult.HasBacklog"/>
    public bool HasBacklog { get; init; }

    /// <inheritdoc cref="ProbeResult.IsManual"/>
    public bool IsManual { get; init; }

    /// <inheritdoc cref="ProbeResult.IsClient"/>
    public bool IsClient { get; init; }

    /// <inheritdoc cref="ProbeResult.Omitted"/>
    public string? Omitted { get; init; }

    /// <summary>True when the check passed.</summary>
    public bool Passed => Failure is null;

    /// <summary>True for a failure that a starting service causes just as a broken one does.</summary>
    public bool IsBadAnswer => Id.IsRequest || Failure is { IsGatewayError: true } or { Type: FailureType.NotAccepting };
}
