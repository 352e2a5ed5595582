using System.Text.Json.Nodes;

namespace NannyOrleans.EndToEnd.Tests;

/// <summary>A campaign that empties a host for a person, in a cluster with Proxmox VE 8 and 9.</summary>
[Long]
[Collection("campaigns that meet trouble")]
public sealed class CampaignByHandTests
{
    private const string Plan =
        """
        host 1 pve1 10.99.0.11 9.2
        host 2 pve2 10.99.0.12 8.4
        host 3 pve3 10.99.0.13 9.2
        guest 100 lxc pve1 on web-server-01
        guest 101 lxc pve3 on db-server-01
        ha 101

        """;

    [Fact]
    public async Task The_host_waits_through_a_power_cut_and_a_killed_server_and_no_guest_goes_to_8()
    {
        Cluster.NeedContainers();
        await using var lab = await CampaignLab.Up(["pve1", "pve2", "pve3"], Plan, containers: 2);
        var (where, boots) = (await lab.Containers(), await lab.Boots());
        Assert.Equal("ha-pinned", await lab.Refused(Order("pve3")));

        var id = await lab.Start(Order("pve1"));
        await IsHeld("may-restart");
        Assert.Equal("pve3", (await lab.Containers())[100]);
        Assert.Equal(boots, await lab.Boots());

        await lab.Lab.Verb("power-off", "pve1");
        await lab.Server.Restart();
        await IsHeld("offline");
        await lab.Lab.Verb("power-on", "pve1");
        await IsHeld("may-restart");

        var cluster = (string)(await lab.Get(id))["cluster"]!;
        var approve = $"/api/clusters/{cluster}/campaigns/{id}/approve";
        Assert.Equal(202, (await lab.Server.Send(HttpMethod.Post, approve, new JsonObject { ["node"] = "pve1" })).Item1);
        var ended = await lab.Ends(id);
        var timeline = await lab.Timeline(id);
        TestContext.Current.TestOutputHelper?.WriteLine(timeline);
        Assert.True((string?)ended["status"] is "completed", $"{ended}\n{timeline}");
        Assert.Equal(where, await lab.Containers());
        Assert.Contains("quorum held", await lab.Lab.Verb("referee"), StringComparison.Ordinal);
        Assert.Empty((await lab.Server.Get("/api/reboots")).AsArray());

        Task IsHeld(string state) => lab.Until(id, campaign => (string?)campaign["held_host"]?["state"] == state, $"pve1 to be {state}");
    }

    private static JsonObject Order(string host) => new()
    {
        ["mode"] = "apply",
        ["by_hand"] = true,
        ["nodes"] = new JsonArray(host),
        ["limits"] = new JsonObject { ["settle_seconds"] = 1 },
    };
}
