using System.Reflection;
using Microsoft.AspNetCore.SignalR.Client;
using NannyOrleans.Api.Tests.Support;
using NannyOrleans.Protocol;
using NannyOrleans.Protocol.Ids;
using NannyOrleans.Protocol.Jobs;

namespace NannyOrleans.Api.Tests.Http;

/// <summary>Who may call what, for every endpoint there is: one that is in no list here fails a test.</summary>
/// <remarks>Trying a role pauses all schedules, so it needs a server of its own. What depends on Kestrel uses the shared one.</remarks>
[NotQuick]
[Collection<Stepped>]
public sealed class AccessTests(SteppedServer server, SharedServer shared)
{
    private static readonly string[] ForEverybody = ["GET /healthz", "GET /readyz", "POST /api/session"];

    private static readonly string[] ForAgents = ["GET /api/scripts/{name}/content"];

    // What a person must be allowed, on one cluster at least; "everywhere": on all; "nothing": it is his own.
    private static readonly Dictionary<string, string> ForPeople = new()
    {
        ["GET /api/agents"] = "view",
        ["GET /api/agents/{id}"] = "view",
        ["PATCH /api/agents/{id}"] = "operate",
        ["POST /api/agents/{id}/discover"] = "operate",
        ["POST /api/agents/{id}/revoke"] = "administer",
        ["DELETE /api/agents/{id}"] = "administer",
        ["POST /api/agents/{id}/replace"] = "administer",
        ["POST /api/agents/{id}/upgrade"] = "administer",
        ["POST /api/agents/upgrade"] = "administer",
        ["GET /api/upgrades"] = "view",
        ["GET /api/successions"] = "administer",
        ["GET /api/registrations"] = "administer everywhere",
        ["DELETE /api/clusters/{id}"] = "administer",
        ["GET /api/agents/{id}/metrics"] = "view",
        ["POST /api/agents/{id}/diagnose"] = "operate",
        ["GET /api/diagnoses/{id}"] = "view",
        ["GET /api/upgrade-checks"] = "view",
        ["POST /api/upgrade-checks"] = "operate",
        ["GET /api/operations/{id}"] = "view",
        ["GET /api/topology"] = "view",
        ["GET /api/clusters"] = "view",
        ["GET /api/clusters/{id}"] = "view",
        ["GET /api/clusters/{id}/nodes"] = "view",
        ["GET /api/clusters/{id}/guests"] = "view",
        ["GET /api/summary"] = "view",
        ["GET /api/summary/history"] = "view",
        ["GET /api/campaigns"] = "view",
        ["POST /api/campaigns"] = "operate",
        ["POST /api/clusters/{cluster}/campaigns"] = "operate",
        ["GET /api/clusters/{cluster}/campaigns"] = "view",
        ["POST /api/clusters/{cluster}/campaigns/plan"] = "view",
        ["GET /api/clusters/{cluster}/campaigns/{id}"] = "view",
        ["GET /api/clusters/{cluster}/campaigns/{id}/plan"] = "view",
        ["GET /api/clusters/{cluster}/campaigns/{id}/timeline"] = "view",
        ["POST /api/clusters/{cluster}/campaigns/{id}/pause"] = "operate",
        ["POST /api/clusters/{cluster}/campaigns/{id}/resume"] = "operate",
        ["POST /api/clusters/{cluster}/campaigns/{id}/abort"] = "operate",
        ["POST /api/clusters/{cluster}/campaigns/{id}/skip"] = "operate",
        ["POST /api/clusters/{cluster}/campaigns/{id}/skip-host"] = "operate",
        ["POST /api/clusters/{cluster}/campaigns/planned"] = "operate",
        ["GET /api/campaigns/planned"] = "view",
        ["POST /api/campaigns/planned/{id}/cancel"] = "operate",
        ["POST /api/clusters/{cluster}/campaigns/{id}/approve"] = "approve",
        ["GET /api/packages/exceptions"] = "view",
        ["POST /api/packages/exceptions"] = "operate",
        ["GET /api/packages/exceptions/{id}"] = "view",
        ["PATCH /api/packages/exceptions/{id}"] = "operate",
        ["DELETE /api/packages/exceptions/{id}"] = "operate",
        ["POST /api/patches"] = "operate",
        ["GET /api/patches"] = "view",
        ["GET /api/applications"] = "view",
        ["GET /api/installed-packages"] = "view",
        ["GET /api/updates"] = "view",
        ["GET /api/updates/packages"] = "view",
        ["GET /api/vulnerabilities"] = "view",
        ["GET /api/vulnerabilities/{cve}"] = "view",
        ["GET /api/agents/{id}/vulnerabilities"] = "view",
        ["GET /api/accepted-risks"] = "view",
        ["POST /api/accepted-risks"] = "operate",
        ["DELETE /api/accepted-risks/{id}"] = "operate",
        ["GET /api/patches/{id}"] = "view",
        ["POST /api/patches/{id}/cancel"] = "operate",
        ["GET /api/patches/{id}/output"] = "view",
        ["GET /api/patches/batches/planned"] = "view",
        ["GET /api/patches/batches/{id}"] = "view",
        ["POST /api/patches/batches/{id}/cancel"] = "operate",
        ["POST /api/reboots"] = "operate",
        ["GET /api/reboots"] = "view",
        ["GET /api/reboots/{id}"] = "view",
        ["POST /api/reboots/{id}/cancel"] = "operate",
        ["POST /api/service-restarts"] = "operate",
        ["GET /api/schedules"] = "view",
        ["GET /api/last-report"] = "view",
        ["POST /api/schedules"] = "operate",
        ["GET /api/schedules/{name}"] = "view",
        ["PUT /api/schedules/{name}"] = "operate",
        ["DELETE /api/schedules/{name}"] = "operate",
        ["GET /api/schedules/{name}/targets"] = "view",
        ["GET /api/schedules/{name}/runs"] = "view",
        ["POST /api/schedules/{name}/runs"] = "operate",
        ["GET /api/schedules/{name}/runs/{id}"] = "view",
        ["POST /api/schedules/{name}/runs/{id}/approve"] = "approve",
        ["POST /api/schedules/{name}/runs/{id}/reject"] = "approve",
        ["POST /api/presets/recommended"] = "operate",
        ["GET /api/history"] = "view",
        ["GET /api/agents/{id}/undo"] = "view",
        ["POST /api/presets/homelab"] = "operate",
        ["GET /api/coverage"] = "administer everywhere",
        ["POST /api/coverage"] = "administer everywhere",
        ["GET /api/automation"] = "view",
        ["PATCH /api/automation"] = "operate",
        ["GET /api/pause"] = "view",
        ["PUT /api/pause"] = "operate everywhere",
        ["DELETE /api/pause"] = "operate everywhere",
        ["GET /api/schedules/{name}/runs/{id}/plan"] = "view",
        ["GET /api/previews/choices"] = "view",
        ["POST /api/previews/schedule"] = "operate",
        ["POST /api/previews/group"] = "operate everywhere",
        ["GET /api/calendar"] = "view",
        ["POST /api/calendar/subscription"] = "view",
        ["DELETE /api/calendar/subscription"] = "view",
        ["GET /api/freezes"] = "view",
        ["POST /api/freezes"] = "operate",
        ["PUT /api/freezes/{name}"] = "operate",
        ["DELETE /api/freezes/{name}"] = "operate",
        ["GET /api/groups"] = "view",
        ["POST /api/groups"] = "operate everywhere",
        ["GET /api/groups/{name}"] = "view",
        ["PUT /api/groups/{name}"] = "operate everywhere",
        ["DELETE /api/groups/{name}"] = "operate everywhere",
        ["GET /api/protections"] = "view",
        ["GET /api/protections/{scope}"] = "view",
        ["GET /api/protections/{scope}/preview"] = "view",
        ["PUT /api/protections/{scope}"] = "operate",
        ["DELETE /api/protections/{scope}"] = "operate",
        ["GET /api/advisories"] = "view",
        ["PUT /api/advisories"] = "administer everywhere",
        ["POST /api/advisories/download"] = "administer everywhere",
        ["POST /api/advisories/import"] = "administer everywhere",
        ["DELETE /api/advisories/feeds"] = "administer everywhere",
        ["DELETE /api/advisories/feeds/{name}"] = "administer everywhere",
        ["GET /api/guest-settings"] = "administer everywhere",
        ["GET /api/guest-settings/{scope}"] = "administer everywhere",
        ["PUT /api/guest-settings/{scope}"] = "administer everywhere",
        ["DELETE /api/guest-settings/{scope}"] = "administer everywhere",
        ["GET /api/agents/{id}/restore-points"] = "view",
        ["POST /api/agents/{id}/restore-points/remove"] = "operate",
        ["GET /api/agents/{id}/repairs"] = "view",
        ["POST /api/agents/{id}/revert"] = "operate",
        ["GET /api/rollbacks"] = "view",
        ["POST /api/rollbacks"] = "operate",
        ["GET /api/agents/{id}/aftercare"] = "view",
        ["GET /api/agents/{id}/dependencies"] = "view",
        ["GET /api/agents/{id}/health-checks"] = "view",
        ["GET /api/clusters/{id}/dependencies"] = "view",
        ["POST /api/agents/{id}/probe"] = "operate",
        ["POST /api/agents/{id}/accept"] = "operate",
        ["GET /api/alerts"] = "view",
        ["GET /api/attention"] = "view",
        ["GET /api/alerts/search"] = "view",
        ["POST /api/alerts/{id}/seen"] = "operate",
        ["GET /api/alerts/mutes"] = "view everywhere",
        ["GET /api/alerts/limits"] = "view",
        ["GET /api/compliance"] = "view",
        ["GET /api/compliance/trend"] = "view",
        ["PUT /api/alerts/mutes/{name}"] = "operate everywhere",
        ["DELETE /api/alerts/mutes/{name}"] = "operate everywhere",
        ["PUT /api/alerts/limits/{scope}"] = "operate everywhere",
        ["DELETE /api/alerts/limits/{scope}"] = "operate everywhere",
        ["GET /api/notifications/targets"] = "administer everywhere",
        ["PUT /api/notifications/targets/{name}"] = "administer everywhere",
        ["DELETE /api/notifications/targets/{name}"] = "administer everywhere",
        ["GET /api/config"] = "view",
        ["POST /api/config/plan"] = "operate",
        ["POST /api/config/apply"] = "operate",
        ["GET /api/notifications/rules"] = "administer everywhere",
        ["PUT /api/notifications/rules/{name}"] = "administer everywhere",
        ["DELETE /api/notifications/rules/{name}"] = "administer everywhere",
        ["POST /api/notifications/targets/{name}/test"] = "administer everywhere",
        ["GET /api/scripts"] = "view",
        ["POST /api/scripts"] = "administer everywhere",
        ["GET /api/scripts/{id}"] = "view",
        ["DELETE /api/scripts/{id}"] = "administer everywhere",
        ["POST /api/scripts/{id}/validate"] = "view",
        ["GET /api/server"] = "view",
        ["DELETE /api/server/members/{name}"] = "administer everywhere",
        ["GET /api/server/install-line"] = "view",
        ["GET /api/server/plain-port"] = "view",
        ["POST /api/server/plain-port/close"] = "administer everywhere",
        ["POST /api/server/plain-port/open"] = "administer everywhere",
        ["GET /api/audit"] = "administer everywhere",
        ["GET /api/audit/export"] = "administer everywhere",
        ["GET /api/people"] = "administer everywhere",
        ["POST /api/people"] = "administer everywhere",
        ["GET /api/people/{person}"] = "administer everywhere",
        ["PATCH /api/people/{person}"] = "administer everywhere",
        ["DELETE /api/people/{person}"] = "administer everywhere",
        ["DELETE /api/people/{person}/second-factor"] = "administer everywhere",
        ["GET /api/session"] = "nothing",
        [SignOut] = "nothing",
        ["GET /api/tokens"] = "nothing",
        ["POST /api/tokens"] = "nothing",
        ["DELETE /api/tokens/{id}"] = "nothing",
        ["POST /api/account/password"] = "nothing",
        ["GET /api/account/second-factor"] = "nothing",
        ["POST /api/account/second-factor"] = "nothing",
        ["POST /api/account/second-factor/confirm"] = "nothing",
        ["POST /api/account/second-factor/remove"] = "nothing",
    };

