using Microsoft.Playwright;
using NannyOrleans.Browsing;
using NannyOrleans.EndToEnd.Tests.Protections;
using static Microsoft.Playwright.Assertions;

namespace NannyOrleans.Dashboard.Tests;

public sealed class ProtectionPageTests(Installation installation, ProtectionLab lab) : IClassFixture<ProtectionLab>
{
    [Fact]
    [Long] // RollbackTests rolls guests back, and DashboardPageTests opens these pages
    public async Task A_guest_gets_a_probe_shows_why_it_failed_and_is_rolled_back_by_hand()
    {
        Installation.Need();
        var vmid = await lab.Guest();
        await using var tab = await installation.Open(Look.Light, new(lab.Server.Url));
        var page = tab.Page;
        await Chromium.SignIn(page.Context, new(lab.Server.Url), "admin", Server.Password);
        await tab.Visit($"/agents/{vmid}");
        await tab.Unfold("Protection");
        await page.GetByRole(AriaRole.Link, new() { Name = "Guest settings" }).ClickAsync();
        await page.GetByLabel("Roll back automatically").SelectOptionAsync("never");
        await Click("Add health check");
        await page.GetByLabel("TCP port").FillAsync("8080");
        await lab.Send(HttpMethod.Put, "groups/unrelated", """{"tags":["unrelated"]}"""); // news must not empty the form
        await DashboardPageTests.Inspect(tab, "protection-form", Look.Light);
        await Click("Save settings");
        await tab.Unfold("Protection");
        await Expect(page.GetByText("You can roll back to the snapshot from before an update.")).ToBeVisibleAsync();
        await Expect(page.GetByText("and checks: connection to port 8080.")).ToBeVisibleAsync();

        await tab.Visit($"/operations/{await lab.Start(vmid)}");
        await Expect(page.GetByText("connection to port 8080: Connection refused", new() { Exact = true })).ToBeVisibleAsync();
        await DashboardPageTests.Inspect(tab, "probe-failed", Look.Light);
        await tab.Visit($"/agents/{vmid}");
        await page.GetByRole(AriaRole.Button, new() { Name = "Undo" }).ClickAsync();
        await Expect(page.GetByText("loses all changes on its root disk since then")).ToBeVisibleAsync();
        await Click("Roll back");
        await Expect(page.GetByRole(AriaRole.Heading, new() { Name = "Rolled back" })).ToBeVisibleAsync();
        Assert.Equal(LabCluster.Old, await lab.Lab.Versions(vmid));

        Task Click(string name) => page.GetByRole(AriaRole.Button, new() { Name = name, Exact = true }).ClickAsync();
    }

    [Fact]
    [Long] // RollbackTests restores with nannyctl
    public async Task A_restore_offers_to_move_the_backup_jobs_and_names_what_is_held()
    {
        Installation.Need();
        var vmid = await lab.Guest("local");
        await lab.WriteClusterFile(
            "jobs.cfg", $"vzdump: nightly\n\tschedule {DateTime.UtcNow.AddHours(12):HH:mm}\n\tstorage nas\n\tvmid {vmid}\n");
        await lab.Ends(lab.Start(vmid, """{"method":"backup","storage":"nas"}"""), "probe-failed");
        await using var tab = await installation.Open(Look.Light, new(lab.Server.Url));
        var page = tab.Page;
        await Chromium.SignIn(page.Context, new(lab.Server.Url), "admin", Server.Password);
        await tab.Visit($"/agents/{vmid}");

        await page.GetByRole(AriaRole.Button, new() { Name = "Restore the backup…", Exact = true }).ClickAsync();
        await Expect(page.GetByLabel("in my backup jobs")).ToBeCheckedAsync();
        await Expect(page.GetByText("Held afterwards:")).ToContainTextAsync("lab-web");
        await DashboardPageTests.Inspect(tab, "restore-dialog", Look.Light);
        await page.GetByRole(AriaRole.Button, new() { Name = "Restore", Exact = true }).ClickAsync();

        await lab.Server.Until(
            () => File.ReadAllTextAsync($"{lab.Lab.RootOf("pve1")}/etc/pve/jobs.cfg"), jobs => jobs.Contains("vmid 100\n"), "the new job");
        await Expect(page.GetByRole(AriaRole.Heading, new() { Name = "Restored web-" })).ToBeVisibleAsync();
    }
}
