using System.Text.Json.Nodes;

namespace NannyOrleans.Scripts.Tests;

/// <summary>Files outside volumes, with the real Docker and Podman. A time in the future stands for a write long after the start.</summary>
[Collection(nameof(FamilyLab))]
public sealed class StoredFileTests(FamilyLab lab)
{
    private const string Functions = """
        set -e
        start='mkdir -p /etc/shop /app/uploads; echo $$ >/etc/shop/generated.conf'
        write='later=$(($(date +%s) + 3600)); for file; do mkdir -p "${file%/*}"; echo data >"$file"; touch -d "@$later" "$file"; done'
        lab-image shop:1 one "$start"

        """;

    private const string Harmless = "/tmp/a /app/cache/page /app/logs/today.txt /var/log/shop/out /app/shop.pid /data/order";

    private static readonly string[] IsolationFacts =
        ["observe.sh", "external-data.sh", "written-files.sh", "stored-files.sh", "observe-isolation.sh"];

    [Fact]
    public async Task A_project_that_has_stored_files_in_its_container_is_only_updated_on_request_and_keeps_them_in_an_archive()
    {
        var container = await lab.Container("compose");
        await container.Run(Functions + $$"""
            for project in shop tidy; do
                mkdir /srv/$project; cd /srv/$project; echo setting >settings
                echo "services: {web: {image: '127.0.0.1:5000/shop:1', volumes: [/data, './settings:/app/settings']} }" >compose.yml
                docker compose up -d; docker exec $project-web-1 sh -c "$write" sh {{Harmless}} /app/settings
            done
            docker exec shop-web-1 sh -c "$write" sh '/app/uploads/a photo.jpg' /app/uploads/2027/b.jpg
            lab-image shop:1 two "$start"
            """);

        var left = FindItem(await Update(container), "compose:shop/web");

        Assert.Equal("files-outside-volumes", $"{left["left_alone"]}");
        Assert.Matches("delete /app/uploads/a photo.jpg, .* shop-web-1 .* at /app/uploads[.] ", $"{left["reason"]}");
        Assert.Equal("one\ntwo\n", await container.Run("for name in shop tidy; do docker exec $name-web-1 busybox cat /version; done"));

        await container.Run(@"printf '\357\273\277shop  # its uploads are copies\r\n' >/etc/nanny-archive-files");
        var forced = await Update(container);

        Assert.Contains("saved in /var/backups/nannyorleans-files/shop-web-1-", $"{forced["warnings"]}");
        Assert.Equal("two\n", await container.Run("docker exec shop-web-1 busybox cat /version"));
        Assert.Equal("data\ndata\n", await container.Run("tar -xOzf /var/backups/nannyorleans-files/shop-web-1-* ./app/uploads"));
    }

    [Theory]
    [Long]
    [InlineData("Volume=orders:/data", null)]
    [InlineData("Volume=/data", "delete /data/order, ")]
    [InlineData("", "delete /data/order, ")]
    public async Task A_Podman_unit_is_left_alone_unless_its_files_are_in_a_named_volume(string volume, string? reason)
    {
        var container = await lab.Container("podman");
        await container.Run(Functions + $$"""
            mkdir -p /etc/containers/systemd
            printf '%s\n' [Container] Image=127.0.0.1:5000/shop:1 AutoUpdate=registry {{volume}} >/etc/containers/systemd/shop.container
            systemctl daemon-reload; systemctl start shop; podman exec systemd-shop sh -c "$write" sh {{Harmless}}
            lab-image shop:1 two "$start"
            """);

        var facts = await container.Run($"{string.Concat(IsolationFacts.Select(CatalogueScript.ReadPart))}observe_isolation");
        var item = FindItem(await Update(container), "podman:shop/systemd-shop");

        Assert.Equal(reason is not null, facts.Contains("@stored\tshop.service"));
        Assert.Contains(reason ?? "", $"{item["reason"]}");
        var expected = reason is null ? "two\ndata\n" : "one\ndata\n";
        Assert.Equal(expected, await container.Run("podman exec systemd-shop busybox cat /version /data/order"));
    }

    [Fact]
    [Long]
    public async Task A_Podman_unit_is_left_alone_if_its_restart_would_replace_another_container_with_files()
    {
        var container = await lab.Container("podman");
        await container.Run(Functions + """
            lab-image app:1 one; mkdir -p /etc/containers/systemd; cd /etc/containers/systemd
            printf '%s\n' [Container] Image=127.0.0.1:5000/shop:1 AutoUpdate=registry >shop.container
            printf '%s\n' [Unit] Requires=shop.service [Container] Image=127.0.0.1:5000/app:1 >app.container
            systemctl daemon-reload; systemctl start app shop; podman exec systemd-app sh -c "$write" sh /app/uploads/a.jpg
            lab-image shop:1 two "$start"
            """);

        var item = FindItem(await Update(container), "podman:shop/systemd-shop");

        Assert.Contains("/app/uploads/a.jpg, which the container systemd-app keeps", $"{item["reason"]}");
    }

    private static JsonNode FindItem(JsonNode document, string name) =>
        document["applications"]!.AsArray().Single(item => $"{item!["name"]}" == name)!;

    private static async Task<JsonNode> Update(FamilyContainer container)
    {
        await using var run = container.StartPatchAfter("export NANNY_STEADY_SECONDS=0");
        var result = await run.End();
        Assert.True(result.ExitCode is 0, result.Output + result.Errors);
        return JsonNode.Parse(result.Output)!;
    }
}
