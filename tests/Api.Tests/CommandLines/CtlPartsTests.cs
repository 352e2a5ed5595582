using System.Text.Json.Nodes;
using NannyOrleans.Api.Tests.Support;
using NannyOrleans.Contracts.Operations;
using NannyOrleans.Ctl;
using NannyOrleans.Ctl.Listings;
using NannyOrleans.Ctl.Logins;
using NannyOrleans.Ctl.Machines;
using NannyOrleans.Ctl.Tasks;
using NannyOrleans.Ctl.Updates;
using NannyOrleans.Domain.Agents;
using NannyOrleans.Domain.Clusters;
using NannyOrleans.Domain.Updates;
using Spectre.Console;
using YamlDotNet.RepresentationModel;

namespace NannyOrleans.Api.Tests.CommandLines;

/// <summary>What <c>nannyctl</c> decides and writes, without a server.</summary>
public sealed class CtlPartsTests
{
    private static readonly Column<Line>[] Columns =
    [
        new("name", row => row.Name), new("status", row => row.Status) { IsState = true },
        new("seen", row => row.Seen) { Time = TimeForm.Minute, Rank = 1 }, new("note", row => row.Note) { Rank = 2 },
    ];

    [Theory]
    [InlineData(200, "name status seen note")]
    [InlineData(70, "name status seen note")]
    [InlineData(45, "name status seen")]
    [InlineData(30, "name status")]
    [InlineData(12, "n… st…")]
    public void A_table_fits_the_terminal_and_drops_what_matters_least(int width, string titles)
    {
        var lines =
            Written(OutputForm.Table, width,
                Row("web-1", "online", "a note that is so long that no terminal could ever have room for it, not even a wide one"),
                Row("web-2 with a long name", "offline", null)).Split('\n', StringSplitOptions.RemoveEmptyEntries);
        Assert.Equal(6, lines.Length); // a frame of four lines, and one for each row
        Assert.All(lines, line => Assert.InRange(line.Length, 1, width));
        Assert.Equal(
            titles, string.Join(' ', lines[1].Split('│', StringSplitOptions.RemoveEmptyEntries | StringSplitOptions.TrimEntries)));
    }

    [Fact]
    public void An_installation_names_the_machines_that_get_a_second_round_of_probes()
    {
        var watched = new TaskSeen(Read<TaskView>("""{"name":"shop","status":"succeeded","evidence":{"watched":["unit shop.service"]}}"""));
        var other = new TaskSeen(Read<TaskView>("""{"name":"files","status":"succeeded","evidence":{}}"""));
        Assert.StartsWith("A second health check follows the update of shop. ", TaskNotes.OfSecondRound([other, watched]));
        Assert.Null(TaskNotes.OfSecondRound([other]));
    }

    [Fact]
    public void Updates_that_were_not_asked_for_are_not_called_held()
    {
        var task = new TaskSeen(Read<TaskView>("""{"packages_held":["db","mc"],"packages_not_asked_for":["db"]}"""));
        Assert.Equal("held: mc; not asked for: db", task.Others);
    }

    [Fact]
    public void A_missing_security_archive_is_mentioned_once()
    {
        const string Row = """{"gaps":[{"code":"no-security-source","message":"No archive."}],"warnings":["No archive.","Slow mirror."]}""";
        Assert.Equal(["Fixes can't arrive: No archive.", "Warning: Slow mirror."], TaskNotes.Of(new(Read<TaskView>(Row))));
    }

    [Fact]
    public void A_task_says_how_its_commands_have_ended()
    {
        const string Row = """
            {"commands":[{"when":"before","succeeded":true},{"when":"after-rollback","succeeded":false,"problem":"exit code 3"}]}
            """;
        Assert.Equal(
            ["The command before the update succeeded.", "The command after the rollback failed: exit code 3"],
            TaskNotes.OfCommands(new(Read<TaskView>(Row))));
    }

    [Fact]
    public void An_id_is_cut_after_all_else() =>
        Assert.Equal([26, 8],
            TableLayout.Fit(
                [26, 30, 9], [new("id") { IsWhole = true }, new("name"), new("by") { Rank = 1 }], 41).Widths);

