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

    // As an update of runc did: the engine is restarted, and can start no container.
    private const string BreakRunc = """
        printf '#!/bin/sh\necho "open sysctl: permission denied" >&2; exit 1\n' >/tmp/runc
        chmod 755 /tmp/runc; touch -r /usr/sbin/runc /tmp/runc; mv /tmp/runc /usr/sbin/runc # with its build time, as dpkg installs it
        engine=$(cat /run/docker.pid); kill $engine; while [ -e /run/docker.pid ]; do sleep 0.1; done
        setsid dockerd </dev/null >>/var/log/dockerd.log 2>&1 &
        until docker info >/dev/null 2>&1; do sleep 0.2; done
        """;

    // The machine shares this one's network, which an engine must not touch, and whose ports come and go. So all services that start from
    // now on get another one, with a way to the server.
    private const string StartEngine = """
        touch /run/own-net; unshare --net=/run/own-net busybox ip link set lo up
        setsid systemd-socket-activate -l /run/server.sock /lib/systemd/systemd-socket-proxyd $server </dev/null >/dev/null 2>&1 &
        printf '[Service]\nNetworkNamespacePath=/run/own-net\nPrivateMounts=no\n' >/etc/systemd/system/service.d/network.conf
        systemctl daemon-reload
        systemd-run --unit way systemd-socket-activate -l $server /lib/systemd/systemd-socket-proxyd /run/server.sock
        systemd-run --unit registry docker-registry serve /etc/docker/registry/config.yml
        systemd-run --unit engine -p Delegate=yes dockerd --exec-opt native.cgroupdriver=cgroupfs
        """;

    private int vmid;
    private SystemdMachine? machine;

    private string Id => machine is null ? $"{vmid}" : "systemd-01";

    [Fact]
    public async Task A_new_image_is_found_without_a_pull_and_installed_and_an_unhealthy_one_is_reverted_and_held()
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

        var bad = await Push("bad");
        await RunSchedule("reverted");
        await lab.Server.Until(() => lab.Server.Get("/api/packages/exceptions"), holds => $"{holds}".Contains(bad), "the hold");
        await Runs();
        Assert.Equal(("two", 0), (await Versions("web-1"), lab.Tasks("vzrollback", vmid)));
        Assert.Equal("kept", await Shell("cat /var/lib/docker/volumes/shop_data/_data/orders"));
        Assert.Equal("two", await Shell("docker run --rm --network none 127.0.0.1:5000/shop:1 busybox cat /version"));

        await RunSchedule(null, "checks");
        Assert.Contains(Web, $"{(await RunSchedule(null))["packages_held"]}");
        await Push("three");
        await RunSchedule(null, "checks");
        await lab.Server.Until(() => lab.Server.Get("/api/packages/exceptions"), holds => !$"{holds}".Contains(bad), "the release");
    }

    [Fact]
    [Long]
    public async Task An_unhealthy_image_that_has_written_data_is_neither_reverted_nor_rolled_back()
    {
        await Begin(8, Shop, "docker compose up -d");
        await Push("bad", "echo migrated >/data/orders");

        var message = $"{(await Run("apply", "probe-failed"))["failure"]!["message"]}";

        Assert.Contains("may have migrated data", message);
        Assert.Contains("a rollback would discard", message);
        Assert.Equal("bad\nmigrated", await Shell("docker exec shop-web-1 busybox cat /version /data/orders"));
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
    public async Task A_project_of_root_that_a_user_has_started_keeps_that_users_home()
    {
        await Begin(9, Shop, """
            printf '%s\n' bob:x:1001:1001::/home/bob:/bin/sh ann:x:1000:1000::/home/ann:/bin/sh >>/etc/passwd
            mkdir -p /home/ann/config /home/bob/media; echo mine >/home/ann/config/file
            printf 'services:\n  web:\n    volumes: ["~/config:/config", "/home/bob/media:/media"]\n' >compose.override.yml
            HOME=/home/ann DOCKER_CONFIG=/root/.docker docker compose up -d
            """);
        await Push("two");

        await Run("apply", null);

        Assert.Equal("two", await Versions("web-1"));
        Assert.Equal("mine", await Shell("docker exec shop-web-1 busybox cat /config/file"));

        await Shell("echo '    hostname: edited' >>'/srv/my files/shop/compose.override.yml'");
        await Push("three");
        Assert.Contains("It mounts /home/ann/config, so run Compose as ann", (await Run("dry-run", null)).ToJsonString());
    }

    [Fact]
    [Long]
    public async Task Of_three_projects_one_is_updated_one_is_rolled_back_and_held_and_one_can_not_be_pulled()
    {
        await Begin(7, Shop, """
            docker compose up -d
            for name in books lost; do
                lab-image $name:1 one; mkdir ../$name; sed s/shop:1/$name:1/ compose.yml >../$name/compose.yml
                (cd ../$name; docker compose up -d)
            done
            """);
        await Shell("""
            lab-image books:1 two 'echo converted >/data/schema'; lab-image lost:1 lost
            rm -r /var/lib/docker-registry/docker/registry/v2/repositories/lost/_layers
            """);
        var bad = await Push("bad", "echo lost >/data/orders");
        await lab.AcceptDataLoss(vmid);

        var ended = await Run("apply", "project-rolled-back");

        await Runs();
        Assert.Equal("one", await Versions("web-1"));
        Assert.Equal("two\nconverted", await Shell("docker exec books-web-1 busybox cat /version /data/schema"));
        Assert.Contains("the project lost is not updated", $"{ended["warnings"]}");
        var holds = $"{await lab.Server.Get("/api/packages/exceptions")}";
        Assert.Contains(bad, holds);
        Assert.DoesNotMatch("compose:(books|lost)", holds);
    }

    [Fact]
    [Long]
    public async Task An_image_without_a_health_check_that_keeps_restarting_is_rolled_back()
    {
        await Begin(3, """services: {web: {image: "127.0.0.1:5000/shop:1", network_mode: none, restart: always}}""",
            "docker compose up -d");
        await Push("two", "sleep 1; exit 1");
        await lab.AcceptDataLoss(vmid);

        await Run("apply", "rolled-back");

        await Runs();
        Assert.Equal("one", await Versions("web-1"));
    }

    [Fact]
    [Long]
    public async Task An_image_whose_published_site_answers_502_is_rolled_back()
    {
        const string Site = """
            services:
              web:
                image: 127.0.0.1:5000/shop:1
                restart: always
                stop_grace_period: 1s
                ports: ["40080:80"]
                command: [busybox, nc, -ll, -p, "80", -e, /bin/sh, -c, 'read x; busybox grep -q one /version && s=200 || s=502;
                  echo "HTTP/1.1 $$s X"; busybox sleep 1']
            """;
        await Begin(6, Site, "docker compose up -d");
        await lab.Put($"{vmid}", """{"tries":5,"rollback":"with-data","revert":false}""");
        await Push("two");

        var ended = await Run("apply", "rolled-back");

        Assert.Contains("the site on port 40080 answers 502", $"{ended["failure"]!["message"]}");
        await Runs();
        Assert.Equal("one", await Versions("web-1"));
    }

    [Fact]
    [Long]
    public async Task An_update_of_packages_after_which_no_container_starts_is_rolled_back()
    {
        await Begin(4, Shop, "docker compose up -d");
        await lab.Break(vmid, BreakRunc);
        await lab.AcceptDataLoss(vmid);

        var ended = await lab.Ends(lab.Start(vmid), "rolled-back");

        Assert.Contains("container shop-web-1", $"{ended["evidence"]!["failed"]}");
        await Runs();
        Assert.Equal("one", await Versions("web-1"));
        Assert.Equal(LabCluster.Old, await lab.Lab.Versions(vmid));
    }

    [Fact]
    [Long]
    public async Task The_image_store_of_containerd_is_checked_updated_and_rolled_back()
    {
        await Begin(5, Shop, "docker compose up -d", prepare: """
            sed -i 's/"storage-driver": "vfs"/"storage-driver": "native", "features": {"containerd-snapshotter": true}/' \
                /etc/docker/daemon.json
            """);
        Assert.Contains("io.containerd.snapshotter", await Shell("docker info"));

        await IsUpdated();
        await IsRolledBack();
    }

    [Fact]
    [Long]
    public async Task A_VM_is_updated_and_rolled_back_through_its_guest_agent()
    {
        Cluster.NeedContainers();
        vmid = ProtectionLab.VmWithDocker;
        await lab.Lab.Verb("conf", $"{vmid}", "scsi0", $"thin:vm-{vmid}-disk-0,size=4G");
        await lab.Lab.Verb("conf", $"{vmid}", "agent", "1");
        await lab.Lab.Verb("vm", $"{vmid}", "on");
        await lab.Server.PatchAgent($"{vmid}", """{"agentless_vm":true,"platform_family":"debian"}""");
        await lab.Lab.OnHost("pve1", "qm", "guest", "exec", $"{vmid}", "--", "true");
        await lab.Server.Client.PostAsync($"/api/agents/{vmid}/discover", content: null);
        await StartProject(Shop, "docker compose up -d");
        await lab.Server.Until(() => lab.Server.Patch(Order("dry-run")), answer => answer.Status < 300, "its guest agent to be known");

        await IsUpdated();
        await IsRolledBack();
    }

    [Fact]
    [Long]
    public async Task A_machine_with_its_own_agent_is_updated_and_is_worse_with_an_unhealthy_image()
    {
        Cluster.NeedContainers();
        await using var booted = await SystemdMachine.BootWithDocker(lab.Server.Url);
        machine = booted;
        await machine.Succeed($"set -e; server={new Uri(lab.Server.Url).Authority}\n{StartEngine}");
        await machine.Register(lab.Server);
        await machine.Succeed("systemctl enable --now nannyagent");
        await lab.Server.Ready(Id);
        await StartProject(Shop, "docker compose up -d");

        await IsUpdated();

        await Push("bad");
        await Run("dry-run", null);
        await Run("apply", "unhealthy");
        await lab.Server.Until(
            () => lab.Server.Get($"/api/agents/{Id}"), row => $"{row["facets"]?["applications"]?["code"]}" is "worse", "it to be worse");
    }

    private async Task IsUpdated()
    {
        await IsListedAs("current");
        var good = await Push("two", "echo kept >/data/orders");
        await IsListedAs("newer");

        Assert.Contains(good, $"{(await Run("apply", null))["packages"]}");

        Assert.Equal("two\n1", await Shell("docker exec shop-web-1 busybox cat /version; docker images -aq | sort -u | wc -l"));
        await IsListedAs("current");
    }

    private async Task IsRolledBack()
    {
        var bad = await Push("bad", "echo lost >/data/orders");
        await IsListedAs("newer");
        await lab.AcceptDataLoss(vmid);

        await Run("apply", "rolled-back");

        await lab.Server.Until(() => lab.Server.Get("/api/packages/exceptions"), holds => $"{holds}".Contains(bad), "the hold");
        await Runs();
        Assert.Equal("two\nkept", await Shell("docker exec shop-web-1 busybox cat /version /data/orders"));
    }

    private async Task IsListedAs(string state)
    {
        var check = await Run("dry-run", null);
        await lab.Server.Until(
            () => lab.Server.Get($"/api/applications?agent_id={Id}"),
            rows => rows is JsonArray and [{ } row] && $"{row["state"]}" == state,
            $"the state {state} after {check["stdout"]}");
    }

    private async Task Begin(int guest, string file, string start, string? prepare = null)
    {
        Cluster.NeedContainers();
        vmid = ProtectionLab.FirstWithDocker + guest;
        await lab.Lab.Verb("conf", $"{vmid}", "rootfs", $"thin:vm-{vmid}-disk-0,size=4G");
        await lab.Pct("start", $"{vmid}");
        if (prepare is not null)
        {
            await Shell(prepare);
            await lab.Pct("stop", $"{vmid}");
            await lab.Pct("start", $"{vmid}");
        }

        // An inventory that was under way may have the old storage, and a schedule believes it.
        await lab.Server.Until(() => lab.Server.Get($"/api/protections/{vmid}"), view => view["no_snapshot"] is null, "the new storage");
        await StartProject(file, start);
    }

    private async Task StartProject(string file, string start)
    {
        await Push("one");
        await Shell($"mkdir -p '/srv/my files/shop'; cd '/srv/my files/shop'; printf '%s\\n' \"$1\" >compose.yml\n{start}", file);
        await Runs();
    }

    private async Task Runs()
    {
        if (machine is null)
        {
            await lab.Server.Until(() => lab.Server.Get($"/api/agents/{vmid}"), row => $"{row["status"]}" is "running", "the guest to run");
        }

        await lab.Server.Until(
            () => Shell("docker ps --format '{{.Names}} {{.Status}}' || :"),
            said => said.Contains("shop-web-1 Up") && !said.Contains("starting"),
            "the service to run");
    }

    private async Task<string> Shell(string script, params string[] arguments)
    {
        string[] command = ["sh", "-ec", script, "sh", .. arguments];
        if (machine is not null)
        {
            var words = command.Select(word => $"'{word.Replace("'", "'\\''", StringComparison.Ordinal)}'");
            return (await machine.Succeed($"nsenter --net=/run/own-net {string.Join(' ', words)}")).Trim();
        }

        return (await (vmid is ProtectionLab.VmWithDocker ? lab.Lab.InsideVm(vmid, command) : lab.Lab.Inside(vmid, command))).Trim();
    }

    private Task<string> Push(string version, string command = "") => Shell("lab-image shop:1 \"$1\" \"$2\"", version, command);

    private Task<string> Versions(params string[] containers) =>
        Shell("echo $(for name; do docker exec shop-$name busybox cat /version; done)", containers);

    private Task<JsonNode> Run(string mode, string? code, params string[] exclusions) =>
        lab.Ends(lab.Server.StartPatch(Order(mode, exclusions)), code);

    private JsonObject Order(string mode, params string[] exclusions)
    {
        var skipped = new JsonArray([.. exclusions.Select(name => JsonValue.Create(name))]);
        var order = new JsonObject { ["agent_id"] = Id, ["mode"] = mode, ["source"] = "compose", ["exclusions"] = skipped };
        if (machine is not null)
        {
            order["protection"] = Server.CreateNoProtection(); // its health checks would see the ports of other tests
        }

        return order;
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
