using NannyOrleans.Api.Tests.Schedules;
using NannyOrleans.Api.Tests.Support;
using NannyOrleans.Protocol.Inventories;
using NannyOrleans.Protocol.Jobs;

namespace NannyOrleans.Api.Tests.Batches;

/// <summary>Downloads as a person asks for them.</summary>
[NotQuick]
public sealed class DownloadRequestTests(SharedServer shared)
{
    [Fact]
    public async Task A_download_is_a_check_of_a_running_machine_with_a_new_agent()
    {
        await using var host = await HostPeer.Register(shared.Admin, Some.Cluster());
        var web = Some.Container($"web-{Some.Vmid()}");
        var off = Some.Container($"off-{Some.Vmid()}") with { Status = GuestStatus.Stopped };
        await host.ConnectWith(shared.Server.Url, web, off);
        Assert.Contains("A download installs nothing", (await Ask(web, """ "mode":"apply" """)).Is(400).Body);
        Assert.Contains("source release", (await Ask(web, """ "mode":"dry-run","source":"release" """)).Is(400).Body);
        Assert.Contains(JobCode.UnsupportedJob, (await Ask(web)).Is(409).Body);

        await host.ReportInventory(Some.Inventory(host, web, off) with { Capabilities = [Capability.Downloads] });
        Assert.Contains(JobCode.ContainerNotRunning, (await Ask(off)).Is(409).Body);
        var id = (await Ask(web)).Is(202).Text("operation_id");
        var job = await host.TakePatch(web, "dry-run");
        Assert.True(job is { Mode: PatchMode.DryRun, Gentle: true, KeepDownloadUntil: not null });

        var report = Some.Success(job);
        var document = $$"""{"fetched":true,"download_bytes":7,{{report.StandardOutput.Trim()[1..]}}""";
        await host.Report(report with { StandardOutput = document });
        var task = (await shared.Admin.Get($"/api/patches/{id}")).Is(200).Json;
        Assert.True(task.GetProperty("download").GetBoolean() && task.GetProperty("fetched").GetBoolean());
        Assert.Equal(7, task.GetProperty("download_bytes").GetInt64());

        Task<Answer> Ask(GuestSeen guest, string fields = """ "mode":"dry-run" """) =>
            shared.Admin.PostLikeCurl("/api/patches", $$"""{"agent_id":"{{guest.Name}}","download":true,{{fields}}}""");
    }

    [Fact, Long]
    public async Task Nannyctl_downloads_and_sets_exports_and_shows_the_download_of_a_schedule()
    {
        await using var fleet = await SimulatedFleet.Start(setsClock: false);
        fleet.Capabilities = [Capability.Protection, Capability.Downloads];
        fleet.Publish("openssl");
        await fleet.AddCluster(1, PlayedFleet.Guest("shop"));
        Assert.Contains("openssl", await fleet.Ctl("check", "shop", "--download"));
        Assert.Contains("Download", await fleet.Ctl("task"));

        var when = $"daily {fleet.Now.AddHours(8):HH:mm}";
        await fleet.Ctl(
            "schedule", "set", "web", "--action", "patch-guests", "--when", when, "--time-zone", "UTC", "--download-hours", "6");
        Assert.DoesNotContain("download_hours", await fleet.Ctl("export"));
        await fleet.RunNow("web");
        await fleet.Ctl("schedule", "set", "web", "--download-hours", "12");
        Assert.Contains("download_hours: 12", await fleet.Ctl("export"));
        await fleet.Until(() => fleet.View("web"), view => view.Download is { Downloaded: 1 }, "the download");
        Assert.Contains("Downloaded for 1 of 1 machine.", await fleet.Ctl("schedule", "show", "web"));

        const string TooEarly = """{"name":"early","action":"patch-guests","when":"daily 03:00","download_hours":49}""";
        Assert.Contains("from 0 to 48", (await fleet.Admin.PostLikeCurl("/api/schedules", TooEarly)).Is(400).Body);
    }
}
