namespace NannyOrleans.Silo.Advisories;

/// <summary>One layer of a file, packed or unpacked: it can be looked ahead in, has a limit, and fills each read unless it ends.</summary>
/// <param name="read">Reads some bytes as <see cref="Stream.Read(byte[], int, int)"/> does.</param>
/// <param name="limit">The most bytes.</param>
/// <param name="title">What a refusal calls it.</param>
/// <param name="cancellation">Ends the reading.</param>
internal sealed class FeedInput(Func<byte[], int, int, int> read, long limit, string title, CancellationToken cancellation) : Stream
{
    private readonly byte[] buffer = new byte[64 << 10];
    private int start;
    private int end;
    private long fetched;
    private bool hasEnded;
    private bool isEndMarked;

    /// <summary>The most bytes.</summary>
    public long Limit { get; set; } = limit;

    /// <summary>True for formats that mark their own end: a reader that asks for more than there is has a file that is cut off.</summary>
    public bool MustNotEnd { get; set; }

    /// <inheritdoc/>
    public override bool CanRead => true;

    /// <inheritdoc/>
    public override bool CanSeek => false;

    /// <inheritdoc/>
    public override bool CanWrite => false;

    /// <inheritdoc/>
    public override long Length => throw new NotSupportedException();

    /// <inheritdoc/>
    public override long Position { get => fetched - (end - start); set => throw new NotSupportedException(); }

    /// <summary>The next bytes, which stay to be read. They are fewer only at the end.</summary>
    public ReadOnlySpan<byte> Peek(int count)
    {
        while (end - start < count && !hasEnded)
        {
            Fetch();
        }

        return buffer.AsSpan(start, Math.Min(count, end - start));
    }

    /// <summary>
    /// Prepares it for GZipStream, which ends silently where a file is cut off. One more byte follows the file. After a whole file that
    /// byte begins no gzip data, and GZipStream stops. After a cut file it is taken for data, and GZipStream asks for more.
    /// </summary>
    public void MarkEnd() => isEndMarked = true;

    /// <summary>Passes over zero bytes, and says whether the end follows them.</summary>
    public bool EndsAfterZeros()
    {
        while (!Peek(1).IsEmpty)
        {
            var other = buffer.AsSpan(start..end).IndexOfAnyExcept((byte)0);
            if (other >= 0)
            {
                start += other;
                return false;
            }

            start = end;
        }

        return true;
    }

    /// <inheritdoc/>
    public override int ReadByte() => start < end || HasMore() ? buffer[start++] : -1;

    /// <inheritdoc/>
    public override int Read(byte[] buffer, int offset, int count) => Read(buffer.AsSpan(offset, count));

    /// <inheritdoc/>
    public override int Read(Span<byte> buffer)
    {
        var filled = 0;
        while (filled < buffer.Length && HasMore())
        {
            var count = Math.Min(buffer.Length - filled, end - start);
            this.buffer.AsSpan(start, count).CopyTo(buffer[filled..]);
            start += count;
            filled += count;
        }

        if (filled is 0 && isEndMarked && !buffer.IsEmpty)
        {
            MustNotEnd = true;
            buffer[filled++] = 0xFF;
        }

        return filled;
    }

    /// <inheritdoc/>
    public override void Flush()
    {
    }

    /// <inheritdoc/>
    public override long Seek(long offset, SeekOrigin origin) => throw new NotSupportedException();

    /// <inheritdoc/>
    public override void SetLength(long value) => throw new NotSupportedException();

    /// <inheritdoc/>
    public override void Write(byte[] buffer, int offset, int count) => throw new NotSupportedException();

    private bool HasMore()
    {
        var hasMore = !Peek(1).IsEmpty;
        if (!hasMore && MustNotEnd)
        {
            throw FeedRefusedException.CutOff();
        }

        return hasMore;
    }

    private void Fetch()
    {
        cancellation.ThrowIfCancellationRequested();
        buffer.AsSpan(start..end).CopyTo(buffer);
        end -= start;
        start = 0;

        var count = read(buffer, end, buffer.Length - end);
        hasEnded = count is 0;
        end += count;
        fetched += count;
        if (fetched > Limit)
        {
            throw FeedRefusedException.TooLarge(title, Limit, "bytes");
        }
    }
}