    [Fact]
    public void Times_are_relative_on_a_terminal_and_exact_for_programs()
    {
        Assert.Contains("12 min ago", Written(OutputForm.Table, 200, Row("web", "online", null)), StringComparison.Ordinal);
        Assert.Equal(
            "name,status,seen,note\r\nweb,online,2026-11-23T11:48:00Z,\r\n", Written(OutputForm.Csv, 10, Row("web", "online", null)));
        Assert.Contains(
            "\"seen\": \"2026-11-23T11:48:00Z\"", Written(OutputForm.Json, 10, Row("web", "online", null)), StringComparison.Ordinal);
        Assert.Equal("No rows.\n", Written(OutputForm.Table, 200));
        Assert.Equal("[]\n", Written(OutputForm.Json, 200));
    }

    [Theory]
    [InlineData("yes")]
    [InlineData("NULL")]
    [InlineData("1.0")]
    [InlineData("1_000")]
    [InlineData("0x1f")]
    [InlineData("")]
    [InlineData("- a: b #c")]
    [InlineData(" two  blanks ")]
    [InlineData("Ünïcode \"quoted\" \\ and 'more'")]
    [InlineData("two\nlines\n")]
    [InlineData("\u001b[2J\u202egone\u2028\u0085")]
    [InlineData("plain words, and a very long line that a writer of YAML would like to fold at eighty characters, which changes blanks")]
    public void Yaml_and_json_give_back_each_text_and_command_no_terminal(string text)
    {
        var thing = new JsonObject { [text] = new JsonArray(text, 1, true, null, new JsonObject(), new JsonArray()) };
        var (yaml, json) = (Texts.Yaml(thing), Texts.Json(thing));
        Assert.DoesNotContain(yaml + json, letter => letter is not '\n' && (char.IsControl(letter) || letter is '\u202e' or '\u2028'));
        Assert.True(JsonNode.DeepEquals(thing, JsonNode.Parse(json)));
        var stream = new YamlStream();
        stream.Load(new StringReader(yaml));
        var (key, value) = Assert.Single((YamlMappingNode)stream.Documents[0].RootNode);
        Assert.Equal([text, text, "1", "true", "null"],
            [((YamlScalarNode)key).Value, .. ((YamlSequenceNode)value).Take(4).Select(item => ((YamlScalarNode)item).Value)]);
        Assert.Equal(text.StartsWith("plain", StringComparison.Ordinal)
            ? YamlDotNet.Core.ScalarStyle.DoubleQuoted
            : ((YamlScalarNode)key).Style, ((YamlScalarNode)key).Style);
        Assert.NotEqual(YamlDotNet.Core.ScalarStyle.Plain, ((YamlScalarNode)key).Style); // a reader could take it for something else
    }

    [Theory]
    [InlineData("=HYPERLINK(1)", "\"'=HYPERLINK(1)\"")]
    [InlineData("+1", "\"'+1\"")]
    [InlineData("-1", "\"'-1\"")]
    [InlineData("@a", "\"'@a\"")]
    [InlineData("Debian;=1+1", "\"Debian;'=1+1\"")] // a cell of its own where the comma is the decimal sign
    [InlineData("can't", "can't")]
    [InlineData("a,\"b\"", "\"a,\"\"b\"\"\"")]
    [InlineData("a\nb", "a?b")]
    public void A_cell_of_csv_is_one_cell_and_no_formula(string text, string cell) =>
        Assert.Equal($"{cell},x\r\n", Texts.Csv([[text, "x"]]));

    [Theory]
    [InlineData(-30, "just now")]
    [InlineData(-7300, "2 h ago")]
    [InlineData(-90000, "1 day ago")]
    [InlineData(604790, "in 7 days")]
    [InlineData(-8640000, "15 Aug 2026")]
    public void A_time_is_as_far_away_as_a_person_would_say(int seconds, string words) =>
        Assert.Equal(words, Times.Relative(Some.Noon.AddSeconds(seconds), Some.Noon));

