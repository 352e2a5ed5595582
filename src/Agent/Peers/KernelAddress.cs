using System.Buffers.Binary;
using System.Globalization;
using System.Net;

namespace NannyOrleans.Agent.Peers;

/// <summary>Parses the addresses in <c>/proc/net/tcp</c> and <c>route</c>, which are little-endian words of eight hex digits.</summary>
internal static class KernelAddress
{
    /// <summary>Returns null for text that is no address. An IPv4 address on an IPv6 socket is returned as IPv4.</summary>
    public static IPAddress? Parse(ReadOnlySpan<byte> hex)
    {
        if (hex.Length is not (8 or 32))
        {
            return null;
        }

        Span<byte> bytes = stackalloc byte[hex.Length / 2];
        for (var at = 0; at < bytes.Length; at += 4)
        {
            if (!uint.TryParse(hex.Slice(at * 2, 8), NumberStyles.AllowHexSpecifier, CultureInfo.InvariantCulture, out var word))
            {
                return null;
            }

            BinaryPrimitives.WriteUInt32LittleEndian(bytes[at..], word);
        }

        var address = new IPAddress(bytes);
        return address.IsIPv4MappedToIPv6 ? address.MapToIPv4() : address;
    }
}
