using System.Text.Json.Nodes;

namespace NannyOrleans.Lab.Tests;

/// <summary>The made-up Ceph's health follows from what is set, from flags, and from the hosts.</summary>
[NotQuick]
public sealed class CephTests
{
    [Fact]
    public async Task Flags_and_hosts_that_are_off_are_warnings_of_their_own()
    {
        var plan = Path.GetTempFileName();
        await File.WriteAllTextAsync(plan, "host 1 pve1 10.99.0.11\nhost 2 pve2 10.99.0.12\nhost 3 pve3 10.99.0.13\nceph HEALTH_OK\n");
        await using var lab = await LabUnderTest.Up("--simulated", "--plan", plan);
        File.Delete(plan);
        Assert.Equal(("HEALTH_OK", ""), await Health(lab, "pve1"));
        for (var again = 0; again < 2; again++)
        {
            var set = await lab.Run("pve1", "ceph osd set noout");
            Assert.Equal((0, "noout is set\n"), (set.ExitCode, set.StandardError));
        }

        Assert.Equal(("HEALTH_WARN", "OSDMAP_FLAGS"), await Health(lab, "pve2"));
        Assert.Contains("noout", JsonNode.Parse(await lab.Must("pve3", "ceph osd dump --format json"))!["flags_set"]!.AsArray().Select(f => (string?)f));
        await lab.Must("pve1", "ceph osd unset noout");
        Assert.DoesNotContain("noout", await lab.Must("pve3", "ceph osd dump --format json"), StringComparison.Ordinal);
        Assert.Equal(22, (await lab.Run("pve1", "ceph osd set nothing")).ExitCode);

        var group = await lab.Run("pve1", "ceph osd set-group noout osd.1 osd.9");
        Assert.Equal((0, "osd.9 does not exist. \n"), (group.ExitCode, group.StandardError));
        Assert.Equal(("HEALTH_WARN", "OSD_FLAGS"), await Health(lab, "pve2"));
        var osds = JsonNode.Parse(await lab.Must("pve3", "ceph osd dump --format json"))!["osds"]!.AsArray();
        Assert.Equal(["exists up", "exists noout up", "exists up"], osds.Select(osd => string.Join(' ', osd!["state"]!.AsArray())));
        await lab.Must("pve1", "ceph osd unset-group noout osd.1");

        Assert.Equal(0, (await lab.Verb("power-off", "pve3")).ExitCode);
        Assert.Equal(("HEALTH_WARN", "MON_DOWN OSD_DOWN OSD_HOST_DOWN PG_DEGRADED"), await Health(lab, "pve1"));
        var status = JsonNode.Parse(await lab.Must("pve1", "pvesh get /cluster/ceph/status --output-format json"))!;
        Assert.Equal((3, 2), ((int)status["osdmap"]!["num_osds"]!, (int)status["osdmap"]!["num_up_osds"]!));
        Assert.Equal(["pve1", "pve2"], status["quorum_names"]!.AsArray().Select(n => (string?)n));
        var quorum = JsonNode.Parse(await lab.Must("pve1", "ceph mon stat --format json"))!["quorum"]!.AsArray();
        Assert.Equal(["pve1", "pve2"], quorum.Select(monitor => (string?)monitor!["name"]));
        Assert.Equal(0, (await lab.Verb("network", "cut", "pve2")).ExitCode);
        Assert.Equal(1, (await lab.Run("pve1", "ceph status --format json")).ExitCode); // one monitor of three answers nobody
        Assert.NotEqual(0, (await lab.Run("pve1", "pvesh get /cluster/ceph/status --output-format json")).ExitCode);

        foreach (var words in new string[][] { ["power-on", "pve3"], ["network", "join", "pve2"], ["ceph", "HEALTH_ERR"] }) { Assert.Equal(0, (await lab.Verb(words)).ExitCode); }
        Assert.Equal(("HEALTH_ERR", "OSD_NEARFULL"), await Health(lab, "pve1"));
    }

