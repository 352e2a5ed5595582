using NannyOrleans.Tests.Registry;

namespace NannyOrleans.Scripts.Tests;

/// <summary>What registry.sh makes of a registry's answers.</summary>
public sealed class RegistryTests : IDisposable
{
    private const string Login = "bWU6c2VjcmV0"; // me:secret

    private readonly CountingRegistry registry = new();

    public void Dispose() => registry.Dispose();

    [Theory]
    [InlineData("curl")]
    [InlineData("wget", Traits = [TestSize.Trait, TestSize.Long])]
    public async Task An_image_is_newer_only_when_its_own_platform_was_rebuilt(string client)
    {
        using var machine = new ImageMachine(registry, client);
        var old = registry.Push("web", "one");
        var now = registry.Push("web", "one", arm: "second");

        var check = await machine.Check([old.Pulled, $"{old.Name}:1 {old.ArmId} linux/arm/v7 {old.Name}@{old.Index}", old.Pulled]);

        Assert.Equal(["current", "newer", "current"], check.States);
        Assert.Contains($"\"from\":\"{old.Index}\",\"to\":\"{now.Index}\"", check.Document, StringComparison.Ordinal);
        Assert.Equal(2, registry.Requests.Count(request => request.IsForToken));
        Assert.Equal(4, registry.Requests.First().Accept!.Split(',').Length);
    }

    [Theory]
    [Long]
    [InlineData("curl")]
    [InlineData("wget")]
    public async Task What_is_not_known_is_named_and_never_current(string client)
    {
        using var machine = new ImageMachine(registry, client);
        var image = registry.Push("web", "one");
        registry.Instead = request => request.Path.Split('/') switch
        {
            [_, _, "private", ..] => new(401),
            [_, _, "denied", ..] => new(403),
            [_, _, "busy", ..] => new(429),
            [_, _, "broken", ..] => new(503),
            [_, _, "portal", ..] => new(200, "<html>", "Content-Type: text/html", $"Docker-Content-Digest: {image.Index}"),
            [_, _, "junk", ..] => new(200, "{}"),
            [_, _, "loop", ..] => new(307, "", $"Location: {request.Path}"),
            _ => null,
        };
        string[] names = ["private", "denied", "busy", "broken", "portal", "junk", "loop", "gone"];
        string[] others =
        [
            $"shop-web {image.Id} linux/amd64",
            $"{image.Name}:1@{image.Index} {image.Id} linux/amd64 {image.Name}@{image.Index}",
            $"'a b' {image.Id} linux/amd64 {image.Index}",
            $"{image.Name}:1 {image.Id} linux/s390x {image.Name}@{image.ArmId}",
        ];

        var check = await machine.Check([.. names.Select(name => (image with { Name = $"{registry.Host}/{name}" }).Pulled), .. others]);

        Assert.Equal(
            "unauthorized unauthorized rate-limited no-answer no-answer unknown no-answer unknown built-locally pinned unknown unknown",
            string.Join(' ', check.States));
        Assert.DoesNotContain("", check.Reasons);
    }

    [Fact]
    [Long]
    public async Task A_check_leaves_half_of_the_limit_and_needs_none_of_it_for_what_it_knows()
    {
        using var machine = new ImageMachine(registry);
        var old = registry.Push("web", "one");
        var now = registry.Push("web", "two");
        registry.Pulls = CountingRegistry.Limit / 2;

        Assert.Equal(["rate-limited", "current"], (await machine.Check([old.Pulled, now.Pulled])).States);
        string[] facts = [$"{now.Index[7..]}:linux/amd64:{now.Manifest[7..]}", $"{now.Manifest[7..]}:config:{now.Id[7..]}"];
        var byPlatform = $"{now.Name}:1 {now.ArmId} linux/amd64 other@{old.Index},{now.Name}@{now.Manifest}";
        Assert.Equal(["newer", "current"], (await machine.Check([old.Pulled, byPlatform], facts)).States);
        await machine.Check([], before: $"remember_same_image {old.Name}:1 {now.Index} {old.Id}");
        Assert.Equal(["current"], (await machine.Check([old.Pulled])).States);
        Assert.Equal(CountingRegistry.Limit / 2, registry.Pulls);
    }

    [Theory]
    [Long]
    [InlineData("curl")]
    [InlineData("wget")]
    public async Task A_silent_registry_is_asked_once(string client)
    {
        using var machine = new ImageMachine(registry, client) { Seconds = 3 };
        registry.Instead = _ => RegistryAnswer.Silence;

        var check = await machine.Check([registry.Push("web", "one").Pulled, registry.Push("db", "one").Pulled]);

        Assert.Equal(["no-answer", "no-answer"], check.States);
        Assert.Single(registry.Requests);
    }

