namespace NannyOrleans.Scripts.Tests;

/// <summary>What an update of images leaves to the owner, with the real Docker and Compose.</summary>
[Collection(nameof(FamilyLab))]
[Long]
public sealed class OwnersContainerTests(FamilyLab lab)
{
    [Fact]
    public async Task A_repair_finds_a_container_by_the_name_of_its_health_check_and_starts_no_other()
    {
        var container = await lab.Container("compose");
        string[] parts = ["services.sh", "service-kinds.sh", "repair-services.sh", "observe-failure.sh"];
        var functions = string.Concat(parts.Select(part => File.ReadAllText(Path.Combine(AppContext.BaseDirectory, "Scripts", part))));
        await container.Run("""
            set -e; image=127.0.0.1:5000/shop:1
            lab-image shop:1 one; mkdir /srv/shop; cd /srv/shop
            echo "services: {web: {image: '$image', network_mode: none, container_name: front}}" >compose.yml
            docker compose up -d; docker run -d --network none --name alone $image; docker run -d --network none --name other $image
            docker exec front sh -c 'echo last words >/proc/1/fd/2'; docker stop -t 0 front alone other
            """);

        var output = await container.Run($"""
            {functions}
            set -- 'container shop-web-1' 'container alone'
            (print_logs "$@"); (observe_stops "$@"); repair_services '' "$@"
            """);

        Assert.Matches(@"(?s)== Last log lines of shop-web-1\n.*last words.*@stopped\tcontainer alone\t\d{10}\t", output);
        Assert.Equal("alone\nfront\n", await container.Run("docker ps --format '{{.Names}}' | sort"));
    }

    [Fact]
    public async Task An_update_keeps_anonymous_volumes_orphans_and_an_image_that_the_owner_has_built()
    {
        var container = await lab.Container("compose");
        await container.Run("""
            set -e; image=127.0.0.1:5000/shop:1
            lab-image shop:1 one; mkdir /srv/shop; cd /srv/shop
            web="web: {image: '$image', network_mode: none, volumes: [/data]}"
            echo "services: {$web, orphan: {image: '$image', network_mode: none}}" >compose.yml
            docker compose up -d; docker stop shop-orphan-1
            echo "services: {$web}" >compose.yml
            docker exec shop-web-1 sh -c 'echo kept >/data/orders'
            lab-image shop:1 two
            tar -c compose.yml | docker import - $image >/root/built
            """);

        Assert.Single((await container.PatchAfter("export NANNY_STEADY_SECONDS=0")).Succeeded().Packages);

        Assert.Equal("two\nkept\n", await container.Run("docker exec shop-web-1 busybox cat /version /data/orders"));
        Assert.Equal("exited\n", await container.Run("docker inspect -f '{{.State.Status}}' shop-orphan-1"));
        Assert.Contains(await container.Run("cat /root/built"), await container.Run("docker images -aq --no-trunc"));
    }
}
