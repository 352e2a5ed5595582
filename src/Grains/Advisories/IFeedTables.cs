namespace NannyOrleans.Grains.Advisories;

/// <summary>The packed rows of feeds. A generation is written, then whole, then dropped.</summary>
public interface IFeedTables
{
    /// <summary>Begins a generation.</summary>
    Task Begin(string generation, DateTimeOffset now);

    /// <summary>Adds rows in one short transaction, also a second time. False when the generation is not being written any more.</summary>
    Task<bool> Add(FeedRows rows, DateTimeOffset now);

    /// <summary>Makes a generation whole. False when it is being dropped, or does not have so many rows.</summary>
    Task<bool> Finish(string generation, int rows, DateTimeOffset now);

    /// <summary>Notes the last use of a generation, which <see cref="Prune"/> goes by.</summary>
    Task MarkUsed(string generation, DateTimeOffset at);

    /// <summary>Gives up a generation, unless it is whole. The next <see cref="Prune"/> drops it.</summary>
    Task Discard(string generation);

    /// <summary>Counts whether a whole generation still has all its rows.</summary>
    Task<bool> HasAllRows(string generation);

    /// <summary>Reads the rows of some keys, or with null of all; null when the generation is not whole.</summary>
    Task<IReadOnlyList<FeedRow>?> Read(string generation, string release, IReadOnlyCollection<string>? keys);

    /// <summary>Drops the generations that are not among <paramref name="kept"/>, and were last used before a time.</summary>
    Task Prune(IReadOnlyCollection<string> kept, DateTimeOffset before, CancellationToken cancellation);
}

/// <summary>Some advisories of one source package, or some numbers.</summary>
/// <param name="Release">The release; empty for numbers.</param>
/// <param name="Key">The source package, or what the numbers' hashes have in common.</param>
/// <param name="Part">Tells the rows of one key apart, and orders them.</param>
/// <param name="Data">As <see cref="FeedPacking"/> writes it.</param>
public sealed record FeedRow(string Release, string Key, int Part, ReadOnlyMemory<byte> Data);

/// <summary>The rows of one message and transaction.</summary>
/// <param name="Generation">Their generation.</param>
/// <param name="Rows">The rows.</param>
public sealed record FeedRows(string Generation, IReadOnlyList<FeedRow> Rows);

/// <summary>The rows of a feed are not in the database, so nothing is known of what it says.</summary>
[GenerateSerializer]
[Alias("feed-missing")]
public sealed class FeedMissingException : OrleansException
{
    /// <summary>With the usual words.</summary>
    public FeedMissingException()
        : base("The data of a feed of advisories is missing from the database. Import or download it again.")
    {
    }

    /// <summary>With other words.</summary>
    public FeedMissingException(string message)
        : base(message)
    {
    }

    /// <summary>With a cause.</summary>
    public FeedMissingException(string message, Exception innerException)
        : base(message, innerException)
    {
    }
}
