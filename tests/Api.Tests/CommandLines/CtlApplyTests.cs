using System.Net;
using System.Text;
using System.Text.Json.Nodes;
using NannyOrleans.Api.Tests.Support;
using NannyOrleans.Ctl.Config;

namespace NannyOrleans.Api.Tests.CommandLines;

/// <summary><c>nannyctl export</c> and <c>nannyctl apply</c> against real servers.</summary>
[NotQuick]
public sealed class CtlApplyTests(SharedServer shared) : IDisposable
{
    private readonly DataDirectory files = new();

    public void Dispose() => files.Dispose();

    [Fact]
    [Long]
    public async Task A_schedule_of_hosts_comes_back_with_its_options()
    {
        await using var host = await HostPeer.Register(shared.Admin, Some.Cluster());
        await host.ConnectWith(shared.Server.Url);
        var person = await shared.SignIn(("operator", host.Cluster.Value));
        var yaml = $$"""
            schedules:
              - {name: {{host.ClusterName}}, action: campaign, when: daily 1:00, time_zone: UTC, enabled: no,
                 options: {exploited_only: yes} }
            """;

        var (code, said) = await Apply(shared.Server.Url, person, yaml);

        Assert.True(code is 0, said);
        var exported = await Export(person);
        Assert.Contains("    options:\n      exploited_only: true\n", exported);
        Assert.Empty((await PlanOf(person, exported, prune: true))["changes"]!.AsArray());

        (code, said) = await Run(shared.Server.Url, person, [], "schedule", "set", host.ClusterName, "--option", "remove_snapshots=true");
        Assert.True(code is 0, said);
        exported = await Export(person);
        Assert.Contains("      exploited_only: true\n", exported);
        Assert.Contains("      remove_snapshots: true\n", exported);
        (await person.Send("DELETE", $"/api/schedules/{host.ClusterName}")).Is(204);

        (code, said) = await Apply(shared.Server.Url, person, exported);
        Assert.True(code is 0, said);
        Assert.Equal(exported, await Export(person));
        (await person.Send("DELETE", $"/api/schedules/{host.ClusterName}")).Is(204);
    }

    [Fact]
    [Long]
    public async Task A_schedule_of_restarts_comes_back_with_its_option()
    {
        await using var host = await HostPeer.Register(shared.Admin, Some.Cluster());
        await host.ConnectWith(shared.Server.Url);
        var person = await shared.SignIn(("operator", host.Cluster.Value));
        var yaml = $$"""
            schedules:
              - {name: {{host.ClusterName}}, action: reboot, when: daily 1:00, time_zone: UTC, enabled: no, options: {old_code: yes} }
            """;

        var (code, said) = await Apply(shared.Server.Url, person, yaml);

        Assert.True(code is 0, said);
        var exported = await Export(person);
        Assert.Contains("    options:\n      old_code: true\n", exported);
        Assert.Empty((await PlanOf(person, exported, prune: true))["changes"]!.AsArray());
        (await person.Send("DELETE", $"/api/schedules/{host.ClusterName}")).Is(204);
    }

