using System.Text.Json.Nodes;

namespace NannyOrleans.Scripts.Tests;

// Installations in a project with jobs and a proxy.
public sealed partial class ComposeTests
{
    private const string Quickly = "NANNY_STEADY_SECONDS=0";
    private const string Migrate = "compose:shop/migrate";

    // Files are named after a service: "exit" has a job's code, "address" its address, "next" that of its next start, "kind" what it runs.
    // "refuse" fails its start, and "dies" stops it after that. It kills the script at the call that the file "kill" names.
    private const string ProjectDocker = """
        #!/bin/sh
        cd "${0%/*}"; echo "$*" >>calls; for last; do :; done
        service=${last#id-shop-}
        if [ -e kill ] && [ "$*" = "$(cat kill)" ]; then rm kill; kill -9 "$(cat script.pid)"; exit; fi
        case $* in
            ps*.service=*)
                service=${*}; service=${service#*.service=}
                awk -F '\t' -v service="${service%% *}" '$9 == service { print 1, $1, $3 }' containers
                ;;
            ps*) cut -f 1 containers ;;
            'container inspect'*.ExitCode*)
                awk -F '\t' -v id="$last" -v code="$(cat "code.$service" || echo 0)" '$1 == id { print $3, code, 0, $1, $6 }' containers
                ;;
            'container inspect'*.IPAddress*) echo "net $(cat "address.$service")" ;;
            'container inspect'*.ExposedPorts*) cat "kind.$service" ;;
            'container inspect'*.RW*) cat mounts || echo ;;
            'container inspect'*) cat containers ;;
            'compose version'*) cat version || echo 2.26.1 ;;
            compose*--hash*) sed -n "s/^  \([a-z]*\):$/\1 $(cat hash || echo same)/p" rendered ;;
            compose*config*) cat rendered ;;
            compose*' up '* | restart*)
                [ ! -e "refuse.$service" ] || exit 1
                [ ! -e "next.$service" ] || mv "next.$service" "address.$service"
                [ ! -e "exit.$service" ] || mv "exit.$service" "code.$service"
                [ "$1" = compose ] || exit 0
                sed -i "/^id-shop-$service/s/sha256:running/$(cat tag 2>/dev/null || echo sha256:running)/" containers
                [ ! -e "dies.$service" ] || sed -i "/^id-shop-$service/s/running/exited/" containers
                ;;
            info*) echo "overlay2 $PWD" ;;
            pull*) echo 'error pulling image configuration: unknown blob'; exit 1 ;;
            logs*) echo 'no such column' >&2 ;;
            tag*) echo "$3" >tag ;;
            'image inspect'*.Os*) echo 'linux/amd64 1000 shop@sha256:old' ;;
            'image inspect'*lost@*) exit 1 ;;
            'image inspect'*@*) echo sha256:new ;;
            'image inspect'*gone:1) exit 1 ;;
            'image inspect'*) echo sha256:running ;;
        esac
        """;

    [Fact]
    public async Task Jobs_run_first_and_once_also_those_of_a_job_and_one_without_a_new_image()
    {
        BeginProject();
        AddService("init", "tool:current", "exited");
        AddService("migrate", "shop:1", "exited", WaitsFor("init"));
        AddService("app", "shop:1", needs: WaitsFor("migrate"));
        AddService("web", "shop:1", needs: WaitsFor("migrate"));

        var document = await Run(Quickly);

        Assert.Null(Code(document));
        Assert.Equal("up init, up migrate, up app, up web", Starts());
        Assert.Equal("migrate app web", Names(document["packages"]));
    }

    [Theory]
    [InlineData("shop:1", "web migrate")]
    [InlineData("tool:1", "migrate")] // the service is not at fault
    [InlineData("tool:current", "web")] // only a hold of the service can keep it from running again
    public async Task A_failed_job_fails_the_update_and_its_log_is_only_in_the_output(string image, string failed)
    {
        BeginWithJob(image);
        Write("exit.migrate", "3");

        var result = await Start(Quickly);

        var document = JsonNode.Parse(result.Output)!;
        Assert.Equal("unhealthy broken", $"{Code(document)} {document["effect"]}");
        Assert.Contains("exit code 3.", (string?)document["error"]!["message"]);
        Assert.DoesNotContain("no such column", result.Output);
        Assert.Contains("no such column", result.Errors);
        Assert.Equal("up migrate", Starts());
        Assert.Equal(failed, Names(document["failed"]));
    }

