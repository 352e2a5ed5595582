namespace NannyOrleans.Scripts.Tests;

/// <summary>What an update of images leaves to the owner, with the real Docker and Compose.</summary>
[Collection(nameof(FamilyLab))]
[Long]
public sealed class OwnersContainerTests(FamilyLab lab)
{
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