    [Fact]
    public async Task The_operator_of_a_cluster_applies_a_file_once_and_gets_it_back()
    {
        await using var host = await HostPeer.Register(shared.Admin, Some.Cluster());
        await host.ConnectWith(shared.Server.Url, Some.Container("shop"));
        var person = await shared.SignIn(("operator", host.Cluster.Value));
        var name = host.ClusterName;
        var yaml = $$"""
            schedules:
              - {name: {{name}}-b, action: patch-guests, when: Sunday 03:00, time_zone: UTC, enabled: no,
                 follows: {schedule: {{name}}-a, days: 3} }
              - {name: {{name}}-a, action: patch-guests, when: daily 1:00, time_zone: UTC, enabled: no, options: {security_only: false} }
            freezes:
              - {name: {{name}}, from: 2900-12-20, until: 2900-12-24 18:00, time_zone: Europe/Berlin, schedules: {{name}}-b}
              - {name: {{name}}-past, from: 2020-01-01, until: 2020-01-02}
            protections:
              - {machine: shop, keep_days: 5}
            holds:
              - {machine: shop, packages: ["*", 1.10], reason: no}
            """;

        var (code, said) = await Apply(shared.Server.Url, person, yaml);

        Assert.True(code is 0 && said.Contains("5 added"), said);
        var exported = await Export(person);
        Assert.Contains($"    follows:\n      schedule: {name}-a\n    enabled: false\n", exported);
        Assert.Contains("    from: \"2900-12-20\"\n    until: \"2900-12-24 18:00\"\n", exported);
        Assert.Contains("  - machine: shop\n    packages: [\"*\", \"1.10\"]\n    reason: \"no\"\n", exported);
        Assert.DoesNotContain("options", exported);
        foreach (var same in (string[])[yaml, exported, yaml.Replace("Sunday 03:00", "0 3 * * 0, window_minutes: 4h")])
        {
            var plan = await PlanOf(person, same, prune: true);
            Assert.Equal("[][]", $"{plan["problems"]!.ToJsonString()}{plan["changes"]!.ToJsonString()}");
        }

        var removing = new JsonObject { ["document"] = new JsonObject(), ["prune"] = true, ["removals"] = new JsonArray() };
        (await person.PostJson("/api/config/apply", removing)).IsProblem(409, "changed-meanwhile");
        removing.Remove("removals");
        Assert.Equal(5, (await person.PostJson("/api/config/apply", removing)).Is(200).Json.GetProperty("done").GetInt32());
    }

    [Fact]
    public async Task A_wrong_file_changes_nothing_and_names_all_its_errors()
    {
        await using var host = await HostPeer.Register(shared.Admin, Some.Cluster());
        await host.ConnectWith(shared.Server.Url, Some.Container("shop"));
        var person = await shared.SignIn(("operator", host.Cluster.Value));
        var before = await Export(person);
        var yaml = $$"""
            schedules:
              - name: {{host.ClusterName}}
                action: patch-guests
                wen: Sunday 03:00
                window_minutes: long
                groups: [nobody-has-this]
              - name: {{host.ClusterName}}-ring
                action: patch-guests
                when: Sunday 03:00
                follows: {schedule: {{host.ClusterName}} }
            holds:
              - {machine: shop, packages: [nginx]}
              - {machine: shpo, packages: [nginx]}
            protections:
              - machine: shop
                probes: [{command: "true"}]
            targets:
              - {name: a, kind: slack, url: "https://127.0.0.1/hunter2"}
            freeze: []
            """;

        var (code, said) = await Apply(shared.Server.Url, person, yaml);

        Assert.Equal(1, code);
        Assert.Collection(
            said.Split('\n'),
            line => Assert.EndsWith($":4: schedules[{host.ClusterName}].wen: There is no such field. Did you mean when?", line),
            line => Assert.Matches(@":5: .*\.window_minutes: It must be a whole number", line),
            line => Assert.Matches(@":6: .*\.groups: .*nobody-has-this", line),
            line => Assert.EndsWith(":13: holds[shpo].machine: There is no machine 'shpo'. Did you mean shop?", line),
            line => Assert.Matches(@":15: protections\[shop\]: .*administer", line),
            line => Assert.Matches(":17: targets: .*administer", line),
            line => Assert.EndsWith(":19: freeze: There is no such section. Did you mean freezes?", line),
            line => Assert.Equal("7 errors. Nothing was changed.", line));
        (await person.PostJson("/api/config/apply", new JsonObject { ["document"] = Document(yaml) })).IsProblem(400, "invalid-request");
        Assert.Equal(before, await Export(person));
    }

