namespace NannyOrleans.Scripts.Tests;

/// <summary>A project with a job and a proxy, on the real Docker. Its network is inside the container.</summary>
[Collection(nameof(FamilyLab))]
[Long]
public sealed class ComposeProjectTests(FamilyLab lab)
{
    private const string Serve = "busybox mkdir /www; busybox cat /version /db/schema >/www/index.html; busybox httpd -h /www";

    // The proxy looks the name up once, as nginx does. The service "gap" leaves a lower address free.
    private const string StartProject = """
        lab-image tool:1 one
        mkdir /srv/shop; cd /srv/shop
        cat >compose.yml <<'END'
        services:
          gap: {image: "127.0.0.1:5000/tool:1"}
          migrate: {image: "127.0.0.1:5000/shop:1", command: busybox cp /version /db/schema, volumes: ["db:/db"]}
          web:
            image: 127.0.0.1:5000/shop:1
            volumes: ["db:/db"]
            depends_on: {migrate: {condition: service_completed_successfully}}
          proxy:
            image: 127.0.0.1:5000/tool:1
            ports: ["127.0.0.1:8080:80"]
            stop_signal: SIGKILL
            command:
              - sh
              - -c
              - busybox nc -ll -p 80 -e busybox nc $$(busybox nslookup -type=a web. | busybox sed -n 's/^Address. //p') 80
        volumes: {db: {}}
        END
        for service in gap web proxy; do docker compose up -d $service; done
        docker compose stop gap
        """;

    [Fact]
    public async Task The_site_has_the_new_program_and_the_new_schema_behind_its_proxy()
    {
        var container = await lab.Container("compose");
        await container.Run($"set -e; lab-image shop:1 one '{Serve}'\n{StartProject}\nlab-image shop:1 two '{Serve}'");

        (await container.PatchAfter("export NANNY_STEADY_SECONDS=1")).Succeeded();

        Assert.Equal("two\ntwo\n", await container.Run("curl -sS --max-time 5 --retry 3 --retry-all-errors http://127.0.0.1:8080"));
    }

    [Fact]
    public async Task A_lost_layer_and_a_bad_image_stop_no_other_project_and_a_share_is_named()
    {
        var container = await lab.Container("compose");
        await container.Run("""
            set -e
            for name in bad lost shop; do
                lab-image $name:1 one; mkdir /srv/$name; cd /srv/$name
                echo "services: {web: {image: '127.0.0.1:5000/$name:1', network_mode: none, volumes: ['./data:/data']}}" >compose.yml
                docker compose up -d
            done
            lab-image bad:1 two 'exit 1'; lab-image lost:1 lost; lab-image shop:1 two
            rm -r /var/lib/docker-registry/docker/registry/v2/repositories/lost/_layers
            mkdir -p /srv/proc/self; echo '2 1 0:9 / /srv/shop rw - nfs4 nas:/shop rw' >/srv/proc/self/mountinfo
            """);

        var check = await container.PatchAfter("export NANNY_PROC=/srv/proc", "--dry-run");
        var update = await container.PatchAfter("export NANNY_STEADY_SECONDS=2");

        Assert.StartsWith("The project shop writes to the network share nas:/shop.", Assert.Single(check.Succeeded().Warnings));
        Assert.Contains("compose:bad/web has stopped", update.Text);
        Assert.Contains("the project lost is not updated", update.Text);
        Assert.Equal("one\ntwo\n", await container.Run("for name in lost shop; do docker exec $name-web-1 busybox cat /version; done"));
    }
}
