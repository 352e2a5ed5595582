using System.Text.Json;
using System.Text.Json.Nodes;
using NannyOrleans.Api.Tests.Schedules;
using NannyOrleans.Api.Tests.Support;
using NannyOrleans.Contracts.Operations;
using NannyOrleans.Ctl.Machines;
using NannyOrleans.Domain.Compliance;
using NannyOrleans.Protocol.Jobs;

namespace NannyOrleans.Api.Tests.Protections;

/// <summary>Each answer that can know it names the guests that can't have their protection.</summary>
[NotQuick]
public sealed class ForecastTests(SharedServer shared)
{
    private const string OnDir = "rootfs is on local, a storage of type dir without snapshots for it";

    [Fact]
    public async Task Saving_a_protection_group_or_schedule_names_the_guest_and_so_does_its_diagnosis()
    {
        var guest = Some.Container() with { NoSnapshot = OnDir };
        var other = Some.Container();
        await using var host = await HostPeer.Register(shared.Admin, Some.Cluster());
        await host.Connect(shared.Server.Url);
        await host.ReportInventory(Some.Inventory(host, guest, other) with { Protects = true });
        var group = new { filter = $"proxmox_cluster=='{host.ClusterName}'" };
        var name = guest.Name;

        Assert.Empty(Unprotected(await Put($"groups/{name}", group)));
        var preview = $"/api/protections/group:{name}/preview";
        Assert.Equal([name], Unprotected(await shared.Admin.Get($"{preview}?method=snapshot")));
        Assert.Empty(Unprotected(await shared.Admin.Get($"{preview}?method=snapshot-or-backup&need=")));
        Assert.Contains("snapshot-or-backup", (await shared.Admin.Get($"{preview}?method=photo")).NamesField("method"));
        Assert.Empty(Unprotected(await shared.Admin.Get($"/api/protections/group:{name}")));
        Assert.Equal([name], Unprotected(await Put($"protections/group:{name}", new { method = "snapshot" })));
        Assert.Equal([name], Unprotected(await Put($"groups/{name}", group)));
        Assert.Equal([name], Unprotected(await Put($"protections/{name}", new { keep_days = 1 })));
        Assert.Contains(name, Unprotected(await shared.Admin.Get("/api/protections/default")));
        await using var elsewhere = await HostPeer.Register(shared.Admin, Some.Cluster());
        var stranger = await shared.SignIn(("viewer", elsewhere.Cluster.Value));
        Assert.Empty(Unprotected(await stranger.Get("/api/protections/default")));

        var schedule = new { name, action = "patch-guests", clusters = new[] { host.Cluster.Value }, when = "0 0 29 2 *" };
        var saved = (await shared.Admin.PostJson("/api/schedules", schedule)).Is(201);
        Assert.Equal([name], Unprotected(saved));
        var next = saved.Json.GetProperty("next");
        Assert.Equal((1, 1), (next.GetProperty("targets").GetInt32(), next.GetProperty("skipped").GetInt32()));
        Assert.Contains(OnDir, Assert.Single(next.GetProperty("notes").EnumerateArray()).GetString());
        var rolling = new { schedule.clusters, schedule.when, action = "campaign", options = new { guests = "all" } };
        Assert.Equal([name], Unprotected(await Put($"schedules/{name}", rolling)));

        var diagnosis = (await shared.Admin.PostJson($"/api/agents/{name}/diagnose", new { })).Is(202);
        Assert.Equal(JsonValueKind.Null, diagnosis.Json.GetProperty("checks").ValueKind);
        var job = await host.Take<Diagnose>(name);
        const string Runs = """{"checks":[{"name":"status","result":"ok","message":"It runs.","advice":null}]}""";
        await host.Report(new(job.Id, JobOutcome.Succeeded, null) { StandardOutput = Runs });
        var checks = (await shared.Admin.Get(diagnosis.Header("Location")!)).Json.GetProperty("checks").EnumerateArray().ToArray();
        var results = checks.Select(check => $"{check.GetProperty("name")} {check.GetProperty("result")}");
        Assert.Equal(["protection problem", "status ok"], results);
        Assert.Contains("Use a backup", checks[0].GetProperty("advice").GetString());

        (await shared.Admin.Send("DELETE", $"/api/schedules/{name}", [])).Is(204);
        (await shared.Admin.Send("DELETE", $"/api/groups/{name}", [])).Is(204);
    }

