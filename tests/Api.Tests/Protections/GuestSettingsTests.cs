using System.Text;
using NannyOrleans.Api.Tests.Support;

namespace NannyOrleans.Api.Tests.Protections;

[NotQuick]
public sealed class GuestSettingsTests(SharedServer shared)
{
    private const string Pihole = """{"name":"pi-hole","version_command":"v","update_command":"u" """;

    [Theory]
    [InlineData("""{"allow_commands":true}""", "allow_commands", "for a group or for one guest")]
    [InlineData("""{"guest_agent":"yes"}""", "guest_agent", "checks")]
    [InlineData("""{"applications":[{"name":"a","version_command":"v"}]}""", "applications[0].update_command", "Give the command")]
    [InlineData($$"""{"applications":[{{Pihole}}},{{Pihole}}}]}""", "applications[1].name", "already")]
    [InlineData($$"""{"applications":[{{Pihole}},"repository":"pi-hole"}]}""", "applications[0].repository", "OWNER/NAME")]
    [InlineData("""{"before":{"command":"a\nb"}}""", "before.command", "one line")]
    [InlineData("""{"after":{"command":"a","timeout_seconds":0}}""", "after.timeout_seconds", "from 1 to 86400")]
    public async Task A_wrong_field_is_named_with_its_cure(string body, string field, string cure) =>
        Assert.Contains(cure, (await Put(shared.Admin, "guest-settings/default", body)).NamesField(field));

    [Fact]
    public async Task A_program_that_does_not_know_ask_registries_keeps_it_and_null_or_a_file_removes_it()
    {
        const string Scope = "guest-settings/group:no-registries";
        (await Put(shared.Admin, "groups/no-registries", """{"tags":["no-registries"]}""")).Is(200);
        (await Put(shared.Admin, Scope, """{"ask_registries":false}""")).Is(200);

        var saved = (await Put(shared.Admin, Scope, """{"ask_forges":false}""")).Is(200);
        Assert.False(saved.Json.GetProperty("spec").GetProperty("ask_registries").GetBoolean());

        var entries = new[] { new { scope = "group:no-registries", ask_forges = false } };
        var older = new { document = new { guest_settings = entries } };
        Assert.Contains("are kept: ask_registries", (await shared.Admin.PostJson("/api/config/plan", older)).Is(200).Body);
        var file = new { document = new { version = 2, guest_settings = entries } };
        Assert.Contains("registries are asked again", (await shared.Admin.PostJson("/api/config/plan", file)).Is(200).Body);
        saved = (await Put(shared.Admin, Scope, """{"ask_forges":false,"ask_registries":null}""")).Is(200);
        Assert.False(saved.Json.GetProperty("spec").TryGetProperty("ask_registries", out _));
        (await shared.Admin.Send("DELETE", "/api/groups/no-registries")).Is(204);
    }

