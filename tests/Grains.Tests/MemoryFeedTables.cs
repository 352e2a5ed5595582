using System.Collections.Concurrent;
using NannyOrleans.Grains.Advisories;

namespace NannyOrleans.Grains.Tests;

/// <summary>The rows of feeds in memory. Nothing is pruned by its age.</summary>
internal sealed class MemoryFeedTables : IFeedTables
{
    private readonly ConcurrentDictionary<string, FeedRow[]> written = [];
    private readonly ConcurrentDictionary<string, FeedRow[]> whole = [];

    public Task Begin(string generation, DateTimeOffset now) => Task.FromResult(written.TryAdd(generation, []));

    public Task<bool> Add(FeedRows rows, DateTimeOffset now)
    {
        written[rows.Generation] = [.. written[rows.Generation].UnionBy(rows.Rows, row => row.Part)];
        return Task.FromResult(true);
    }

    public Task<bool> Finish(string generation, int rows, DateTimeOffset now)
    {
        whole[generation] = written[generation];
        return Task.FromResult(whole[generation].Length == rows);
    }

    public Task MarkUsed(string generation, DateTimeOffset at) => Task.CompletedTask;

    public Task Discard(string generation) => Task.FromResult(written.TryRemove(generation, out _));

    public Task<bool> HasAllRows(string generation) => Task.FromResult(whole.ContainsKey(generation));

    public Task<IReadOnlyList<FeedRow>?> Read(string generation, string release, IReadOnlyCollection<string>? keys) =>
        Task.FromResult<IReadOnlyList<FeedRow>?>(
            whole.GetValueOrDefault(generation)?.Where(row => row.Release == release && keys?.Contains(row.Key) is not false).ToArray());

    public Task Prune(IReadOnlyCollection<string> kept, DateTimeOffset before, CancellationToken cancellation) => Task.CompletedTask;
}
