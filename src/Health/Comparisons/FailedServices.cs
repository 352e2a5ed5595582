namespace NannyOrleans.Health.Comparisons;

/// <summary>The services behind failed health checks, named without <c>.service</c>.</summary>
/// <param name="Responsible">Those that have failed, or that listen on a port whose check has failed.</param>
/// <param name="Related">When no service has failed itself, the others that have restarted since the update.</param>
public sealed record FailedServices(IReadOnlyList<string> Responsible, IReadOnlyList<string> Related)
{
    /// <summary>Those that a restart may repair.</summary>
    public IReadOnlyList<string> Restartable { get; init; } = [];

    /// <summary>Those that were told to stop, by a package's script or by their owner.</summary>
    public IReadOnlyList<string> Stopped { get; init; } = [];
}
