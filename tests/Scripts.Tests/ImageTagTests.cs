using NannyOrleans.Tests.Registry;

namespace NannyOrleans.Scripts.Tests;

/// <summary>What image-tags.sh makes of a registry's list of tags.</summary>
public sealed class ImageTagTests : IDisposable
{
    private readonly CountingRegistry registry = new();
    private readonly PushedImage image;

    public ImageTagTests() => image = registry.Push("sso", "one");

    public void Dispose() => registry.Dispose();

    // The answer is the highest tag, that of its own line, and "line" for a tag that follows longer ones.
    [Theory]
    [InlineData("2024.2.1", "2024.10.5 2024.2 2026.8.1 2026.8 2026.10.0-rc1 latest", "2026.8.1 2024.10.5")]
    [InlineData("1.9.0", "1.10.0 1.8.9 1.11.0-alpine", "1.10.0")]
    [InlineData("16", "16.15 17 18 18.6 19beta3 18-alpine", "18 line")]
    [InlineData("16-alpine", "16.15-alpine 18 17-alpine 18-alpine3.24 19beta3-alpine", "17-alpine line")]
    [InlineData("16.1-alpine3.19", "16.15-alpine3.24 18.6-alpine3.24 18.6-bookworm", "18.6-alpine3.24 16.15-alpine3.24")]
    [InlineData("1.29.0-bookworm", "1.31.4-trixie 1.31.5-perl", "1.31.4-trixie")]
    [InlineData("21-jdk", "21.0.12_8-jdk 26-jdk", "26-jdk line")]
    [InlineData("2.17.2-pg15", "2.17.2-pg17", "")] // another variant is no higher version
    [InlineData("1.0.0-arm32v7", "1.1.0-arm32v7 1.1.0-arm64v8", "1.1.0-arm32v7")]
    [InlineData("v1.99.0", "v1.135.3 1.135.3 v1.136.0-cuda pr-20000 commit-0126ec8f", "v1.135.3")]
    [InlineData("v1.2.3", "1.2.4", "1.2.4")]
    [InlineData("2.3.21.1-1", "2.3.21.1-2 2.35 nightly-29012026", "2.3.21.1-2")]
    [InlineData("4.0.9.2421-ls99", "4.0.9.2421-ls100 5.14-2.0.0.5344-ls10 develop-4.0.16.1-ls7", "4.0.9.2421-ls100")]
    [InlineData("amd64-5.1.0", "arm64v8-5.2.4 amd64-5.2.3", "amd64-5.2.3")]
    [InlineData("5.1.0", "5.2.3 14.3.9 20.04.1 2021.11.23", "5.2.3")] // numbers of the base system, and a date
    [InlineData("0.118.5", "2020.12.0 2026.8.1 2026.9.0b1", "2026.8.1")] // it counts years now
    [InlineData("3", "3.24 20260805", "line")]
    [InlineData("2.0.0-rc1", "2.0.0-rc2 2.0.0 2.0.0-beta9", "2.0.0")]
    [InlineData("2.0.0-rc.9", "2.0.0-rc.10 1.9.0", "2.0.0-rc.10")]
    [InlineData("1.41.3.9314-a0bfb8370", "1.42.1.10060-4e8b05daf", "1.42.1.10060-4e8b05daf")]
    [InlineData("noble-20240801", "noble-20260810 resolute-20260811", "noble-20260810")]
    [InlineData("RELEASE.2024-01-16T16-07-38Z", "RELEASE.2025-09-07T16-13-09Z RELEASE.2025-10-01T00-00-00Z.fips",
        "RELEASE.2025-09-07T16-13-09Z")]
    [InlineData("latest", "1.2.3", "no version")]
    [InlineData("pg16", "pg17", "no version")]
    [InlineData("php8.2-apache", "php8.4-apache", "no version")]
    [InlineData("sha-1a2b3c4", "sha-9a2b3c4", "no version")]
    [InlineData("1234abc", "9234abc", "no version")]
    public async Task A_higher_version_has_the_same_form(string own, string others, string answer)
    {
        const string Script = """
            . "$0"; reg_tag=$1 reg_work=$(mktemp -d); trap 'rm -r "$reg_work"' EXIT
            tags_is_version || { echo no version; exit; }
            printf '%s\n' $2 | tags_filter >"$reg_work/versions"
            echo $(tags_compare | cut -d '|' -f 1,2,4 | tr '|' ' ')
            """;
        var result = await Command.Run("sh", ["-c", Script, Path.Combine(AppContext.BaseDirectory, "Scripts/image-tags.sh"), own, others]);
        Assert.Equal((answer, ""), (result.Output.Trim(), result.Errors));
    }

    [Theory]
    [InlineData("curl")]
    [InlineData("wget", Traits = [TestSize.Trait, TestSize.Long])]
    public async Task A_higher_version_is_found_on_the_last_page_and_is_not_planned(string client)
    {
        using var machine = new ImageMachine(registry, client);
        registry.Tags = ["2024.2.1", .. Builds(2100), "2026.8.1"];

        var check = await machine.Check([Running("2024.2.1"), Running("2024.2.1"), Running("stable")]);

        Assert.Equal(["current", "current", "current"], check.States);
        Assert.Equal(["2026.8.1", "2026.8.1", ""], check.NewerTags);
        Assert.Contains("\"packages\":[],\"kept_back\":[]", check.Document, StringComparison.Ordinal);
        Assert.Equal((3, 0), (Pages(), registry.Pulls));
    }

