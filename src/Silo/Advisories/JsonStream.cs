using System.Text;
using System.Text.Json;

namespace NannyOrleans.Silo.Advisories;

/// <summary>
/// Walks through JSON of any size, with one buffer in memory. It always stands on a value. What a reader does not ask for is passed over.
/// </summary>
/// <param name="mostTextBytes">The longest text or name.</param>
internal sealed class JsonStream(int mostTextBytes)
{
    private const int MostDepth = 32;
    private const int LongestName = 256;

    private readonly char[] name = new char[LongestName];
    private byte[] buffer = new byte[Math.Min(64 << 10, mostTextBytes)];
    private Stream input = Stream.Null;
    private JsonReaderState state;
    private int start;
    private int end;
    private int depth;
    private int nameLength;

    /// <summary>Where the token is in the buffer; a text with its quotes.</summary>
    private Range token;

    /// <summary>The kind of the value that it stands on.</summary>
    public JsonTokenType Token { get; private set; }

    /// <summary>Why the last <see cref="JsonException"/> was thrown; null when the JSON was not valid.</summary>
    public FeedRefusedException? Problem { get; private set; }

    /// <summary>Begins with another document, and stands on its outermost value.</summary>
    public void Open(Stream document)
    {
        input = document;
        state = new JsonReaderState(new JsonReaderOptions { MaxDepth = MostDepth });
        Problem = null;
        depth = 0;
        end = input.ReadAtLeast(buffer, Encoding.UTF8.Preamble.Length, throwOnEndOfStream: false);
        start = buffer.AsSpan(0, end).StartsWith(Encoding.UTF8.Preamble) ? Encoding.UTF8.Preamble.Length : 0;
        Advance(toDepth: int.MaxValue);
    }

    /// <summary>Reads to the end of the stream, where only blanks may follow the document. That makes its packing compare checksums.</summary>
    public void Close()
    {
        do
        {
            if (buffer.AsSpan(start..end).ContainsAnyExcept(" \t\r\n"u8))
            {
                throw new JsonException();
            }

            start = 0;
            end = input.Read(buffer);
        }
        while (end > 0);
    }

    /// <summary>Stands on each member of an object in turn, and gives its name. Another kind of value has none.</summary>
    public Children Members() => new(this, Token is JsonTokenType.StartObject ? depth : 0);

    /// <summary>Stands on each item of a list in turn. Another kind of value has none.</summary>
    public Children Items() => new(this, Token is JsonTokenType.StartArray ? depth : 0);

    /// <summary>The text that it stands on; null on another kind of value.</summary>
    public string? Text()
    {
        if (Token is not JsonTokenType.String)
        {
            return null;
        }

        var quoted = buffer.AsSpan(token);
        if (quoted.Contains((byte)'\\'))
        {
            try
            {
                var reader = new Utf8JsonReader(quoted);
                reader.Read();
                return reader.GetString();
            }
            catch (InvalidOperationException)
            {
                // Half of a surrogate pair, or no UTF-8: a description that was shortened by bytes must not cost its record.
            }
        }

        return Encoding.UTF8.GetString(quoted[1..^1]);
    }

    /// <summary>The whole number that it stands on; null on another kind of value.</summary>
    public int? Number() => Token is JsonTokenType.Number && int.TryParse(buffer.AsSpan(token), out var number) ? number : null;

    private bool MoveToNextChild(int parentDepth)
    {
        if (depth > parentDepth)
        {
            Advance(parentDepth);
        }

        Advance(toDepth: int.MaxValue);
        if (Token is JsonTokenType.PropertyName)
        {
            Advance(toDepth: int.MaxValue);
        }

        return depth >= parentDepth;
    }

    /// <summary>Reads one token, and more until no more than some objects and lists are open.</summary>
    private void Advance(int toDepth)
    {
        while (true)
        {
            var reader = new Utf8JsonReader(buffer.AsSpan(start..end), isFinalBlock: false, state);
            var hasArrived = false;
            while (!hasArrived && reader.Read())
            {
                Token = reader.TokenType;
                depth += Token switch
                {
                    JsonTokenType.StartObject or JsonTokenType.StartArray => 1,
                    JsonTokenType.EndObject or JsonTokenType.EndArray => -1,
                    _ => 0,
                };
                hasArrived = depth <= toDepth;
            }

            if (hasArrived && Token is JsonTokenType.PropertyName)
            {
                KeepName(ref reader);
            }
            else if (hasArrived)
            {
                token = (start + (int)reader.TokenStartIndex)..(start + (int)reader.BytesConsumed);
            }

            start += (int)reader.BytesConsumed;
            state = reader.CurrentState;
            if (hasArrived)
            {
                return;
            }

            Refill();
        }
    }

    /// <summary>A name that is too long, or no text, becomes the empty name, which no reader knows.</summary>
    private void KeepName(ref Utf8JsonReader reader)
    {
        try
        {
            nameLength = reader.ValueSpan.Length <= LongestName ? reader.CopyString(name) : 0;
        }
        catch (InvalidOperationException)
        {
            nameLength = 0;
        }
    }

    private void Refill()
    {
        buffer.AsSpan(start..end).CopyTo(buffer);
        end -= start;
        start = 0;
        if (end >= mostTextBytes)
        {
            Problem = FeedRefusedException.TooLarge("A text in the file", mostTextBytes, "bytes");
            throw new JsonException();
        }

        if (end == buffer.Length)
        {
            Array.Resize(ref buffer, (int)Math.Min(2L * buffer.Length, mostTextBytes));
        }

        var read = input.Read(buffer.AsSpan(end));
        if (read is 0)
        {
            Problem = FeedRefusedException.CutOff();
            throw new JsonException();
        }

        end += read;
    }

    /// <summary>The members of an object or the items of a list, for <c>foreach</c>.</summary>
    /// <param name="json">The stream.</param>
    /// <param name="parentDepth">How many objects and lists are open inside the parent; 0 when it has no children.</param>
    internal readonly struct Children(JsonStream json, int parentDepth)
    {
        /// <summary>The name of the member. It is overwritten when a member inside its value is read.</summary>
        public ReadOnlySpan<char> Current => json.name.AsSpan(0, json.nameLength);

        /// <summary>Itself.</summary>
        public Children GetEnumerator() => this;

        /// <summary>Moves on to the next value.</summary>
        public bool MoveNext() => parentDepth > 0 && json.MoveToNextChild(parentDepth);
    }
}
