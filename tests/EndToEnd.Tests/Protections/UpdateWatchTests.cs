namespace NannyOrleans.EndToEnd.Tests.Protections;

/// <summary>A guest that an update has left worse, and the days after.</summary>
[Collection(nameof(ProtectionLab))]
public sealed class UpdateWatchTests(ProtectionLab lab)
{
    [Fact]
    public async Task The_healthy_snapshot_outlives_the_next_update_until_a_person_accepts_the_guest()
    {
        var vmid = await lab.Guest();
        await lab.Put($"{vmid}", """{"rollback":"never"}""");
        var broken = await lab.Ends(lab.Server.StartPatch($"{vmid}", "apply", "lab-tls"), "probe-failed");
        var healthy = $"{broken["evidence"]!["snapshot"]!["name"]}";

        // Reverting the packages didn't help, so they aren't held.
        var next = await lab.Ends(lab.Start(vmid), null);
        var versions = await lab.Lab.Versions(vmid);
        Assert.All(LabCluster.New.Where(fix => fix.Key is not "lab-web"), fix => Assert.Equal(fix.Value, versions[fix.Key]));
        Assert.Contains(healthy, lab.Snapshots(vmid));
        Assert.Contains($"snapshot {healthy} is kept", $"{next["warnings"]}");
        Assert.Equal("probe-failed", (string?)(await lab.Server.Get($"/api/agents/{vmid}"))["update_failure"]?["code"]);
        Assert.Contains("is still marked as unhealthy. tcp port 8080: gone", await lab.Ctl("probe", $"{vmid}"));
        await lab.Points(vmid, points => points.Any(point => (bool)point!["kept"]!));

        Assert.Contains("is accepted as it is", await lab.Ctl("accept", $"{vmid}", "--yes"));
        await lab.Points(vmid, points => points.All(point => !(bool)point!["kept"]!));
        Assert.Equal("none", $"{(await lab.Server.Get($"/api/agents/{vmid}/aftercare"))["state"]}");
    }

    [Fact]
    public async Task A_restart_after_which_a_service_is_gone_has_failed_and_keeps_no_snapshot_of_earlier_work()
    {
        var vmid = await lab.Guest(breaks: ":");
        await lab.Ends(lab.Start(vmid), null);
        var id = (await lab.Send(HttpMethod.Post, "reboots", $$"""{"agent_id":"{{vmid}}"}"""))["id"];
        var ended = await lab.Server.Until(() => lab.Server.Get($"/api/reboots/{id}"), one => one["completed_at"] is not null, "its end");
        Assert.Equal("worse-after-restart", (string?)ended["failure"]?["code"]);
        Assert.Contains("port 8080 stopped answering", $"{ended["failure"]!["message"]}");
        Assert.Contains("is still marked as unhealthy", await lab.Ctl("probe", $"{vmid}"));
        var point = Assert.Single((await lab.Server.Get($"/api/agents/{vmid}/restore-points")).AsArray())!;
        Assert.Equal((false, false), ((bool)point["kept"]!, (bool)point["default"]!));
        Assert.Contains("has no snapshot from just before that", await lab.Ctl("rollback", $"{vmid}", "--yes"));
    }
}
