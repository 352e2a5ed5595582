using System.Text.Json.Nodes;

namespace NannyOrleans.EndToEnd.Tests.Protections;

/// <summary>A container whose <c>/usr/bin/update</c> downloads a script of ours with curl, from a server on its own loopback.</summary>
public sealed class HelperScriptTests
{
    private const int Vmid = 100;
    private const string Address = "http://127.0.0.1:8000/main/ct/wiki.sh";

    // Port 8000 serves the helper script, and port 8080 is the application. Both start with the container.
    private const string Setup = $$"""
        cat >/usr/local/bin/serve <<'END'
        #!/usr/bin/perl
        use IO::Socket::INET; $SIG{PIPE} = "IGNORE"; ($port, $file) = @ARGV;
        $s = IO::Socket::INET->new(Listen => 9, LocalPort => $port, ReuseAddr => 1) or die; open P, ">/run/$port.pid"; print P $$; close P;
        while ($c = $s->accept) {
            1 while <$c> =~ /\S/; print "asked\n"; $| = 1;
            print $c -e $file ? ("HTTP/1.0 200 OK\r\n\r\n", `cat $file`) : "HTTP/1.0 404 Not Found\r\n\r\n"; close $c
        }
        END
        chmod 755 /usr/local/bin/serve
        echo '/usr/local/bin/serve 8000 /srv/wiki.sh & /usr/local/bin/serve 8080 /root/.my-wiki &' >/lab-init
        echo 1.0 >/root/.my-wiki
        echo 'bash -c "$(curl -fsSL {{Address}})"' >/usr/bin/update
        setsid sh /lab-init </dev/null >/dev/null 2>&1
        until [ -s /run/8000.pid ] && [ -s /run/8080.pid ]; do sleep 0.05; done
        """;

    // As helper scripts do, it names the command that has failed.
    private const string Head = """
        set -Ee; trap 'echo "exit code $?: while executing command $BASH_COMMAND"' ERR
        clear; echo Wiki; test "$PHS_SILENT $TERM $HOME" = '1 dumb /root'

        """;

    private Server server = null!;
    private LabCluster lab = null!;

    [Long]
    [Fact]
    public async Task It_runs_with_both_permissions_and_is_judged_by_versions_and_probes()
    {
        Cluster.NeedContainers();
        using var directory = new DataDirectory();
        await using var started = await Server.Start(directory.PathOf("data"));
        await using var cluster = new LabCluster(directory.PathOf("lab"));
        (server, lab) = (started, cluster);
        await File.WriteAllLinesAsync(directory.PathOf("plan"), ["host 1 pve1 10.97.0.11", $"guest {Vmid} lxc pve1 on wiki docker"]);
        await lab.Verb("up", "--plan", directory.PathOf("plan"));
        await lab.Verb("conf", $"{Vmid}", "rootfs", $"local-lvm:vm-{Vmid}-disk-0,size=4G");
        await lab.Inside(Vmid, "sh", "-ec", Setup);
        await lab.Register("pve1", server);
        lab.StartAgent("pve1");
        await server.Knows(hosts: 1, containers: 1);
        await server.ChangeProtection("""{"tries":2,"settle_seconds":0,"keep_days":0,"rollback":"with-data"}""");

        await NeedsBothPermissions();
        await EndsWithoutAnUpdate();
        await IsRolledBackAndHeld("echo 2.0 >~/.my-wiki; false");
        await IsRolledBackAndHeld("echo 2.0 >~/.my-wiki; kill $(cat /run/8080.pid)");
        await IsUpdated();
        await IsUpdatedByASchedule();
    }

    private async Task NeedsBothPermissions()
    {
        await Publish("touch /ran");
        await Ends("dry-run", null);
        var shown = await server.Until(() => server.Get("/api/applications"), items => $"{items}".Contains(Address), "the address");
        Assert.Contains("application:wiki", $"{shown}");

        Assert.Contains("allow_commands", await Refused());
        await Put($"guest-settings/{Vmid}", """{"allow_commands":true}""");
        Assert.Contains("update_commands: true", await Refused());

        await lab.KillAgent("pve1");
        await File.AppendAllTextAsync($"{lab.RootOf("pve1")}/etc/nannyagent/config.yml", "update_commands: true\n");
        lab.StartAgent("pve1");
        await lab.Inside(Vmid, "sed", "-i", "s/main/fork/", "/usr/bin/update");
        var accepted = await server.Until(() => server.Patch(Request("apply")), answer => answer.Status < 300, "the agent's permission");
        var moved = await server.Operation($"{accepted.Body["operation_id"]}", "succeeded", "failed");
        Assert.Equal("application-address-changed", $"{moved["failure"]?["code"]}");
        await lab.Inside(Vmid, "sh", "-ec", "test ! -e /ran; sed -i s/fork/main/ /usr/bin/update; rm /srv/wiki.sh");
    }

