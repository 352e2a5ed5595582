using System.Buffers.Binary;
using System.Globalization;
using System.Net;
using NannyOrleans.Health.Checks;

namespace NannyOrleans.Health.Observations;

/// <summary>A listening socket, or a port that a Docker or Podman container publishes.</summary>
/// <param name="Protocol"><c>tcp</c> or <c>udp</c>.</param>
/// <param name="Address">The address that it is bound to.</param>
/// <param name="Port">The machine's port.</param>
/// <param name="Program">The name of its process, or of the container's first one. Empty when only systemd or the kernel holds it.</param>
public sealed record Listener(string Protocol, IPAddress Address, int Port, string Program)
{
    /// <summary>The container that publishes the port; null for a socket.</summary>
    public CheckId? Container { get; init; }

    /// <summary>The port that its program sees.</summary>
    public int InnerPort { get; init; } = Port;

    /// <summary>True when nothing listens behind a published port.</summary>
    public bool IsClosedInside { get; init; }

    /// <summary>True when the container behind such a closed port has a TCP connection to another machine.</summary>
    public bool IsClient { get; init; }

    /// <summary>True when connections have waited a second or more for the program to accept them.</summary>
    public bool HasBacklog { get; init; }

    /// <summary>True when its program has a serial port or a printer open.</summary>
    public bool HoldsDevice { get; init; }

    /// <summary>True when it is bound to every address of the machine.</summary>
    public bool IsOnAllAddresses => Address.Equals(IPAddress.Any) || Address.Equals(IPAddress.IPv6Any);

    /// <summary>True when only the machine itself can reach it.</summary>
    public bool IsLoopback => IPAddress.IsLoopback(Address);

    /// <summary>The check that its port is open.</summary>
    public CheckId PortId => Protocol is "tcp" ? CheckId.TcpPort(Port) : CheckId.UdpPort(Port);

    /// <summary>Reads the fields of a <c>@socket</c> row; null when it is incomplete.</summary>
    public static Listener? ParseSocket(string[] fields)
    {
        if (fields is not [var protocol, var hexAddress, var hexPort, var program, .. var flags]
            || hexAddress.Length is not (8 or 32)
            || !hexAddress.All(char.IsAsciiHexDigit)
            || !ushort.TryParse(hexPort, NumberStyles.HexNumber, CultureInfo.InvariantCulture, out var port))
        {
            return null;
        }

        // The kernel prints an address as words of 32 bits, each in the processor's byte order.
        var bytes = Convert.FromHexString(hexAddress);
        for (var at = 0; at < bytes.Length; at += 4)
        {
            BitConverter.TryWriteBytes(bytes.AsSpan(at), BinaryPrimitives.ReadUInt32BigEndian(bytes.AsSpan(at)));
        }

        var address = new IPAddress(bytes);
        return new(protocol, address.IsIPv4MappedToIPv6 ? address.MapToIPv4() : address, port, program)
        {
            HasBacklog = flags.Contains("backlog"),
            HoldsDevice = flags.Contains("device"),
        };
    }

    /// <summary>Reads the fields of a <c>@published</c> row; null when it is incomplete.</summary>
    public static Listener? ParsePublished(string[] fields)
    {
        if (fields is not [var container, var protocol, var bound, var outer, var inner, var program, var listens, .. var flags]
            || !IPAddress.TryParse(bound is "" ? "0.0.0.0" : bound, out var address)
            || !ushort.TryParse(outer, CultureInfo.InvariantCulture, out var port)
            || !ushort.TryParse(inner, CultureInfo.InvariantCulture, out var innerPort))
        {
            return null;
        }

        return new(protocol, address, port, program)
        {
            Container = CheckId.Container(container),
            InnerPort = innerPort,
            IsClosedInside = listens is "0",
            IsClient = flags.Contains("client"),
            HoldsDevice = flags.Contains("device"),
        };
    }

    /// <summary>Lists the addresses at which the machine itself reaches it.</summary>
    public IPAddress[] ListLocalAddresses()
    {
        if (Address.Equals(IPAddress.IPv6Any))
        {
            return [IPAddress.IPv6Loopback, IPAddress.Loopback]; // it accepts both, and the machine may have IPv6 switched off
        }

        return IsOnAllAddresses ? [IPAddress.Loopback] : [Address];
    }

    /// <summary>True when a client can connect to it at this address of the machine.</summary>
    public bool IsReachedAt(IPAddress address) => IsOnAllAddresses || Address.Equals(address);
}
