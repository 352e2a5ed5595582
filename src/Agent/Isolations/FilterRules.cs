namespace NannyOrleans.Agent.Isolations;

/// <summary>
/// Writes the nftables table that isolates a guest. It uses neither connection tracking nor marks, so it also stops established
/// connections, and can't disturb a guest's firewall or VPN client.
/// </summary>
internal static class FilterRules
{
    // The same as storage_ports in external-data.sh. A migration of a remote database would escape the snapshot.
    private const string DatabasePorts = "{ 1433, 1521, 2379, 3306-3309, 5432-5439, 5984, 6379, 6432, 8086, 9042, 9200, 26257, 27017 }";

    private const string IsNew = "tcp flags & (syn | ack) == syn";
    private const string Links =
        "icmpv6 type { 130-136, 143 } accept; udp sport { 67, 68, 546, 547 } udp dport { 67, 68, 546, 547 } accept;";

    private const string Queries = "udp dport 53 accept; tcp dport { 53, 853 } accept;";

    private const string Answers = $"{IsNew} drop; udp sport 53 accept; tcp sport {{ 53, 853 }} accept; "
        + "icmp type destination-unreachable accept; icmpv6 type { destination-unreachable, packet-too-big } accept;";

    // A new connection is refused at once, so that a service's start doesn't hang. Other packets are dropped, because TCP sends them again.
    private const string Block = "set blocked4 { type ipv4_addr . inet_service; flags dynamic; size 200; }; "
        + "set blocked6 { type ipv6_addr . inet_service; flags dynamic; size 200; }; "
        + $"chain block {{ {Links} {Queries} {IsNew} add @blocked4 {{ ip daddr . tcp dport }}; "
        + $"{IsNew} add @blocked6 {{ ip6 daddr . tcp dport }}; {IsNew} reject with tcp reset; drop; }};";

    /// <summary>The rules inside a container's network namespace. They run before any NAT, so they also cover published ports.</summary>
    /// <param name="uplinks">The container's interfaces.</param>
    /// <param name="update">The control group whose TCP connections may pass.</param>
    public static string ForContainer(IEnumerable<string> uplinks, ControlGroup update)
    {
        var names = Quote(uplinks);
        var isOfUpdate = $"socket cgroupv2 level {update.Level} \"{update.PathForNft}\"";
        return $"{Block} "
            + $"chain incoming {{ type filter hook prerouting priority -350; iifname != {names} accept; {Links} {Answers} "
            + $"meta l4proto tcp {isOfUpdate} accept; drop; }}; "
            + $"chain outgoing {{ type filter hook output priority -350; oifname != {names} accept; "
            + $"tcp dport != {DatabasePorts} {isOfUpdate} accept; jump block; }}; "
            + $"chain forwarded {{ type filter hook forward priority -350; oifname {names} jump block; }};";
    }

    private static string Quote(IEnumerable<string> names) => $"{{ {string.Join(", ", names.Select(name => $"\"{name}\""))} }}";
}
