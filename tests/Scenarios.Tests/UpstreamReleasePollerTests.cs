using System.Collections.Concurrent;
using System.Text.Json;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Time.Testing;
using NannyOrleans.Domain.Forges;
using NannyOrleans.Domain.Operations;
using NannyOrleans.Domain.UpdateSourceKinds;
using NannyOrleans.Grains.Forges;
using NannyOrleans.Grains.Groups;
using NannyOrleans.Grains.Operations;
using NannyOrleans.Protocol.Applications;
using NannyOrleans.Protocol.Inventories;
using NannyOrleans.Protocol.Jobs;
using NannyOrleans.Silo.Forges;
using NannyOrleans.Tests.Registry;

namespace NannyOrleans.Scenarios.Tests;

/// <summary>The server asks a forge on loopback for the versions of helper scripts' applications.</summary>
public sealed class UpstreamReleasePollerTests
{
    private static readonly TimeSpan NextPass = TimeSpan.FromSeconds(122);

    [Fact]
    public async Task Nothing_is_asked_until_it_is_switched_on_and_then_once_for_all_guests_and_only_of_allowed_servers()
    {
        using var forge = new CountingRegistry { Instead = Answer };
        using var stranger = new CountingRegistry { Instead = Answer };
        await using var fleet = await InProcessFleet.Start();
        var options = fleet.Services.GetRequiredService<ForgeOptions>();
        options.GitHubUrl = options.ScriptServers = forge.Address;
        await fleet.AddCluster(1, Guest("one"), Guest("two"), Guest("other"));
        var otherVmid = (await fleet.Machine("other")).Guest!.Vmid;
        var told = new ConcurrentDictionary<bool, ApplicationOrder?>();
        fleet.Agents[0].Host.Capabilities = [Capability.Protection, Capability.Applications];
        fleet.Agents[0].Instead = job => job is PatchJob patch ? Task.FromResult(Run(patch)) : null;
        await fleet.ConnectHosts();

        await CheckAll();
        await fleet.Pass(NextPass);
        Assert.Empty(forge.Requests);

        await fleet.Grains.GetGrain<IGroupsGrain>(0).SetGuestSettings("default", new() { AskForges = true });
        var forges = fleet.Grains.GetGrain<IForgesGrain>(0);
        await fleet.Until(forges.All, book => book.Entries.Count > 0, "the first question");

        // The clock stands while the forge answers.
        await Waiting.Until(forges.All, book => book.Entries.Values.Any(entry => entry.Version is not null), "the forge's answer");
        await fleet.Pass(NextPass);
        await CheckAll();

        Assert.Equal([new NewestVersion("2.0", "shop")], told[false]!.Newest);
        Assert.Contains("NANNY_Forges__ScriptServers", told[true]!.WhyNoNewest, StringComparison.Ordinal);
        Assert.Equal(["/ct/shop.sh", "/repos/acme/shop/releases/latest"], forge.Requests.Select(request => request.Path));
        Assert.Empty(stranger.Requests);

        JobReport Run(PatchJob job)
        {
            var isOther = job.Target == otherVmid;
            told[isOther] = job.Applications?.SingleOrDefault();
            var item = new { name = "application:shop", state = "unknown", origin = $"{(isOther ? stranger : forge).Address}/ct/shop.sh" };
            return ImageDigestTests.Succeeded(
                job, $"{ImageDigestTests.NothingPending(job.Mode)},\"applications\":[{JsonSerializer.Serialize(item)}]}}");
        }

        async Task CheckAll()
        {
            var order =
                new PatchOrder(PatchMode.DryRun, [], "admin") { Source = CommandApplications.Name, Origin = OperationOrigin.Person };
            var settings = fleet.Services.GetRequiredService<PatchSettings>();
            foreach (var name in (string[])["one", "two", "other"])
            {
                var entry = await fleet.Grains.PreparePatch(settings, fleet.NewId(), await fleet.Machine(name), order, fleet.Now);
                Assert.Null(entry.Refusal);
                Assert.Null((await fleet.End((await fleet.Grains.Queue(entry.Value!)).Value!.Id)).Failure);
            }
        }
    }

    [Fact]
    public async Task A_script_is_followed_to_another_allowed_server_and_its_installation_is_read_where_it_decides()
    {
        using var raw = new CountingRegistry
        {
            Instead = request => new(200, request.Path is "/ct/db.sh" ? "#!/bin/sh\nupdate_script() {\napt upgrade\n}" : "#!/bin/sh\n"),
        };
        using var front = new CountingRegistry { Instead = request => new(302, "", $"Location: {raw.Address}{request.Path}") };

        Assert.Contains("redirects to another server", (await Read(front.Address)).Problem, StringComparison.Ordinal);
        Assert.Equal(HelperWay.Packages, (await Read($"{front.Address},{raw.Address}")).Reading!.Way);
        Assert.Equal(["/ct/db.sh", "/install/db-install.sh"], raw.Requests.Select(request => request.Path));

        Task<ForgeReply> Read(string servers) => new ForgeClient(new() { ScriptServers = servers }, new FakeTimeProvider())
            .ReadScript($"{front.Address}/ct/db.sh", TestContext.Current.CancellationToken);
    }

