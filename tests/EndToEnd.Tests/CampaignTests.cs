using System.Text.Json.Nodes;

namespace NannyOrleans.EndToEnd.Tests;

/// <summary>Rolling campaigns over a lab of real containers, each with a lab and a server of its own. The lab's referee counts votes by power and network alone.</summary>
[Collection("campaigns")]
public sealed class CampaignTests
{
    internal const string Kernel = "6.17.4-2-pve\n";
    private static readonly string[] Three = ["pve1", "pve2", "pve3"];

    [Long] // every run has the next test, and the demo updates all three hosts without their guests
    [Fact]
    public async Task Three_hosts_are_patched_drained_rebooted_and_put_back_with_quorum_all_the_while()
    {
        Cluster.NeedContainers();
        await using var lab = await CampaignLab.Up(Three);
        var (where, boots) = (await lab.Containers(), await lab.Boots());
        await lab.HurrySecondHealthChecks();
        var id = await lab.Start(new() { ["mode"] = "apply", ["guests"] = "all", ["limits"] = new JsonObject { ["settle_seconds"] = 1 } });
        var campaign = await lab.Ends(id);
        Assert.True((string?)campaign["status"] is "completed", $"{campaign}\n{await lab.Timeline(id)}");

        Assert.Contains("quorum held", await lab.Lab.Verb("referee"), StringComparison.Ordinal);
        Assert.All(await lab.Boots(), boot => Assert.NotEqual(boots[boot.Key], boot.Value));
        foreach (var host in Three)
        {
            Assert.Equal(Kernel, await lab.Lab.InHost(host, "uname -r"));
            Assert.Equal("1\n", await lab.Lab.InHost(host, "grep -c ' status installed proxmox-kernel-6.17.4-2-pve-signed' /var/log/dpkg.log"));
        }

        Assert.Equal(where, await lab.Containers()); // all of them went away and came home
        foreach (var vmid in where.Keys)
        {
            Assert.Equal(LabCluster.New, await lab.Lab.Versions(vmid));
        }
    }

    [Fact]
    [Long] // RestartTests of the API kills a server in a campaign
    public async Task A_killed_server_finishes_it_with_nothing_done_twice_and_a_lost_host_halts_the_next()
    {
        Cluster.NeedContainers();
        await using var lab = await CampaignLab.Up(Three);
        var (where, boots) = (await lab.Containers(), await lab.Boots());
        var walked = TestSize.Of<string[]>(usual: ["pve1"], whenLong: ["pve1", "pve2"]);
        var points = TestSize.Of<string[]>(usual: ["reboot"], whenLong: ["patch", "drain", "reboot", "back", "guests-home", "settle"]);
        var id = await lab.Start(new()
        {
            ["mode"] = "apply",
            ["guests"] = "all",
            ["nodes"] = new JsonArray([.. walked.Select(host => JsonValue.Create(host))]),
            ["limits"] = new JsonObject { ["settle_seconds"] = 1 },
        });
        HashSet<string> killed = [];
        while (await lab.Get(id) is var campaign && (string?)campaign["status"] is "running")
        {
            // In the first sight of each, whichever node is at it.
            var current = campaign["nodes"]!.AsArray().FirstOrDefault(node => (string?)node!["node"] == (string?)campaign["current"]);
            if ((string?)current?["step"] is { } step && points.Contains(step) && killed.Add(step))
            {
                await lab.Server.Restart();
            }

            await Task.Delay(50, CancellationToken.None);
        }

        var ended = await lab.Ends(id);
        Assert.True((string?)ended["status"] is "completed", $"{ended}\n{await lab.Timeline(id)}");
        Assert.True(killed.Count >= TestSize.Of(usual: 1, whenLong: 4), $"it was killed in {string.Join(", ", killed)} only");
        Assert.Contains("quorum held", await lab.Lab.Verb("referee"), StringComparison.Ordinal);
        Assert.Equal(where, await lab.Containers());
        Assert.Equal(boots["pve3"], await lab.Lab.BootId("pve3"));
        foreach (var host in walked)
        {
            Assert.NotEqual(boots[host], await lab.Lab.BootId(host));
            Assert.Equal("1\n", await lab.Lab.InHost(host, "grep -c ' status installed proxmox-kernel-6.17.4-2-pve-signed' /var/log/dpkg.log"));
        }

        foreach (var (vmid, _) in where.Where(container => walked.Contains(container.Value)))
        {
            Assert.Equal(LabCluster.New, await lab.Lab.Versions(vmid));
        }

        Assert.Equal(walked.Length, (await lab.Server.Get("/api/reboots")).AsArray().Count);

        await A_host_that_does_not_come_back_halts_it_with_the_reason_and_the_next_is_untouched(lab);
    }

