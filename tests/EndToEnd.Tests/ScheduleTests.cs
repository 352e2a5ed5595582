using System.Text.Json.Nodes;

namespace NannyOrleans.EndToEnd.Tests;

[Collection(nameof(GuestLab))]
public sealed class ScheduleTests(GuestLab lab)
{
    [Fact]
    public async Task A_freeze_holds_a_failing_test_ring_stops_production_and_then_groups_get_the_tested_versions_in_order()
    {
        Cluster.NeedContainers();
        await Post("groups", """{"name":"dns","filter":"name=='ring-dns'"}""");
        await Post("groups", """{"name":"web","filter":"name=='ring-web'","after":["dns"],"held_packages":["lab-db"]}""");
        await Post("schedules", """
            {"name":"test","action":"patch-guests","filter":"name=='ring-test'","when":"0 0 29 2 *","options":{"exclusions":["lab-tls"]}}
            """);
        await Post("schedules", """
            {"name":"production","action":"patch-guests","groups":["web","dns"],"when":"0 0 29 2 *","follows":{"schedule":"test","days":0}}
            """);

        await Post("freezes", """{"name":"now","until":"2999-01-01"}""");
        Assert.Equal("frozen", (string?)(await Run("test"))["run"]!["reason"]?["code"]);
        Assert.Equal(LabCluster.Old, await lab.Lab.Versions(GuestLab.RingTest));
        await lab.Server.Send(HttpMethod.Delete, "/api/freezes/now");

        await lab.Lab.Inside(GuestLab.RingTest, "sh", "-c", """echo 'DPkg::Pre-Invoke {"false";};' >/etc/apt/apt.conf.d/broken""");
        Assert.Equal("1 failed", (string?)(await Run("test"))["run"]!["text"]);
        Assert.Equal("ring-stopped", (string?)(await Run("production"))["run"]!["reason"]?["code"]);
        Assert.Equal(LabCluster.Old, await lab.Lab.Versions(GuestLab.RingDns));

        await lab.Lab.Inside(GuestLab.RingTest, "rm", "/etc/apt/apt.conf.d/broken");
        Assert.Equal("1 updated", (string?)(await Run("test"))["run"]!["text"]);
        await lab.Server.Until(() => lab.Server.Get("/api/schedules/production"), one => one["notice"] is null, "the ring to be well");
        await lab.Lab.Inside(GuestLab.RingWeb, "sh", "-ec", NewerWeb);
        var targets = (await Run("production"))["targets"]!.AsArray();

        var tested = new Dictionary<string, string>(LabCluster.New) { ["lab-tls"] = LabCluster.Old["lab-tls"] };
        Assert.Equal(tested, await lab.Lab.Versions(GuestLab.RingDns));
        Assert.Equal(new(tested) { ["lab-db"] = LabCluster.Old["lab-db"] }, await lab.Lab.Versions(GuestLab.RingWeb));
        var patches = await Task.WhenAll(targets.Select(one => lab.Server.Get($"/api/patches/{one!["operation_id"]}")));
        Assert.Equal(["lab-web=1.24.0"], PatchingTests.Texts(patches[0]["versions"]));
        Assert.True(
            (DateTimeOffset)patches[1]["completed_at"]! <= (DateTimeOffset)patches[0]["started_at"]!, "web began before dns had ended");
    }

    // A second repository with a version that the test ring has never seen.
    private const string NewerWeb = """
        mkdir /srv/newer
        awk -v RS= '/^Package: lab-web/' /srv/repo/Packages | sed 's/^Version: .*/Version: 9.0/' >/srv/newer/Packages
        echo 'deb [trusted=yes] file:/srv/newer ./' >>/etc/apt/sources.list
        """;

    private async Task<JsonNode> Post(string path, string? json = null)
    {
        var (status, body) = await lab.Server.Send(HttpMethod.Post, $"/api/{path}", json is null ? null : JsonNode.Parse(json));
        Assert.True(status < 300, $"{status}: {body}");
        return body!;
    }

    private async Task<JsonNode> Run(string schedule)
    {
        var path = $"/api/schedules/{schedule}/runs/{(await Post($"schedules/{schedule}/runs"))["id"]}";
        await lab.Server.Until(() => lab.Server.Get(path), one =>
            (string?)one["run"]!["status"] is not ("starting" or "planning"), "a plan");
        return await lab.Server.Until(() => lab.Server.Get(path), one => one["run"]!["ended_at"] is not null, $"{schedule} to end");
    }
}