    [Fact]
    public async Task A_service_that_keeps_its_old_container_after_its_job_is_broken()
    {
        BeginWithJob("shop:1");
        Write("refuse.web", "");

        var document = await Run(Quickly);

        Assert.Equal("compose-failed broken", $"{Code(document)} {document["effect"]}");
    }

    [Fact]
    public async Task An_optional_job_may_fail()
    {
        BeginProject();
        AddService("migrate", "shop:1", "exited");
        AddService("web", "shop:1", needs: WaitsFor("migrate") + "        required: false\n");
        Write("exit.migrate", "3");

        var document = await Run(Quickly);

        Assert.Equal("up migrate, up web", Starts());
        Assert.Contains("exit code 3", $"{document["warnings"]}");
    }

    [Theory]
    [InlineData("shop:1", "exited", Migrate, "web", "is held or skipped")]
    [InlineData("shop:1", "exited", Web, "migrate", "is held or skipped")]
    [InlineData("tool:no-answer", "exited", "other", "web", "could not be checked")]
    [InlineData("tool:current", "running", "other", "web", "it runs now")]
    [InlineData("gone:1", "pruned", "other", "web", "its image were removed")]
    [InlineData("tool:1", "exited", $"only::{Web}", "web", "is held or skipped")]
    public async Task A_job_and_its_service_are_updated_together_or_not_at_all(
        string image, string status, string exclusion, string leftAlone, string reason)
    {
        BeginWithJob(image, status);

        var document = await Run("", "--dry-run", "--exclude", exclusion);

        Assert.Empty(document["packages"]!.AsArray());
        var item = document["applications"]!.AsArray().Single(item => $"{item!["name"]}" == $"compose:shop/{leftAlone}")!;
        Assert.Equal("newer job", $"{item["state"]} {item["left_alone"]}");
        Assert.Contains(reason, (string?)item["reason"]);
    }

    [Theory]
    [InlineData("tool:1", "exited", "other", "web migrate", "web migrate")]
    [InlineData("shop:1", "pruned", $"only::{Web}", "web migrate", "web migrate")]
    [InlineData("tool:current", "exited", Migrate, "web", "web migrate")] // a hold keeps back an image, and it has no newer one
    [InlineData("tool:built-locally", "exited", "other", "web", "web")]
    public async Task A_job_that_does_not_run_is_checked(string image, string status, string exclusion, string planned, string listed)
    {
        BeginWithJob(image, status);

        var document = await Run("", "--dry-run", "--exclude", exclusion);

        Assert.Equal(planned, Names(document["packages"]));
        Assert.Equal(listed, Names(document["applications"]!.AsArray().Where(item => item!["left_alone"] is null)));
    }

    [Fact]
    public async Task A_job_whose_files_differ_keeps_its_service_back()
    {
        BeginWithJob("shop:1");
        Write("containers", Container("web") + Container("migrate", status: "exited", hash: "other"));

        Assert.Equal("files-differ", Code(await Run(Quickly)));
        Assert.Empty(Starts());
    }

    [Fact]
    public async Task A_job_whose_database_is_stopped_keeps_its_service_back()
    {
        BeginProject();
        AddService("db", "db:current", "exited");
        AddService("migrate", "shop:1", "exited", "      db:\n        condition: service_healthy\n");
        AddService("web", "shop:1", needs: WaitsFor("migrate"));

        Assert.Contains("It needs compose:shop/db, which is stopped", $"{(await Run(Quickly))["warnings"]}");
        Assert.Empty(Starts());
    }

    [Fact]
    public async Task A_job_whose_result_a_killed_update_has_not_seen_is_listed_with_its_old_image()
    {
        BeginWithJob("shop:1");
        Write("compose/lent", "shop:1 sha256:running sha256:before job\n");

        await Run("", "--dry-run");

        Assert.Contains(" -- sha256:before\n", Calls());
    }

