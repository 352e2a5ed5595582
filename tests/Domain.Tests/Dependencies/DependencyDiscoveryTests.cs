using NannyOrleans.Protocol.Inventories;

namespace NannyOrleans.Domain.Tests.Dependencies;

/// <summary>Which peers of a guest count as dependencies.</summary>
public sealed class DependencyDiscoveryTests
{
    [Theory]
    [InlineData(GuestPeer.Resolver, 0, "a>b: DNS server")]
    [InlineData(GuestPeer.Gateway, 0, "a>b: default gateway")]
    [InlineData(GuestPeer.Mount, 0, "a>b: network storage")]
    [InlineData(GuestPeer.Server, 5432, "a>b: port 5432")]
    [InlineData(GuestPeer.Client, 8000, "b>a: port 8000")] // a proxy's short connection is only seen at its backend
    [InlineData(GuestPeer.Server, 22, null)]
    [InlineData(GuestPeer.Client, 9100, null)]
    [InlineData("of-a-later-agent", 0, null)]
    public void A_peer_is_a_dependency_unless_it_only_manages_the_guest(string kind, int port, string? expected) =>
        Assert.Equal(expected, new Estate().AddPeer("a", kind, "b", port).Describe().SingleOrDefault());

    [Fact]
    public void A_connection_that_both_ends_report_is_one_reason() =>
        Assert.Equal(["app>db: port 80"], Estate.Parse("app>db").AddPeer("db", GuestPeer.Client, "app", 80).Describe());

    [Theory]
    [InlineData(GuestStatus.Running, 0)]
    [InlineData(GuestStatus.Stopped, 1)]
    public void An_address_of_two_running_guests_belongs_to_neither(GuestStatus ofClone, int dependencies)
    {
        var estate = Estate.Parse("app>db");
        estate["clone"] = estate["clone"] with { Status = ofClone, Addresses = estate["db"].Addresses };

        Assert.Equal(dependencies, estate.Describe().Length);
    }

    [Fact]
    public void A_provider_stays_one_while_it_reboots()
    {
        var estate = Estate.Parse("app>db");
        estate["db"] = estate["db"] with { Status = GuestStatus.Stopped, Addresses = null, LastAddresses = estate["db"].Addresses };

        Assert.Single(estate.Describe());
    }

    [Fact]
    public void A_gateway_does_not_depend_on_the_guests_that_it_forwards_to() => Assert.Equal(
        ["web>router: default gateway"],
        new Estate().AddPeer("web", GuestPeer.Gateway, "router").AddPeer("web", GuestPeer.Client, "router", 443).Describe());

    [Theory]
    [InlineData(12, 0)] // a monitor
    [InlineData(6, 6)] // a reverse proxy
    public void A_guest_that_connects_to_nearly_all_others_is_a_monitor(int connected, int dependencies)
    {
        var words = Enumerable.Range(0, 12).Select(number => number < connected ? $"hub>g{number}" : $"g{number}");

        Assert.Equal(dependencies, Estate.Parse(string.Join(' ', words)).Describe().Length);
    }

    [Fact]
    public void The_servers_own_guest_depends_on_its_DNS_server_but_not_on_what_it_connects_to()
    {
        var estate = Estate.Parse("nanny>mail").AddPeer("nanny", GuestPeer.Resolver, "dns");
        estate["nanny"] = estate["nanny"] with { Networks = [new("net0", "02:00:00:00:00:01", "vmbr0", null)] };

        Assert.Equal(["nanny>dns: DNS server"], estate.Describe("02:00:00:00:00:01"));
    }
}
