using NannyOrleans.Protocol.Ids;
using NannyOrleans.Protocol.Inventories;

namespace NannyOrleans.Domain.Dependencies;

/// <summary>One guest's use of another guest in the same cluster.</summary>
/// <param name="Dependent">The guest that uses the other one.</param>
/// <param name="Provider">The guest that is used.</param>
/// <param name="Reasons">The uses that were discovered; at least one.</param>
public sealed record Dependency(Vmid Dependent, Vmid Provider, IReadOnlyList<DependencyReason> Reasons);

/// <summary>One way in which a guest uses its provider.</summary>
/// <param name="Kind"><c>resolver</c>, <c>gateway</c>, <c>mount</c> or <c>connection</c>.</param>
/// <param name="Port">The provider's TCP port of a connection; null for the other kinds.</param>
public sealed record DependencyReason(string Kind, int? Port)
{
    /// <summary>The kind of a TCP connection, whichever of its ends has reported it.</summary>
    public const string Connection = "connection";

    /// <summary>The reason for people, such as <c>DNS server</c> or <c>port 5432</c>.</summary>
    public string Text => Kind switch
    {
        GuestPeer.Resolver => "DNS server",
        GuestPeer.Gateway => "default gateway",
        GuestPeer.Mount => "network storage",
        _ => $"port {Port}",
    };
}
