using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using System.Text;
using System.Text.Json.Nodes;
using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.DependencyInjection;
using NannyOrleans.Api.Dashboard.Calls;
using NannyOrleans.Api.Http;
using NannyOrleans.Api.Tests.Schedules;
using NannyOrleans.Api.Tests.Support;
using NannyOrleans.Contracts.Schedules;

namespace NannyOrleans.Api.Tests.Http;

/// <summary>A program of any release reads a thing, changes one field and saves it. Nothing else changes.</summary>
[NotQuick]
[Golden]
public sealed class ReadAndSaveTests(SharedServer shared)
{
    private const string Targets = "/api/notifications/targets/{name}";

    // In a body, OWN is the name of the test's group, its tag and its cluster.
    private static readonly Dictionary<string, Case> Cases = new()
    {
        ["schedule"] = new("/api/schedules/{name}", "OWN", """{"window_minutes":90}""", """
            {"name":"OWN","action":"patch-guests","when":"0 0 29 2 *","time_zone":"Europe/Berlin","clusters":["OWN"],"groups":["OWN"],
             "tags":["docs"],"pools":["shop"],"names":["wiki"],"filter":"os~'debian'","download_hours":0,"approval_hours":2,
             "at_end":"cancel","enabled":false,"options":{"restart_services":true,"protection":{"look_again_seconds":5}}}
            """),
        ["group"] = new("/api/groups/{name}", "OWN", """{"max_unavailable":2}""", """
            {"tags":["OWN"],"pools":["OWN"],"names":["OWN"],"filter":"notes=='OWN'","held_packages":["nginx"],"restart_services":true}
            """),
        ["freeze"] = new("/api/freezes/{name}", "OWN", """{"until":"2999-01-03"}""", """
            {"from":"2998-12-20","until":"2999-01-02","time_zone":"Europe/Berlin","clusters":["OWN"],"groups":["OWN"]}
            """),
        ["protection"] = new("/api/protections/{scope}", "group:OWN", """{"keep_days":9}""", """
            {"method":"backup","keep_backups":2,"look_again_seconds":0,"never_restart":["vault"],"revert":true,"block_bad_versions":true,
             "isolate":true,"probes":[{"url":"http://localhost/","status":204}]}
            """),
        ["guest settings"] = new("/api/guest-settings/{scope}", "group:OWN", """{"ask_forges":true}""", """
            {"allow_commands":false,"ask_registries":true,"minimum_age_days":2,"before":{"command":"true","timeout_seconds":9},
             "applications":[{"name":"a","version_command":"v","update_command":"u","repository":"https://forge.example.org/a/b"}]}
            """),
        ["limit"] = new("/api/alerts/limits/{scope}", "group:OWN", """{"minutes":5}""", """{"security_days":2,"exploited_days":1}"""),
        ["mute"] = new("/api/alerts/mutes/{name}", "OWN", """{"reason":"b"}""", """
            {"until":"7d","reason":"a","kinds":["exploited"],"clusters":["OWN"],"groups":["OWN"]}
            """),
        ["rule"] = new("/api/notifications/rules/{name}", "OWN", """{"wait_seconds":5}""", """
            {"severity":"error","digest":"0 0 29 2 *","time_zone":"Europe/Berlin","clusters":["OWN"],"groups":["OWN"],
             "group_recoveries":true,"quiet":true}
            """),
        ["mail target"] = new(Targets, "OWN", """{"to":"b@example.org"}""", $$"""
            {"kind":"mail","to":"a@example.org","server":"127.0.0.1:1","security":"tls","helo":"nanny.example.org",
             "fingerprint":"{{new string('A', 64)}}"}
            """),
        ["chat target"] = new(Targets, "OWN", """{"dashboard":"https://nanny.example.org"}""", $$"""
            {"kind":"telegram","url":"https://127.0.0.1:1","secret":"123456:{{new string('a', 35)}}","to":"-1001234567890","topic":"7",
             "ca_certificate":"{{Authority()}}"}
            """),
    };

    private static readonly ReleasedBody[] Released =
    [
        .. File.ReadLines(Path.Combine(AppContext.BaseDirectory, "Golden", "api", "put-bodies.txt"))
            .Where(line => !line.StartsWith('#'))
            .Select(line => line.Split(' '))
            .Select(words => new ReleasedBody(words[0], words[1], words[2..])),
    ];

    public static TheoryData<string> All => [.. Cases.Keys];

    private JsonNode Document => field ??= JsonNode.Parse(shared.Document.Body)!;