    [Fact]
    public void Machines_are_chosen_by_pattern_tag_and_cluster_and_a_vm_and_the_agent_in_it_are_one()
    {
        Machine[] all =
        [
            Of("lab-lxc-100", "web-1", "prod"), Of("lab-lxc-101", "web-2", "test"), Of("home-lxc-100", "Web-10", "prod"),
            Of("lab-qemu-102", "db", "prod", inside: "AGENT"), Of("AGENT", "db-inside", "prod"),
        ];
        Assert.Equal(["web-1", "web-2"], Chosen([new("web-?")]));
        Assert.Equal(["web-1", "Web-10"], Chosen([new("WEB-*")], ["PROD"]));
        Assert.Equal(["db", "web-1", "web-2"], Chosen([], [], machine => machine.Id.StartsWith("lab-", StringComparison.Ordinal)));
        Assert.Equal(["db"], Chosen([new("db*")]));
        Assert.Equal(["db-inside"], Chosen([new("db-inside", "AGENT")]));
        Assert.Equal(["web-1", "Web-10"], Chosen([new("lxc-10?")], ["prod"]));
        Assert.Throws<CtlFailure>(() => Chosen([new("l*")])); // ids begin so, and no name
        Assert.Contains("'web-2' matches no machine with the tag prod",
            Assert.Throws<CtlFailure>(() => Chosen([new("web-1"), new("web-2", "lab-lxc-101")], ["prod"])).Message,
            StringComparison.Ordinal);

        string[] Chosen(Wanted[] wanted, string[]? tags = null, Func<Machine, bool>? isMember = null) =>
            [.. Selection.Of(all, wanted, tags ?? [], isMember).Select(machine => machine.Name)];

        static Machine Of(string id, string name, string tag, string? inside = null) => new(new(new JsonObject
        {
            ["proxmox_role"] = id is "AGENT" ? "vm" : "guest",
            ["hostname"] = name,
            ["id"] = id,
            ["name"] = name,
            ["tags"] = new JsonArray(tag),
            ["proxmox_type"] = id.Contains("qemu", StringComparison.Ordinal)
                ? "qemu"
                : id.Contains("lxc", StringComparison.Ordinal) ? "lxc" : null,
            ["proxmox_vmid"] = id.Split('-')[^1],
            ["vm_agent"] = inside,
        }));
    }

    [Theory]
    [InlineData(4, 2, 9, 2, "4 machines need updates (2 for security), 2 not checked")]
    [InlineData(1, 0, 9, 1, "1 machine needs updates, 1 not checked")]
    [InlineData(0, 0, 9, 0, "All 9 machines are up to date")]
    [InlineData(0, 0, 0, 3, "3 machines not checked")]
    public void Unknown_is_a_number_of_its_own(int pending, int security, int upToDate, int unknown, string words)
    {
        var summary = Read<FleetSummary>($$$"""
            {"patches":{"pending":{{{pending}}},"security":{{{security}}},"updates":11,"up_to_date":{{{upToDate}}},
             "unknown":{{{unknown}}},"unmanaged":0}}
            """);
        Assert.Equal(words, FleetStatus.Of(summary, [], []).Summary());
        Assert.Throws<CtlFailure>(() => FleetStatus.Of(Read<FleetSummary>("""{"patches":null}"""), [], []));
    }

    [Theory]
    [InlineData(0, 2, "No package update is pending")]
    [InlineData(1, 3, "3 machines are up to date, 1 with unknown updates")]
    public void Not_checked_is_the_number_of_the_Overview(int unknown, int notChecked, string first)
    {
        var summary = Read<FleetSummary>(
            $$$"""{"not_checked":{{{notChecked}}},"patches":{"up_to_date":3,"unknown":{{{unknown}}},"unmanaged":2}}""");
        var status = FleetStatus.Of(summary, [], []).With(new(Fine: 3, NeedsWork: 0, Urgent: 0, unknown), []);
        Assert.Equal((first, $"Machines: {notChecked} not checked, 3 up to date"), (status.Summary(), status.VerdictLine()));
    }

    [Theory]
    [InlineData("needs-work", "pending")]
    [InlineData("unknown", "not-checked")]
    public void A_machine_with_old_or_unknown_applications_is_not_called_up_to_date(string state, string code)
    {
        var shop = Read<AgentRow>($$$"""
            {"id":"a-lxc-1","name":"shop","proxmox_role":"guest","status":"running","update_status":"up-to-date",
             "facets":{"applications":{"state":"{{{state}}}","code":"{{{code}}}"} }}
            """);
        var status = FleetStatus.Of(Read<FleetSummary>("""{"patches":{"up_to_date":2,"unknown":1}}"""), [], [])
            .With(new(Fine: 1, NeedsWork: 0, Urgent: 0, Unknown: 2), [new Machine(shop)]);
        Assert.Equal("2 machines without package updates, 1 not checked", status.Summary());
        Assert.Equal("shop", Assert.Single(status.ApplicationsOld.Concat(status.ApplicationsUnknown)));
    }