    [Fact]
    public async Task Who_may_have_the_old_address_is_restarted_and_no_database()
    {
        BeginWithProxy("10.0.0.2");
        AddService("client", "tool:current", needs: Needs("web"));
        AddService("db", "tool:current", needs: Needs("web"), kind: "program docker.io/library/postgres:16\npublishes 15432/tcp");
        AddService("cache", "tool:current", kind: "exposes 6379/tcp\npublishes 6379/tcp");
        AddService("door", "tool:current", kind: "publishes 80/tcp");
        AddService("far", "tool:current", kind: "program nginx", network: "other");
        AddService("idle", "tool:current", "exited", kind: "program nginx");
        AddService("quiet", "tool:current");
        AddService("safe", "tool:current", needs: Needs("web"), kind: "program openbao/openbao:2");

        var document = await Run(Quickly);

        Assert.Null(Code(document));
        Assert.Equal("up web, restart client, restart door, restart proxy", Starts());
        Assert.Contains($"compose:shop/proxy was restarted, since {Web} has a new address.", $"{document["warnings"]}");
    }

    [Theory]
    [InlineData("*", "up web")]
    [InlineData("db,pro*", "up web, restart client")]
    [InlineData("client", "up web, restart proxy")]
    public async Task A_service_that_is_never_restarted_gets_a_warning(string never, string starts)
    {
        BeginWithProxy("10.0.0.2");
        AddService("client", "tool:current", needs: Needs("web") + "        restart: true\n");

        var document = await Run($"{Quickly} NANNY_NEVER_RESTART='{never}'");

        Assert.Null(Code(document));
        Assert.Equal(starts, Starts());
        Assert.Contains("Restart it yourself.", $"{document["warnings"]}");
    }

    [Fact]
    public async Task Nothing_is_restarted_when_the_address_stays()
    {
        BeginWithProxy("10.0.0.9");

        await Run(Quickly);

        Assert.Equal("up web", Starts());
    }

    [Fact]
    public async Task A_proxy_that_was_updated_before_its_service_is_restarted_too()
    {
        BeginWithProxy("10.0.0.2", proxyImage: "shop:1");

        await Run(Quickly);

        Assert.Equal("up proxy, up web, restart proxy", Starts());
    }

    [Fact]
    public async Task The_next_installation_makes_up_for_a_restart_that_a_kill_has_prevented()
    {
        BeginWithProxy("10.0.0.2");
        Write("kill", "restart id-shop-proxy");
        await Start(Quickly);
        Write("calls", "");

        await Run(Quickly);

        Assert.Equal("up web, restart proxy", Starts());
    }

    private static string WaitsFor(string job) => $"      {job}:\n        condition: service_completed_successfully\n";

    private static string Needs(string service) => $"      {service}:\n        condition: service_started\n";

    private static string Names(JsonNode? list) => Names(list!.AsArray().AsEnumerable());

    private static string Names(IEnumerable<JsonNode?> items) =>
        string.Join(' ', items.Select(item => $"{(item is JsonObject ? item["name"] : item)}"["compose:shop/".Length..]));

    private void BeginProject()
    {
        Write("docker", ProjectDocker);
        Write("containers", "");
        Write("rendered", "services:\n");
    }

    private void BeginWithJob(string image, string status = "exited")
    {
        BeginProject();
        AddService("migrate", image, status);
        AddService("web", "shop:1", needs: WaitsFor("migrate"));
    }

    private void BeginWithProxy(string newAddress, string proxyImage = "tool:current")
    {
        BeginProject();
        AddService("proxy", proxyImage, kind: "program /usr/sbin/nginx");
        AddService("web", "shop:1");
        Write("address.web", "10.0.0.9");
        Write("next.web", newAddress);
    }

    private void AddService(
        string name, string image, string status = "running", string needs = "", string kind = "", string network = "net")
    {
        var dependencies = needs is "" ? "" : $"    depends_on:\n{needs}";
        File.AppendAllText(Path.Combine(directory, "rendered"), $"  {name}:\n{dependencies}    image: {image}\n");
        Write($"kind.{name}", kind);
        if (status is not "pruned")
        {
            var container = Container(name, status: status, image: image, uses: $"network={network}");
            File.AppendAllText(Path.Combine(directory, "containers"), container);
        }
    }

    private string Starts()
    {
        var starts = Calls().Split('\n').Select(call => call.Split(' ')).Where(words => words[0] is "restart" || words.Contains("up"));
        var texts = starts.Select(words => words[0] is "restart" ? $"restart {words[1]["id-shop-".Length..]}" : $"up {words[^1]}");
        return string.Join(", ", texts);
    }
}