    private static async Task A_host_that_does_not_come_back_halts_it_with_the_reason_and_the_next_is_untouched(CampaignLab lab)
    {
        await lab.Lab.Verb("reboot-as", "pve3", "never");
        var boots = await lab.Boots();
        var id = await lab.Start(new()
        {
            ["mode"] = "apply",
            ["nodes"] = new JsonArray("pve3", "pve2"),
            ["limits"] = new JsonObject { ["settle_seconds"] = 1, ["reboot_seconds"] = 15 },
        });
        var halted = await lab.Ends(id);
        Assert.True((string?)halted["status"] is "halted", $"{halted}\n{await lab.Timeline(id)}");
        Assert.Contains("pve3", (string?)halted["reason"], StringComparison.Ordinal);
        Assert.Equal(["reboot", "pending"], halted["nodes"]!.AsArray().Select(node => (string?)node!["step"]));
        Assert.Equal(boots["pve2"], await lab.Lab.BootId("pve2"));
        Assert.Contains("quorum held", await lab.Lab.Verb("referee"), StringComparison.Ordinal);
    }
}

/// <summary>A lab with a server of its own.</summary>
internal sealed class CampaignLab(DataDirectory directory, LabCluster lab, Server server, string[] hosts, string cluster) : IAsyncDisposable
{
    /// <summary>For one wait. A host's restart may lie in it, with the election of Ceph's monitors and the recovery of its data.</summary>
    public static readonly TimeSpan Patience = TimeSpan.FromMinutes(5);

    public LabCluster Lab => lab;

    public Server Server => server;

    /// <param name="hosts">Its hosts.</param>
    /// <param name="plan">What the lab is made from; null for that many hosts with six containers.</param>
    /// <param name="containers">How many containers run.</param>
    /// <param name="settings">The server's settings.</param>
    public static async Task<CampaignLab> Up(string[] hosts, string? plan = null, int containers = 6, params (string, string)[] settings)
    {
        var directory = new DataDirectory();
        var lab = new LabCluster(directory.PathOf("lab"));
        if (plan is not null)
        {
            await File.WriteAllTextAsync(directory.PathOf("plan"), plan);
        }

        await lab.Verb(["up", "--ha-round-seconds", "0.2", .. plan is null ? ["--hosts", $"{hosts.Length}"] : (string[])["--plan", directory.PathOf("plan")]]);
        var server = await Server.Start(directory.PathOf("data"), settings);
        try
        {
            await lab.Connect(server, hosts);
            await server.Knows(hosts.Length, containers);
            return new(directory, lab, server, hosts, (string)(await server.Get("/api/clusters"))[0]!["id"]!);
        }
        catch (TimeoutException late)
        {
            var said = lab.Said;
            await new CampaignLab(directory, lab, server, hosts, string.Empty).DisposeAsync();
            throw new TimeoutException($"{late.Message}\n{said}");
        }
    }

    public async Task<string> Start(JsonObject order)
    {
        var (status, body) = await server.Send(HttpMethod.Post, $"/api/clusters/{cluster}/campaigns", order);
        Assert.True(status is 202, $"{status}: {body}");
        return (string)body!["id"]!;
    }

    /// <summary>What a campaign would do.</summary>
    public async Task<JsonNode> Plan(JsonObject order)
    {
        var (status, body) = await server.Send(HttpMethod.Post, $"/api/clusters/{cluster}/campaigns/plan", order);
        Assert.True(status is 200, $"{status}: {body}");
        return body!;
    }

    /// <summary>The code with which a campaign is refused.</summary>
    public async Task<string> Refused(JsonObject order)
    {
        var (status, body) = await server.Send(HttpMethod.Post, $"/api/clusters/{cluster}/campaigns", order);
        Assert.True(status is 409, $"{status}: {body}");
        return (string)body!["code"]!;
    }

