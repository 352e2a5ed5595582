using System.Text.Json.Nodes;

namespace NannyOrleans.Scripts.Tests;

/// <summary>The rules of podman-update.sh, against a made-up <c>podman</c>. The end-to-end tests have the real one.</summary>
public sealed class PodmanTests : IDisposable
{
    // Each tag has a newer image, and each digest is the image that runs.
    private const string Podman = """
        #!/bin/sh
        case $* in
            ps*) echo ids ;;
            'container diff'*) ;;
            container*) cat "${0%/*}/containers" ;;
            *.Os*) echo linux/amd64 shop@sha256:old ;;
            image*) echo running ;;
        esac
        """;

    private static readonly string Newest = $"sha256:{new string('b', 64)}";

    private readonly string directory = Directory.CreateTempSubdirectory("podman").FullName;

    public void Dispose() => Directory.Delete(directory, recursive: true);

    [Fact]
    public async Task A_container_whose_tag_is_that_of_a_held_or_unlabelled_one_is_not_listed_as_installable()
    {
        var containers = Container("a", "shop:1") + Container("held", "shop:1") + Container("b", "db:1")
            + Container("plain", "db:1", policy: "") + Container("c", "free:1");

        var document = await Run(containers, "", "--dry-run", "--exclude", "podman:held/held");

        Assert.Equal("podman:c/c", (string?)Assert.Single(document["packages"]!.AsArray())!["name"]);
        Assert.Equal(
            ["podman:a/a shared-tag", "podman:b/b shared-tag", "podman:c/c ", "podman:held/held ", "podman:plain/plain no-label"],
            document["applications"]!.AsArray().Select(item => $"{item!["name"]} {item["left_alone"]}").Take(5));
    }

    [Theory]
    [InlineData('c', "newer")]
    [InlineData('b', "current", Traits = [TestSize.Trait, TestSize.Long])]
    public async Task A_digest_that_gives_the_running_image_is_current_only_if_it_is_the_newest(char digit, string state)
    {
        var document = await Run(Container("a", "shop:1"), $"NANNY_STAGE=fetch NANNY_VERSIONS=podman:a/a=sha256:{new string(digit, 64)}");

        Assert.Empty(document["packages"]!.AsArray());
        Assert.Equal($"{state} {Newest}", $"{document["applications"]![0]!["state"]} {document["applications"]![0]!["newest"]}");
    }

    [Fact]
    public async Task What_the_timer_updates_is_compared_and_left_alone_and_a_newer_tag_names_the_line_of_the_Quadlet_file()
    {
        await File.WriteAllTextAsync($"{directory}/a.container", "[Container]\n#Image=shop:1\nImage=docker.io/shop:1\n");

        var document = await Run(Container("a", "docker.io/library/shop:1"), "TIMER=on HIGHER=2", "--dry-run");

        var item = document["applications"]![0]!;
        Assert.Empty(document["packages"]!.AsArray());
        Assert.Equal("newer managed", $"{item["state"]} {item["left_alone"]}");
        Assert.Equal($"{directory}/a.container 3", $"{item["newer_tag"]!["file"]} {item["newer_tag"]!["line"]}");
    }

    private static string Container(string name, string image, string policy = "registry") =>
        $"{name}|false|\"{name}.service\"|\"{policy}\"|{image}|running\n";

    private async Task<JsonNode> Run(string containers, string variables, params string[] arguments)
    {
        var script = CatalogueScript.Of("podman");
        var answers = $$"""
            ask_registry() {
                image_state=newer image_installed=sha256:old image_newest={{Newest}} image_reason=
                [ -z "${HIGHER:-}" ] || { registry_begin; printf '%s\t\t\t%s\n' "$1" "$HIGHER" >>"$reg_work/tags"; }
            }
            systemctl() {
                [ "$1" != show ] || echo "$registry_root/a.container"
                [ "$3" != podman-auto-update.timer ] || [ -n "${TIMER:-}" ]
            }

            """;
        await File.WriteAllTextAsync($"{directory}/script", script.Insert(script.LastIndexOf("{ main", StringComparison.Ordinal), answers));
        await File.WriteAllTextAsync($"{directory}/podman", Podman);
        await File.WriteAllTextAsync($"{directory}/containers", containers);
        var start = $"""
            chmod +x "$0/podman"
            PATH="$0:$PATH" NANNY_STATE_DIRECTORY="$0" registry_root="$0" {variables} sh -s -- "$@" <"$0/script"
            """;
        var result = await Command.Run("sh", ["-c", start, directory, .. arguments]);
        Assert.True(result.Output is not "", result.Errors);
        return JsonNode.Parse(result.Output)!;
    }
}
