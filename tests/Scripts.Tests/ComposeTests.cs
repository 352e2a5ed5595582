using System.Text.Json.Nodes;

namespace NannyOrleans.Scripts.Tests;

/// <summary>The rules of compose-update.sh, against a made-up <c>docker</c>. The end-to-end tests have the real one.</summary>
public sealed partial class ComposeTests : IDisposable
{
    private const string Web = "compose:shop/web";

    // It answers from the files beside it, and notes each call.
    private const string Docker = """
        #!/bin/sh
        cd "${0%/*}"; echo "$*" >>calls; for last; do :; done
        [ ! -e down ] || { echo 'Cannot connect to the Docker daemon' >&2; exit 1; }
        case $* in
            ps*ancestor*) [ ! -e users ] || cat users ;;
            ps*) cut -f 1 containers ;;
            'container inspect'*.Args*) cat updater ;;
            'container inspect'*) cat containers ;;
            'compose version'*) echo 2.26.1 ;;
            compose*--hash*) echo 'web same' ;;
            compose*config*) printf 'services:\n  web:\n    image: shop:1\n' ;;
            'image inspect'*.Os*) echo "linux/amd64 $(cat size) shop@sha256:old" ;;
            'image inspect'*.RepoTags*) [ "$last" != sha256:tagged ] && [ ! -e tagged ] || echo other:1 ;;
            'image inspect'*) cat pulled ;;
            info*) echo "overlay2 $PWD" ;;
            pull*) [ ! -e refusal ] || { cat refusal; exit 1; }; echo sha256:new >pulled ;;
        esac
        """;

    private static readonly string Newest = $"sha256:{new string('b', 64)}";

    private readonly string directory = Directory.CreateTempSubdirectory("compose ").FullName;

    public ComposeTests()
    {
        Write("docker", Docker);
        Write("dockerd", "");
        Write("compose.yml", "");
        Write("size", "1000");
        Write("updater", "");
        Write("containers", Container("web"));
    }

    public void Dispose() => Directory.Delete(directory, recursive: true);

    [Fact]
    public async Task What_can_not_be_updated_from_here_is_listed_with_the_reason()
    {
        Write("containers", string.Concat(
            Container("web"),
            Container("stopped", status: "exited"),
            Container("once", isOneOff: true),
            Container("web", project: "edited", hash: "other"),
            Container("web", project: "lost", file: "gone.yml"),
            Container("web", project: "old", version: "1.29.2"),
            Container("web", project: "frozen", status: "paused"),
            Container("built", hash: ""),
            Container("task", hash: "", label: "com.docker.swarm.service.name=stack_db"),
            Container("web", project: "vpn"),
            Container("rider", hash: "", network: "container:vpn-web")));

        var document = await Run("", "--dry-run");

        Assert.Equal(
            [
                "_/shop-built no-project", "_/shop-rider no-project", "_/stack_db swarm", "edited/web files-differ", "frozen/web paused",
                "lost/web files-missing", "old/web compose-v1", "shop/stopped container-stopped", "shop/web ", "vpn/web shared",
            ],
            document["applications"]!.AsArray().Select(item => $"{item!["name"]} {item["left_alone"]}"["compose:".Length..])
                .Order(StringComparer.Ordinal));
        Assert.Equal(Web, (string?)Assert.Single(document["packages"]!.AsArray())!["name"]);
        Assert.DoesNotContain("pull", Calls());
    }