    [Theory]
    [InlineData(30, "18 true", "", "5.3.0 true")]
    [InlineData(200, "18", "20.04.1", "5.3.0")]
    public async Task A_line_or_the_tag_latest_counts_only_while_it_is_built(int days, string ofLine, string ofFar, string ofNear)
    {
        using var machine = new ImageMachine(registry);
        machine.Built(days);
        registry.Tags = ["16", "16.15", "18", "5.2.3", "20.04.1", "5.2.9-s", "5.3.0-s"];
        var line = registry.Tag(registry.Push("db", "one"), "16").Pulled;
        registry.Tag(image, "latest");

        var check = await machine.Check([line, Running("5.2.3"), Running("5.2.9-s")]);

        Assert.Equal([ofLine, ofFar, ofNear], check.NewerTags.Select(tag => tag.Replace("-s", "", StringComparison.Ordinal)));
    }

    [Theory]
    [InlineData(404, "", "unknown")]
    [InlineData(429, "", "rate-limited", Traits = [TestSize.Trait, TestSize.Long])]
    [InlineData(403, "", "unauthorized", Traits = [TestSize.Trait, TestSize.Long])]
    [InlineData(200, "{}", "unknown", Traits = [TestSize.Trait, TestSize.Long])]
    [InlineData(200, """{"tags": ["0"]}""", "unknown", Traits = [TestSize.Trait, TestSize.Long])] // its own tag is missing
    public async Task Without_the_list_an_image_is_not_checked_and_a_newer_build_is_still_planned(int status, string body, string state)
    {
        using var machine = new ImageMachine(registry);
        var old = registry.Push("web", "one");
        registry.Push("web", "two");
        registry.Instead = request => request.IsForTags ? new(status, body) : null;

        var check = await machine.Check([image.Pulled, old.Pulled]);

        Assert.Equal([state, "newer"], check.States);
        Assert.Contains("\"why_no_tags\":\"It is the newest build of its tag, but", check.Document, StringComparison.Ordinal);
        Assert.Contains("\"packages\":[{\"name\":\"compose:shop/1\"", check.Document, StringComparison.Ordinal);
        Assert.Equal(status is 429 ? 1 : 2, Pages());
    }

    [Fact]
    [Long]
    public async Task A_list_in_the_order_of_pushes_is_read_from_the_own_tag_and_another_that_is_too_long_is_not_known()
    {
        using var machine = new ImageMachine(registry);
        registry.Tags = ["v9.0.0", .. Builds(60_000), "v3.0.0", "v3.1.0"];

        var skipping = await machine.Check([Running("v3.0.0")], before: $"tags_in_order_of_push={registry.Address}");
        Assert.Equal(("v9.0.0 v3.1.0", 2), (Assert.Single(skipping.NewerTags), Pages()));

        registry.Tags = [.. registry.Tags.Skip(1)];
        Assert.Equal(["unknown"], (await machine.Check([Running("v3.0.0")])).States);
        Assert.Equal(2 + 50, Pages());
    }

    [Fact]
    [Long]
    public async Task A_registry_with_small_pages_is_read_beyond_its_fiftieth_page()
    {
        using var machine = new ImageMachine(registry);
        registry.MaxPageSize = 100;
        registry.Tags = ["v3.0.0", .. Builds(5100), "v3.1.0"];

        Assert.Equal(["v3.1.0"], (await machine.Check([Running("v3.0.0")])).NewerTags);
    }

    [Fact]
    [Long]
    public async Task Endless_empty_pages_count_towards_the_limit()
    {
        using var machine = new ImageMachine(registry);
        registry.Instead = request => request.IsForTags ? new(200, """{"tags": []}""", ["Link: </?last=1>; rel=\"next\""]) : null;

        Assert.Equal(["unknown"], (await machine.Check([Running("v3.0.0")], before: "tags_limit=200")).States);
        Assert.Equal(4, Pages());
    }

    [Fact]
    [Long]
    public async Task What_a_mirror_does_not_list_is_asked_of_the_registry()
    {
        using var mirror = new CountingRegistry(withTls: true);
        using var origin = new CountingRegistry(withTls: true) { Tags = ["1", "2"] };
        using var machine = new ImageMachine(registry) { Engine = "podman" };
        mirror.Push("web", "one");
        var rule = new { Location = origin.Host, Mirrors = new[] { new { Location = mirror.Host } } };
        machine.Info(new { }, new Dictionary<string, object> { [origin.Host] = rule });
        machine.Write($"etc/containers/certs.d/{mirror.Host}/ca.crt", mirror.Authority);
        machine.Write($"etc/containers/certs.d/{origin.Host}/ca.crt", origin.Authority);

        Assert.Equal(["2"], (await machine.Check([origin.Push("web", "one").Pulled])).NewerTags);
        Assert.Contains(mirror.Requests, request => request.IsForTags);
    }

    [Fact]
    [Long]
    public async Task An_installation_asks_for_no_list()
    {
        using var machine = new ImageMachine(registry);
        Assert.Equal(["current"], (await machine.Check([image.Pulled], before: "mode=apply")).States);
        Assert.Equal(0, Pages());
    }

    private static IEnumerable<string> Builds(int count) => Enumerable.Range(0, count).Select(build => $"pr-{build}");

    private string Running(string tag) => registry.Tag(image, tag).Pulled;

    private int Pages() => registry.Requests.Count(request => request.IsForTags);
}