    private const string SignOut = "DELETE /api/session";

    // Not in the document: OAuth's own, a page, SignalR, the document itself.
    private static readonly string[] HiddenForEverybody = ["GET /install.sh", "GET /calendar.ics", "GET /packages/InRelease",
        "GET /authority.pem", "GET /help",
        "GET /device", "POST /device", "GET /device/done", "POST /connect/device", "POST /connect/token", "POST /connect/revoke",
        "GET /connect/authorize", "POST /connect/authorize", "GET /signin/done", "GET /signin", "POST /signin", "POST /signout"];

    private static readonly string[] HiddenForAgents = ["GET /hubs/agent", "POST /hubs/agent", "POST /hubs/agent/negotiate?negotiateVersion=1"];

    private static readonly Dictionary<string, string> HiddenForPeople = new() { ["GET /openapi/v1.json"] = "administer everywhere", ["GET /metrics"] = "administer everywhere" };

    // What each role opens, for all clusters or for one alone.
    private static readonly Dictionary<string, string[]> Opens = new()
    {
        [""] = ["nothing"],
        ["viewer"] = ["nothing", "view", "view everywhere"],
        ["operator"] = ["nothing", "view", "view everywhere", "operate", "operate everywhere"],
        ["approver"] = ["nothing", "view", "view everywhere", "approve"],
        ["supervisor"] = ["nothing", "view", "view everywhere", "operate", "operate everywhere"],
        ["administrator"] =
            ["nothing", "view", "view everywhere", "operate", "operate everywhere", "approve", "administer", "administer everywhere"],
    };

