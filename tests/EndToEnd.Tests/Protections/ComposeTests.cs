using System.Text.Json.Nodes;

namespace NannyOrleans.EndToEnd.Tests.Protections;

/// <summary>A real Docker engine, Compose and registry in an unprivileged container.</summary>
/// <remarks>It has a lab of its own: other tests leave silent agents behind, and a run waits for those.</remarks>
public sealed class ComposeTests(ProtectionLab lab) : IClassFixture<ProtectionLab>
{
    private const string Web = "compose:shop/web";

    private const string Shop = """
        services:
          web:
            image: 127.0.0.1:5000/shop:1
            network_mode: host
            restart: unless-stopped
            volumes: [data:/data]
            healthcheck: {test: [CMD, /bin/sh, -c, "! grep bad /version"], interval: 300ms, retries: 2}
        volumes: {data: {}}
        """;

    private const string Crowd = """
        x-shop: &shop {image: "127.0.0.1:5000/shop:1", network_mode: none, restart: unless-stopped}
        services:
          web: {<<: *shop, environment: {PASSWORD: "a$$b ${WORD}"}, volumes: [data:/data]}
          side: {<<: *shop, network_mode: "service:web", volumes_from: [web]}
          worker: {<<: *shop, env_file: [worker.env], profiles: [extra], pull_policy: always}
          held: *shop
          stopped: *shop
        volumes: {data: {}}
        """;

    private int vmid;

    [Fact]
    public async Task A_new_image_is_found_without_a_pull_and_installed_and_an_unhealthy_one_is_rolled_back_and_held()
    {
        await Begin(0, Shop, "docker compose up -d");
        var good = await Push("two", "echo kept >/data/orders");
        await Shell(": >/var/log/registry.log");
        await Run("dry-run", null);
        Assert.Contains(good, $"{await lab.Server.Get($"/api/updates?agent_id={vmid}")}");
        var requests = await Shell("cat /var/log/registry.log");
        Assert.Contains("HEAD /v2/shop/manifests/1", requests);
        Assert.DoesNotContain("/blobs/", requests);

        await AddSchedule("images", "patch-guests");
        await AddSchedule("checks", "check");
        await RunSchedule(null);
        Assert.Equal("two\n1", await Shell("docker exec shop-web-1 busybox cat /version; docker images -q | wc -l"));

        await Push("bad", "echo lost >/data/orders");
        await RunSchedule("rolled-back");
        await lab.Server.Until(() => lab.Server.Get("/api/packages/exceptions"), holds => $"{holds}".Contains(Web), "the hold");
        await Runs();
        Assert.Equal("kept", await Shell("cat /var/lib/docker/volumes/shop_data/_data/orders"));
        Assert.Equal("two", await Shell("docker run --rm --network none 127.0.0.1:5000/shop:1 busybox cat /version"));

        await RunSchedule(null, "checks");
        Assert.Contains(Web, $"{(await RunSchedule(null))["packages_held"]}");
        await Push("three");
        await RunSchedule(null, "checks");
        await lab.Server.Until(() => lab.Server.Get("/api/packages/exceptions"), holds => !$"{holds}".Contains(Web), "the release");
    }

    [Fact]
    [Long]
    public async Task Only_what_ran_and_is_not_held_gets_the_image_and_what_shares_a_network_keeps_it()
    {
        await Begin(1, Crowd, """
            echo WORD=one >my.env; echo A=1 >worker.env; echo 'services: {web: {labels: {more: files}}}' >more.yml
            docker compose -f compose.yml -f more.yml --env-file my.env --profile extra up -d --scale worker=2
            docker stop shop-stopped-1
            """);
        const string Untouched = "docker inspect -f '{{.ID}} {{.State.Status}}' shop-held-1 shop-stopped-1";
        var before = await Shell(Untouched);
        await Push("two");

        await Run("apply", null, "compose:shop/held", "compose:shop/side");

        Assert.Equal("two two two one one", await Versions("web-1", "worker-1", "worker-2", "side-1", "held-1"));
        Assert.Equal(before, await Shell(Untouched));
        Assert.Equal(
            await Shell("docker inspect -f 'container:{{.ID}}' shop-web-1"),
            await Shell("docker inspect -f '{{.HostConfig.NetworkMode}}' shop-side-1"));

        // They now run an older image than their tag.
        await Run("apply", null);
        Assert.Equal("two two", await Versions("side-1", "held-1"));
    }

