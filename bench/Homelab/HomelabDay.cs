using System.Diagnostics;
using System.Text;
using System.Text.Json;
using Microsoft.Playwright;
using NannyOrleans.Bench.Campaign;
using NannyOrleans.Browsing;
using NannyOrleans.Chaos.Tests;
using NannyOrleans.Tests.Support;

namespace NannyOrleans.Bench.Homelab;

/// <summary>What a homelab's server does. Each step throws unless its result is there.</summary>
internal sealed class HomelabDay(BenchServer server, CampaignLab lab, Webhook webhook, Chromium chromium)
{
    public const int Hosts = 3;
    public const int Containers = 20;

    private const string Cve = "CVE-2026-1000";
    private const string Fixed = "3.0.13";
    private static readonly TimeSpan Limit = TimeSpan.FromMinutes(5);
    private static readonly int[] Guests = [.. Enumerable.Range(100, Containers)];

    private static readonly string[] Pages =
    [
        "/guests", "/guests/lxc-100", "/topology", "/updates", "/vulnerabilities", $"/vulnerabilities/{Cve}", "/installed-packages",
        "/operations", "/alerts", "/compliance", "/schedules", "/calendar", "/groups", "/protection", "/notifications", "/audit",
        "/settings",
    ];

    private IBrowserContext? browser;

    public async Task SaveSettings()
    {
        foreach (var vmid in Guests)
        {
            await lab.Verb("conf", $"{vmid}", "rootfs", $"local-lvm:vm-{vmid}-disk-0,size=4G"); // a storage that has snapshots
        }

        for (var host = 1; host <= Hosts; host++)
        {
            await Send(HttpMethod.Post, $"/api/agents/pve{host}/discover", "{}"); // else they report the new storage in five minutes
        }

        await Send(HttpMethod.Put, "/api/notifications/targets/hook", $$"""{"kind":"webhook","url":"{{webhook.Url}}"}""");
        await Send(HttpMethod.Put, "/api/notifications/rules/all", """{"severity":"info","wait_seconds":1}""");
        await Send(HttpMethod.Post, "/api/presets/recommended", """{"schedules":false}"""); // the day has a schedule of its own
        await Send(HttpMethod.Post, "/api/groups", """{"name":"db","filter":"proxmox_vmid<103","max_unavailable":1}""");

        // Without the lab's stopped VMs, which would use up the group's limit.
        const string Web = """{"name":"web","filter":"proxmox_type=='lxc'&&proxmox_vmid>=115","max_unavailable":2,"after":["db"]}""";
        await Send(HttpMethod.Post, "/api/groups", Web);
    }

    public Task AwaitChecks() => Until("all machines to be checked", async () =>
    {
        var pending = await server.Get("/api/agents?filter=" + Uri.EscapeDataString("pending_updates>0"));
        return pending.GetArrayLength() is Hosts + Containers;
    });

    public async Task OpenDashboard()
    {
        browser = await chromium.Browser.NewContextAsync(Look.Light.At(server.Url));
        browser.SetDefaultTimeout((float)Limit.TotalMilliseconds);
        await Chromium.SignIn(browser, server.Url, "admin", BenchServer.Password);
        await Visit(await browser.NewPageAsync(), "/");
    }

    /// <summary>Imports Debian's file in its real size, with an exploited vulnerability that all containers have.</summary>
    public async Task ImportAdvisories()
    {
        var now = DateTimeOffset.UtcNow;
        await Import(file => GeneratedFeeds.Exploited(file, now, others: 1500, (Cve, DateOnly.FromDateTime(now.UtcDateTime))));
        await Import(file => GeneratedFeeds.Debian(file, GeneratedFeeds.RealDebianBytes, new GeneratedFinding("lab-tls", Cve, Fixed)));
        await AwaitAlert("exploited");
    }

