using NannyOrleans.Domain;
using NannyOrleans.Domain.Vulnerabilities;
using NannyOrleans.Grains.Advisories;

namespace NannyOrleans.Silo.Advisories;

/// <summary>Reads files into feeds, for imports and downloads. A process reads one at a time, which bounds its memory.</summary>
public sealed partial class FeedImports(
    IGrainFactory grains, AdvisoryOptions options, SiloOptions silo, TimeProvider clock, ILogger<FeedImports> logger) : IDisposable
{
    // Less than proxies wait for a server that takes no bytes.
    private static readonly TimeSpan LongestWait = TimeSpan.FromSeconds(40);

    private readonly SemaphoreSlim turn = new(1, 1);

    // Not the temporary directory, which is in memory from Debian 13 on.
    private FeedLimits Limits => (options.AllowSmallFiles ? FeedLimits.WithoutFloors : FeedLimits.Default) with
    {
        SpoolDirectory = silo.PathOf(string.Empty),
        Today = DateOnly.FromDateTime(clock.GetUtcNow().UtcDateTime),
    };

    /// <summary>Adds it, with its options, to a process.</summary>
    public static void AddTo(IHostApplicationBuilder builder, SiloOptions silo) => builder.Services
        .AddSingleton(AdvisoryOptions.Read(builder.Configuration))
        .AddSingleton(provider => ActivatorUtilities.CreateInstance<FeedImports>(provider, silo));

    /// <summary>Reads a person's file. What the stream throws is passed on, and the last good feed stays.</summary>
    public async Task<Outcome<Feed>> Import(Stream body, FileArrival arrival, CancellationToken cancellation)
    {
        if (!await turn.WaitAsync(LongestWait, cancellation))
        {
            return new Refusal(
                "advisories-busy", "The server is reading another file of advisories. Try again when that import or download has ended.");
        }

        try
        {
            return await Read(body, arrival, expected: null, cancellation);
        }
        finally
        {
            turn.Release();
        }
    }

    /// <inheritdoc/>
    public void Dispose() => turn.Dispose();

    /// <summary>Runs a download when no other file is being read, so that its connection does not wait.</summary>
    internal async Task<T> InTurn<T>(Func<Task<T>> download, CancellationToken cancellation)
    {
        await turn.WaitAsync(cancellation);
        try
        {
            return await download();
        }
        finally
        {
            turn.Release();
        }
    }

    /// <summary>Reads a file in the caller's turn. With <paramref name="expected"/>, one of another feed is refused.</summary>
    internal async Task<Outcome<Feed>> Read(Stream body, FileArrival arrival, string? expected, CancellationToken cancellation)
    {
        using var writer = new FeedWriter(grains);
        await using var file = new ArrivingFile(body, clock, cancellation);
        Outcome<StoredFile>? whole = null;
        try
        {
            whole = await ReadWhole(file, writer, arrival, expected, cancellation);
        }
        finally
        {
            if (whole?.Value is null)
            {
                await Discard(writer);
            }
        }

        var taken = whole.IsRefused ? whole.Refusal : await writer.Finish(whole.Value);
        if (!taken.IsRefused)
        {
            LogTaken(taken.Value.Name, taken.Value.Entries, taken.Value.DataAt);
        }

        return taken;
    }

    private async Task<Outcome<StoredFile>> ReadWhole(
        ArrivingFile file, FeedWriter writer, FileArrival arrival, string? expected, CancellationToken cancellation)
    {
        var read = await FeedFile.Read(file, Limits, writer.Take, cancellation);
        if (read.IsRefused)
        {
            return read.Refusal;
        }

        var feed = read.Value;
        if (expected is not null && feed.Name != expected)
        {
            return new Refusal("advisories-other-feed", $"The file is the feed {feed.Name}, not {expected}. Check its address.");
        }

        if (await file.HashToEnd(Limits.FileBytes) is not { } hash)
        {
            return Limits.TooLarge();
        }

        if (feed.Skipped > 0)
        {
            LogSkipped(feed.Skipped, feed.Name);
        }

        return new StoredFile(feed.Name, feed.Releases, feed.Entries, feed.DataAt, hash, arrival);
    }

    // The caller is to hear of the first failure. Rows that stay are pruned after an hour.
    private async Task Discard(FeedWriter writer)
    {
        try
        {
            await writer.Discard();
        }
        catch (Exception failure)
        {
            LogNotDiscarded(failure.Message);
        }
    }

    [LoggerMessage(3171, LogLevel.Information, "The feed {Feed} has {Entries} entries, and data from {DataAt:u}")]
    private partial void LogTaken(string feed, int entries, DateTimeOffset dataAt);

    [LoggerMessage(3172, LogLevel.Warning, "{Count} records of the feed {Feed} were not understood, and are left out")]
    private partial void LogSkipped(int count, string feed);

    [LoggerMessage(3173, LogLevel.Debug, "The rows of a refused file stay until they are pruned: {Reason}")]
    private partial void LogNotDiscarded(string reason);
}