    [Fact]
    [Long]
    public async Task A_project_whose_volume_has_another_name_is_refused_after_the_others_are_done()
    {
        await Begin(2, Shop, """
            docker compose up -d; mkdir ../other; cp compose.yml ../other; (cd ../other; docker compose up -d)
            sed -i 's/{data: {}}/{data: {name: empty}}/' compose.yml
            """);
        await Push("two");

        var ended = await Run("apply", "files-differ");

        Assert.Contains(Web, $"{ended["failure"]}");
        Assert.Equal("one", await Versions("web-1"));
        Assert.Equal("two", await Shell("docker exec other-web-1 busybox cat /version"));
    }

    [Fact]
    [Long]
    public async Task An_image_without_a_health_check_that_keeps_restarting_is_rolled_back()
    {
        await Begin(3, """services: {web: {image: "127.0.0.1:5000/shop:1", network_mode: none, restart: always}}""",
            "docker compose up -d");
        await Push("two", "sleep 1; exit 1");

        await Run("apply", "rolled-back");

        await Runs();
        Assert.Equal("one", await Versions("web-1"));
    }

    private async Task Begin(int guest, string file, string start)
    {
        Cluster.NeedContainers();
        vmid = ProtectionLab.FirstWithDocker + guest;
        await lab.Lab.Verb("conf", $"{vmid}", "rootfs", $"thin:vm-{vmid}-disk-0,size=4G");
        await lab.Pct("start", $"{vmid}");
        await Push("one");
        await Shell($"mkdir -p '/srv/my files/shop'; cd '/srv/my files/shop'; printf '%s\\n' \"$1\" >compose.yml\n{start}", file);
        await Runs();
    }

    private async Task Runs()
    {
        await lab.Server.Until(() => lab.Server.Get($"/api/agents/{vmid}"), row => $"{row["status"]}" is "running", "the guest to run");
        await lab.Server.Until(
            () => Shell("docker ps --format '{{.Names}} {{.Status}}' || :"),
            said => said.Contains("shop-web-1 Up") && !said.Contains("starting"),
            "the service to run");
    }

    private async Task<string> Shell(string script, params string[] arguments) =>
        (await lab.Lab.Inside(vmid, ["sh", "-ec", script, "sh", .. arguments])).Trim();

    private Task<string> Push(string version, string command = "") => Shell("lab-image shop:1 \"$1\" \"$2\"", version, command);

    private Task<string> Versions(params string[] containers) =>
        Shell("echo $(for name; do docker exec shop-$name busybox cat /version; done)", containers);

    private Task<JsonNode> Run(string mode, string? code, params string[] exclusions)
    {
        var skipped = new JsonArray([.. exclusions.Select(name => JsonValue.Create(name))]);
        var order = new JsonObject { ["agent_id"] = $"{vmid}", ["mode"] = mode, ["source"] = "compose", ["exclusions"] = skipped };
        return lab.Ends(lab.Server.StartPatch(order), code);
    }

    private Task<JsonNode> AddSchedule(string name, string action) => lab.Send(HttpMethod.Post, "schedules", $$$"""
        {"name":"{{{name}}}","action":"{{{action}}}","filter":"name=='docker-{{{vmid}}}'","when":"0 0 29 2 *",
         "options":{"source":"compose"}}
        """);

    private async Task<JsonNode> RunSchedule(string? code, string name = "images")
    {
        var run = await lab.Send(HttpMethod.Post, $"schedules/{name}/runs", "{}");
        var ended = await lab.Server.Until(
            () => lab.Server.Get($"/api/schedules/{name}/runs/{run["id"]}"),
            view => view["run"]!["ended_at"] is not null,
            "the run to end");
        var target = Assert.Single(ended["targets"]!.AsArray())!;
        Assert.True(target["operation_id"] is not null, $"{target}");
        return await lab.Ends(Task.FromResult($"{target["operation_id"]}"), code);
    }
}
