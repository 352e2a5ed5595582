using System.Text.Json.Nodes;

namespace NannyOrleans.EndToEnd.Tests.Protections;

/// <summary>A real Podman with a Quadlet unit, and a registry, in an unprivileged container.</summary>
[Long]
public sealed class PodmanTests(ProtectionLab lab) : IClassFixture<ProtectionLab>
{
    private const int Vmid = ProtectionLab.WithPodman;

    private const string Quadlet = """
        [Container]
        Image=127.0.0.1:5000/shop:1
        AutoUpdate=registry
        HealthCmd=! grep bad /version
        HealthInterval=1s
        [Install]
        WantedBy=multi-user.target
        """;

    [Fact]
    public async Task A_unit_gets_its_new_image_and_an_unhealthy_one_is_rolled_back_or_reverted_and_held()
    {
        Cluster.NeedContainers();
        await lab.Lab.Verb("conf", $"{Vmid}", "rootfs", $"thin:vm-{Vmid}-disk-0,size=4G");
        await lab.Pct("start", $"{Vmid}");
        await Shell(
            """
            lab-image shop:1 one; lab-image other:1 one; mkdir -p /etc/containers/systemd
            printf '%s\n' "$1" >/etc/containers/systemd/shop.container; systemctl daemon-reload; systemctl start shop
            podman run -d --name loose --restart always 127.0.0.1:5000/other:1 >/dev/null 2>&1
            """,
            Quadlet);
        await Runs();
        var good = await Shell("lab-image other:1 two >/dev/null; lab-image shop:1 two");

        var check = $"{await Run("dry-run", null)}";
        Assert.Contains(good, check);
        await lab.Server.Until(() => lab.Server.Get($"/api/applications?agent_id={Vmid}"), rows => $"{rows}".Contains("no-label"), "rows");
        Assert.Equal("2", await Shell("podman images -q | wc -l"));

        Assert.Contains("container systemd-shop", $"{(await Run("apply", null))["evidence"]!["before"]}");
        Assert.Equal("two one 2", await Shell($"echo $({Version("systemd-shop")}; {Version("loose")}; podman images -q | wc -l)"));

        // The containers run on, and no probe can see them.
        await Shell("printf '#!/bin/sh\\nexit 125\\n' >/usr/local/bin/podman; chmod 755 /usr/local/bin/podman");
        Assert.Contains("Podman did not answer", $"{(await lab.Ends(lab.Start(Vmid), null))["warnings"]}");

        await Shell("rm /usr/local/bin/podman; podman rm -f loose");
        var bad = await Shell("lab-image shop:1 bad");
        await lab.AcceptDataLoss(Vmid);
        await Run("dry-run", null);
        await Run("apply", "rolled-back");
        await lab.Server.Until(() => lab.Server.Get("/api/packages/exceptions"), holds => $"{holds}".Contains(bad), "the hold");
        await Runs();
        Assert.Equal("two", await Shell(Version("systemd-shop")));

        await lab.Put($"{Vmid}", """{"revert":true}""");
        await Shell("lab-image shop:1 'bad again'");
        await Run("dry-run", null);
        await Run("apply", "reverted");
        await Runs();
        Assert.Equal(("two", 1), (await Shell(Version("systemd-shop")), lab.Tasks("vzrollback", Vmid)));
    }

    private static string Version(string container) => $"podman exec {container} busybox cat /version";

    private async Task Runs()
    {
        await lab.Server.Until(() => lab.Server.Get($"/api/agents/{Vmid}"), row => $"{row["status"]}" is "running", "the guest to run");
        await lab.Server.Until(() => Shell("podman ps || :"), said => said.Contains("(healthy)"), "the unit to run");
    }

    private async Task<string> Shell(string script, params string[] arguments) =>
        (await lab.Lab.Inside(Vmid, ["sh", "-ec", script, "sh", .. arguments])).Trim();

    private Task<JsonNode> Run(string mode, string? code) =>
        lab.Ends(lab.Server.StartPatch(new() { ["agent_id"] = $"{Vmid}", ["mode"] = mode, ["source"] = "podman" }), code);
}
