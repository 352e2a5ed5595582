using System.Buffers.Binary;
using System.Globalization;
using System.Net;
using NannyOrleans.Protocol.Protections;

namespace NannyOrleans.Agent.HealthChecks;

/// <summary>A socket that listens in a guest, or a port that a container of Docker or Podman publishes there.</summary>
/// <param name="Protocol"><c>tcp</c> or <c>udp</c>.</param>
/// <param name="Address">What it is bound to.</param>
/// <param name="Port">The guest's port.</param>
/// <param name="Program">The name of its process, or of the container's first one. Empty when only systemd or the kernel has it.</param>
internal sealed record Listener(string Protocol, IPAddress Address, int Port, string Program)
{
    /// <summary>The probe of the container that publishes it; null for a socket.</summary>
    public string? Container { get; init; }

    /// <summary>The port that its program sees.</summary>
    public int InnerPort { get; init; } = Port;

    /// <summary>True when nothing listens behind a published port.</summary>
    public bool IsClosedInside { get; init; }

    public bool IsOnAllAddresses => Address.Equals(IPAddress.Any) || Address.Equals(IPAddress.IPv6Any);

    /// <summary>The name of the probe that its port listens.</summary>
    public string PortProbe => $"{Protocol} port {Port}";

    /// <summary>Reads the fields of a line <c>@socket</c>; null when they are not all there.</summary>
    public static Listener? OfSocket(string[] fields)
    {
        if (fields is not [var protocol, var hexAddress, var hexPort, var program]
            || hexAddress.Length is not (8 or 32)
            || !hexAddress.All(char.IsAsciiHexDigit)
            || !ushort.TryParse(hexPort, NumberStyles.HexNumber, CultureInfo.InvariantCulture, out var port))
        {
            return null;
        }

        // The kernel prints an address as words of 32 bits, each in the processor's order.
        var bytes = Convert.FromHexString(hexAddress);
        for (var at = 0; at < bytes.Length; at += 4)
        {
            BitConverter.TryWriteBytes(bytes.AsSpan(at), BinaryPrimitives.ReadUInt32BigEndian(bytes.AsSpan(at)));
        }

        var address = new IPAddress(bytes);
        return new(protocol, address.IsIPv4MappedToIPv6 ? address.MapToIPv4() : address, port, program);
    }

    /// <summary>Reads the fields of a line <c>@published</c>; null when they are not all there.</summary>
    public static Listener? OfContainer(string[] fields)
    {
        if (fields is not [var container, var protocol, var bound, var outer, var inner, var program, var listens]
            || !IPAddress.TryParse(bound is "" ? "0.0.0.0" : bound, out var address)
            || !ushort.TryParse(outer, CultureInfo.InvariantCulture, out var port)
            || !ushort.TryParse(inner, CultureInfo.InvariantCulture, out var innerPort))
        {
            return null;
        }

        return new(protocol, address, port, program)
        {
            Container = PlainText.Of(ProbeResult.Container + container, 100),
            InnerPort = innerPort,
            IsClosedInside = listens is "0",
        };
    }

    /// <summary>The addresses at which it is reached from within its guest.</summary>
    public IPAddress[] AddressesInside()
    {
        if (Address.Equals(IPAddress.IPv6Any))
        {
            return [IPAddress.IPv6Loopback, IPAddress.Loopback]; // it takes both, and the guest may have IPv6 switched off
        }

        return IsOnAllAddresses ? [IPAddress.Loopback] : [Address];
    }
}
