using System.Text;

namespace NannyOrleans.Api.Hosting;

/// <summary>
/// Reads which name a TLS client asks for (RFC 6066, section 3). Kestrel tells that only to a selector, which can't give a chain.
/// </summary>
internal static class ClientHello
{
    // The headers of record and message, the version, and the random bytes.
    private const int FixedPart = 5 + 4 + 2 + 32;

    /// <summary>The name in a client's first record; null when it has none, as for an IP address, or is not whole.</summary>
    public static string? ServerName(ReadOnlySpan<byte> record)
    {
        var rest = After(record, FixedPart);
        Take(ref rest, lengthBytes: 1); // session
        Take(ref rest, lengthBytes: 2); // ciphers
        Take(ref rest, lengthBytes: 1); // compressions
        var extensions = Take(ref rest, lengthBytes: 2);
        while (!extensions.IsEmpty)
        {
            var isServerName = extensions is [0, 0, ..];
            extensions = After(extensions, 2);
            var content = Take(ref extensions, lengthBytes: 2);
            if (isServerName)
            {
                var first = After(Take(ref content, lengthBytes: 2), 1);
                return OwnNames.Read(Encoding.ASCII.GetString(Take(ref first, lengthBytes: 2)));
            }
        }

        return null;
    }

    private static ReadOnlySpan<byte> After(ReadOnlySpan<byte> bytes, int count) => bytes[Math.Min(count, bytes.Length)..];

    // Takes a part that begins with its length. Of one that is cut off, it takes what is there.
    private static ReadOnlySpan<byte> Take(scoped ref ReadOnlySpan<byte> bytes, int lengthBytes)
    {
        var length = 0;
        foreach (var digit in bytes[..Math.Min(lengthBytes, bytes.Length)])
        {
            length = (length << 8) + digit;
        }

        var content = After(bytes, lengthBytes);
        bytes = After(content, length);
        return content[..Math.Min(length, content.Length)];
    }
}
