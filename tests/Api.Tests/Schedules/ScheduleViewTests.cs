using System.Text;
using NannyOrleans.Api.Tests.Support;
using NannyOrleans.Contracts.Schedules;
using static NannyOrleans.Api.Tests.Schedules.SimulatedFleet;

namespace NannyOrleans.Api.Tests.Schedules;

/// <summary>What the API shows of schedules and freezes, and to whom.</summary>
[NotQuick]
[Collection<Stepped>]
public sealed class ScheduleViewTests(SteppedServer server)
{
    private Caller Admin => server.Admin;

    [Fact]
    public async Task A_role_for_one_cluster_sees_its_part_of_a_schedule_and_nothing_of_other_clusters()
    {
        await using var mine = await HostPeer.Register(Admin, Some.Cluster());
        await using var other = await HostPeer.Register(Admin, Some.Cluster());
        await mine.ConnectWith(server.Url, Some.Container("own-guest"));
        await other.ConnectWith(server.Url, Some.Container("secret-guest"), Some.Container("secret-too"));
        var both = $"both-{Some.Vmid()}";
        var theirs = $"secret-{Some.Vmid()}";
        await Save(both, """ "names":["own-guest","secret-guest"],"filter":"name!='secret-too'","options":{"exclusions":["secret"]} """);
        await Save(theirs, """ "names":["secret-guest"] """);
        var path = $"/api/schedules/{both}";
        var id = (await Admin.Send("POST", $"{path}/runs")).Is(202).Text("id");
        await mine.Report(Some.Success(await mine.TakePatch("own-guest", "dry-run")));
        await other.Report(Some.Success(await other.TakePatch("secret-guest", "dry-run")));
        await server.Until(() => Admin.Get(path), answer => answer.Body.Contains("awaiting-approval"), "the plan");
        var local = await server.SignIn(("operator", mine.Cluster.Value), ("approver", mine.Cluster.Value));

        var seen = Assert.Single(Read<ScheduleView[]>((await local.Get("/api/schedules")).Is(200)));
        Assert.Equal((both, true, 1, 1), (seen.Name, seen.Partial, seen.Next!.Targets, seen.Current!.Total));
        Assert.Equal(2, Read<ScheduleView>(await Admin.Get(path)).Current!.Total);
        var planned = Assert.Single(Read<RunPlanView>((await local.Get($"{path}/runs/{id}/plan")).Is(200)).Machines);
        Assert.Equal(("own-guest", new PlannedPackage("nginx", "1.18.0", "1.24.0", true)), (planned.Name, planned.Packages![0]));
        string[] paths =
        [
            "/api/schedules", path, $"{path}/targets", $"{path}/runs", $"{path}/runs/{id}", $"{path}/runs/{id}/plan",
            "/api/calendar?days=92", "/api/previews/choices",
        ];
        foreach (var asked in paths)
        {
            var body = (await local.Get(asked)).Is(200).Body;
            Assert.DoesNotContain("secret", body);
            Assert.DoesNotContain(other.Cluster.Value, body);
        }

        (await local.Get($"/api/schedules/{theirs}")).Is(404);
        (await local.Get($"/api/schedules/{theirs}/runs")).Is(404);
        (string, string)[] changes = [("PUT", path), ("DELETE", path), ("POST", $"{path}/runs"), ("POST", $"{path}/runs/{id}/approve")];
        foreach (var (method, changed) in changes)
        {
            Assert.DoesNotContain(other.Cluster.Value, (await local.Send(method, changed, "{}"u8.ToArray())).Is(403).Body);
        }

        var preview = await local.PostLikeCurl("/api/previews/schedule", """{"action":"patch-guests","when":"daily 3:00"}""");
        Assert.Equal("own-guest", Assert.Single(Read<SchedulePreview>(preview.Is(200)).Matching.Machines).Name);
        (await Admin.Send("DELETE", path)).Is(204);
        (await Admin.Send("DELETE", $"/api/schedules/{theirs}")).Is(204);

        async Task Save(string name, string machines) => (await Admin.PostLikeCurl("/api/schedules", $$"""
            {"name":"{{name}}","action":"patch-guests","when":"0 0 29 2 *","approval_hours":1,
             "clusters":["{{mine.Cluster}}","{{other.Cluster}}"],{{machines}}}
            """)).Is(201);
    }

    [Theory]
    [InlineData(""" "from":"2998-12-20","until":"2999-01-02" """, "2999-01-02")]
    [InlineData(""" "until":"2999-01-02 18:00" """, "2999-01-02 18:00")]
    [InlineData(""" "calendar":"BEGIN:VCALENDAR\nVERSION:2.0\nEND:VCALENDAR" """, null)]
    public async Task A_freeze_gives_back_what_was_typed_and_saving_that_changes_nothing(string times, string? until)
    {
        await using var host = await HostPeer.Register(Admin, Some.Cluster());
        var path = $"/api/freezes/f-{Some.Vmid()}";

        var saved = await Put($$"""{"time_zone":"Europe/Berlin","clusters":["{{host.Cluster}}"],{{times}}}""");
        var spec = saved.Json.GetProperty("spec");
        var again = await Put(spec.GetRawText());
        (await Admin.Send("DELETE", path)).Is(204);

        Assert.Equal(until, spec.GetProperty("until").GetString());
        Assert.Equal(saved.Body, again.Body);

        async Task<Answer> Put(string json) => (await Admin.Send("PUT", path, Encoding.UTF8.GetBytes(json))).Is(200);
    }

    [Fact]
    public async Task The_editor_knows_the_machines_of_a_cluster_that_no_schedule_names()
    {
        await using var named = await HostPeer.Register(Admin, Some.Cluster());
        await using var other = await HostPeer.Register(Admin, Some.Cluster());
        await named.ConnectWith(server.Url, [.. Enumerable.Range(0, 100).Select(number => Some.Container($"named-{number}"))]);
        await other.ConnectWith(server.Url, Some.Container("other-guest"));
        var local = await server.SignIn(("operator", other.Cluster.Value));
        var name = $"named-{Some.Vmid()}";

        // What this reads is kept for 5 ms a machine.
        (await Admin.PostLikeCurl("/api/schedules", $$"""
            {"name":"{{name}}","action":"patch-guests","when":"0 0 29 2 *","clusters":["{{named.Cluster}}"]}
            """)).Is(201);
        var choices = await local.Get("/api/previews/choices");
        (await Admin.Send("DELETE", $"/api/schedules/{name}")).Is(204);

        Assert.Contains("other-guest", choices.Is(200).Body);
    }

    [Fact]
    public async Task A_wrong_filter_gets_one_short_line()
    {
        var answer = (await Admin.PostLikeCurl("/api/previews/group", """{"filter":"web"}""")).Is(400);

        Assert.Equal(
            "Unknown field 'web'. A filter looks like tags=='web' or name~'db'.",
            answer.Json.GetProperty("errors").GetProperty("filter")[0].GetString());
    }
}