    [Fact]
    public void Who_is_on_a_silent_host_can_be_asked_nothing()
    {
        var machines = Machine.All(Ctl.Answer.ParseList<AgentRow>("""
            [{"id":"A","hostname":"pve1","proxmox_role":"host","status":"offline"},
             {"id":"a-lxc-1","name":"web","proxmox_role":"guest","status":"running","proxmox_parent_host":"A"},
             {"id":"a-qemu-2","name":"db","proxmox_role":"guest","status":"running","proxmox_parent_host":"A","vm_agent":"B"},
             {"id":"B","hostname":"db","proxmox_role":"vm","status":"online","proxmox_parent_host":"A"}]
            """));
        Assert.Equal(["A", "a-lxc-1"], machines.Where(machine => machine.IsSilent).Select(machine => machine.Id));
    }

    [Fact]
    public void Updates_of_chosen_machines_are_counted_by_package()
    {
        var rows = UpdateCommands.Together(
            [Update("a", "vim", false, "2026-11-02"), Update("a", "openssl", false, "2026-11-03"),
                Update("b", "openssl", true, "2026-11-01")]);
        Assert.Equal([("openssl", 2, true, "2026-11-01"), ("vim", 1, false, "2026-11-02")],
            rows.Select(row => (row.Value.Package, row.Value.Machines, row.Value.Security, row.Text(package => package.Since)!)));

        static Answer<PendingUpdate> Update(string machine, string package, bool security, string since) =>
            new(new() { ["agent_id"] = machine, ["package"] = package, ["available"] = "2", ["security"] = security, ["since"] = since });
    }

    [Fact]
    public async Task Contexts_are_kept_beside_the_sign_ins_of_the_first_release()
    {
        using var directory = new DataDirectory();
        await File.WriteAllTextAsync(directory.PathOf("logins.json"), """{"last":"http://a/","servers":{"http://a/":{"access_token":"x","refresh_token":"y","expires_at":"2026-01-01T00:00:00+00:00"}}}""");
        var credentials = new Credentials(directory.Path);
        Assert.Equal((new Uri("http://a/"), "y"), (credentials.Last, credentials.Find(new("http://a/"))?.RefreshToken));
        await credentials.Name("prod", new("http://b/"), CancellationToken.None);
        await credentials.Use(new("http://b/"), CancellationToken.None);
        await credentials.Change(new("http://a/"), _ => Task.FromResult<Login?>(null), CancellationToken.None);
        Assert.Equal(new("http://b/"), credentials.Last); // it has a name, though nobody is signed in to it
        Assert.Equal([("prod", new Uri("http://b/"))], credentials.Contexts.Select(one => (one.Key, one.Value)));
        await credentials.Name("prod", null, CancellationToken.None);
        Assert.Equal((null, 0), (credentials.Last, credentials.Contexts.Count));
        Assert.Equal(UnixFileMode.UserRead | UnixFileMode.UserWrite, File.GetUnixFileMode(directory.PathOf("logins.json")));
    }

    private static Answer<T> Read<T>(string json)
        where T : class => new(JsonNode.Parse(json)!.AsObject());

    private static Answer<Line> Row(string name, string status, string? note) =>
        new(new() { ["name"] = name, ["status"] = status, ["seen"] = "2026-11-23T11:48:00Z", ["note"] = note });

    private static string Written(OutputForm form, int width, params Answer<Line>[] rows)
    {
        var output = new StringWriter { NewLine = "\n" };
        var console = AnsiConsole.Create(new()
        {
            Ansi = AnsiSupport.No,
            Interactive = InteractionSupport.No,
            Out = new AnsiConsoleOutput(output),
        });
        console.Profile.Width = width;
        new Listing(console, form, Some.Noon).Write(Columns, rows, "No rows.");
        return output.ToString();
    }

    private sealed record Line(string Name, string Status, DateTimeOffset Seen, string? Note);
}