    [Theory]
    [InlineData("containrrr/watchtower", "WATCHTOWER_MONITOR_ONLY=false", "", "other-updater")]
    [InlineData("containrrr/watchtower", "", "com.centurylinklabs.watchtower.enable=false", null)]
    [InlineData("containrrr/watchtower", "WATCHTOWER_MONITOR_ONLY=true", "", null, Traits = [TestSize.Trait, TestSize.Long])]
    [InlineData("containrrr/watchtower", "--label-enable", "", null, Traits = [TestSize.Trait, TestSize.Long])]
    [InlineData("containrrr/watchtower", "--label-enable", "com.centurylinklabs.watchtower.enable=true", "other-updater",
        Traits = [TestSize.Trait, TestSize.Long])]
    [InlineData("containrrr/watchtower", "WATCHTOWER_SCOPE=other", "", null)]
    [InlineData("getwud/wud:8", "WUD_TRIGGER_NTFY_A_TOPIC=a", "", null)]
    [InlineData("getwud/wud:8", "WUD_TRIGGER_DOCKER_A_PRUNE=true", "", "other-updater", Traits = [TestSize.Trait, TestSize.Long])]
    [InlineData("getwud/wud:8", "WUD_TRIGGER_DOCKER_A_PRUNE=true", "wud.watch=false", null, Traits = [TestSize.Trait, TestSize.Long])]
    public async Task Another_updater_decides_only_who_installs(string updater, string option, string label, string? leftAlone)
    {
        var words = option.Split(' ', StringSplitOptions.RemoveEmptyEntries);
        Write("updater", string.Concat(words.Select(word => $"{(word.StartsWith('W') ? "variable" : "argument")} \"{word}\"\n")));
        Write("containers", Container("web", label: label) + Container("tower", hash: "", image: updater));

        var document = await Run(AptDownloadTests.ForWindow, "--dry-run");

        var web = document["applications"]!.AsArray().Single(item => (string?)item!["name"] is Web)!;
        Assert.Equal(("newer", leftAlone), ((string?)web["state"], (string?)web["left_alone"]));
        Assert.Equal(leftAlone is not null, document["kept_back"]!.AsArray().Any(name => (string?)name is Web));
        Assert.Equal(leftAlone is null, Calls().Contains("pull "));
    }

    [Long]
    [Theory]
    [InlineData("--scope a", "a", true)]
    [InlineData("--scope=a", "b", false)]
    [InlineData("--scope none", "", true)]
    [InlineData("--scope none", "a", false)]
    [InlineData("WATCHTOWER_SCOPE=", "a", true)]
    [InlineData("WATCHTOWER_SCOPE=a --scope b", "b", true)]
    [InlineData("--cleanup other", "", false)]
    [InlineData("--cleanup shop-web other", "", true)]
    [InlineData("other shop-(web|db)", "", true)]
    [InlineData("--notifications shop-tower -i 30", "", true)]
    [InlineData("--unknown-switch shop-web other", "", true)]
    [InlineData("-x shop-web -x other", "", false)]
    [InlineData("WATCHTOWER_DISABLE_CONTAINERS=other,shop-web", "", false)]
    [InlineData("WATCHTOWER_DISABLE_CONTAINERS=shop-web-2", "", true)]
    public Task Watchtower_is_left_only_the_containers_that_it_updates(string options, string scope, bool isLeft) =>
        Another_updater_decides_only_who_installs(
            "containrrr/watchtower", options, $"com.centurylinklabs.watchtower.scope={scope}", isLeft ? "other-updater" : null);

    [Long]
    [Theory]
    [InlineData("WUD_TRIGGER_DOCKER_A_AUTO=false", "", false)]
    [InlineData("WUD_TRIGGER_DOCKER_A_DRYRUN=true", "", false)]
    [InlineData("WUD_TRIGGER_DOCKERCOMPOSE_A_AUTO=false", "", true)] // another trigger
    [InlineData("WUD_WATCHER_LOCAL_WATCHBYDEFAULT=false", "", false)]
    [InlineData("WUD_WATCHER_LOCAL_WATCHBYDEFAULT=false", "wud.watch=true", true)]
    [InlineData("WUD_WATCHER_FAR_WATCHBYDEFAULT=false WUD_WATCHER_LOCAL_CRON=x", "", true)]
    public Task WUD_is_left_only_the_containers_that_it_updates(string options, string label, bool isLeft) =>
        Another_updater_decides_only_who_installs(
            "getwud/wud:8", $"{options} WUD_TRIGGER_DOCKER_A_PRUNE=true node index", label, isLeft ? "other-updater" : null);

    [Fact]
    public async Task An_installation_that_names_what_Watchtower_updates_leaves_it_alone_and_succeeds()
    {
        Write("containers", Container("web") + Container("tower", hash: "", label: "com.centurylinklabs.watchtower=true"));

        var document = await Run($"NANNY_VERSIONS={Web}={Newest}");

        Assert.Equal((null, "nothing"), (Code(document), (string?)document["effect"]));
        Assert.DoesNotMatch("(?m)^tag |^pull | up ", Calls());
    }

