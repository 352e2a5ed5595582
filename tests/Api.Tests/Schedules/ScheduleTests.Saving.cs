using System.Text;
using System.Text.Json;
using NannyOrleans.Api.Tests.Support;

namespace NannyOrleans.Api.Tests.Schedules;

/// <summary>What is refused when it is saved, what says that it did nothing, and what a role for one cluster is shown.</summary>
public sealed partial class ScheduleTests
{
    private const string NoticeHeader = "X-Notice";

    [Fact]
    public async Task A_setting_that_could_only_fail_later_is_refused()
    {
        var cluster = await fleet.AddCluster(1, Guest("holder"));
        (string Action, string Options, string Field)[] wrong =
        [
            ("campaign", """{"nodes":[]}""", "options.nodes"),
            ("campaign", """{"nodes":["pve1","pve1"]}""", "options.nodes"),
            ("campaign", """{"nodes":["pve9"]}""", "options.nodes"),
            ("campaign", """{"canary":"pve9"}""", "options.canary"),
            ("campaign", """{"nodes":["pve1"],"canary":"pve2"}""", "options.canary"),
            ("patch-guests", """{"packages":["php8"],"exclusions":["php*"]}""", "options.packages"),
            ("patch-machines", "{}", "clusters"),
        ];
        foreach (var (action, options, field) in wrong)
        {
            var body = $$"""{"name":"s","action":"{{action}}","when":"daily 3:00","clusters":["{{cluster}}"],"options":{{options}}}""";
            (await Admin.PostLikeCurl("/api/schedules", body)).NamesField(field);
        }

        const string Required =
            """{"name":"s","action":"patch-machines","when":"daily 3:00","options":{"protection":{"method":"backup"}}}""";
        (await Admin.PostLikeCurl("/api/schedules", Required)).NamesField("options.protection");
        (await Put("notifications/rules/r", """{"kinds":["expiry"],"groups":["db"]}""")).NamesField("kinds");
        (await Put("notifications/targets/t", """{"kind":"telegram","secret":"no token","to":"1"}""")).NamesField("secret");

        var saved = await Schedule(cluster, """ "options":{"nodes":["pve1","pve9"]} """, "campaign");
        Assert.Equal("None of its clusters has a node pve9.", saved.Header(NoticeHeader));
        var other = await fleet.AddCluster(1);
        (await Put("freezes/f", $$"""{"until":"2999-01-01","schedules":["s"],"clusters":["{{other}}"]}""")).NamesField("clusters");

        (await Admin.PostLikeCurl("/api/packages/exceptions", Hold("a", 200))).Is(201);
        (await Admin.PostLikeCurl("/api/packages/exceptions", Hold("b", 57))).IsProblem(409, "too-many-exclusions");
        var small = (await Admin.PostLikeCurl("/api/packages/exceptions", Hold("a", 1))).Is(201);
        Assert.Equal("holder holds a0 already.", small.Text("notice"));
        (await Admin.Patch(small.Header("Location")!, $$"""{"package_names":{{Names("b", 57)}}}""")).IsProblem(409, "too-many-exclusions");
        (await Put("groups/many", $$"""{"filter":"name=='holder'","held_packages":{{Names("b", 57)}}}"""))
            .IsProblem(409, "too-many-exclusions");

        static string Hold(string prefix, int count) => $$"""{"agent_id":"holder","package_names":{{Names(prefix, count)}}}""";

        static string Names(string prefix, int count) =>
            JsonSerializer.Serialize(Enumerable.Range(0, count).Select(number => $"{prefix}{number}"));
    }