    [Theory]
    [Long]
    [InlineData("curl", """{"auths": {"https://HOST/v1/": {"auth": "bWU6c2VjcmV0"}, "HOST0": {"auth": "b3RoZXI="}}}""")]
    [InlineData("wget", """{"auths": {"HOST": {"username": "me", "password": "secret"}}}""")]
    [InlineData("curl", """{"auths": {"HOST": {}}, "credsStore": "test"}""")]
    public async Task A_login_goes_to_its_own_realm_over_https_and_nowhere_else(string client, string config)
    {
        using var secure = new CountingRegistry(withTls: true);
        using var other = new CountingRegistry(withTls: true);
        using var machine = new ImageMachine(registry, client);
        machine.Write(".docker/config.json", config.Replace("HOST", secure.Host, StringComparison.Ordinal));
        machine.Program("docker-credential-test", """cat >/dev/null; echo '{"Username": "me", "Secret": "secret"}'""");
        secure.Instead = request => request switch
        {
            { Path: "/v2/plain/manifests/1", Authorization: null } =>
                new(401, "", $"WWW-Authenticate: Bearer realm=\"{registry.Address}/token\""),
            { Path: "/v2/basic/manifests/1", Authorization: not $"Basic {Login}" } => new(401, "", "WWW-Authenticate: Basic realm=\"x\""),
            { Path: "/v2/moved/manifests/1", Authorization: not null } => new(307, "", $"Location: {other.Address}{request.Path}"),
            _ => null,
        };
        other.Push("moved", "one");

        var check = await machine.Check(((string[])["web", "basic", "plain", "moved"]).Select(name => secure.Push(name, "one").Pulled));

        Assert.Equal(["current", "current", "current", "current"], check.States);
        Assert.All(secure.Requests.Where(request => request.IsForToken), request => Assert.Equal($"Basic {Login}", request.Authorization));
        Assert.Null(Assert.Single(registry.Requests).Authorization);
        Assert.Equal([null, null, $"Bearer {CountingRegistry.Token}"], other.Requests.Select(request => request.Authorization));
        Assert.DoesNotContain(Login, check.Document, StringComparison.Ordinal);
    }

    [Fact]
    [Long]
    public async Task Docker_Hub_is_asked_through_the_mirror_and_then_through_the_proxy()
    {
        using var machine = new ImageMachine(registry);
        var image = registry.Push("library/nginx", "one");
        machine.Info(new { Mirrors = (string[])[$"{registry.Address}/"] });
        string[] names = ["nginx", "docker.io/nginx", "index.docker.io/library/nginx", "redis"];

        var check = await machine.Check(names.Select(name => (registry.Tag(image, "stable") with { Name = name }).Pulled));

        Assert.Equal(["current", "current", "current", "no-answer"], check.States);
        Assert.Equal("registry-1.docker.io:443", Assert.Single(registry.Requests, request => request.Method is "CONNECT").Path);
    }

    [Theory]
    [Long]
    [InlineData("curl")]
    [InlineData("wget")]
    public async Task Podman_has_its_own_mirrors_logins_and_certificates(string client)
    {
        using var mirror = new CountingRegistry(withTls: true);
        using var machine = new ImageMachine(registry, client) { Engine = "podman" };
        var image = mirror.Tag(mirror.Push("copy/web", "one"), "stable");
        var rule = new { Location = "images.test/team", Mirrors = new[] { new { Location = $"{mirror.Host}/copy" } } };
        machine.Info(new { }, new Dictionary<string, object> { ["images.test/team"] = rule });
        machine.Write(".config/containers/auth.json", $$$"""{"auths": {"{{{mirror.Host}}}/copy": {"auth": "{{{Login}}}"} } }""");
        string[] images = [(image with { Name = "images.test/team/web" }).Pulled, (image with { Name = "localhost/web" }).Pulled];

        Assert.Contains("certificate that is not trusted", (await machine.Check(images)).Reasons[0], StringComparison.Ordinal);
        machine.Write($"etc/containers/certs.d/{mirror.Host}/ca.crt", mirror.Authority);

        Assert.Equal(["current", "built-locally"], (await machine.Check(images)).States);
        Assert.Equal($"Basic {Login}", mirror.Requests.Single(request => request.IsForToken).Authorization);
    }

    [Fact]
    [Long]
    public async Task The_containerd_store_has_digests_for_local_builds_too()
    {
        using var machine = new ImageMachine(registry);
        var rebuilt = registry.Push("web", "zero");
        var same = registry.Push("web", "one");
        registry.Push("web", "one", arm: "second");
        var local = CountingRegistry.DigestOf("local");
        string[] images = [.. ((string[])[same.Index, rebuilt.Index, local]).Select(id => (same with { Id = id, Index = id }).Pulled)];

        Assert.Equal(["current", "newer", "unknown"], (await machine.Check(images)).States);
        machine.Program("ctr", $"echo '{local} 1kB now -'; echo '{rebuilt.Index} 1kB now containerd.io/distribution.source.x=web'");
        var withoutName = $"{rebuilt.Name}:1 {rebuilt.Index} linux/amd64";
        Assert.Equal(["newer", "built-locally"], (await machine.Check([withoutName, images[2]])).States);
    }

    [Fact]
    [Long]
    public async Task A_registry_without_the_digest_header_has_its_manifest_read()
    {
        using var machine = new ImageMachine(registry);
        var old = registry.Push("web", "one");
        var now = registry.Push("web", "two");
        registry.Instead = request => request is { Method: "HEAD", Authorization: not null } ? new(200) : null;

        Assert.Equal(["current", "newer"], (await machine.Check([now.Pulled, old.Pulled])).States);
    }

    [Fact]
    public async Task Without_curl_and_wget_the_cure_is_named()
    {
        using var machine = new ImageMachine(registry, client: null);

        var check = await machine.Check([registry.Push("web", "one").Pulled]);

        Assert.Equal(["unknown"], check.States);
        Assert.Contains("Install curl", check.Reasons[0], StringComparison.Ordinal);
    }
}
