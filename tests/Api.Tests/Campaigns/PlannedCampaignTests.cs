using NannyOrleans.Api.Tests.Support;

namespace NannyOrleans.Api.Tests.Campaigns;

/// <summary>Rolling updates that start later, through the API.</summary>
[NotQuick]
public sealed class PlannedCampaignTests(SharedServer shared)
{
    private const string List = "/api/campaigns/planned";

    [Fact]
    public async Task One_is_listed_with_its_freeze_for_those_who_see_its_cluster_until_it_is_cancelled()
    {
        await using var host = await HostPeer.Register(shared.Admin, Some.Cluster());
        var path = $"/api/clusters/{host.Cluster}/campaigns";
        var at = DateTimeOffset.UtcNow.AddDays(20);
        var body = new { mode = "apply", guests = "all", ceph_flags = false, start_at = at };
        var freeze =
            new { name = $"freeze-{host.Cluster}", until = $"{at.AddDays(3):yyyy-MM-dd}", clusters = new[] { host.Cluster.Value } };
        (await shared.Admin.PostJson("/api/freezes", freeze)).Is(200);

        var planned = (await shared.Admin.PostJson($"{path}/planned", body)).Is(201);
        var id = planned.Text("id");
        Assert.Contains(freeze.name, planned.Text("reason"), StringComparison.Ordinal);
        Assert.True(await Stops(body));
        Assert.False(await Stops(new { mode = "apply" }));
        (await shared.Admin.PostJson($"{path}/planned", body)).IsProblem(409, "planned-already");

        // Its schedule can be read and saved as any other.
        var schedule = $"/api/schedules/{Uri.EscapeDataString(planned.Text("schedule")!)}";
        var spec = (await shared.Admin.Get(schedule)).Is(200).Json.GetProperty("spec");
        Assert.Equal("""{"guests":"all","ceph_flags":false}""", spec.GetProperty("options").GetRawText());
        (await shared.Admin.Send("PUT", schedule, System.Text.Encoding.UTF8.GetBytes(spec.GetRawText()))).Is(200);

        var viewer = await shared.SignIn(("viewer", host.Cluster.Value), ("operator", await OtherCluster()));
        Assert.Equal(id, Assert.Single((await viewer.Get(List)).Is(200).Json.EnumerateArray()).GetProperty("id").GetString());
        (await viewer.Send("POST", $"{List}/{id}/cancel")).Is(403);
        (await shared.Admin.Send("POST", $"{List}/{id}/cancel")).Is(204);
        Assert.Empty((await viewer.Get(List)).Json.EnumerateArray());
        (await shared.Admin.Send("DELETE", $"/api/freezes/{freeze.name}")).Is(204);

        async Task<bool> Stops(object asked)
        {
            var freezes = (await shared.Admin.PostJson($"{path}/plan", asked)).Is(200).Json.GetProperty("freezes").EnumerateArray();
            return freezes.Single(named => named.GetProperty("name").GetString() == freeze.name).GetProperty("stops").GetBoolean();
        }

        async Task<string> OtherCluster()
        {
            await using var other = await HostPeer.Register(shared.Admin, Some.Cluster());
            return other.Cluster.Value;
        }
    }

    [Theory]
    [InlineData("apply", null, "start_at")]
    [InlineData("apply", -1, "start_at")]
    [InlineData("apply", 31, "start_at")]
    [InlineData("dry-run", 1, "mode")]
    public async Task A_wrong_time_or_mode_is_named(string mode, int? days, string field)
    {
        var body = new { mode, start_at = days is null ? null : $"{DateTimeOffset.UtcNow.AddDays(days.Value):O}" };
        var answer = (await shared.Admin.PostJson("/api/clusters/any/campaigns/planned", body)).Is(400);
        Assert.Equal(field, Assert.Single(answer.Json.GetProperty("errors").EnumerateObject()).Name);
    }
}