    [Fact]
    public async Task Machines_of_one_name_are_told_apart_by_their_cluster_and_a_hold_of_somebody_else_stays()
    {
        await using var one = await HostPeer.Register(shared.Admin, Some.Cluster());
        await using var other = await HostPeer.Register(shared.Admin, Some.Cluster());
        await one.ConnectWith(shared.Server.Url);
        await other.ConnectWith(shared.Server.Url);
        var person = await shared.SignIn(("operator", one.Cluster.Value), ("operator", other.Cluster.Value));
        string[] packages = ["a", "b"];
        var hold = new { agent_id = one.Id.Value, package_names = packages, reason = "theirs" };
        (await person.PostJson("/api/packages/exceptions", hold)).Is(201);

        var exported = await Export(person);

        Assert.Contains($"  - machine: pve1\n    cluster: {one.ClusterName}\n", exported);
        var unclear = await PlanOf(person, "holds: [{machine: pve1, packages: [a]}]", prune: false);
        Assert.Contains("Add cluster", unclear["problems"]![0]!["message"]!.ToString());
        var beside = await PlanOf(person, $"holds: [{{machine: pve1, cluster: {one.ClusterName}, packages: [a]}}]", prune: false);
        Assert.Equal(("add", 1), (beside["changes"]![0]!["action"]!.ToString(), beside["kept"]!.AsArray().Count));
        var edited = await PlanOf(person, exported.Replace("[a, b]", "[a]"), prune: false);
        Assert.Equal("""[{"field":"packages","before":"[a, b]","after":"[a]"}]""", edited["changes"]![0]!["fields"]!.ToJsonString());
    }

    [Fact]
    [Long]
    public async Task The_manuals_example_goes_from_one_server_to_another_and_its_secrets_stay_secret()
    {
        var file = File.ReadAllText(Path.Combine(BuiltProgram.Repository, "deploy", "examples", "settings.yaml"));
        var example = file.Replace("2030-", "2930-").Replace("2031-", "2931-");
        await using var first = await Fresh.Start();
        await using var second = await Fresh.Start();
        (string, string)[] secrets = [("GOTIFY_URL", "http://127.0.0.1:1/hunter1"), ("GOTIFY_TOKEN", "hunter2")];
        var all = new StringBuilder();

        await Expect(first, example, [], 1, "Set the variable GOTIFY_URL");
        await Expect(first, example, secrets, 0, "Nothing was changed (--dry-run)", "--dry-run");
        await Expect(first, example, secrets, 0, "10 added, 1 changed");
        var audit = await first.Audit();
        await Expect(first, example, secrets, 0, "Nothing to change.");
        var exported = RunningProgram.WithoutWarnings((await Run(first.Url, first.Admin, [], "export")).Said);
        await Expect(first, exported, [], 0, "Nothing to change.", "--prune");
        Assert.Equal(audit, await first.Audit());
        Assert.Contains("put-target", audit);

        await Expect(second, exported, [("TARGET_PHONE_URL", secrets[0].Item2), ("TARGET_PHONE_SECRET", "hunter2")], 0, "10 added");
        Assert.Equal(exported, RunningProgram.WithoutWarnings((await Run(second.Url, second.Admin, [], "export")).Said));

        await Expect(first, example, [("GOTIFY_TOKEN", "hunter3")], 0, "secret: (secret) -> (another secret)");
        await Expect(first, example, [("GOTIFY_URL", "http://127.0.0.1:2/hunter4")], 1, "another one. Set the variable GOTIFY_TOKEN");
        await Expect(first, example.Replace("days: 2\n    options", "days: 4\n    options"), [], 0, "follows.days: 2 -> 4");
        await Expect(first, example.Replace("    max_unavailable: 1", "    after: [web]"), [], 1, "makes a circle");
        await Expect(first, example.Replace("  - name: web\n", "  - name: www\n"), [], 1, "The group web is not in the file", "--prune");
        await Expect(first, "version: 1", [], 2, "Add --yes", "--prune");
        await Expect(first, "version: 1", [], 0, "12 removed", "--prune", "--yes");
        Assert.DoesNotContain("hunter", $"{all}{exported}{await first.Audit()}{first.Server.Program.Log}");

        async Task Expect(Fresh server, string yaml, (string, string)[] variables, int code, string text, params string[] options)
        {
            var ended = await Apply(server.Url, server.Admin, yaml, variables, options);
            all.Append(ended.Said);
            Assert.True(ended.Code == code && ended.Said.Contains(text), $"Expected {code} and '{text}', got {ended.Code}:\n{ended.Said}");
        }
    }

