using System.Runtime.ExceptionServices;
using System.Threading.Channels;
using NannyOrleans.Domain;
using NannyOrleans.Domain.Vulnerabilities;

namespace NannyOrleans.Silo.Advisories;

/// <summary>Reads a file of advisories as a stream. Its content tells which feed it is and how it is packed.</summary>
public static class FeedFile
{
    /// <summary>Reads a file within <see cref="FeedLimits.Default"/>.</summary>
    public static Task<Outcome<FeedRead>> Read(Stream file, Func<FeedPart, Task> take, CancellationToken cancellation) =>
        Read(file, FeedLimits.Default, take, cancellation);

    /// <summary>Reads a file. What the stream or <paramref name="take"/> throws is passed on.</summary>
    /// <param name="file">The file. It is only read forwards and asynchronously, and stays open.</param>
    /// <param name="limits">How small and how large it may be.</param>
    /// <param name="take">Gets the parts, one at a time. They count only when the outcome is no refusal.</param>
    /// <param name="cancellation">Ends the reading.</param>
    public static async Task<Outcome<FeedRead>> Read(
        Stream file, FeedLimits limits, Func<FeedPart, Task> take, CancellationToken cancellation)
    {
        using var stop = CancellationTokenSource.CreateLinkedTokenSource(cancellation);
        var parts = Channel.CreateBounded<FeedPart>(1);

        // Unpacking blocks, and takes minutes for Ubuntu's archive. So it gets a thread of its own, and runs while a part is stored.
        var reading = Task.Factory.StartNew(
            () => ReadBlocking(file, limits, parts.Writer, stop.Token),
            CancellationToken.None, TaskCreationOptions.LongRunning, TaskScheduler.Default);
        try
        {
            await foreach (var part in parts.Reader.ReadAllAsync(cancellation))
            {
                await take(part);
            }

            return await reading;
        }
        finally
        {
            await stop.CancelAsync();
            await Task.WhenAny(reading); // the caller may close the stream once this returns
        }
    }

    private static Outcome<FeedRead> ReadBlocking(Stream file, FeedLimits limits, ChannelWriter<FeedPart> parts, CancellationToken stop)
    {
        ExceptionDispatchInfo? streamFailure = null;
        try
        {
            var collector = new FeedCollector(limits, part => parts.WriteAsync(part, stop).AsTask().GetAwaiter().GetResult());
            using var input = new FeedInput(ReadSome, limits.FileBytes, "The file", stop);
            return new FeedLayers(limits, collector, stop).Read(input);
        }
        catch (FeedRefusedException refused)
        {
            streamFailure?.Throw(); // a lost connection is not a damaged file
            return refused.Refusal;
        }
        finally
        {
            parts.Complete();
        }

        int ReadSome(byte[] buffer, int offset, int count)
        {
            try
            {
                return file.ReadAsync(buffer.AsMemory(offset, count), stop).AsTask().GetAwaiter().GetResult();
            }
            catch (Exception failure)
            {
                streamFailure = ExceptionDispatchInfo.Capture(failure);
                throw;
            }
        }
    }
}
