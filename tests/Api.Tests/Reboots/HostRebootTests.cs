using NannyOrleans.Api.Tests.Support;
using NannyOrleans.Protocol.Inventories;
using NannyOrleans.Protocol.Jobs;

namespace NannyOrleans.Api.Tests.Reboots;

/// <summary>A restart of one host of a cluster: no way around the conditions that a campaign obeys.</summary>
[NotQuick]
[Collection<Stepped>]
public sealed class HostRebootTests(SteppedServer server) : IAsyncLifetime
{
    private readonly HashSet<string> down = [];
    private HostPeer[] hosts = [];

    public async ValueTask InitializeAsync()
    {
        var cluster = Some.Cluster();
        hosts = [await HostPeer.Register(server.Admin, cluster, "pve1"), await HostPeer.Register(server.Admin, cluster, "pve2"), await HostPeer.Register(server.Admin, cluster, "pve3")];
        foreach (var host in hosts)
        {
            await host.Connect(server.Url);
            await host.ReportInventory(Seen(host));
            host.AnswerDiscovers(() => Seen(host));
        }
    }

    public async ValueTask DisposeAsync()
    {
        foreach (var host in hosts)
        {
            await host.DisposeAsync();
        }
    }

    [Fact]
    public async Task It_is_sent_while_the_cluster_can_do_without_the_host_and_then_no_other_is()
    {
        var answer = (await Reboot(server.Admin, hosts[0])).Is(202);
        var job = await hosts[0].TakeOwn<RebootHost>();
        Assert.Equal(answer.Text("id"), job.Id.Value);
        Assert.NotNull(job.StartBy); // what held now may not hold when an agent comes back
        var second = (await Reboot(server.Admin, hosts[1])).IsProblem(409, "cluster-not-ready");
        Assert.Equal("restarts", Assert.Single(second.GetProperty("gates").EnumerateArray()).GetProperty("name").GetString());
        Assert.True(hosts[1].HasNoJob());
    }

    [Fact]
    public async Task Of_two_that_are_asked_for_at_the_same_moment_one_is_restarted()
    {
        var answers = await Task.WhenAll(Reboot(server.Admin, hosts[0]), Reboot(server.Admin, hosts[1]));
        Assert.Equal([202, 409], answers.Select(answer => answer.Status).Order());
    }

    [Fact]
    public async Task Where_quorum_would_be_lost_it_is_refused_but_for_who_may_force_it_and_that_is_written_down()
    {
        down.Add("pve3");
        var refused = (await Reboot(server.Admin, hosts[0])).IsProblem(409, "cluster-not-ready");
        Assert.Contains("Only 1 votes would stay online without pve1; 2 are needed.", refused.GetProperty("detail").GetString(), StringComparison.Ordinal);
        Assert.Contains(refused.GetProperty("gates").EnumerateArray(), gate => gate.GetProperty("name").GetString() is "votes");

        var cluster = hosts[0].Cluster.Value;
        (await Reboot(await server.SignIn(("operator", cluster)), hosts[0], force: true)).IsProblem(403, "forbidden");
        Assert.True(hosts[0].HasNoJob());
        var forced = (await Reboot(await server.SignIn(("supervisor", cluster)), hosts[0], force: true)).Is(202);
        Assert.True(forced.Json.GetProperty("forced").GetBoolean());
        Assert.NotNull((await hosts[0].TakeOwn<RebootHost>()).StartBy);
        var audited = (await server.Admin.Get($"/api/audit?cluster={cluster}&limit=1000")).Is(200).Json.EnumerateArray()
            .Select(entry => $"{entry.GetProperty("action")} {entry.GetProperty("result")}: {entry.GetProperty("detail")}").ToArray();
        Assert.Contains(audited, entry => entry.StartsWith("queue-job queued", StringComparison.Ordinal) && entry.Contains("reboot, forced", StringComparison.Ordinal));
    }

    [Fact]
    public async Task One_that_waits_for_a_patch_is_looked_at_again_when_its_turn_comes()
    {
        (await server.Admin.PostLikeCurl("/api/patches", Some.Order(hosts[0].Id.Value, "apply"))).Is(202);
        var patch = await hosts[0].TakeOwnPatch("apply");
        var id = (await Reboot(server.Admin, hosts[0])).Is(202).Text("id");
        down.Add("pve3"); // which had quorum when it was asked for
        await hosts[0].Report(Some.Success(patch));
        var ended = await server.Until(() => server.Admin.Get($"/api/reboots/{id}"), reboot => reboot.Text("status") is "failed", "the reboot to be refused");
        Assert.Equal("cluster-not-ready", ended.Json.GetProperty("failure").GetProperty("code").GetString());
        Assert.True(hosts[0].HasNoJob());
    }

    private static Task<Answer> Reboot(Caller caller, HostPeer host, bool force = false) =>
        caller.PostLikeCurl("/api/reboots", $$"""{"agent_id":"{{host.Id}}"{{(force ? ",\"force\":true" : string.Empty)}}}""");

    private Inventory Seen(HostPeer host)
    {
        var seen = Some.Healthy(host);
        return seen with
        {
            BootId = $"boot-of-{host.Node}",
            Cluster = seen.Cluster! with { Clustered = true, Members = [.. hosts.Select(one => new MemberSeen(one.Node, !down.Contains(one.Node.Value), 1))] },
        };
    }
}
