using System.Security.Cryptography;

namespace NannyOrleans.Silo.Advisories;

/// <summary>The body of a request or an answer. It is hashed as it is read, and a sender that falls silent is given up.</summary>
internal sealed class ArrivingFile(Stream body, TimeProvider clock, CancellationToken cancellation) : Stream
{
    /// <summary>For how long nothing may arrive.</summary>
    public static readonly TimeSpan LongestSilence = TimeSpan.FromMinutes(2);

    private readonly IncrementalHash hash = IncrementalHash.CreateHash(HashAlgorithmName.SHA256);
    private long length;

    public override bool CanRead => true;

    public override bool CanSeek => false;

    public override bool CanWrite => false;

    public override long Length => throw new NotSupportedException();

    public override long Position
    {
        get => length;
        set => throw new NotSupportedException();
    }

    /// <summary>Reads what the reader has left, and gives the SHA-256 of all; null when there are more than so many bytes.</summary>
    public async Task<string?> HashToEnd(long mostBytes)
    {
        var buffer = new byte[16 << 10];
        while (await ReadAsync(buffer, cancellation) > 0)
        {
            if (length > mostBytes)
            {
                return null;
            }
        }

        return Convert.ToHexStringLower(hash.GetCurrentHash());
    }

    /// <exception cref="SilentSenderException">Nothing has arrived for <see cref="LongestSilence"/>.</exception>
    public override async ValueTask<int> ReadAsync(Memory<byte> buffer, CancellationToken cancellationToken = default)
    {
        using var silence = new CancellationTokenSource(LongestSilence, clock);
        using var wanted = CancellationTokenSource.CreateLinkedTokenSource(silence.Token, cancellation, cancellationToken);
        try
        {
            var count = await body.ReadAsync(buffer, wanted.Token);
            hash.AppendData(buffer.Span[..count]);
            length += count;
            return count;
        }
        catch (OperationCanceledException) when (silence.IsCancellationRequested)
        {
            throw new SilentSenderException();
        }
    }

    public override Task<int> ReadAsync(byte[] buffer, int offset, int count, CancellationToken cancellationToken) =>
        ReadAsync(buffer.AsMemory(offset, count), cancellationToken).AsTask();

    public override int Read(byte[] buffer, int offset, int count) => throw new NotSupportedException();

    public override void Flush()
    {
        // Nothing is written.
    }

    public override long Seek(long offset, SeekOrigin origin) => throw new NotSupportedException();

    public override void SetLength(long value) => throw new NotSupportedException();

    public override void Write(byte[] buffer, int offset, int count) => throw new NotSupportedException();

    protected override void Dispose(bool disposing)
    {
        if (disposing)
        {
            hash.Dispose();
        }

        base.Dispose(disposing);
    }
}
