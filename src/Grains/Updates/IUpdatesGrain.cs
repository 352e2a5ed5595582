using NannyOrleans.Domain.Updates;
using Orleans.Concurrency;

namespace NannyOrleans.Grains.Updates;

/// <summary>
/// Lists pending updates, for processes that have no database of their own. There is one name, key 0, and as many activations as are
/// needed.
/// </summary>
[GrainInterfaceType("updates")]
public interface IUpdatesGrain : IGrainWithIntegerKey
{
    /// <inheritdoc cref="IPendingUpdates.List"/>
    [Alias("List")]
    Task<PendingPage<PendingUpdate>> List(PendingQuery query);

    /// <inheritdoc cref="IPendingUpdates.Forget"/>
    [Alias("Forget")]
    Task Forget(IReadOnlyList<string> machines);

    /// <summary>Drops the updates of a source that a machine does not have any more, and ends their exposures. Idempotent.</summary>
    [Alias("ForgetSource")]
    Task ForgetSource(string machine, string source);

    /// <inheritdoc cref="IPendingUpdates.Packages"/>
    [Alias("Packages")]
    Task<PendingPage<PendingPackage>> Packages(PendingQuery query);
}

/// <summary>What is known of pending updates since the last look at each machine.</summary>
public interface IPendingUpdates
{
    /// <summary>By machine: security updates first, then the oldest.</summary>
    Task<PendingPage<PendingUpdate>> List(PendingQuery query);

    /// <summary>Drops the updates of machines that are gone, by their ids. Idempotent.</summary>
    Task Forget(IReadOnlyList<string> machines);

    /// <inheritdoc cref="IUpdatesGrain.ForgetSource"/>
    Task ForgetSource(string machine, string source, DateTimeOffset now);

    /// <summary>By package: security updates first, then what most machines lack.</summary>
    Task<PendingPage<PendingPackage>> Packages(PendingQuery query);
}

[Reentrant]
[StatelessWorker]
[GrainType("updates")]
internal sealed class UpdatesGrain(IPendingUpdates updates, TimeProvider clock) : Grain, IUpdatesGrain
{
    public Task<PendingPage<PendingUpdate>> List(PendingQuery query) => updates.List(query);

    public Task Forget(IReadOnlyList<string> machines) => updates.Forget(machines);

    public Task ForgetSource(string machine, string source) => updates.ForgetSource(machine, source, clock.GetUtcNow());

    public Task<PendingPage<PendingPackage>> Packages(PendingQuery query) => updates.Packages(query);
}