    [Fact]
    public void Each_route_has_a_case_that_sets_all_fields_which_a_release_lacks()
    {
        var routes = Document["paths"]!.AsObject().Where(path => path.Value!["put"] is not null).Select(path => path.Key);

        // A body of one field has nothing else to lose.
        foreach (var route in routes.Where(route => SchemaOf(route).Count > 1))
        {
            var bodies = Cases.Values.Where(known => known.Route == route).Select(known => BodyOf(known, "own")).ToArray();
            Assert.True(bodies.Length > 0, $"PUT {route} has no case.");
            var unset = LaterFields(route).Where(name => !bodies.Any(body => body[name] is not null)).ToArray();
            Assert.True(unset is [], $"No case of PUT {route} sets {string.Join(", ", unset)}.");
            Assert.DoesNotContain(ReleasedForms.Whole, SchemaOf(route).Select(known => known.Key));
        }
    }

    [Theory]
    [MemberData(nameof(All))]
    public async Task A_generated_client_of_each_release_changes_one_field_and_no_other(string name)
    {
        var known = Cases[name];
        var change = JsonNode.Parse(known.Change)!.AsObject().Single();
        await using var thing = await Thing.Make(shared, known);
        foreach (var release in Released.Where(body => body.Route == known.Route))
        {
            // Without its nulls, such a body of 990dc8d is one that was written by hand for 83b182da.
            var needsNulls = release.Name is "990dc8d" && name is "group" or "protection" or "limit";
            foreach (var sendsNulls in needsNulls ? [true] : (bool[])[true, false])
            {
                var expected = await thing.Reset(BodyOf(known, thing.Own));
                expected[change.Key] = change.Value!.DeepClone();

                await thing.Save(Cut(expected, release.Fields, sendsNulls)!);

                var after = await thing.Read();
                Assert.True(JsonNode.DeepEquals(expected, after), $"A client of {release.Name} turns\n{expected}\ninto\n{after}");
            }
        }
    }

    [Fact]
    public void Each_PUT_route_is_tested_for_idempotence()
    {
        var routes = Document["paths"]!.AsObject().Where(path => path.Value!["put"] is not null).Select(path => path.Key);
        var tested = Cases.Values.Select(known => known.Route).Union(ScheduleTests.ServerWidePuts.Select(row => row.Data.Item1));

        Assert.Equal(routes.Order(StringComparer.Ordinal), tested.Order(StringComparer.Ordinal));
    }

    [Theory]
    [MemberData(nameof(All))]
    public async Task A_PUT_that_is_sent_twice_stores_the_same_as_one(string name)
    {
        var known = Cases[name];
        await using var thing = await Thing.Make(shared, known);
        var original = await thing.Reset(BodyOf(known, thing.Own));
        var edited = original.DeepClone().AsObject();
        var change = JsonNode.Parse(known.Change)!.AsObject().Single();
        edited[change.Key] = change.Value!.DeepClone();
        foreach (var list in (string[])["tags", "pools", "names", "held_packages", "never_restart"])
        {
            edited[list]?.AsArray().Add($"{thing.Own}-more");
        }

        var ofClients = Released.Where(body => body.Route == known.Route).Select(release => Cut(edited, release.Fields, sendsNulls: true)!);
        foreach (var body in ofClients.Append(edited).DistinctBy(body => body.ToJsonString()))
        {
            await thing.Save(original);
            await thing.Save(body);
            var once = await thing.Read();

            await thing.Save(body);

            Assert.Equal(once.ToJsonString(), (await thing.Read()).ToJsonString());
        }
    }

    [Theory]
    [InlineData(null, "(tags=='docs'||pool=='shop'||name=='wiki')", null)]
    [InlineData("os~'debian'", "((tags=='docs'||pool=='shop'||name=='wiki')&&(os~'debian'))", "os~'debian'")]
    [InlineData(null, "(tags=='prod')", "(tags=='prod')")] // typed by a user, so ignoring it would select more machines
    public async Task The_filter_that_05759771_answered_is_not_stored_as_a_typed_one(string? own, string sent, string? expected)
    {
        await using var thing = await Thing.Make(shared, Cases["schedule"]);
        var body = await thing.Reset(BodyOf(Cases["schedule"], thing.Own));
        body["filter"] = own;
        await thing.Save(body);
        body["filter"] = sent;
        body["tags"] = new JsonArray("other");

        for (var attempt = 0; attempt < 3; attempt++)
        {
            await thing.Save(body);
            var saved = await thing.Read();
            Assert.Equal(("""["other"]""", expected), (saved["tags"]!.ToJsonString(), (string?)saved["filter"]));
        }
    }