    [Fact]
    [Long]
    public async Task An_administrator_sets_them_with_commands_and_a_file_and_nobody_else_moves_a_guest_under_them()
    {
        using var data = new DataDirectory();
        await using var server = await ServerProcess.Start(data.Path, SharedServer.Password);
        var admin = await new Caller(server.Url).SignIn("admin", SharedServer.Password);
        await using var host = await HostPeer.Register(admin, Some.Cluster());
        var shop = Some.Container("shop") with { Tags = ["web"], Unprivileged = false };
        await host.ConnectWith(server.Url, shop, Some.Container("wiki"), Some.Machine("vm"));
        (await Put(admin, "groups/web", """{"tags":["web"]}""")).Is(200);

        await Run(2, "no terminal", "applications", "allow", "shop");
        await Run(2, "for all guests at once", "applications", "allow", "--all", "--yes");
        await Run(1, "Proxmox VE host", "applications", "allow", "pve1", "--yes");
        await Run(2, "not a VM", "guest-agent", "allow", "checks", "shop", "--yes");
        await Run(0, "privileged containers: shop", "applications", "allow", "--group", "web", "--yes");
        await Run(0, "used for checks", "guest-agent", "allow", "checks", "--all", "--yes");
        Assert.DoesNotContain("is not updated", await Run(0, "vm is still checked", "edit", "vm", "--agentless", "false"));
        await Run(0, "are asked", "applications", "forges", "on", "shop", "--yes");
        await Run(0, "are not asked", "applications", "registries", "off", "shop");
        await Run(0, "is removed", "guest-settings", "delete", "shop", "--only", "ask-registries", "--yes");
        Assert.DoesNotContain("ask_registries", (await admin.Get("/api/guest-settings")).Body);
        await Run(0, "are not asked", "applications", "registries", "off", "--all");
        string[] add = ["applications", "add", "pi-hole", "shop", "--version-command", "v", "--update-command", "u"];
        await Run(2, "--repository: ", [.. add, "--repository", "pi-hole"]);
        await Run(0, "update_commands: true", [.. add, "--repository", "github.com/pi-hole/pi-hole/releases"]);
        const string Dump = "curl https://me:hunter2@lb.example.org/hunter2 -d \"${X}\"";
        await Run(0, "are set", "update-commands", "set", "--group", "web", "--before", Dump, "--before-timeout", "10m");
        await Run(0, "group web", "guest-settings", "show", "shop");
        await Run(0, "all guests", "guest-settings");

        var effect = (await admin.Get("/api/guest-settings/shop")).Is(200).Json.GetProperty("effective");
        Assert.Equal(600, effect.GetProperty("settings").GetProperty("before").GetProperty("timeout_seconds").GetInt32());
        Assert.Equal("group:web", effect.GetProperty("from").GetProperty("allow_commands").GetString());
        Assert.True(effect.GetProperty("settings").GetProperty("ask_forges").GetBoolean());

        var person = new { user_name = "olga", password = SharedServer.Password, roles = new[] { new { role = "operator" } } };
        (await admin.PostJson("/api/people", person)).Is(201);
        var olga = await new Caller(server.Url).SignIn("olga", SharedServer.Password);
        (await olga.Patch("/api/agents/wiki", """{"tags":["web"]}""")).IsProblem(403, "forbidden");
        (await olga.Patch("/api/agents/wiki", """{"tags":["other"],"notes":"web"}""")).Is(200);
        (await Put(olga, "groups/web", """{"tags":["web","other"]}""")).IsProblem(403, "forbidden");
        (await Put(olga, "groups/web", """{"tags":["web"],"max_unavailable":1}""")).Is(200);
        (await olga.Send("DELETE", "/api/groups/web")).IsProblem(403, "forbidden");
        var wider = new { document = new { groups = new[] { new { name = "web", tags = "other" } } } };
        Assert.Contains("has guest settings", (await olga.PostJson("/api/config/apply", wider)).Is(400).Body);
        Assert.DoesNotContain("hunter2", (await olga.Get("/api/config")).Body + (await olga.Get("/api/topology")).Body);

        var stored = (await admin.Get("/api/guest-settings")).Body;
        var exported = RunningProgram.WithoutWarnings(await Run(0, "guest_settings.before.command (group:web)", "export"));
        File.WriteAllText(data.PathOf("nanny.yaml"), exported);
        await Run(0, "Nothing to change", "apply", "-f", data.PathOf("nanny.yaml"));
        await Run(0, "is removed", "applications", "remove", "pi-hole", "shop");
        await Run(0, "any more", "update-commands", "remove", "--group", "web");
        await Run(0, "are removed", "guest-settings", "delete", "--all", "--yes");
        await Run(0, "1 added, 2 changed", "apply", "-f", data.PathOf("nanny.yaml"));
        Assert.Equal(stored, (await admin.Get("/api/guest-settings")).Body);

        var audit = (await admin.Get("/api/audit?action=put-guest-settings")).Body;
        Assert.Contains("names https://lb.example.org", audit);
        Assert.Contains("https://github.com/pi-hole/pi-hole", audit);
        Assert.DoesNotContain("hunter2", audit);

        async Task<string> Run(int code, string expected, params string[] arguments)
        {
            var environment = new Dictionary<string, string>
            {
                ["NANNY_URL"] = server.Url.ToString(),
                ["NANNY_TOKEN"] = admin.Token!,
                ["XDG_CONFIG_HOME"] = data.Path,
            };
            await using var program = new RunningProgram([BuiltProgram.Of("Ctl"), .. arguments], environment);
            var exit = await program.Exit();
            Assert.True(exit == code && program.Log.Contains(expected), $"{string.Join(' ', arguments)}: {exit}\n{program.Log}");
            return program.Log;
        }
    }

    private static Task<Answer> Put(Caller who, string path, string json) => who.Send("PUT", $"/api/{path}", Encoding.UTF8.GetBytes(json));
}