    [Fact]
    public void Every_endpoint_of_the_document_is_in_one_list_here()
    {
        var documented = Documented();
        Assert.Equal([.. ForEverybody.Concat(ForAgents).Concat(ForPeople.Keys).Order(StringComparer.Ordinal)], documented.Order(StringComparer.Ordinal));
    }

    [Fact]
    public async Task Without_a_token_only_health_and_the_device_flow_answer()
    {
        foreach (var endpoint in Documented().Except(ForEverybody).Concat(HiddenForAgents).Concat(HiddenForPeople.Keys))
        {
            (await Call(shared.Anonymous, endpoint)).IsProblem(401, "unauthorized");
        }

        foreach (var endpoint in ForEverybody.Concat(HiddenForEverybody))
        {
            Assert.NotEqual(401, (await Call(shared.Anonymous, endpoint)).Status);
        }
    }

    [Theory]
    [InlineData("", false)]
    [InlineData("viewer", false)]
    [InlineData("operator", false)]
    [InlineData("approver", false)]
    [InlineData("supervisor", false)]
    [InlineData("administrator", false)]
    [InlineData("viewer", true, Traits = [TestSize.Trait, TestSize.Long])]
    [InlineData("operator", true, Traits = [TestSize.Trait, TestSize.Long])]
    [InlineData("approver", true, Traits = [TestSize.Trait, TestSize.Long])]
    [InlineData("supervisor", true, Traits = [TestSize.Trait, TestSize.Long])]
    [InlineData("administrator", true)]
    public async Task A_role_opens_what_is_its_and_nothing_else(string role, bool ofOneCluster)
    {
        var cluster = ofOneCluster ? (await HostPeer.Register(server.Admin, Some.Cluster())).Cluster.Value : null;
        var caller = await server.SignIn(role is "" ? [] : [(role, cluster)]);
        foreach (var (endpoint, needed) in ForPeople.Concat(HiddenForPeople).Where(one => one.Key is not SignOut))
        {
            var answer = await Call(caller, endpoint);
            if (Opens[role].Contains(needed) && !(ofOneCluster && needed.EndsWith("everywhere", StringComparison.Ordinal)))
            {
                Assert.True(answer.Status is not (401 or 403), $"{endpoint} for '{role}': {answer}");
            }
            else
            {
                Assert.True(answer.Status is 403, $"{endpoint} for '{role}': {answer}");
                answer.IsProblem(403, "forbidden");
            }
        }

        foreach (var endpoint in ForAgents.Concat(HiddenForAgents))
        {
            (await Call(caller, endpoint)).IsProblem(403, "forbidden");
        }

        // To let a host in is to trust it.
        var code = await HostPeer.AskForCode(server.Anonymous, Some.Cluster().Value, "pve1", "pve1", "lab");
        (await caller.PostForm("/device", ("user_code", code.Text("user_code")), ("decision", "deny"))).Is(role is "administrator" && !ofOneCluster ? 302 : 403);
        (await Call(caller, SignOut)).Is(204);
    }