    [Theory]
    [InlineData(403, "x-ratelimit-remaining: 0|x-ratelimit-reset: 1600", 600)]
    [InlineData(403, "retry-after: 90|x-ratelimit-remaining: 0|x-ratelimit-reset: 1600", 90)]
    [InlineData(429, "x-ratelimit-remaining: 9", 3600)]
    [InlineData(403, "x-ratelimit-remaining: 9|x-ratelimit-reset: 1600", null)]
    public async Task A_refusal_says_when_the_forge_wants_the_next_question(int status, string headers, int? seconds)
    {
        using var forge = new CountingRegistry { Instead = _ => new(status, "", headers.Split('|')) };
        var now = DateTimeOffset.FromUnixTimeSeconds(1000);
        var client = new ForgeClient(new() { GitHubUrl = forge.Address }, new FakeTimeProvider(now));

        var reply = await client.Ask(new("https://github.com/acme/shop"), TestContext.Current.CancellationToken);

        Assert.Equal(seconds, (int?)(reply.RetryAt - now)?.TotalSeconds);
    }

    [Fact]
    public async Task Tags_are_asked_for_at_their_own_address()
    {
        using var forge = new CountingRegistry { Instead = Answer };

        await new ForgeClient(new() { GitHubUrl = forge.Address }, new FakeTimeProvider())
            .Ask(new("https://github.com/acme/shop", "v") { IsOfTags = true }, TestContext.Current.CancellationToken);

        Assert.Equal(["/repos/acme/shop/git/matching-refs/tags/v"], forge.Requests.Select(request => request.Path));
    }

    [Theory]
    [InlineData("v1", "1.9.5", 1)]
    [InlineData("web-", "web-2.0", 2)]
    public async Task The_list_of_releases_is_only_read_if_the_latest_has_another_prefix(string prefix, string version, int requests)
    {
        const string List = """[{"tag_name":"web-1.9"},{"tag_name":"web-2.0"},{"tag_name":"v1.10"}]""";
        using var forge = new CountingRegistry
        {
            Instead = request => new(200, request.Path.EndsWith("/latest", StringComparison.Ordinal) ? """{"tag_name":"v1.9.5"}""" : List),
        };

        var reply = await new ForgeClient(new() { GitHubUrl = forge.Address }, new FakeTimeProvider())
            .Ask(new("https://github.com/acme/shop", prefix), TestContext.Current.CancellationToken);

        Assert.Equal((version, requests), (reply.Version, forge.Requests.Count));
    }

    [Fact]
    public async Task A_forge_that_only_a_script_names_is_not_asked_without_permission()
    {
        using var forge = new CountingRegistry { Instead = Answer };
        var question = new ForgeQuestion($"{forge.Address}/acme/shop") { IsOnScriptsOwnForge = true };

        Assert.Contains("NANNY_Forges__ScriptServers", (await Ask(new())).Problem, StringComparison.Ordinal);
        Assert.Empty(forge.Requests);
        Assert.Equal("2.0", (await Ask(new() { ScriptServers = forge.Address })).Version);

        Task<ForgeReply> Ask(ForgeOptions options) =>
            new ForgeClient(options, new FakeTimeProvider()).Ask(question, TestContext.Current.CancellationToken);
    }

    [Fact]
    public async Task A_removed_Alpine_script_is_read_under_its_new_name()
    {
        const string Script = "#!/bin/bash\nupdate_script() {\ncheck_for_gh_release shop acme/shop\n}";
        using var raw = new CountingRegistry { Instead = request => request.Path is "/ct/shop.sh" ? new(200, Script) : new(404, "") };

        var reply = await new ForgeClient(new() { ScriptServers = raw.Address }, new FakeTimeProvider())
            .ReadScript($"{raw.Address}/ct/alpine-shop.sh", TestContext.Current.CancellationToken);

        Assert.Equal(HelperWay.Releases, reply.Reading?.Way);
    }

    private static RegistryAnswer? Answer(RegistryRequest request) => request.Path switch
    {
        "/ct/shop.sh" => new(200, "#!/bin/bash\nif check_for_gh_release \"Shop\" \"acme/shop\"; then\n"),
        _ => new(200, """{"tag_name":"v2.0"}"""),
    };
}