    [Theory]
    [InlineData("services:\n  db:\n    image: shop:1\n  web:\n    # image: shop:1\n    image: 'shop:1'\n", "compose.yml 6")]
    [InlineData("services:\n  web:\n    image: ${IMAGE:-shop}:${SHOP_TAG:-0}\n", ".env 3")]
    [InlineData("services:\n  web:\n    image: shop:${SHOP:-1}\n", "compose.yml 3", Traits = [TestSize.Trait, TestSize.Long])]
    [InlineData("x-a: &a\n  image: shop:1\nservices:\n  web:\n    <<: *a\n", "compose.yml 2", Traits = [TestSize.Trait, TestSize.Long])]
    [InlineData("include:\n  - ./more/web.yml\n", "more/web.yml 3", Traits = [TestSize.Trait, TestSize.Long])]
    public async Task A_newer_tag_comes_with_the_line_to_change(string file, string place)
    {
        Write("compose.yml", file);
        Write("more/web.yml", "services:\n  web:\n    image: shop:1\n");
        Write(".env", "PASSWORD=1\n#SHOP_TAG=1\nSHOP_TAG=\"1\"\n");

        var newer = (await Run("HIGHER=2", "--dry-run"))["applications"]![0]!["newer_tag"]!;

        Assert.Equal($"2 {directory}/{place}", $"{newer["tag"]} {newer["file"]} {newer["line"]}");
        Assert.Equal(file, await File.ReadAllTextAsync(Path.Combine(directory, "compose.yml")));
    }

    [Fact]
    public async Task An_engine_that_does_not_answer_is_a_failure_and_no_empty_list()
    {
        Write("down", "");
        Assert.Equal("engine-down", Code(await Run("", "--dry-run")));
    }

    [Fact]
    public async Task The_digest_that_was_asked_for_is_pulled_and_no_tag_moves()
    {
        var wanted = $"sha256:{new string('c', 64)}";

        var document = await Run($"NANNY_STAGE=fetch NANNY_VERSIONS={Web}={wanted}");

        Assert.Equal(wanted, (string?)document["packages"]![0]!["to"]);
        Assert.Equal("nothing", (string?)document["effect"]);
        Assert.Contains($"pull --platform linux/amd64 -- shop@{wanted}\n", Calls());
        Assert.DoesNotMatch("(?m)^tag | up ", Calls());
    }

    [Theory]
    [InlineData("refusal", "Error response from daemon: toomanyrequests: You have reached your pull rate limit", "registry-rate-limited")]
    [InlineData("refusal", "Error response from daemon: unauthorized: authentication required", "registry-unauthorized")]
    [InlineData("size", "900000000000000000", "no-space")]
    public async Task A_pull_that_can_not_be_done_names_its_cause(string file, string content, string code)
    {
        Write(file, content);
        Assert.Equal(code, Code(await Run("NANNY_STAGE=fetch")));
    }

    [Fact]
    public async Task A_pull_that_gives_the_running_image_is_no_update()
    {
        Write("pulled", "sha256:running");

        var document = await Run("NANNY_STAGE=fetch");

        Assert.Empty(document["packages"]!.AsArray());
        Assert.Equal("current", (string?)document["applications"]![0]!["state"]);
    }

    [Fact]
    public async Task An_older_digest_that_gives_the_running_image_does_not_make_it_current()
    {
        Write("pulled", "sha256:running");

        var document = await Run($"NANNY_STAGE=fetch NANNY_VERSIONS={Web}=sha256:{new string('c', 64)}");

        Assert.Empty(document["packages"]!.AsArray());
        Assert.Equal($"newer {Newest}", $"{document["applications"]![0]!["state"]} {document["applications"]![0]!["newest"]}");
    }

    [Fact]
    public async Task A_service_that_a_killed_update_has_left_without_a_running_container_is_listed_again()
    {
        Write("compose/begun", Container("web").Replace("\"", "", StringComparison.Ordinal));
        Write("containers", Container("web", status: "created"));
        Assert.Single((await Run("", "--dry-run"))["packages"]!.AsArray());

        Write("containers", Container("web", status: "exited")); // a person has stopped it since
        Assert.Empty((await Run("", "--dry-run"))["packages"]!.AsArray());
    }

    [Fact]
    public async Task Only_a_replaced_image_without_a_tag_and_without_a_container_is_removed()
    {
        Write("containers", Container("web", status: "exited"));
        Write("compose/unused", "sha256:replaced\nsha256:running\nsha256:tagged\n");

        await Run("NANNY_STAGE=tidy");

        Assert.Equal(["image rm --no-prune -- sha256:replaced"], Calls().Split('\n').Where(call => call.Contains(" rm ")));
    }

