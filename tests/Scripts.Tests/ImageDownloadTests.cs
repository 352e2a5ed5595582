namespace NannyOrleans.Scripts.Tests;

/// <summary>Downloads of images with the real Docker and Podman. Their registry is on the container's loopback.</summary>
[Collection(nameof(FamilyLab))]
[Long]
public sealed class ImageDownloadTests(FamilyLab lab)
{
    private const string Image = "127.0.0.1:5000/shop:1";
    private const string ForWindow = $"export {AptDownloadTests.ForWindow}";

    private const string StartProject = $$$"""
        mkdir /srv/shop; cd /srv/shop
        echo 'services: {web: {image: "{{{Image}}}", network_mode: none}}' >compose.yml
        docker compose up -d
        """;

    private const string StartUnit = $"""
        mkdir -p /etc/containers/systemd
        printf '[Container]\nImage={Image}\nAutoUpdate=registry\n' >/etc/containers/systemd/shop.container
        systemctl daemon-reload; systemctl start shop
        """;

    [Theory]
    [InlineData("compose", "docker", StartProject, "shop-web-1")]
    [InlineData("podman", "podman", StartUnit, "systemd-shop")]
    public async Task A_download_changes_nothing_that_runs_and_is_installed_without_a_pull(
        string source, string engine, string start, string name)
    {
        var container = await lab.Container(source);
        await container.Run($"set -e; lab-image shop:1 one\n{start}\nlab-image shop:1 two");
        var state = $"""
            echo $({engine} images -aq | sort -u | wc -l) $({engine} exec {name} busybox cat /version) \
                $({engine} run --rm --network none --pull never {Image} busybox cat /version)
            """;

        Assert.True((await container.PatchAfter(ForWindow, "--dry-run")).Succeeded().Fetched);
        Assert.Single((await container.Patch("--dry-run")).Succeeded().Packages);
        Assert.Equal("2 one one\n", await container.Run(state));

        // The download is superseded.
        await container.Run("lab-image shop:1 three");
        (await container.Patch("--dry-run")).Succeeded();
        Assert.Equal("1 one one\n", await container.Run(state));

        (await container.PatchAfter(ForWindow, "--dry-run")).Succeeded();
        await container.Run("find /var/lib/docker-registry -name data -size +100k -delete"); // the layers
        Assert.Single((await container.PatchAfter("export NANNY_STEADY_SECONDS=0")).Succeeded().Packages);
        Assert.Equal("1 three three\n", await container.Run(state));
        await container.Run($"test ! -e /var/lib/nanny-patch/{source}-downloaded");
    }
}
