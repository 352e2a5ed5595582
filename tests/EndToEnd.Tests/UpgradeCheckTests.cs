using System.Text.Json.Nodes;

namespace NannyOrleans.EndToEnd.Tests;

/// <summary>The lab's <c>pve8to9</c>, from the request through a real agent to the verdict.</summary>
[Collection(nameof(Cluster))]
public sealed class UpgradeCheckTests(Cluster cluster)
{
    [Fact]
    public async Task A_host_is_checked_and_its_findings_are_read()
    {
        Cluster.NeedContainers();
        var answer = await cluster.Server.Client.PostAsJsonAsync("/api/upgrade-checks", new JsonObject { ["agent_id"] = "pve1" });
        Assert.True((int)answer.StatusCode is 202, await answer.Content.ReadAsStringAsync());

        var report = await cluster.Server.Until(
            () => cluster.Server.Get("/api/upgrade-checks?agent_id=pve1"),
            one => (string?)one["hosts"]![0]!["verdict"] is not "running",
            "the upgrade check of pve1");

        Assert.True((string?)report["hosts"]![0]!["verdict"] is "warnings" or "passed", report.ToJsonString());
        var findings = report["findings"]!.AsArray().Select(one => $"{one!["level"]} {one["section"]}: {one["text"]}").ToArray();
        Assert.Contains("pass CLUSTER: the cluster has quorum", findings);
        Assert.Contains("pass PACKAGES: this host runs Proxmox VE 9 already", findings);
    }
}