    private async Task EndsWithoutAnUpdate()
    {
        Assert.Contains($"{Address} no longer exists", $"{(await Ends("apply", "not-updated"))["failure"]!["message"]}");
        (string Script, string Code, string Words)[] endings =
        [
            ("echo 'OS debian 12 does not match the recommended debian 13'", "not-updated", "another release"),
            ("echo ' ✖️ This script is currently disabled'", "not-updated", "“This script is currently disabled”"),
            ("echo ' ✖️ API rate limit exceeded'; exit 22", "application-failed", "try again in an hour"),
            ("read -rp 'Go on? ' answer", "application-needs-person", "asked a question"),
            ("exit 113", "application-needs-resources", "less memory"),
            ("exit 114", "application-disk-full", "80 %"),
        ];
        foreach (var (script, code, words) in endings)
        {
            await Publish(script);
            Assert.Contains(words, $"{(await Ends("apply", code))["failure"]!["message"]}");
        }

        await Publish("echo 'Nothing new'");
        Assert.Contains("does not prove", $"{(await Ends("apply", null))["warnings"]}");
    }

    private async Task IsRolledBackAndHeld(string script)
    {
        await Publish(script);
        var undone = (await Ends("apply", "rolled-back"))["packages"]![0]!;
        Assert.Equal("1.0 2.0", $"{undone["from"]} {undone["to"]}"); // the hold is of this version
        Assert.Equal("1.0\n", await lab.Inside(Vmid, "cat", "/root/.my-wiki"));
        var holds = await server.Until(() => server.Get("/api/packages/exceptions"), all => all.AsArray().Count > 0, "the hold");
        Assert.Equal("application:wiki", $"{holds[0]!["package_names"]![0]}");

        await server.Until(() => server.Get($"/api/agents/{Vmid}"), row => $"{row["status"]}" is "running", "the guest to run");
        Assert.Contains("held or skipped", $"{(await Ends("apply", null))["warnings"]}");
        Assert.True((await server.Send(HttpMethod.Delete, $"/api/packages/exceptions/{holds[0]!["id"]}")).Status < 300);
    }

    // The service is started from the script, and prints into the script's output at each request.
    private async Task IsUpdated()
    {
        await Publish("kill $(cat /run/8080.pid); sleep 0.2; echo 2.0 >~/.my-wiki; serve 8080 /root/.my-wiki &");

        var updated = await Ends("apply", null);

        var change = updated["packages"]![0]!;
        Assert.Equal($"1.0 2.0 {Address}", $"{change["from"]} {change["to"]} {updated["helper_script"]}");
        Assert.Equal("2.0\n2.0\n", await lab.Inside(Vmid, "curl", "-fsS", "http://127.0.0.1:8080/", "http://127.0.0.1:8080/"));
        Assert.Matches($"operation {updated["operation_id"]}.*helper script {Address}", $"{await server.Get("/api/audit")}");
    }

    private async Task IsUpdatedByASchedule()
    {
        await Publish("echo 3.0 >~/.my-wiki");
        await Send(HttpMethod.Post, "schedules", """
            {"name":"apps","action":"patch-guests","filter":"name=='wiki'","when":"0 0 29 2 *","options":{"source":"application"}}
            """);

        var run = await Send(HttpMethod.Post, "schedules/apps/runs", "{}");

        var ended = await server.Until(
            () => server.Get($"/api/schedules/apps/runs/{run["id"]}"), view => view["run"]!["ended_at"] is not null, "the run to end");
        var target = Assert.Single(ended["targets"]!.AsArray())!;
        Assert.True(target["operation_id"] is not null, $"{target}");
        var update = await server.Operation($"{target["operation_id"]}", "succeeded");
        Assert.Equal($"3.0 {Address}", $"{update["packages"]![0]!["to"]} {update["helper_script"]}");
        Assert.NotNull(update["evidence"]!["snapshot"]);
        Assert.Equal("3.0\n", await lab.Inside(Vmid, "curl", "-fsS", "http://127.0.0.1:8080/"));
    }

    private static JsonObject Request(string mode) => new() { ["agent_id"] = $"{Vmid}", ["mode"] = mode, ["source"] = "application" };

    private Task<string> Publish(string script) => lab.Inside(Vmid, "sh", "-c", "printf '%s\\n' \"$1\" >/srv/wiki.sh", "sh", Head + script);

    private Task<JsonNode> Put(string path, string json) => Send(HttpMethod.Put, path, json);

    private async Task<JsonNode> Send(HttpMethod method, string path, string json)
    {
        var (status, body) = await server.Send(method, $"/api/{path}", JsonNode.Parse(json));
        Assert.True(status < 300, $"{status}: {body}");
        return body!;
    }

    private async Task<string> Refused()
    {
        var (status, body) = await server.Patch(Request("apply"));
        Assert.True(status is >= 400 and < 500 && $"{body}".Contains("commands-not-allowed"), $"{status}: {body}");
        return $"{body}";
    }

    private async Task<JsonNode> Ends(string mode, string? code)
    {
        var ended = await server.Operation(await server.StartPatch(Request(mode)), "succeeded", "failed", "interrupted", "cancelled");
        Assert.True((string?)ended["failure"]?["code"] == code, $"{ended["failure"]} {ended["evidence"]} {ended["stderr"]}");
        return ended;
    }
}
