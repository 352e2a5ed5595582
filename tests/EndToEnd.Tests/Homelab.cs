using System.Text.Json.Nodes;

namespace NannyOrleans.EndToEnd.Tests;

/// <summary>
/// A single node whose router, DNS server, proxy and NannyOrleans server are guests. The agent only reaches the server while all four run,
/// the server dies with its guest, and the agent dies with its node. Only the first two start at boot, and a fifth is switched off.
/// </summary>
internal sealed class Homelab : IAsyncDisposable
{
    public const string Node = "pve1";
    public const int ServerGuest = 100;

    /// <summary>In the order in which they must start, which is not that of their IDs.</summary>
    public static readonly int[] Guests = [103, 102, 101, ServerGuest];

    private const string Plan = """
        host 1 pve1 10.99.0.11
        guest 100 lxc pve1 on nannyorleans
        guest 101 lxc pve1 on proxy
        guest 102 lxc pve1 on dns
        guest 103 lxc pve1 on router
        guest 104 lxc pve1 off archive

        """;

    private readonly DataDirectory directory = new();
    private Link link = null!;
    private string boot = string.Empty;
    private bool isReachable = true;
    private string campaigns = string.Empty;

    private Homelab() => Lab = new(directory.PathOf("lab"));

    public LabCluster Lab { get; }

    public Server Server { get; private set; } = null!;

    /// <summary>True while the server stays dead, even if its guest runs.</summary>
    public bool IsServerLost { get; set; }

    public static async Task<Homelab> Up()
    {
        var home = new Homelab();
        try
        {
            await home.Connect();
            return home;
        }
        catch
        {
            await home.DisposeAsync();
            throw;
        }
    }

    public async Task<string> StartUpdate()
    {
        var order = new JsonObject { ["mode"] = "apply", ["reboot"] = "always", ["limits"] = new JsonObject { ["settle_seconds"] = 1 } };
        var (status, body) = await Server.Send(HttpMethod.Post, campaigns, order);
        Assert.True(status is 202, $"{status}: {body}");
        return $"{campaigns}/{body!["id"]}";
    }

    public int[] ListRunning()
    {
        var sockets = File.ReadAllText("/proc/net/unix");
        var folder = directory.PathOf("lab/lxc");
        return [.. Guests.Append(104).Where(vmid => sockets.Contains($"{folder}/{vmid}/command", StringComparison.Ordinal))];
    }

    /// <summary>Lets the link, the server and the agent follow the guests and the node.</summary>
    public async Task Follow()
    {
        if (await Lab.BootId(Node) is var now && now != boot)
        {
            boot = now;
            await RestartAgent();
        }

        var running = ListRunning();
        if (Guests.All(running.Contains) != isReachable)
        {
            isReachable = !isReachable;
            (isReachable ? (Action)link.Mend : link.Cut)();
        }

        await Server.SetRunning(running.Contains(ServerGuest) && !IsServerLost);
    }

    public async Task RestartAgent()
    {
        await Lab.KillAgent(Node);
        Lab.StartAgent(Node);
    }

    public async Task<int> CountReboots() =>
        (await Lab.Verb("referee")).Split('\n').Count(line => line.Contains(" off (reboot)", StringComparison.Ordinal));

    public async ValueTask DisposeAsync()
    {
        await Lab.DisposeAsync();
        if (link is not null)
        {
            await link.DisposeAsync();
            await Server.DisposeAsync();
        }

        directory.Dispose();
    }

    private async Task Connect()
    {
        await File.WriteAllTextAsync(directory.PathOf("plan"), Plan);
        await Lab.Verb("up", "--plan", directory.PathOf("plan"));
        foreach (var (index, vmid) in Guests.Index())
        {
            await Lab.Verb("conf", $"{vmid}", "startup", $"order={index + 1},up=1");
            await Lab.Verb("conf", $"{vmid}", "onboot", index < 2 ? "1" : "0");
        }

        boot = await Lab.BootId(Node);
        Server = await Server.Start(directory.PathOf("data"));
        link = new(Server.Url);
        await Lab.Register(Node, Server, link.Url);
        Lab.StartAgent(Node);
        await Server.Knows(1, Guests.Length);
        campaigns = $"/api/clusters/{(await Server.Get("/api/clusters"))[0]!["id"]}/campaigns";
    }
}