    [Fact]
    public async Task A_request_that_does_nothing_says_so_and_keeps_its_status()
    {
        Assert.Equal("The schedules are not paused. Nothing was changed.", await fleet.Ctl("schedule", "resume"));
        Assert.Null((await Admin.Send("PUT", "/api/pause")).Is(204).Header(NoticeHeader));
        Assert.Equal("All schedules were paused already.", (await Admin.Send("PUT", "/api/pause")).Is(204).Header(NoticeHeader));
        Assert.Null((await Admin.Send("DELETE", "/api/pause")).Is(204).Header(NoticeHeader));
        Assert.Contains("no protection", (await Admin.Send("DELETE", "/api/protections/group:dns")).Is(204).Header(NoticeHeader));
        Assert.Contains("matches nothing", (await fleet.Add("agents/upgrade", """{"filter":"id==null"}""")).Header(NoticeHeader));
        var empty = (await Put("groups/grün", """{"tags":["typo"]}""")).Is(200);
        Assert.StartsWith("Group gr%C3%BCn has no member", empty.Header(NoticeHeader));
        (await Admin.Send("DELETE", "/api/groups/grün")).Is(204);

        var cluster = await fleet.AddCluster(1);
        Assert.EndsWith("its next window selects no machine.", (await Schedule(cluster)).Header(NoticeHeader));
        Assert.EndsWith("this run selects no machine.", (await fleet.Add("schedules/s/runs", string.Empty)).Header(NoticeHeader));

        var started = await fleet.Add($"clusters/{cluster}/campaigns", """{"mode":"apply","reboot":"always","approve_reboots":true}""");
        var campaign = started.Header("Location")!;
        Assert.StartsWith("The rolling update is neither paused", (await Admin.Send("POST", $"{campaign}/resume")).Is(202).Text("notice"));
        Assert.Null((await Admin.Send("POST", $"{campaign}/pause")).Is(202).Header(NoticeHeader));
        Assert.StartsWith("The rolling update is paused already.", (await Admin.Send("POST", $"{campaign}/pause")).Is(202).Text("notice"));
        (await Admin.Send("POST", $"{campaign}/abort")).Is(202);
        await fleet.Until(() => Admin.Get(campaign), answer => answer.Text("status") is "aborted", "the campaign's end");
    }

    [Fact]
    public async Task A_role_for_one_cluster_learns_nothing_of_another_from_groups_and_freezes()
    {
        var mine = await fleet.AddCluster(1, Guest("mine"));
        var other = await fleet.AddCluster(1, Guest("secret"));
        await Schedule(other, name: "t");
        (await Put("groups/both", """{"filter":"name=='mine'||name=='secret'"}""")).Is(200);
        (await Put("freezes/f", $$"""{"until":"2999-01-01","schedules":["t"],"clusters":["{{mine}}","{{other}}"]}""")).Is(200);
        var made = await fleet.Add("people", $$"""{"user_name":"local","roles":[{"role":"operator","cluster":"{{mine}}"}]}""");
        var local = await Admin.With(null).SignIn("local", made.Text("password"));

        Assert.DoesNotContain("secret", (await local.Get("/api/groups")).Is(200).Body);
        Assert.Equal("name=='mine'||id==null", (await local.Get("/api/groups/both")).Text("filter"));
        var freeze = (await local.Get("/api/freezes")).Json[0];
        Assert.Equal(($"[\"{mine}\"]", "[\"(hidden)\"]"), ($"{freeze.GetProperty("clusters")}", $"{freeze.GetProperty("schedules")}"));
        foreach (var method in (string[])["PUT", "DELETE"])
        {
            var refused = await local.Send(method, "/api/freezes/f", """{"until":"2999-01-01"}"""u8.ToArray());
            Assert.StartsWith("This reaches a cluster on which you have no role", refused.Is(403).Text("detail"));
        }

        (await local.PostLikeCurl("/api/freezes", """{"name":"g","until":"2999-01-01","schedules":["t"]}""")).NamesField("schedules");
        (await Admin.Send("DELETE", "/api/groups/both")).Is(204);
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task A_calendar_address_ends_with_the_token_that_made_it(bool isRevoked)
    {
        var end = fleet.Now.AddMinutes(10);
        var token = await fleet.Add("tokens", $$"""{"name":"calendar","scopes":["view"],"expires_at":"{{end:O}}"}""");
        var feed = (await Admin.With(token.Text("token")).Send("POST", "/api/calendar/subscription")).Is(200).Text("path");
        (await Admin.With(null).Get(feed)).Is(200);
        if (isRevoked)
        {
            (await Admin.Send("DELETE", $"/api/tokens/{token.Text("id")}")).Is(204);
        }
        else
        {
            await fleet.SetClockTo(end.AddSeconds(2));
        }

        (await Admin.With(null).Get(feed)).Is(404);
        (await Admin.With(null).Get(feed.Split('-')[0])).Is(404);
    }

    private Task<Answer> Put(string path, string json) => Admin.Send("PUT", $"/api/{path}", Encoding.UTF8.GetBytes(json));
}