    [Fact]
    public async Task A_download_moves_no_tag_and_its_image_stays_until_it_expires()
    {
        Assert.True((bool?)(await Run(AptDownloadTests.ForWindow, "--dry-run"))["fetched"]);
        Assert.Contains($"pull --platform linux/amd64 -- shop@{Newest}\n", Calls());

        Assert.Null((await Run("", "--dry-run"))["fetched"]);
        await Run("", "--exclude", Web);
        Assert.DoesNotMatch("(?m)^tag | up | rm ", Calls());

        Write("compose-downloaded", $"{Web}\tshop@{Newest}\t0\t1\n");
        await Run("", "--dry-run");
        Assert.Contains($"image rm --no-prune -- shop@{Newest}\n", Calls());
        Assert.False(File.Exists(Path.Combine(directory, "compose-downloaded")));
    }

    [Theory]
    [InlineData("nothing", 0, true, false)]
    [InlineData("nothing", 1, false, true, Traits = [TestSize.Trait, TestSize.Long])] // that digest was asked for
    [InlineData("users", 0, false, true)] // a container has it
    [InlineData("tagged", 0, false, false, Traits = [TestSize.Trait, TestSize.Long])]
    public async Task A_superseded_download_is_removed_unless_it_is_in_use(string file, int askedFor, bool isRemoved, bool staysListed)
    {
        Write(file, "somebody");
        Write("compose-downloaded", $"{Web}\tshop@sha256:{new string('c', 64)}\t{askedFor}\t4102444800\n");

        await Run("", "--dry-run");

        Assert.Equal(isRemoved, Calls().Contains(" rm "));
        Assert.Equal(staysListed, File.Exists(Path.Combine(directory, "compose-downloaded")));
    }

    [Fact]
    public async Task An_image_that_somebody_else_has_pulled_is_not_taken_for_a_download()
    {
        Write("pulled", "sha256:new");

        Assert.True((bool?)(await Run(AptDownloadTests.ForWindow, "--dry-run"))["fetched"]);

        Assert.False(File.Exists(Path.Combine(directory, "compose-downloaded")));
    }

    private static string? Code(JsonNode document) => (string?)document["error"]?["code"];

    private string Container(
        string service, string project = "shop", string status = "running", string hash = "same", string file = "compose.yml",
        string version = "2.26.1", string network = "none", string label = "", bool isOneOff = false, string image = "shop:1",
        string uses = "")
    {
        string[] fields =
        [
            $"id-{project}-{service}", $"\"/{project}-{service}\"", status, "", "0", "sha256:running", $"\"{image}\"", project, service,
            "1", hash, $"{isOneOff}", version, $"\"{directory}\"", $"\"{directory}/{file}\"", "\"\"", network, "", uses, "", label,
        ];
        return string.Join('\t', fields) + "\n";
    }

    private string Calls() => File.ReadAllText(Path.Combine(directory, "calls"));

    private void Write(string name, string content)
    {
        var path = Path.Combine(directory, name);
        Directory.CreateDirectory(Path.GetDirectoryName(path)!);
        File.WriteAllText(path, content);
    }

    private async Task<JsonNode> Run(string variables, params string[] arguments)
    {
        var result = await Start(variables, arguments);
        Assert.True(result.Output is not "", result.Errors);
        return JsonNode.Parse(result.Output)!;
    }

    // What a registry says has tests of its own: here each tag has a newer image, unless its name says otherwise.
    private Task<CommandResult> Start(string variables, params string[] arguments)
    {
        var script = CatalogueScript.Of("compose");
        var registry = $$"""
            ask_registry() {
                image_state=newer image_installed=sha256:old image_newest={{Newest}} image_reason=
                case ${1#*:} in current | no-answer | built-locally) image_state=${1#*:} image_newest= ;; esac
                [ -z "${HIGHER:-}" ] || { registry_begin; printf '%s\t\t\t%s\n' "$1" "$HIGHER" >>"$reg_work/tags"; }
            }

            """;
        Write("script", script.Insert(script.LastIndexOf("{ main", StringComparison.Ordinal), registry));
        var start = $"""
            chmod +x "$0/docker" "$0/dockerd"
            echo $$ >"$0/script.pid"
            exec env PATH="$0:$PATH" NANNY_STATE_DIRECTORY="$0" registry_root="$0" {variables} sh -s -- "$@" <"$0/script"
            """;
        return Command.Run("sh", ["-c", start, directory, .. arguments]);
    }
}
