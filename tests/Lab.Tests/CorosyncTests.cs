using System.Text.Json.Nodes;

namespace NannyOrleans.Lab.Tests;

/// <summary>A host without corosync: stopped alone, and not reached yet in a boot.</summary>
[NotQuick]
public sealed class CorosyncTests
{
    [Fact]
    public async Task A_host_whose_corosync_alone_is_stopped_remembers_its_peers_and_has_no_quorum()
    {
        await using var lab = await LabUnderTest.Up("--simulated", "--hosts", "3", "--containers", "3");
        await lab.Must("pve1", "ha-manager add ct:100");
        Assert.Equal(0, (await lab.Verb("corosync", "pve3", "stop")).ExitCode);
        var seen = await Members(lab, "pve3");
        Assert.Equal((0, "1 1 1"), ((int)seen["cluster"]!["quorate"]!, Online(seen)));
        Assert.Equal((1, "1 1 0"), ((int)(await Members(lab, "pve1"))["cluster"]!["quorate"]!, Online(await Members(lab, "pve1"))));

        var status = await lab.Run("pve3", "pvecm status");
        Assert.Equal((1, "Cannot initialize CMAP service\n"), (status.ExitCode, status.StandardError));
        Assert.EndsWith("Secure auth:      on\n\n", status.StandardOutput, StringComparison.Ordinal);
        var votes = await lab.Run("pve3", "corosync-quorumtool -s");
        Assert.Equal((1, "", "Cannot initialize CMAP service\n"), (votes.ExitCode, votes.StandardOutput, votes.StandardError));
        Assert.Equal((255, "cluster not ready - no quorum?\n"), await Said(lab, "pve3", "pct start 100"));
        Assert.Matches(
            @"^quorum No quorum on node 'pve3'!\nmaster pve\d \(active, .*\)\nfencing armed \(CRM watchdog active\)\n",
            await lab.Must("pve3", "ha-manager status"));
        Assert.Equal("inactive\nactive\n", (await lab.Run("pve3", "systemctl is-active corosync pve-cluster")).StandardOutput);
        Assert.Contains("Total votes:      2\n", await lab.Must("pve1", "pvecm status"), StringComparison.Ordinal);

        Assert.Equal(0, (await lab.Verb("corosync", "pve3", "start")).ExitCode);
        Assert.Equal(1, (int)(await Members(lab, "pve3"))["cluster"]!["quorate"]!);
    }

    [Fact]
    public async Task Until_corosync_is_there_a_host_that_boots_looks_like_one_of_its_own()
    {
        await using var lab = await LabUnderTest.Up("--simulated", "--hosts", "3", "--containers", "0");
        Assert.Equal(0, (await lab.Verb("reboot-as", "pve1", "no-corosync")).ExitCode);
        Assert.Equal(0, (await lab.Verb("host", "pve1", "off")).ExitCode);
        Assert.Equal(0, (await lab.Verb("host", "pve1", "on")).ExitCode);
        Assert.Equal("nodename version", string.Join(' ', (await Members(lab, "pve1")).AsObject().Select(k => k.Key)));
        Assert.Contains("  node {\n    name: pve3\n", await File.ReadAllTextAsync($"{lab.Root("pve1")}/etc/pve/corosync.conf"),
            StringComparison.Ordinal); // which tells it apart
        Assert.Single(JsonNode.Parse(await lab.Must("pve1", "pvesh get /cluster/status --output-format json"))!.AsArray());
        Assert.Equal(1, (await lab.Run("pve1", "pvecm status")).ExitCode);
        Assert.Equal("0 1 1", Online(await Members(lab, "pve2")));

        Assert.Equal(0, (await lab.Verb("corosync", "pve1", "start")).ExitCode);
        Assert.Equal("1 1 1", Online(await Members(lab, "pve1")));
        Assert.Equal(0, (await lab.Verb("corosync", "pve1", "stop")).ExitCode);
        Assert.Equal(0, (await lab.Verb("pmxcfs", "pve1", "stop")).ExitCode);
        Assert.Equal(0, (await lab.Verb("pmxcfs", "pve1", "start")).ExitCode);
        Assert.Null((await Members(lab, "pve1"))["cluster"]); // a pmxcfs that begins remembers nobody
    }

    private static async Task<JsonNode> Members(LabUnderTest lab, string host) =>
        JsonNode.Parse(await File.ReadAllTextAsync($"{lab.Root(host)}/etc/pve/.members"))!;

    private static string Online(JsonNode members) =>
        string.Join(' ', members["nodelist"]!.AsObject().Select(n => (int)n.Value!["online"]!));

    private static async Task<(int Code, string Error)> Said(LabUnderTest lab, string host, string line)
    {
        var result = await lab.Run(host, line);
        return (result.ExitCode, result.StandardError);
    }
}