    public async Task RunSchedule()
    {
        await Send(HttpMethod.Post, "/api/schedules", """{"name":"guests","action":"patch-guests","when":"Sunday 03:00"}""");
        var started = await Send(HttpMethod.Post, "/api/schedules/guests/runs", "{}");
        var path = $"/api/schedules/guests/runs/{JsonElement.Parse(started).GetProperty("id")}";
        await Until("the run to end", async () =>
        {
            var run = (await server.Get(path)).GetProperty("run");
            return run.TryGetProperty("ended_at", out var end) && end.ValueKind is JsonValueKind.String;
        });

        var summary = (await server.Get(path)).GetProperty("run");
        Need(summary.GetProperty("succeeded").GetInt32() is Containers, $"Not all containers were updated: {summary}");
        foreach (var vmid in Guests)
        {
            var disk = $"{lab.Lab}/lxc/{vmid}";
            Need(await File.ReadAllTextAsync($"{disk}/upper/usr/share/lab-tls/version") is $"{Fixed}\n", $"{vmid} lacks its update.");
            Need(Directory.GetFiles(disk, "snapshot-nanny-*").Length is 1, $"{vmid} has no snapshot.");
        }

        await AwaitAlert("schedule-ran");
    }

    public async Task VisitPages()
    {
        var page = await browser!.NewPageAsync();
        foreach (var path in Pages)
        {
            await Visit(page, path);
        }

        await page.CloseAsync();
    }

    public async Task ReadReports()
    {
        foreach (var format in (string[])["json", "csv", "html&details=true"])
        {
            var report = await server.Http.GetStringAsync($"/api/compliance?format={format}");
            Need(report.Contains("lab-tls", StringComparison.Ordinal), $"The report as {format} does not name lab-tls.");
        }
    }

    /// <param name="command">Starts the server's program under the server's limit.</param>
    public async Task BackUp(string[] command)
    {
        var backup = $"{server.DataDirectory}-backup";
        using var process = Process.Start(new ProcessStartInfo(command[0], [.. command[1..], "backup", backup])
        {
            RedirectStandardOutput = true,
            Environment = { ["NANNY_Silo__DataDirectory"] = server.DataDirectory },
        })!;
        var said = await process.StandardOutput.ReadToEndAsync();
        await process.WaitForExitAsync();
        Need(process.ExitCode is 0 && File.Exists($"{backup}/backup.json"), $"It ended with {process.ExitCode}: {said}");
    }

    private static async Task Visit(IPage page, string path)
    {
        var answer = await page.GotoAsync(path);
        Need(answer is { Ok: true }, $"{path} answered {answer?.Status}.");
        await page.WaitForSelectorAsync(Chromium.Live, new() { State = WaitForSelectorState.Attached });
    }

    private Task AwaitAlert(string kind) =>
        Until($"the alert {kind} at the webhook", () => Task.FromResult(webhook.Delivered.Any(alert => (string?)alert["kind"] == kind)));

    private async Task Import(Action<Stream> write)
    {
        using var file = new ByteArrayContent(GeneratedFeeds.Bytes(write));
        using var answer = await server.Http.PostAsync("/api/advisories/import", file);
        Need(answer.IsSuccessStatusCode, $"The import was refused: {await answer.Content.ReadAsStringAsync()}");
    }

    private async Task<string> Send(HttpMethod method, string path, string json)
    {
        using var request = new HttpRequestMessage(method, path) { Content = new StringContent(json, Encoding.UTF8, "application/json") };
        using var answer = await server.Http.SendAsync(request);
        var body = await answer.Content.ReadAsStringAsync();
        Need(answer.IsSuccessStatusCode, $"{path} answered {(int)answer.StatusCode}: {body}");
        return body;
    }

    private static async Task Until(string waitedFor, Func<Task<bool>> isThere)
    {
        var watch = Stopwatch.StartNew();
        while (!await isThere())
        {
            Need(watch.Elapsed < Limit, $"Waited {Limit.TotalSeconds} s for {waitedFor}.");
            await Task.Delay(1000);
        }
    }

    private static void Need(bool holds, string otherwise)
    {
        if (!holds)
        {
            throw new InvalidOperationException(otherwise);
        }
    }
}