    [Fact]
    public void The_status_tells_failed_installations_from_failed_checks_and_lists_recent_rollbacks()
    {
        JsonObject[] troubled = [Troubled("pihole", "no-protection"), Troubled("shop", "rolled-back"), new() { ["name"] = "unchecked" }];
        JsonObject[] rollbacks =
        [
            Rollback("wiki", "succeeded", 1), Rollback("wiki", "failed", 2), Rollback("db", "failed", 3), Rollback("old", "succeeded", 25),
        ];
        var failures = new StatusRow(
            new(0, 0, 0, 0, 0, 0, [], []), [.. troubled.Select(row => new Machine(new(row)))],
            [.. rollbacks.Select(Ctl.ApiJson.Read<OperationView>)], tasks: 0, campaigns: 0, Some.Noon);
        Assert.Equal(["pihole"], failures.InstallationFailed);
        Assert.Equal(["shop", "wiki"], failures.RolledBack);
        Assert.Equal(["db"], failures.RollbackFailed);

        static JsonObject Troubled(string name, string code) =>
            new() { ["proxmox_role"] = "guest", ["name"] = name, ["install_failure"] = new JsonObject { ["code"] = code } };

        static JsonObject Rollback(string name, string status, int hoursAgo) =>
            new() { ["agent_id"] = name, ["name"] = name, ["status"] = status, ["completed_at"] = $"{Some.Noon.AddHours(-hoursAgo):O}" };
    }

    [Fact]
    [Long]
    public async Task Nannyctl_names_the_guest_with_its_choices_and_skips_one_at_which_a_campaign_halts()
    {
        await using var fleet = await SimulatedFleet.Start(setsClock: false, postgres: null, SimulatedFleet.Looking);
        fleet.Publish("openssl");
        fleet.AtWork = work => Task.FromResult(work.Name is not "full");
        var full = Guest("full");
        var cluster = (await fleet.AddCluster(1, Guest("pihole") with { NoSnapshot = OnDir }, full)).Value;
        await fleet.Batch("dry-run");

        const string Choice = "nannyctl protection set pihole --method snapshot-or-backup";
        Assert.Contains(Choice, await fleet.Ctl("protection", "set", "default", "--method", "snapshot"));
        Assert.Contains(Choice, await fleet.Ctl("group", "set", "dns", "--filter", "name=='pihole'"));
        Assert.Contains(Choice, await fleet.Ctl("schedule", "set", "sunday", "--action", "patch-guests", "--when", "0 0 29 2 *"));
        Assert.Contains("pihole will not be updated", await fleet.Ctl("campaign", "plan", cluster, "--mode", "apply", "--guests", "all"));
        var refused = await fleet.Ctl("patch", "pihole", "--yes");
        Assert.Contains($"pihole: {OnDir}.", refused);
        Assert.Contains(Choice, refused);

        var order = """{"mode":"apply","guests":"all","reboot":"never","limits":{"settle_seconds":0}}""";
        await fleet.Add($"clusters/{cluster}/campaigns", order);
        Assert.Contains("To go on without full", await fleet.Ctl("campaign", "watch", cluster));
        Assert.Matches("(?s)Rolling update halted.*full: Has no space left.*pihole: ", await fleet.Ctl("status"));
        Assert.Contains("halted at full, not at that guest", await fleet.Ctl("campaign", "skip", cluster, "pihole"));
        Assert.Contains("is running", await fleet.Ctl("campaign", "skip", cluster, $"{full.Vmid}"));
        Assert.Contains("completed: pve1 done", await fleet.Ctl("campaign", "watch", cluster));

        var report = await fleet.Until(
            async () => SimulatedFleet.Read<ComplianceReport>((await fleet.Admin.Get("/api/compliance")).Is(200)),
            found => found.Machines.Any(row => row is { Machine.Name: "pihole", Status: "compliant", Open: 1 }),
            "the report to know the update that was refused");
        Assert.Contains(report.Installs, install => install is { Name: "pihole", Failure: JobCode.NoProtection });
    }

    private static string[] Unprotected(Answer answer) =>
        [.. answer.Json.GetProperty("unprotected").EnumerateArray().Select(gap => gap.GetProperty("name").GetString()!)];

    private async Task<Answer> Put(string path, object body) =>
        (await shared.Admin.Send("PUT", $"/api/{path}", JsonSerializer.SerializeToUtf8Bytes(body))).Is(200);
}
