using NannyOrleans.Domain;
using NannyOrleans.Domain.Vulnerabilities;

namespace NannyOrleans.Silo.Advisories;

/// <summary>Reads a file of advisories as a stream. Its content tells which feed it is and how it is packed.</summary>
public static class FeedFile
{
    /// <summary>Reads a file within <see cref="FeedLimits.Default"/>.</summary>
    public static Task<Outcome<FeedRead>> Read(Stream file, Func<FeedPart, Task> take, CancellationToken cancellation) =>
        Read(file, FeedLimits.Default, take, cancellation);

    /// <summary>Reads a file. The parts count only when the outcome is no refusal. What the stream or the caller throws is passed on.</summary>
    public static Task<Outcome<FeedRead>> Read(Stream file, FeedLimits limits, Func<FeedPart, Task> take, CancellationToken cancellation) =>
        Task.FromResult<Outcome<FeedRead>>(new Refusal("feed-not-understood", "The file is not understood."));
}
