using Microsoft.Playwright;
using NannyOrleans.Dashboard.Tests.Pictures;
using static Microsoft.Playwright.Assertions;

namespace NannyOrleans.Dashboard.Tests;

[Long]
public sealed class HostUpgradePageTests
{
    [Fact]
    public async Task From_a_hosts_ended_release_all_hosts_are_checked_and_the_results_arrive_live()
    {
        await using var staged = await StagedServer.Start();
        await StagedUpgrade.AddCluster(staged.Fleet);
        var page = staged.Tab.Page;

        await staged.Tab.Visit("/nodes/home/pve2");
        await page.GetByRole(AriaRole.Link, new() { Name = "Check the upgrade" }).ClickAsync();
        await Expect(page.GetByText("4 not checked", new() { Exact = true })).ToBeVisibleAsync();
        await staged.Tab.IsLive();
        await page.GetByRole(AriaRole.Button, new() { Name = "Check all hosts" }).ClickAsync();
        await Expect(page.GetByText("4 being checked")).ToBeVisibleAsync();
        await StagedUpgrade.AnswerChecks(staged.Fleet);

        await Expect(page.GetByText("1 with failures, 1 not checked, 1 with warnings, 1 passed")).ToBeVisibleAsync();
        await Expect(page.GetByText("On pve2, pve3", new() { Exact = true })).ToBeVisibleAsync();
        var emptying = page.GetByRole(AriaRole.Link, new() { Name = "Drain each node and wait: home" });
        var emptied = Uri.UnescapeDataString((await emptying.GetAttributeAsync("href"))!).Split("nodes:")[1].Split(',');
        Assert.Equal(["pve2", "pve3", "pve4"], emptied.Order());
        await page.GetByRole(AriaRole.Link, new() { Name = "Output: pve3" }).ClickAsync();
        await Expect(page.GetByRole(AriaRole.Heading, new() { Name = "Upgrade check of pve3" })).ToBeVisibleAsync();
        await Expect(page.GetByText("FAILURES: 1")).ToBeVisibleAsync();
    }
}