    // A target's later fields have always stayed when they are left out. An empty text removes them.
    [Theory]
    [InlineData("schedule")]
    [InlineData("group")]
    [InlineData("protection")]
    [InlineData("guest settings")]
    [InlineData("limit")]
    [InlineData("rule")]
    public async Task A_later_field_is_removed_by_null_and_by_a_program_that_sends_back_all_the_rest(string name)
    {
        var known = Cases[name];
        await using var thing = await Thing.Make(shared, known);
        Assert.NotEmpty(LaterFields(known.Route));
        foreach (var later in LaterFields(known.Route))
        {
            // As --unset does in the nannyctl of each release.
            var rest = await thing.Reset(BodyOf(known, thing.Own));
            Assert.True(rest.Remove(later));
            await thing.Save(rest);
            var without = await thing.Read();
            Assert.True(without[later]?.ToJsonString() is null or "false", $"{later} is still in {without}");

            var typed = await thing.Reset(BodyOf(known, thing.Own));
            typed.Remove(ReleasedForms.Whole);
            typed[later] = null;
            await thing.Save(typed);
            Assert.Equal(without.ToJsonString(), (await thing.Read()).ToJsonString());
        }
    }

    [Theory]
    [InlineData("schedule", """{"action":"patch-guests","when":"0 0 29 2 *","clusters":["OWN"]}""", "tags download_hours filter", null)]
    [InlineData("group", """{"tags":["OWN"]}""", "names", null)]
    [InlineData("protection", """{"method":"backup"}""", "never_restart look_again_seconds", "keep_backups")]
    [InlineData("limit", """{"security_days":2}""", "exploited_days", null)]
    public async Task A_body_that_was_written_by_hand_for_83b182da_removes_what_it_leaves_out(
        string name, string body, string removed, string? kept)
    {
        await using var thing = await Thing.Make(shared, Cases[name]);
        await thing.Reset(BodyOf(Cases[name], thing.Own));

        await thing.Save(JsonNode.Parse(body.Replace("OWN", thing.Own, StringComparison.Ordinal))!);

        var saved = await thing.Read();
        Assert.All(removed.Split(' '), gone => Assert.Null(saved[gone]));
        Assert.True(kept is null || saved[kept] is not null, $"{kept} is not in {saved}");
    }

    [Fact]
    public async Task An_old_body_hears_what_stays_and_a_new_one_replaces_the_whole_choice()
    {
        await using var thing = await Thing.Make(shared, Cases["schedule"]);
        var body = await thing.Reset(BodyOf(Cases["schedule"], thing.Own));
        var old = Cut(body, Released.First(release => release.Route == Cases["schedule"].Route).Fields, sendsNulls: false)!;

        Assert.Equal("os~'debian'", (string?)old["filter"]);
        Assert.Contains("these fields stay: tags, pools, names, download_hours.", (await thing.Save(old)).Header("X-Notice"));

        old["Pools"] = new JsonArray("other");
        await thing.Save(old);
        var saved = await thing.Read();
        Assert.Equal((null, """["other"]"""), (saved["tags"], saved["pools"]!.ToJsonString()));
        Assert.DoesNotContain("docs", saved["filter"]!.ToString());
    }

    [Fact]
    public async Task A_form_of_the_dashboard_removes_a_field_by_leaving_it_out()
    {
        await using var services = new ServiceCollection().AddOptions().BuildServiceProvider();
        var api = new ApiPipeline(new DefaultHttpContextFactory(services), services.GetRequiredService<IServiceScopeFactory>());
        ScheduleSpec? saved = null;
        api.Take(async http =>
        {
            var body = await JsonBody<ScheduleSpec>.BindAsync(http);
            body.KeepUnnamed(new() { Tags = ["docs"] }, new(http.Response), wasRead: true);
            saved = body.Value;
        });

        await api.Call(new(), HttpMethod.Put, "/api/schedules/a", new { name = "a" }, TestContext.Current.CancellationToken);

        Assert.Equal(new ScheduleSpec { Name = "a" }, saved);
    }

    /// <summary>A copy with only the fields that a generated client has.</summary>
    private static JsonNode? Cut(JsonNode? value, string[] fields, bool sendsNulls, string prefix = "")
    {
        if (value is JsonArray list)
        {
            return new JsonArray([.. list.Select(item => Cut(item, fields, sendsNulls, prefix))]);
        }

        var hasFields = fields.Any(name => name.StartsWith(prefix, StringComparison.Ordinal));
        if (value is not JsonObject inner || !hasFields)
        {
            return value?.DeepClone();
        }

        var cut = new JsonObject();
        var names = fields.Where(name => name.StartsWith(prefix, StringComparison.Ordinal)).Select(name => name[prefix.Length..]);
        foreach (var name in names.Where(name => !name.Contains('.') && (sendsNulls || inner[name] is not null)))
        {
            cut[name] = Cut(inner[name], fields, sendsNulls, $"{prefix}{name}.");
        }

        return cut;
    }

