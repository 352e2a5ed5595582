using System.Text.Json;
using NannyOrleans.Api.Tests.Support;
using NannyOrleans.Protocol.Jobs;

namespace NannyOrleans.Api.Tests.Operations;

/// <summary>Whatever a message names by its id can be opened.</summary>
[NotQuick]
[Collection<Stepped>]
public sealed class OperationTests(SteppedServer server)
{
    [Fact]
    public async Task A_step_of_a_campaign_is_shown_with_what_its_command_printed_to_whom_may_see_its_cluster()
    {
        await using var host = await HostPeer.Register(server.Admin, Some.Cluster());
        var web = Some.Container();
        await host.Connect(server.Url);
        await host.ReportInventory(Some.Healthy(host, web));
        var campaign = (await server.Admin.PostLikeCurl($"/api/clusters/{host.Cluster}/campaigns", """{"mode":"apply","reboot":"always"}""")).Is(202).Text("id");
        host.AnswerDiscovers(() => Some.Healthy(host, web));
        var update = await host.TakeOwnPatch("apply");
        Assert.True(host.HasNoJob());
        await host.Report(Some.Success(update));
        var step = await host.Take<PowerGuest>(web.Name);

        var begun = await Get(server.Admin, step.Id.Value);
        Assert.Equal(("campaign-step", "pending", "Shutdown", web.Name, campaign), (begun.Text("kind"), begun.Text("status"), begun.Text("reason"), begun.Text("name"), begun.Text("campaign")));
        Assert.Equal(($"/api/operations/{step.Id}", JsonValueKind.Null), (begun.Text("self"), begun.Json.GetProperty("stdout").ValueKind));
        await host.Report(new(step.Id, JobOutcome.Failed, "pct shutdown: exit code 255: no")
        {
            Code = JobCode.CommandFailed,
            StandardOutput = "ERROR: no\n",
            StandardError = "migration aborted\n",
            StartedAt = Some.Noon,
        });

        var path = $"/api/clusters/{host.Cluster}/campaigns/{campaign}";
        var halted = await server.Until(() => server.Admin.Get(path), answer => answer.Text("status") is "halted", "the campaign to halt");
        Assert.Contains($"(task {step.Id})", halted.Text("reason"), StringComparison.Ordinal);
        var ended = await Get(await server.SignIn(("viewer", host.Cluster.Value)), step.Id.Value);
        Assert.Equal(("failed", "command-failed", "ERROR: no\n", "migration aborted\n"), (
            ended.Text("status"), ended.Json.GetProperty("failure").GetProperty("code").GetString(), ended.Text("stdout"), ended.Text("stderr")));

        await using var other = await HostPeer.Register(server.Admin, Some.Cluster());
        (await (await server.SignIn(("viewer", other.Cluster.Value))).Get($"/api/operations/{step.Id}")).IsProblem(404, "not-found");
    }

    [Fact]
    public async Task Of_the_other_kinds_it_says_where_they_are_shown_whole()
    {
        await using var host = await HostPeer.Register(server.Admin, Some.Cluster());
        var web = Some.Container();
        await host.ConnectWith(server.Url, web);
        var guest = Some.GuestId(host, web);
        var patch = (await server.Admin.PostLikeCurl("/api/patches", Some.Order(guest))).Is(202).Text("operation_id");
        var reboot = (await server.Admin.PostLikeCurl("/api/reboots", $$"""{"agent_id":"{{guest}}"}""")).Is(202).Text("id");
        Assert.Equal(("patch", $"/api/patches/{patch}"), await Get(server.Admin, patch) is var one ? (one.Text("kind"), one.Text("self")) : default);
        Assert.Equal(("reboot", $"/api/reboots/{reboot}"), await Get(server.Admin, reboot) is var other ? (other.Text("kind"), other.Text("self")) : default);
        (await server.Admin.Get("/api/operations/01M83HW1FS84TGPXTCYJ45S8G9")).IsProblem(404, "not-found");
        (await server.Admin.Get("/api/operations/x")).IsProblem(404, "not-found");
    }

    private static async Task<Answer> Get(Caller caller, string id) => (await caller.Get($"/api/operations/{id}")).Is(200);
}