    [Fact] // Where nothing is mapped either: what exists is not told to strangers.
    public async Task Without_a_token_an_address_that_is_not_there_looks_like_one_that_is() =>
        (await server.Anonymous.Get("/api/nothing")).IsProblem(401, "unauthorized");

    [Fact]
    public async Task An_agents_token_opens_nothing_of_people()
    {
        var agent = server.Admin.With((await HostPeer.Register(server.Admin, Some.Cluster())).AccessToken);
        foreach (var endpoint in ForPeople.Keys.Concat(HiddenForPeople.Keys))
        {
            (await Call(agent, endpoint)).IsProblem(403, "forbidden");
        }

        (await agent.Get("/api/scripts/apt-update.sh/content")).Is(200);
        (await agent.Get("/api/scripts/nothing.sh/content")).IsProblem(404, "not-found");

        // Nor may an agent approve another one.
        var code = await HostPeer.AskForCode(server.Anonymous, Some.Cluster().Value, "pve1", "pve1", "lab");
        (await agent.PostForm("/device", ("user_code", code.Text("user_code")), ("decision", "approve"))).IsProblem(403, "forbidden");
    }

    // What agents may call, with something that would be taken from the one that is registered.
    private static readonly Dictionary<string, Func<HostPeer, object>> HubMethods = new()
    {
        [AgentHub.ReportInventory] = host => Some.Inventory(host),
        [AgentHub.ReportMetrics] = _ => Some.Metrics(),
        [AgentHub.ReportJob] = _ => new JobReport(JobId.Parse("01M83HW1FS84TGPXTCYJ45S8G9"), JobOutcome.Running, null),
        [AgentHub.ReportRollbacks] = _ => new Protocol.Protections.RollbackReport([], []),
        [AgentHub.ReportOutput] = _ => new JobOutput(JobId.Parse("01M83HW1FS84TGPXTCYJ45S8G9"), OutputChannel.StandardOutput, 0, 4, "said"),
    };

