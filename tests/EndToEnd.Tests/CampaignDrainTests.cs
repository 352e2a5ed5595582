using System.Text.Json.Nodes;

namespace NannyOrleans.EndToEnd.Tests;

/// <summary>A campaign over a host whose containers cannot all leave it.</summary>
[Collection("campaigns that meet trouble")]
public sealed class CampaignDrainTests
{
    private const string Plan =
        """
        host 1 pve1 10.99.0.11
        host 2 pve2 10.99.0.12
        host 3 pve3 10.99.0.13
        guest 100 lxc pve1 on web-server-01
        guest 101 lxc pve1 on db-server-01
        guest 102 lxc pve1 on cache-server
        ha 100
        ha 101

        """;

    [Fact]
    [Long] // ExhaustiveTests has the rule
    public async Task A_service_that_HA_cannot_move_is_not_taken_down_unless_HA_is_to_stop_it()
    {
        Cluster.NeedContainers();
        await using var lab = await CampaignLab.Up(["pve1", "pve2", "pve3"], Plan, containers: 3);
        await lab.Lab.Verb("conf", "100", "mp0", "/srv,mp=/mnt");
        await lab.Lab.Verb("snapshot", "102", "before");
        var (where, started) = (await lab.Containers(), await lab.Lab.Start(100));
        JsonObject Order(string pinned) => new()
        {
            ["mode"] = "apply",
            ["nodes"] = new JsonArray("pve1"),
            ["reboot"] = "always",
            ["ha_pinned"] = pinned,
            ["limits"] = new JsonObject { ["settle_seconds"] = 1 },
        };

        var plan = await lab.Plan(Order("refuse"));
        Assert.Equal("ha-pinned", (string?)plan["refusal"]?["code"]);
        Assert.Equal(["ha", "ha", "shutdown"], Ways(plan));
        Assert.Equal("ha-pinned", await lab.Refused(Order("refuse")));
        Assert.Equal(started, await lab.Lab.Start(100));

        Assert.Equal(["shutdown", "ha", "shutdown"], Ways(await lab.Plan(Order("stop"))));
        var id = await lab.Start(Order("stop"));
        var ended = await lab.Ends(id);
        var timeline = await lab.Timeline(id);
        TestContext.Current.TestOutputHelper?.WriteLine($"{plan}\n{timeline}");
        Assert.True((string?)ended["status"] is "completed", $"{ended}\n{timeline}");
        Assert.Equal(where, await lab.Containers());
        Assert.Contains("HA is asked to stop 100 web-server-01, which cannot move.", timeline, StringComparison.Ordinal);
    }

    private static string?[] Ways(JsonNode plan) =>
    [
        .. plan["nodes"]![0]!["guests"]!.AsArray().OrderBy(guest => (int)guest!["vmid"]!).Select(guest => (string?)guest!["way"]),
    ];
}