    private static string Authority()
    {
        using var key = ECDsa.Create();
        var request = new CertificateRequest("CN=Test", key, HashAlgorithmName.SHA256);
        request.CertificateExtensions.Add(X509BasicConstraintsExtension.CreateForCertificateAuthority());
        using var certificate = request.CreateSelfSigned(DateTimeOffset.UtcNow.AddDays(-1), DateTimeOffset.UtcNow.AddYears(1));
        return certificate.ExportCertificatePem().Replace("\n", "\\n", StringComparison.Ordinal);
    }

    /// <summary>A case's body, with a value for each number, switch and keyword that no release has.</summary>
    private JsonObject BodyOf(Case known, string own)
    {
        var body = JsonNode.Parse(known.Body.Replace("OWN", own, StringComparison.Ordinal))!.AsObject();
        var released = Released.Where(release => release.Route == known.Route).SelectMany(release => release.Fields).ToHashSet();
        foreach (var (name, schema) in SchemaOf(known.Route).Where(field => !released.Contains(field.Key)))
        {
            body[name] ??= SampleOf(Resolved(schema!));
        }

        return body;
    }

    private static JsonNode? SampleOf(JsonNode schema)
    {
        var type = schema["type"]?.ToJsonString() ?? string.Empty;
        if (type.Contains("integer", StringComparison.Ordinal))
        {
            return 2;
        }

        return type.Contains("boolean", StringComparison.Ordinal) ? true : schema["enum"]?[0]?.DeepClone();
    }

    private IEnumerable<string> LaterFields(string route) => SchemaOf(route).Select(known => known.Key)
        .Where(name => Released.Any(release => release.Route == route && !release.Fields.Contains(name)));

    private JsonObject SchemaOf(string route)
    {
        var schema = Document["paths"]![route]!["put"]!["requestBody"]?["content"]!["application/json"]!["schema"];
        return schema is null ? [] : Resolved(schema)["properties"]!.AsObject();
    }

    private JsonNode Resolved(JsonNode schema)
    {
        var reference = schema["$ref"] ?? schema["oneOf"]?.AsArray().Select(choice => choice!["$ref"]).OfType<JsonNode>().First();
        return reference is null ? schema : Document["components"]!["schemas"]![reference.ToString().Split('/')[^1]]!;
    }

    private sealed record Case(string Route, string Name, string Change, string Body);

    private sealed record ReleasedBody(string Name, string Route, string[] Fields);

    /// <summary>The stored thing of a case, with a cluster and a group that no other test has.</summary>
    private sealed class Thing(Caller admin, HostPeer host, Case known) : IAsyncDisposable
    {
        public string Own => host.ClusterName;

        private string Name => known.Name.Replace("OWN", Own, StringComparison.Ordinal);

        private string List => known.Route[..known.Route.LastIndexOf('/')];

        public static async Task<Thing> Make(SharedServer shared, Case known)
        {
            var host = await HostPeer.Register(shared.Admin, Some.Cluster());
            await host.ConnectWith(shared.Server.Url);
            var own = host.ClusterName;
            (await shared.Admin.PostLikeCurl("/api/groups", $$"""{"name":"{{own}}","tags":["{{own}}"]}""")).Is(200);
            return new(shared.Admin, host, known);
        }

        /// <summary>Stores it with all its fields, and reads it.</summary>
        public async Task<JsonObject> Reset(JsonObject body)
        {
            if (List is "/api/schedules" && (await admin.Get($"{List}/{Name}")).Status is 404)
            {
                (await admin.PostJson(List, body)).Is(201);
            }

            await Save(body);
            var spec = await Read();
            Assert.DoesNotContain(body, sent => sent.Key is not ("url" or "secret") && spec[sent.Key] is null);
            return spec;
        }

        public async Task<Answer> Save(JsonNode body) =>
            (await admin.Send("PUT", $"{List}/{Name}", Encoding.UTF8.GetBytes(body.ToJsonString()))).Is(200);

        public async Task<JsonObject> Read()
        {
            var views = JsonNode.Parse((await admin.Get(List)).Is(200).Body)!.AsArray();
            return views.Single(view => view!["name"]!.ToString() == Name)!["spec"]!.DeepClone().AsObject();
        }

        public async ValueTask DisposeAsync()
        {
            await admin.Send("DELETE", $"{List}/{Name}");
            await admin.Send("DELETE", $"/api/groups/{Own}");
            await host.DisposeAsync();
        }
    }
}