    [Fact]
    [Long]
    public async Task Calendars_keep_their_periods_and_their_address_stays_secret()
    {
        const string Calendar =
            "BEGIN:VCALENDAR\nVERSION:2.0\nBEGIN:VEVENT\nUID:1\nDTSTART;VALUE=DATE:20201224\nRRULE:FREQ=YEARLY\nEND:VEVENT\nEND:VCALENDAR";
        await using var server = await Fresh.Start();
        using var web = new Answering(200, Calendar);
        var yaml = $$"""
            freezes:
              - {name: uploaded, calendar: "{{Calendar.Replace("\n", "\\n")}}"}
              - {name: from now, until: 2900-01-01}
              - name: read
                url: ${CALENDAR}
            """;
        (string, string)[] address = [("CALENDAR", $"{web.Url}hunter2.ics")];

        Assert.Contains("3 added", (await Apply(server.Url, server.Admin, yaml, address)).Said);

        var asked = web.Asked;
        var exported = await Export(server.Admin);
        Assert.Equal((0, "Nothing to change."), LastLine(await Apply(server.Url, server.Admin, yaml, address)));
        Assert.Equal((0, "Nothing to change."), LastLine(await Apply(server.Url, server.Admin, exported)));
        Assert.Equal(asked, web.Asked);
        Assert.DoesNotContain("hunter2", exported + await server.Audit());
        var moved = await Apply(server.Url, server.Admin, yaml, [("CALENDAR", $"{web.Url}b.ics")]);
        Assert.Contains("url: (secret) -> (another secret)", moved.Said);
        (await server.Admin.Send("DELETE", "/api/freezes/uploaded")).Is(204);
        Assert.Equal((0, "1 added, 4 unchanged."), LastLine(await Apply(server.Url, server.Admin, exported)));
        Assert.Equal(exported, await Export(server.Admin));
    }

    [Fact]
    [Long]
    public async Task Two_thousand_things_are_applied_when_half_of_them_are_there_already()
    {
        await using var server = await Fresh.Start(moreGuests: 1000);
        var yaml = new StringBuilder();
        Section("groups", 200, number => $"name: g{number}, tags: [t{number}], after: [{(number < 199 ? $"g{number + 1}" : "")}]");
        Section("schedules", 200, number => $"name: s{number}, action: check, when: daily 3:00, groups: [g{number}], enabled: false");
        Section("protections", 600, number => $"machine: ct{number}, keep_days: 1");
        Section("holds", 1000, number => $"machine: ct{number}, packages: [p{number}]");
        var half = yaml.ToString().Split("holds:")[0];
        Assert.Equal(0, (await Apply(server.Url, server.Admin, half)).Code);

        var rest = await Apply(server.Url, server.Admin, yaml.ToString());

        Assert.True(rest.Code is 0, rest.Said[^Math.Min(2000, rest.Said.Length)..]);
        var plan = await PlanOf(server.Admin, await Export(server.Admin), prune: true);
        Assert.Equal((2002, "[]"), ((int)plan["unchanged"]!, plan["changes"]!.ToJsonString()));
        Assert.Equal(2000, (int)(await PlanOf(server.Admin, yaml.ToString(), prune: false))["unchanged"]!);

        void Section(string name, int count, Func<int, string> fields) =>
            yaml.Append(name).Append(":\n").AppendJoin(null, Enumerable.Range(0, count).Select(number => $"  - {{{fields(number)}}}\n"));
    }

    [Fact]
    [Long]
    public async Task Standard_input_wrong_usage_and_an_older_server()
    {
        var missing = await shared.Admin.PostJson("/api/config-of-a-later-release/plan", new { });
        using var older = new Answering(missing.Status, missing.Body);
        var environment = new Dictionary<string, string> { ["NANNY_URL"] = older.Url.ToString(), ["NANNY_TOKEN"] = "none" };
        await using var piped = new RunningProgram(
            ["bash", "-c", "echo 'groups: []' | \"$0\" apply -f -", BuiltProgram.Of("Ctl")], environment);

        Assert.Equal(1, await piped.Exit());
        Assert.StartsWith("This server is too old", piped.Log);
        Assert.Equal(
            (2, "Name the file: nannyctl apply -f FILE. To install updates, use nannyctl install."),
            await Run(older.Url, shared.Admin, [], "apply"));
        Assert.Equal((2, "/none.yaml: There is no such file."), await Run(older.Url, shared.Admin, [], "apply", "-f", "/none.yaml"));
    }

