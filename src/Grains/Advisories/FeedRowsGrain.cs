using Orleans.Concurrency;

namespace NannyOrleans.Grains.Advisories;

/// <summary>Writes the rows of a feed for a process that may have no database. Key 0.</summary>
[GrainInterfaceType("feed-rows")]
public interface IFeedRowsGrain : IGrainWithIntegerKey
{
    /// <inheritdoc cref="IFeedTables.Begin"/>
    [Alias("Begin")]
    Task Begin(string generation);

    /// <inheritdoc cref="IFeedTables.Add"/>
    [Alias("Add")]
    Task<bool> Add(FeedRows rows);

    /// <inheritdoc cref="IFeedTables.Discard"/>
    [Alias("Discard")]
    Task Discard(string generation);
}

[GrainType("feed-rows")]
[StatelessWorker]
internal sealed class FeedRowsGrain(IFeedTables tables, TimeProvider clock) : Grain, IFeedRowsGrain
{
    public Task Begin(string generation) => tables.Begin(generation, clock.GetUtcNow());

    public Task<bool> Add(FeedRows rows) => tables.Add(rows, clock.GetUtcNow());

    public Task Discard(string generation) => tables.Discard(generation);
}
