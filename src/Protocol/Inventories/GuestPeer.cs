using System.Text.Json.Serialization;

namespace NannyOrleans.Protocol.Inventories;

/// <summary>An address that a guest uses, or that uses the guest. The server finds the guest that has this address.</summary>
/// <param name="Kind">One of the constants of this type. It is text, so that a server can skip a kind that it does not know.</param>
/// <param name="Address">The IP address.</param>
public sealed record GuestPeer(string Kind, string Address)
{
    /// <summary>The guest's DNS server.</summary>
    public const string Resolver = "resolver";

    /// <summary>The guest's default gateway.</summary>
    public const string Gateway = "gateway";

    /// <summary>The server of a network file system that the guest has mounted, or of a storage that holds one of its disks.</summary>
    public const string Mount = "mount";

    /// <summary>A server that the guest has connected to.</summary>
    public const string Server = "server";

    /// <summary>A client that has connected to the guest.</summary>
    public const string Client = "client";

    /// <summary>The most peers of one guest.</summary>
    public const int MaxCount = 128;

    private const int LongestText = 64;

    /// <summary>The listening TCP port of a connection; 0 for the other kinds.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public int Port { get; init; }

    internal static bool AreSound(IReadOnlyList<GuestPeer> peers) =>
        peers.Count <= MaxCount && peers.All(peer => peer is { Kind.Length: <= LongestText, Address.Length: <= LongestText });
}