    [Fact]
    public void Every_method_of_the_hub_is_in_the_list_here() => Assert.Equal(
        HubMethods.Keys.Order(StringComparer.Ordinal),
        typeof(NannyOrleans.Api.Agents.AgentHub).GetMethods(BindingFlags.Public | BindingFlags.Instance | BindingFlags.DeclaredOnly)
            .Where(method => method.GetBaseDefinition() == method).Select(method => method.Name).Order(StringComparer.Ordinal));

    [Fact] // With every kind of token: another's, one that is over, one that was changed, a person's, none.
    public async Task A_method_of_the_hub_hears_the_agent_that_is_registered_and_nobody_else()
    {
        var cluster = Some.Cluster();
        await using var host = await HostPeer.Register(server.Admin, cluster);
        foreach (var (method, said) in HubMethods)
        {
            await host.ConnectWith(server.Url);
            await host.Call(method, said(host));
        }

        // It is connected while another one takes its place: its connection is cut, and what it still says is not heard.
        await host.ConnectWith(server.Url);
        await using var other = await HostPeer.Register(server.Admin, cluster);
        Assert.True(host.Closed.IsCompleted);
        var tokens = new[]
        {
            host.AccessToken, server.Forge(other.AccessToken, TimeSpan.FromMinutes(-10)), $"{other.AccessToken[..^6]}AAAAAA", server.Admin.Token!, (await server.SignIn(("operator", null))).Token!, string.Empty,
        };
        foreach (var (token, (method, said)) in tokens.SelectMany(token => HubMethods.Select(one => (token, one))))
        {
            await using var connection = HostPeer.Build(server.Url, token);
            await Assert.ThrowsAnyAsync<Exception>(async () =>
            {
                await connection.StartAsync().Within("the refusal");
                await connection.InvokeCoreAsync(method, [said(host)]).Within("the refusal");
            });
        }
    }

    [Fact] // Made with the server's own keys: one that ends in an hour is good, so that it is the end that makes the other worthless.
    public async Task A_token_whose_time_is_over_opens_nothing_at_all()
    {
        var agent = await HostPeer.Register(server.Admin, Some.Cluster());
        foreach (var (caller, endpoints) in new[] { (server.Admin, ForPeople.Keys.Concat(HiddenForPeople.Keys)), (server.Admin.With(agent.AccessToken), ForAgents.Concat(HiddenForAgents)) })
        {
            var (good, over) = (caller.With(server.Forge(caller.Token!, TimeSpan.FromHours(1))), caller.With(server.Forge(caller.Token!, TimeSpan.FromMinutes(-10))));
            Assert.NotEqual(401, (await Call(good, endpoints.First())).Status);
            foreach (var endpoint in endpoints)
            {
                (await Call(over, endpoint)).IsProblem(401, "unauthorized");
                (await Call(caller.With($"{caller.Token![..^6]}AAAAAA"), endpoint)).IsProblem(401, "unauthorized");
            }
        }
    }