    public Task<JsonNode> Get(string id) => server.Get($"/api/clusters/{cluster}/campaigns/{id}");

    public async Task<string> Timeline(string id) => string.Join('\n', (await server.Get($"/api/clusters/{cluster}/campaigns/{id}/timeline")).AsArray()
        .Select(happened => $"{happened!["at"]} {happened["node"]} {happened["step"]} {happened["text"]}"));

    public async Task Resume(string id)
    {
        var (status, body) = await server.Send(HttpMethod.Post, $"/api/clusters/{cluster}/campaigns/{id}/resume");
        Assert.True(status is 200 or 202, $"{status}: {body}");
    }

    /// <summary>Ends a campaign, and waits until all is put back.</summary>
    public async Task Abort(string id)
    {
        var (status, body) = await server.Send(HttpMethod.Post, $"/api/clusters/{cluster}/campaigns/{id}/abort");
        Assert.True(status is 200 or 202, $"{status}: {body}");
        await Until(id, campaign => (string?)campaign["status"] is "aborted", "the campaign to be aborted");
    }

    /// <summary>The campaign once it is as awaited.</summary>
    public Task<JsonNode> Until(string id, Func<JsonNode, bool> isThere, string waitedFor) =>
        server.Until(() => Get(id), isThere, waitedFor, Patience);

    /// <summary>Waits until a host is at a step.</summary>
    public Task At(string id, string host, string step) => Until(id, campaign => (string?)Node(campaign, host)["step"] == step, $"{host} to be at {step}");

    /// <summary>Waits until the campaign waits at a host, with these words among its reasons; gives all reasons.</summary>
    public async Task<string> WaitsFor(string id, string host, string words)
    {
        string Reasons(JsonNode campaign) =>
            string.Join(' ', (Node(campaign, host)["waits_for"] as JsonArray ?? []).Select(gate => (string?)gate!["reason"]));
        return Reasons(await Until(id, campaign => Reasons(campaign).Contains(words, StringComparison.Ordinal), $"a wait for: {words}"));
    }

    /// <summary>The campaign once it runs no more.</summary>
    public Task<JsonNode> Ends(string id, TimeSpan? limit = null) =>
        server.Until(() => Get(id), campaign => (string?)campaign["status"] is not "running", "the campaign to end", limit ?? Patience);

    /// <summary>Runs <c>nannyctl</c>, and returns all that it has printed.</summary>
    public async Task<string> Ctl(params string[] arguments)
    {
        var token = server.Client.DefaultRequestHeaders.Authorization!.Parameter!;
        var settings = new Dictionary<string, string> { ["NANNY_URL"] = server.Url, ["NANNY_TOKEN"] = token };
        await using var program = new RunningProgram([BuiltProgram.Of("Ctl"), .. arguments], settings);
        await program.Exit();
        return program.Log;
    }

    /// <summary>By default, each node waits two minutes for its second health check.</summary>
    public Task HurrySecondHealthChecks() => Server.ChangeProtection("""{"look_again_seconds":1}""");

    public async Task<Dictionary<string, string>> Boots()
    {
        var boots = new Dictionary<string, string>();
        foreach (var host in hosts)
        {
            boots[host] = await lab.BootId(host);
        }

        return boots;
    }

    /// <summary>The containers that run, and on which host, as the hosts' own <c>pct</c> says.</summary>
    public async Task<SortedDictionary<int, string>> Containers()
    {
        var containers = new SortedDictionary<int, string>();
        foreach (var host in hosts)
        {
            foreach (var line in (await lab.OnHost(host, "pct", "list")).Split('\n').Skip(1).Where(line => line.Contains(" running ", StringComparison.Ordinal)))
            {
                containers[int.Parse(line.Split(' ', StringSplitOptions.RemoveEmptyEntries)[0], null)] = host;
            }
        }

        return containers;
    }

    private static JsonNode Node(JsonNode campaign, string host) => campaign["nodes"]!.AsArray().First(node => (string?)node!["node"] == host)!;

    public async ValueTask DisposeAsync()
    {
        await lab.DisposeAsync();
        await server.DisposeAsync();
        directory.Dispose();
    }
}