    [Fact]
    public async Task A_lab_without_ceph_says_so()
    {
        await using var lab = await LabUnderTest.Up("--simulated", "--hosts", "1", "--containers", "0");
        Assert.Contains("this lab has no Ceph", (await lab.Verb("ceph", "HEALTH_WARN")).StandardError, StringComparison.Ordinal);
        Assert.Contains("this lab has no real Ceph", (await lab.Verb("ceph-judge")).StandardError, StringComparison.Ordinal);
        var status = await lab.Run("pve1", "pvesh get /cluster/ceph/status --output-format json");
        Assert.Contains("binary not installed", status.StandardError, StringComparison.Ordinal);
        Assert.Equal(1, (await lab.Run("pve1", "ceph status")).ExitCode); // the program itself comes with Proxmox VE
    }

    [Fact]
    public async Task Monitors_and_osds_say_whether_they_may_stop_and_a_node_without_ceph_has_none()
    {
        var plan = Path.GetTempFileName();
        var hosts = string.Concat(Enumerable.Range(1, 4).Select(i => $"host {i} pve{i} 10.99.0.1{i}\n"));
        await File.WriteAllTextAsync(plan, $"{hosts}ceph HEALTH_OK on=pve1,pve2,pve3\n");
        await using var lab = await LabUnderTest.Up("--simulated", "--plan", plan);
        File.Delete(plan);
        var daemons = JsonNode.Parse(await lab.Must("pve1", "ceph node ls --format json"))!;
        Assert.Equal(("pve2", 1, 3),
            ((string?)daemons["mon"]!["pve2"]![0], (int)daemons["osd"]!["pve2"]![0]!, daemons["osd"]!.AsObject().Count));
        var safe = await lab.Run("pve1", "ceph mon ok-to-stop pve1");
        Assert.Equal((0, "quorum should be preserved (pve2,pve3) after stopping [pve1]\n"), (safe.ExitCode, safe.StandardError));
        Assert.True((bool)JsonNode.Parse(await lab.Must("pve1", "ceph osd ok-to-stop 0"))!["ok_to_stop"]!);

        Assert.Equal(0, (await lab.Verb("power-off", "pve3")).ExitCode);
        var few = await lab.Run("pve1", "ceph mon ok-to-stop pve1");
        Assert.Equal((16, "Error EBUSY: not enough monitors would be available (pve2) after stopping mons [pve1]\n"),
            (few.ExitCode, few.StandardError));
        var unsafeNow = await lab.Run("pve1", "ceph osd ok-to-stop 0 --format json");
        Assert.Equal(16, unsafeNow.ExitCode);
        Assert.Matches("^Error EBUSY: unsafe to stop osd\\(s\\) at this time \\(\\d+ PGs are or would become offline\\)\n$",
            unsafeNow.StandardError);
        Assert.False((bool)JsonNode.Parse(unsafeNow.StandardOutput)!["ok_to_stop"]!);
        await lab.Must("pve1", "ceph osd ok-to-stop 9 && ceph mon ok-to-stop nope && ceph mds ok-to-stop nope"); // none of them exists

        Assert.True(File.Exists($"{lab.Root("pve4")}/etc/pve/ceph.conf")); // the whole cluster's
        var none = await lab.Run("pve4", "pvesh get /cluster/ceph/status --output-format json");
        Assert.Equal((2, "binary not installed: /usr/bin/ceph-mon\n"), (none.ExitCode, none.StandardError));
    }

    private static async Task<(string? Status, string Checks)> Health(LabUnderTest lab, string host)
    {
        var health = JsonNode.Parse(await lab.Must(host, "ceph status --format json"))!["health"]!;
        return ((string?)health["status"], string.Join(' ', health["checks"]!.AsObject().Select(c => c.Key).Order(StringComparer.Ordinal)));
    }
}
