using System.Text.Json;
using Microsoft.Playwright;
using NannyOrleans.Browsing;
using NannyOrleans.Dashboard.Tests.Pictures;
using NannyOrleans.Protocol.Inventories;
using NannyOrleans.Protocol.Jobs;
using NannyOrleans.Protocol.Protections;
using static Microsoft.Playwright.Assertions;

namespace NannyOrleans.Dashboard.Tests;

public sealed class HistoryPageTests
{
    private static readonly Look[] Looks = [Look.Phone, Look.DarkPhone, Look.Dark, Look.Light];

    [Fact]
    public async Task An_earlier_update_is_undone_in_three_clicks_from_the_Overview_and_a_repair_needs_no_attention()
    {
        await using var staged = await StagedServer.Start(searchesAlerts: true);
        var (tab, page) = (staged.Tab, staged.Tab.Page);
        await staged.Fleet.AddCluster("home", new StagedHost("pve1", new StagedGuest("shop")) { MoreCapabilities = [Capability.Reverts] });
        await staged.Fleet.Send("PUT", "/api/protections/default", """{"method":"snapshot","revert":true}""");
        var earlier = await Install(staged, "openssl", "3.5.4-1", "3.5.5-1");
        await Install(staged, "curl", "8.14.1-1", "8.14.1-2", reverted: new("grafana", "12.3.0", "12.2.1", IsHeld: true));

        await tab.Visit("/alerts");
        await Expect(page.GetByRole(AriaRole.Region, new() { Name = "for your information" })).ToContainTextAsync("Update reverted");
        await Expect(page.GetByRole(AriaRole.Region, new() { Name = "Needs attention" })).ToContainTextAsync("Nothing needs attention");
        await tab.Visit("/history?package=grafana");
        await Expect(page.Locator(".history > li")).ToContainTextAsync(["grafana 12.3.0 failed, so it was reverted to 12.2.1"]);
        await DashboardPageTests.Inspect(tab, "history", Looks);
        await tab.Visit("/");

        await page.GetByRole(AriaRole.Region, new() { Name = "Fleet" }).GetByRole(AriaRole.Link, new() { Name = "shop" }).ClickAsync();
        await Expect(page.Locator(".history > li")).ToHaveCountAsync(2);
        await DashboardPageTests.Inspect(tab, "machine-history", Looks);
        await tab.Become(Look.Light);
        Assert.InRange(await page.EvaluateAsync<int>("document.documentElement.scrollHeight"), 1, Look.Light.Height);
        await page.GetByRole(AriaRole.Button, new() { Name = "Undo: Updated openssl from 3.5.4-1 to 3.5.5-1" }).ClickAsync();
        await DashboardPageTests.Inspect(tab, "undo", Looks);
        await page.GetByRole(AriaRole.Button, new() { Name = "Revert", Exact = true }).ClickAsync();

        var revert = (await staged.Fleet["pve1"].TakePatch("shop", "apply")).Revert!;
        Assert.Equal((earlier.Id, "openssl"), (revert.Update, Assert.Single(revert.Packages!)));
        Assert.Empty(tab.Complaints);
    }

    private static async Task<PatchJob> Install(StagedServer staged, string name, string from, string to, RevertedPackage? reverted = null)
    {
        await staged.Fleet.Send("POST", "/api/patches", """{"agent_id":"shop","mode":"apply"}""");
        var job = await staged.Fleet["pve1"].TakePatch("shop", "apply");
        string[] none = [];
        var packages = new[] { new { name, from, to } };
        var saved = new { days = job.SaveDays, missing = none };
        var findings = new { mode = "apply", packages, kept_back = none, held = none, removed = none, failed = none, saved };
        var report = new JobReport(job.Id, JobOutcome.Succeeded, null) { StandardOutput = JsonSerializer.Serialize(findings) };
        if (reverted is not null)
        {
            var repair = new RepairReport([], [reverted]) { IsHealthy = true };
            report = report with { Evidence = new() { Failed = [new("unit grafana.service", "failed: exit-code")], Repair = repair } };
        }

        await staged.Fleet["pve1"].Report(report);
        return job;
    }
}
