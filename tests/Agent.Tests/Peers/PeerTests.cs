using System.Net;
using System.Text;
using NannyOrleans.Agent.Configuration;
using NannyOrleans.Agent.Linux;
using NannyOrleans.Agent.Peers;
using NannyOrleans.Agent.Proxmox;
using NannyOrleans.Agent.Tests.Support;
using NannyOrleans.Protocol.Ids;
using NannyOrleans.Protocol.Inventories;

namespace NannyOrleans.Agent.Tests.Peers;

/// <summary>The discovery of the addresses that a guest uses, and that use it.</summary>
public sealed class PeerTests : IDisposable
{
    private static readonly Vmid App = new(100);

    private readonly string root = Directory.CreateTempSubdirectory().FullName;
    private readonly SetClock clock = new();

    public PeerTests() => Directory.CreateDirectory(Host.State);

    private Host Host => new(root, string.Empty);

    public void Dispose() => Directory.Delete(root, recursive: true);

    [Theory]
    [InlineData(1_000, true)]
    [InlineData(130_000, false)]
    public void A_routing_table_that_holds_a_blocklist_is_not_read(int routes, bool isRead)
    {
        using var host = new LabHost();
        host.Write("route", string.Concat(Enumerable.Repeat($"{"*\t0100000A\t00000000\t0005",-127}\n", routes)));

        var discovery = new PeerDiscovery(host.Host, ContainerProbe.LxcAttach, TimeSpan.Zero, TimeProvider.System);
        var text = discovery.ReadText(host.Host.At("/route"));

        Assert.Equal(isRead, text.Length > 0);
    }

    [Theory]
    [InlineData("0200000A:1F40 0300000A:B26E 06", "client 10.0.0.3 8000")] // TIME_WAIT
    [InlineData("0200000A:B26E 0400000A:1538 08", "server 10.0.0.4 5432")] // CLOSE_WAIT
    [InlineData("0000000000000000FFFF00000200000A:1F40 0000000000000000FFFF00000300000A:B26E 01", "client 10.0.0.3 8000")]
    [InlineData("000000FD000000000000000002000000:B26E 000000FD000000000000000004000000:1538 01", "server fd00::4 5432")]
    [InlineData("0200000A:0050 0300000A:B26E 06", null)] // its listener has stopped
    [InlineData("0200000A:B26E 0400000A:1538 02", null)] // nobody has answered
    [InlineData("0200000A:1F40 070200C0:B26E 01", null)] // a visitor from the internet
    [InlineData("0200000A:B26E 0200000A:1538 01", null)] // the guest itself
    [InlineData("nonsense", null)]
    public void A_connection_names_a_client_or_a_server(string row, string? expected)
    {
        var table = new SocketTable();
        table.Add(Encoding.ASCII.GetBytes($"  sl  local_address rem_address   st\n   0: {row} 0:0\n"));
        table.Add(Encoding.ASCII.GetBytes("   1: 00000000:1F40 00000000:0000 0A 0:0\n"));

        var peers = table.FindPeers(address => PeerDiscovery.MayBeGuest(address, [IPAddress.Parse("10.0.0.2")]));

        Assert.Equal(expected, peers.Select(peer => $"{peer.Kind} {peer.Address} {peer.Port}").SingleOrDefault());
    }

    [Fact]
    public void Resolvers_gateways_shares_and_the_startup_order_are_read_from_their_files()
    {
        const string Routes = "eth0\t00000000\t0100000A\t0003\t0\t0\t0\t00000000\t0\n"
            + "eth0\t0000000A\t00000000\t0001\t0\t0\t0\t00FFFFFF\t0\n";
        const string Mounts = "/dev/sda / ext4 rw 0 0\nnas:/a /a nfs4 rw,clientaddr=10.0.0.2,addr=10.0.0.9 0 0\n";
        const string ResolvConf = "# nameserver 10.0.0.1\nnameserver 127.0.0.53\nnameserver\t10.0.0.53\nnameserver x";

        Assert.Equal(["10.0.0.53"], PeerFiles.FindResolvers(ResolvConf));
        Assert.Equal(["10.0.0.1"], PeerFiles.FindGateways(Routes));
        Assert.Equal(["10.0.0.9"], PeerFiles.FindFileServers(Mounts));
        Assert.Equal(2, GuestConf.Parse(GuestType.Qemu, "startup: up=30,order=2\n").StartupOrder);
        Assert.Null(GuestConf.Parse(GuestType.Lxc, "startup: up=30\n").StartupOrder);
    }

    [Fact]
    public void A_connection_is_remembered_for_two_weeks_also_across_a_restart()
    {
        var database = new GuestPeer(GuestPeer.Server, "10.0.0.4") { Port = 5432 };
        var first = new PeerMemory(Host, clock);
        first.Add(App, database);
        first.Save();

        var second = new PeerMemory(Host, clock);
        clock.Now += TimeSpan.FromDays(14);
        second.Prune(new HashSet<Vmid> { App });
        Assert.Equal([database], second.List(App));

        clock.Now += TimeSpan.FromDays(1);
        second.Prune(new HashSet<Vmid> { App });
        Assert.Empty(second.List(App));
    }

    [Fact]
    public void Many_clients_neither_change_the_list_for_ever_nor_crowd_out_a_guest()
    {
        var memory = new PeerMemory(Host, clock);
        for (var number = 0; number < 1000; number++)
        {
            memory.Add(App, new(GuestPeer.Client, $"10.1.{number / 256}.{number % 256}") { Port = 443 }, isStranger: true);
        }

        memory.Add(App, new(GuestPeer.Client, "10.0.0.3") { Port = 443 });

        Assert.Equal(65, memory.List(App).Count);
    }

    private sealed class SetClock : TimeProvider
    {
        public DateTimeOffset Now { get; set; } = DateTimeOffset.UnixEpoch;

        public override DateTimeOffset GetUtcNow() => Now;
    }
}
