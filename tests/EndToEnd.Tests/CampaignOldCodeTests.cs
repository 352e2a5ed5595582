using System.Text.Json.Nodes;

namespace NannyOrleans.EndToEnd.Tests;

/// <summary>Old code on a host, from its agent to a campaign's end.</summary>
[Collection("campaigns")]
public sealed class CampaignOldCodeTests
{
    [Long]
    [Fact]
    public async Task A_host_without_updates_is_restarted_for_old_code_and_the_plan_says_why()
    {
        Cluster.NeedContainers();
        await using var lab = await CampaignLab.Up(["pve1", "pve2", "pve3"]);
        Assert.Null(await Campaign(lab)); // for its new kernel
        var boot = await lab.Lab.BootId("pve1");

        // A host of the lab has no processes of its own, so a restart does not end this one.
        var process = Directory.CreateDirectory($"{lab.Lab.RootOf("pve1")}/proc/700").FullName;
        await File.WriteAllTextAsync($"{process}/cgroup", "0::/system.slice/lxcfs.service\n");
        await File.WriteAllTextAsync($"{process}/stat", "700 (lxcfs) S 1 1 1 0 -1 0 0 0 0 0 0 0 0 0 20 0 1 0 500 0 0\n");
        File.CreateSymbolicLink($"{process}/exe", "/usr/bin/lxcfs (deleted)");
        var plan = await lab.Server.Until(() => lab.Plan(Order()), one => one["nodes"]![0]!["reboot_reason"] is not null, "the reason");
        Assert.Equal("LXC uses outdated libraries (lxcfs)", (string?)plan["nodes"]![0]!["reboot_reason"]);

        Assert.Equal("pve1 was rebooted, and still needs a reboot: LXC uses outdated libraries (lxcfs).", await Campaign(lab));
        Assert.NotEqual(boot, await lab.Lab.BootId("pve1"));
        Assert.Equal(2, (await lab.Server.Get("/api/reboots")).AsArray().Count);
    }

    private static JsonObject Order() => new()
    {
        ["mode"] = "apply",
        ["reboot"] = "if-needed",
        ["nodes"] = new JsonArray("pve1"),
        ["limits"] = new JsonObject { ["settle_seconds"] = 1 },
    };

    // The host's note.
    private static async Task<string?> Campaign(CampaignLab lab)
    {
        var id = await lab.Start(Order());
        var ended = await lab.Ends(id);
        Assert.True((string?)ended["status"] is "completed", $"{ended}\n{await lab.Timeline(id)}");
        return (string?)ended["nodes"]![0]!["note"];
    }
}