    private static (int, string) LastLine((int Code, string Said) ended) =>
        (ended.Code, ended.Said.Split('\n').Last(line => !line.Contains("warning: ")));

    private static JsonObject Document(string yaml) => YamlFile.Read(Encoding.UTF8.GetBytes(yaml)).Document!;

    private static async Task<string> Export(Caller who) =>
        YamlExport.Of(JsonNode.Parse((await who.Get("/api/config")).Is(200).Body)!["document"]!.AsObject());

    private static async Task<JsonNode> PlanOf(Caller who, string yaml, bool prune)
    {
        var answer = await who.PostJson("/api/config/plan", new JsonObject { ["document"] = Document(yaml), ["prune"] = prune });
        return JsonNode.Parse(answer.Is(200).Body)!;
    }

    private Task<(int Code, string Said)> Apply(
        Uri url, Caller who, string yaml, (string, string)[]? variables = null, params string[] options)
    {
        File.WriteAllText(files.PathOf("nanny.yaml"), yaml);
        return Run(url, who, variables ?? [], ["apply", "-f", files.PathOf("nanny.yaml"), .. options]);
    }

    private async Task<(int Code, string Said)> Run(Uri url, Caller who, (string, string)[] variables, params string[] arguments)
    {
        await using var program = Start(url, who, variables, arguments);
        return (await program.Exit(), program.Log);
    }

    private RunningProgram Start(Uri url, Caller who, (string, string)[] variables, params string[] arguments)
    {
        (string, string)[] environment =
            [("NANNY_URL", url.ToString()), ("NANNY_TOKEN", who.Token!), ("XDG_CONFIG_HOME", files.Path), .. variables];
        return new([BuiltProgram.Of("Ctl"), .. arguments], environment.ToDictionary());
    }

    /// <summary>A new server with the cluster lab, which has the container shop.</summary>
    private sealed record Fresh(DataDirectory Data, ServerProcess Server, Caller Admin, HostPeer Host) : IAsyncDisposable
    {
        public Uri Url => Server.Url;

        public static async Task<Fresh> Start(int moreGuests = 0)
        {
            var data = new DataDirectory();
            var server = await ServerProcess.Start(data.Path, SharedServer.Password);
            var admin = await new Caller(server.Url).SignIn("admin", SharedServer.Password);
            var host = await HostPeer.Register(admin, Some.Cluster(), clusterName: "lab");
            var more = Enumerable.Range(0, moreGuests).Select(number => Some.Container($"ct{number}"));
            await host.ConnectWith(server.Url, [Some.Container("shop"), .. more]);
            return new(data, server, admin, host);
        }

        public async Task<string> Audit() => (await Admin.Get("/api/audit?limit=100")).Is(200).Body;

        public async ValueTask DisposeAsync()
        {
            await Host.DisposeAsync();
            await Server.DisposeAsync();
            Data.Dispose();
        }
    }

    /// <summary>A web server on loopback that has one answer.</summary>
    private sealed class Answering : IDisposable
    {
        private readonly HttpListener listener = new();
        private int asked;

        public Answering(int status, string body)
        {
            listener.Prefixes.Add(Url.ToString());
            listener.Start();
            _ = Task.Run(async () =>
            {
                while (listener.IsListening)
                {
                    var response = (await listener.GetContextAsync()).Response;
                    Interlocked.Increment(ref asked);
                    response.StatusCode = status;
                    response.Close(Encoding.UTF8.GetBytes(body), willBlock: true);
                }
            });
        }

        public Uri Url { get; } = new($"http://127.0.0.1:{Port.Free()}/");

        public int Asked => asked;

        public void Dispose() => listener.Close();
    }
}
