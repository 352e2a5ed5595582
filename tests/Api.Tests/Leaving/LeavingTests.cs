using NannyOrleans.Api.Tests.Support;
using NannyOrleans.Protocol;

namespace NannyOrleans.Api.Tests.Leaving;

[NotQuick]
[Collection<Stepped>]
public sealed class LeavingTests(SteppedServer server)
{
    private Caller Admin => server.Admin;

    [Theory]
    [InlineData("agents/{agent}")]
    [InlineData("agents/{cluster}%2Fpve1")] // after it was revoked
    [InlineData("clusters/{cluster}")]
    public async Task What_is_forgotten_leaves_only_its_history_and_can_come_back_as_new(string path)
    {
        await using var host = await HostPeer.Register(Admin, Some.Cluster());
        var web = Some.Container();
        await host.ConnectWith(server.Url, web);
        var hold = await Describe(web.Name);
        var ended = await Order(web.Name);
        await host.Report(Some.Success(await host.TakePatch(web, "dry-run")));
        var (sent, waiting) = (await Order(web.Name), await Order(web.Name));
        if (path.Contains('%'))
        {
            (await Admin.Send("POST", $"/api/agents/{host.Id}/revoke")).Is(204);
        }

        (await Admin.Send("DELETE", $"/api/{path.Replace("{agent}", host.Id.Value).Replace("{cluster}", host.Cluster.Value)}")).Is(204);
        Assert.True(host.Closed.IsCompleted);
        (await server.Anonymous.Refresh(Registration.ClientId, host.RefreshToken)).IsOAuthError("invalid_grant");
        Assert.Equal(("succeeded", "interrupted"), ((await Admin.Get(ended)).Text("status"), (await Admin.Get(sent)).Text("status")));
        Assert.Contains("was removed from NannyOrleans", (await Admin.Get(waiting)).Body);
        (await Admin.Get($"/api/clusters/{host.Cluster}")).Is(404);
        (await Admin.Get(hold)).Is(404);
        Assert.Equal("[]", (await Admin.Get($"/api/updates?cluster={host.Cluster}")).Body);
        Assert.Contains("register-agent", (await Admin.Get($"/api/audit?cluster={host.Cluster}")).Body);

        await using var again = await HostPeer.Register(Admin, host.Cluster);
        await again.ConnectWith(server.Url, web);
        Assert.DoesNotContain("fragile", (await Admin.Get($"/api/agents/{web.Name}")).Is(200).Body);
        Assert.True(again.HasNoJob());
    }

    [Fact]
    public async Task A_guest_is_forgotten_once_it_is_deleted()
    {
        await using var host = await HostPeer.Register(Admin, Some.Cluster());
        var web = Some.Container();
        await host.ConnectWith(server.Url, web);
        var hold = await Describe(web.Name);
        (await Admin.Send("DELETE", $"/api/agents/{web.Name}")).IsProblem(409, "still-there");
        await host.ReportInventory(Some.Placed(host));
        (await Admin.Send("DELETE", $"/api/agents/{web.Name}")).Is(204);
        await host.ReportInventory(Some.Placed(host));
        Assert.Equal("[]", (await Admin.Get($"/api/clusters/{host.Cluster}/guests")).Body);
        (await Admin.Get(hold)).Is(404);
    }

    [Fact]
    public async Task A_campaign_keeps_its_cluster_until_a_person_has_aborted_it()
    {
        await using var host = await HostPeer.Register(Admin, Some.Cluster());
        await host.Connect(server.Url);
        await host.ReportInventory(Some.Healthy(host));
        var campaign = (await Admin.PostJson($"/api/clusters/{host.Cluster}/campaigns", new { mode = "apply" })).Is(202).Text("id");
        (await Admin.Send("DELETE", $"/api/clusters/{host.Cluster}")).IsProblem(409, "campaign-running");
        await host.FallSilent(Admin);
        (await Admin.Send("DELETE", $"/api/clusters/{host.Cluster}")).IsProblem(409, "campaign-running");
        await Admin.Send("POST", $"/api/clusters/{host.Cluster}/campaigns/{campaign}/abort");
        (await Admin.Send("DELETE", $"/api/clusters/{host.Cluster}")).Is(204);
        Assert.Contains(campaign, (await Admin.Get("/api/campaigns?ended=true")).Body);
    }

    [Theory]
    [InlineData(false, true)] // reinstalled, or in another cluster
    [InlineData(true, false)] // renamed
    [InlineData(false, false, Traits = [TestSize.Trait, TestSize.Long])] // both
    public async Task A_successor_takes_over_tags_notes_and_holds(bool isSameCluster, bool isSameName)
    {
        var (name, uuid, web) = ($"pve{Some.Vmid()}", Some.Uuid(), Some.Container());
        await using var old = await HostPeer.Register(Admin, Some.Cluster(), name);
        await Report(old);
        await Describe(old.Id.Value);
        await Describe(web.Name);
        (await Replace(old)).IsProblem(409, "still-there");
        await old.FallSilent(Admin);
        await using var successor = await HostPeer.Register(
            Admin, isSameCluster ? old.Cluster : Some.Cluster(), isSameName ? name : $"{name}b");
        await Report(successor);

        var suggested = (await Admin.Get("/api/successions")).Is(200).Json.EnumerateArray().Select(one => one.GetRawText());
        Assert.Contains(successor.Id.Value, Assert.Single(suggested, one => one.Contains(old.Id.Value)));
        (await Replace(successor)).Is(204);
        (await Admin.Get($"/api/agents/{old.Id}")).Is(404);
        foreach (var heir in (string[])[successor.Node.Value, web.Name]) // by name: there is no second row
        {
            var row = (await Admin.Get($"/api/agents/{heir}")).Is(200);
            Assert.Equal(("fragile", "prod"), (row.Text("notes"), row.Json.GetProperty("tags")[0].GetString()));
            await Order(heir);
            var job = await successor.TakePatch(heir, "dry-run");
            Assert.Equal(["nginx"], job.Exclusions);
            await successor.Report(Some.Success(job));
        }

        Task<Answer> Replace(HostPeer by) => Admin.PostJson($"/api/agents/{old.Id}/replace", new { successor = by.Id.Value });

        async Task Report(HostPeer host)
        {
            await host.Connect(server.Url);
            await host.ReportInventory(Some.Inventory(host, web) with { Host = new() { SmbiosUuid = isSameName ? null : uuid } });
        }
    }

    private async Task<string> Order(string machine) =>
        (await Admin.PostLikeCurl("/api/patches", Some.Order(machine))).Is(202).Header("Location")!;

    // Gives the address of the hold.
    private async Task<string> Describe(string machine)
    {
        (await Admin.Patch($"/api/agents/{machine}", """{"tags":["prod"],"notes":"fragile"}""")).Is(200);
        var held = await Admin.PostLikeCurl("/api/packages/exceptions", $$"""{"agent_id":"{{machine}}","package_names":["nginx"]}""");
        return held.Is(201).Header("Location")!;
    }
}
