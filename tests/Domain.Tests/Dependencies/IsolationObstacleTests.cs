using NannyOrleans.Protocol.Inventories;

namespace NannyOrleans.Domain.Tests.Dependencies;

public sealed class IsolationObstacleTests
{
    private const string ServerMac = "02:00:00:00:00:01";

    [Theory]
    [InlineData(GuestPeer.Resolver, 0, true)]
    [InlineData(GuestPeer.Gateway, 0, true)]
    [InlineData(GuestPeer.Mount, 0, true)]
    [InlineData(GuestPeer.Server, 53, true)]
    [InlineData(GuestPeer.Server, 8080, false)]
    public void A_guest_stays_online_for_others_that_resolve_route_or_store_through_it(string use, int port, bool staysOnline)
    {
        var estate = new Estate().AddPeer("web", use, "provider", port);

        Assert.Equal(staysOnline, estate.Discover().FindIsolationObstacle(estate["provider"].Vmid) is not null);
        Assert.Null(estate.Discover().FindIsolationObstacle(estate["web"].Vmid));
    }

    [Theory]
    [InlineData("nanny", true)]
    [InlineData("proxy", true)]
    [InlineData("wiki", false)]
    public void The_server_and_the_way_to_it_stay_online(string guest, bool staysOnline)
    {
        var estate = Estate.Parse("proxy>nanny proxy>wiki");
        estate["nanny"] = estate["nanny"] with { Networks = [new("net0", ServerMac, "vmbr0", null)] };

        Assert.Equal(staysOnline, estate.Discover(ServerMac).FindIsolationObstacle(estate[guest].Vmid) is not null);
    }
}