    [Fact]
    public async Task A_token_that_was_not_given_out_as_it_is_opens_nothing()
    {
        var good = server.Admin.Token!;
        var middle = good.Length / 2;
        string[] bad =
        [
            string.Empty,
            "garbage",
            "..",
            good + "A",
            good[..middle],
            string.Concat(good.AsSpan(0, middle), good[middle] is 'A' ? "B" : "A", good.AsSpan(middle + 1)),
            good[..(good.LastIndexOf('.') + 1)],
            (await server.Anonymous.AskForToken("admin", SharedServer.Password)).Text("refresh_token"),
            (await HostPeer.AskForCode(server.Anonymous, Some.Cluster().Value, "pve1", "pve1", "lab")).Text("device_code"),
            new('x', 10_000),
        ];
        foreach (var token in bad)
        {
            (await server.Admin.With(token).Get("/api/agents")).IsProblem(401, "unauthorized");
        }
    }

    [Fact] // Addresses end in logs.
    public async Task A_token_in_the_address_is_none() =>
        (await server.Anonymous.Get($"/api/agents?access_token={Uri.EscapeDataString(server.Admin.Token!)}")).IsProblem(401, "unauthorized");

    [Fact] // Behind a proxy, or after a move, the address is another one; the agents stay.
    public async Task A_token_holds_whatever_name_the_server_is_called_by()
    {
        var byName = new UriBuilder(shared.Url) { Host = "localhost" }.Uri;
        (await new Caller(byName, shared.Admin.Token).Get("/api/agents")).Is(200);
    }

    [Fact]
    public async Task A_personal_token_ends_by_itself()
    {
        var caller = await (await NewPerson.Make(server)).SignIn();
        var token = new { name = "short", scopes = (string[])["view"], expires_at = server.Now.AddSeconds(2) };
        var program = caller.With((await caller.PostJson("/api/tokens", token)).Is(201).Text("token"));
        (await program.Get("/api/session")).Is(200);

        await server.Pass(TimeSpan.FromSeconds(15));
        (await program.Get("/api/session")).Is(401);
    }

    [Fact]
    public async Task What_the_framework_refuses_is_a_problem_with_a_code_too()
    {
        (await server.Admin.Get("/api/nothing")).IsProblem(404, "not-found");
        (await server.Admin.Send("DELETE", "/api/agents")).IsProblem(405, "method-not-allowed");
    }

    [Theory] // Read before anybody is asked who he is.
    [InlineData("/connect/token")]
    [InlineData("/connect/device")]
    [InlineData("/device")]
    public async Task A_form_out_of_all_bounds_is_refused_not_an_error_of_the_server(string path)
    {
        var fields = string.Join('&', Enumerable.Range(0, 3000).Select(i => $"field{i}=x"));
        (await shared.Anonymous.PostLikeCurl(path, fields)).IsProblem(400, "bad-request");
        (await shared.Anonymous.PostLikeCurl(path, new string('x', 5_000))).IsProblem(400, "bad-request");
        (await shared.Anonymous.PostLikeCurl(path, new string('x', 1_100_000))).IsProblem(413, "body-too-large");
        (await shared.Anonymous.PostLikeCurl("/api/patches", fields)).IsProblem(401, "unauthorized");
    }

    private string[] Documented() =>
    [
        .. from path in shared.Document.Json.GetProperty("paths").EnumerateObject()
           from method in path.Value.EnumerateObject()
           where method.Name is not ("parameters" or "summary" or "description" or "servers")
           select $"{method.Name.ToUpperInvariant()} {(path.Name.Length > 1 ? path.Name.TrimEnd('/') : path.Name)}",
    ];

    private static Task<Answer> Call(Caller caller, string endpoint)
    {
        var parts = endpoint.Split(' ');
        return caller.Send(parts[0], parts[1].Replace("{cluster}", "c0123456789abcdef", StringComparison.Ordinal).Replace("{person}", "nobody-of-this-name", StringComparison.Ordinal).Replace("{name}", "apt-update.sh", StringComparison.Ordinal).Replace("{id}", "01M83HW1FS84TGPXTCYJ45S8G9", StringComparison.Ordinal));
    }
}
