using System.Text.Json.Nodes;

namespace NannyOrleans.Scripts.Tests;

// Several projects on one machine, and what is remembered of their files.
public sealed partial class ComposeTests
{
    private const string Rendered = """
        services:
          web:
            environment:
              ON: "yes"
            image: shop:1
            volumes:
              - type: bind
                source: /srv/data
                target: /data
                bind:
                  create_host_path: true

        """;

    [Fact]
    public async Task A_project_that_can_not_be_pulled_is_left_out_and_fails_the_task_at_its_end()
    {
        BeginWithProjects("lost:1");

        var fetched = await Run("NANNY_STAGE=fetch");
        var installed = await Run($"{Quickly} NANNY_STAGE=install NANNY_VERSIONS={Web}={Newest}");

        Assert.Null(Code(fetched));
        Assert.Equal($$"""[{"name":"shop","items":["{{Web}}"]}]""", fetched["projects"]!.ToJsonString());
        Assert.Equal(("up web", "pull-failed", "changed"), (Starts(), Code(installed), (string?)installed["effect"]));
        Assert.Contains("the project books is not updated", (string?)installed["error"]!["message"]);
        Assert.Empty(installed["failed"]!.AsArray());
    }

    [Theory]
    [InlineData("", "up app, up web", "books:True shop:False")]
    [InlineData("install", "up app", "books:True shop:False")] // they share a snapshot, which is rolled back
    public async Task A_project_that_fails_is_named_and_stops_no_other(string stage, string starts, string failed)
    {
        BeginWithProjects("books:1");
        Write("dies.app", "");

        var document = await Run($"{Quickly} NANNY_STAGE={stage} NANNY_VERSIONS=compose:books/app={Newest},{Web}={Newest}");

        var traits = document["package_traits"]!.AsArray();
        Assert.Equal((starts, "unhealthy"), (Starts(), Code(document)));
        Assert.Equal(failed, string.Join(' ', traits.Select(one => $"{one!["source"]}:{(bool)one["half_installed"]!}")));
        Assert.Equal("container books-app-1", (string?)traits[0]!["runs"]![0]);
    }

    [Theory]
    [InlineData("7", "/data rw - nfs4 nas:/my\\040books rw", "nas:/my books")]
    [InlineData("self", "/mnt/nas rw shared:1 - cifs //nas/books rw", "//nas/books")]
    [InlineData("7", "/data ro - nfs4 nas:/books rw", null)]
    [InlineData("self", "/mnt/na rw - nfs4 nas:/other rw", null)]
    public async Task A_writable_share_is_named_by_the_check_and_for_the_agent(string process, string mount, string? share)
    {
        BeginWithProjects("books:1");
        Write("mounts", "process books 7\nsource books /mnt/nas/books\nprocess shop 0\nsource shop /srv\n");
        Write($"proc/{process}/mountinfo", $"1 0 8:1 / / rw - ext4 /dev/sda1 rw\n2 1 0:9 / {mount}\n");
        const string Proc = "NANNY_PROC=\"$0/proc\"";

        var items = (await Run(Proc, "--dry-run"))["applications"]!.AsArray();
        var projects = (await Run($"{Proc} NANNY_STAGE=fetch"))["projects"]!.AsArray();

        Assert.Equal([share, null], projects.Select(project => (string?)project!["share"]));
        Assert.Equal([share is not null, false], items.Select(item => $"{item!["reason"]}".Contains($"network share {share}.")));
    }

    [Fact]
    public async Task Files_that_say_the_same_are_updated_by_a_Compose_that_has_another_hash_for_them()
    {
        BeginProject();
        Write("containers", Container("web"));
        Write("rendered", Rendered);
        await Run("", "--dry-run");
        Write("version", "5.5.1");
        Write("hash", "other");
        var newer = Rendered.Replace("bind:\n          create_host_path: true", "bind: {}").Replace("\"yes\"", "'yes'");

        Write("rendered", newer.Replace("/srv/data", "/srv/other"));
        Assert.Equal("files-differ", (string?)(await FirstItem())["left_alone"]);

        Write("rendered", newer);
        Assert.Null((await FirstItem())["left_alone"]);
    }

    [Fact]
    public async Task Files_that_were_never_seen_to_match_differ_with_the_version_of_the_container_that_differs()
    {
        BeginProject();
        Write("containers", Container("app", version: "5.5.1") + Container("web", version: "2.40.3", hash: "older"));
        Write("rendered", "services:\n  app:\n    image: shop:1\n  web:\n    image: shop:1\n");
        Write("version", "5.5.1");

        Assert.Contains("Compose was 2.40.3 then, and is 5.5.1 now", (string?)(await FirstItem())["reason"]);
    }

    private async Task<JsonNode> FirstItem() => (await Run("", "--dry-run"))["applications"]![0]!;

    private void BeginWithProjects(string imageOfBooks)
    {
        BeginProject();
        var books = Container("app", project: "books", image: imageOfBooks).Replace("id-books-", "id-shop-");
        Write("containers", books + Container("web"));
        Write("rendered", $"services:\n  app:\n    image: {imageOfBooks}\n  web:\n    image: shop:1\n");
    }
}
