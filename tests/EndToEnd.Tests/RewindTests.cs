using System.Text.Json.Nodes;

namespace NannyOrleans.EndToEnd.Tests;

/// <summary>The server's data is put back without <c>nanny-api restore</c>, as a Proxmox snapshot does.</summary>
public sealed class RewindTests
{
    [Fact]
    public async Task A_server_whose_data_has_gone_back_installs_nothing_until_it_is_resumed_and_a_crash_does_not_count()
    {
        Cluster.NeedContainers();
        using var directory = new DataDirectory();
        var (data, snapshot) = (directory.PathOf("data"), Directory.CreateDirectory(directory.PathOf("snapshot")).FullName);
        await using var lab = new LabCluster(directory.PathOf("lab"));
        await lab.Verb("up", "--hosts", "1", "--containers", "1");
        await using var server = await Server.Start(data, ("NANNY_Silo__AlertSeconds", "1"));
        await lab.Connect(server, "pve1");
        await server.Knows(hosts: 1, containers: 1);
        await server.Restart(() =>
        {
            Array.ForEach(Directory.GetFiles(data), file => File.Copy(file, Path.Combine(snapshot, Path.GetFileName(file))));
            return Task.CompletedTask;
        });

        await server.Knows(hosts: 1, containers: 1);
        await Hold();
        var newest = $".{(await server.Get("/api/audit?limit=1"))[0]!["sequence"]}.";
        var markFile = $"{lab.RootOf("pve1")}/var/lib/nannyagent/data-mark.json";
        await server.Until(() => File.ReadAllTextAsync(markFile), mark => mark.Contains(newest, StringComparison.Ordinal), "the mark");
        Assert.Null((await server.Get("/api/pause"))["paused_by"]);

        await lab.KillAgent("pve1");
        await server.Restart(() =>
        {
            Directory.Delete(data, recursive: true);
            Directory.Move(snapshot, data);
            return Task.CompletedTask;
        });
        var install = await server.StartPatch("lxc-100", "apply"); // as a schedule would, before the agent is back
        lab.StartAgent("pve1");

        await Shows($"/api/patches/{install}", "gone back in time");
        await Shows("/api/alerts", "server-restored");
        await Shows("/api/pause", "gone back in time");
        await Shows("/api/pause", install);
        Assert.Equal(LabCluster.Old, await lab.Versions(100));

        await Hold();
        Assert.InRange((await server.Send(HttpMethod.Delete, "/api/pause")).Status, 200, 204);
        await server.Operation(install, "succeeded");
        Assert.Equal(new(LabCluster.New) { ["lab-db"] = LabCluster.Old["lab-db"] }, await lab.Versions(100));

        Task Shows(string path, string text) =>
            server.Until(() => server.Get(path), answer => $"{answer}".Contains(text, StringComparison.Ordinal), $"{path} to show {text}");

        async Task Hold()
        {
            var hold = new JsonObject { ["agent_id"] = "lxc-100", ["package_names"] = new JsonArray("lab-db"), ["reason"] = "breaks" };
            var (status, body) = await server.Send(HttpMethod.Post, "/api/packages/exceptions", hold);
            Assert.True(status is 201, $"{body}");
        }
    }
}
