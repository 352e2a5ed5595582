using Microsoft.Playwright;
using NannyOrleans.Api.Tests.Support;
using NannyOrleans.Browsing;
using NannyOrleans.Dashboard.Tests.Pictures;
using NannyOrleans.Protocol.Inventories;
using NannyOrleans.Protocol.Jobs;
using NannyOrleans.Protocol.Protections;
using static Microsoft.Playwright.Assertions;

namespace NannyOrleans.Dashboard.Tests;

/// <summary>Release upgrades in a browser, with a played host.</summary>
public sealed class ReleaseUpgradePageTests
{
    private const string CountClicks = """
        document.addEventListener('click', () => sessionStorage.clicks = Number(sessionStorage.clicks ?? 0) + 1, true);
        """;

    [Fact]
    [Long] // NextReleaseTests upgrades a container, and DashboardPageTests opens these pages
    public async Task From_an_ended_release_on_the_overview_to_a_finished_rehearsal_takes_at_most_three_clicks()
    {
        await using var staged = await StagedServer.Start(searchesAlerts: true);
        var wiki = PlayedUpgrades.Container("wiki");
        await using var host = await Connect(staged, wiki);
        var page = staged.Tab.Page;
        await page.AddInitScriptAsync(CountClicks);
        await staged.Tab.Visit("/");

        var need = page.GetByRole(AriaRole.Region, new() { Name = "Needs attention" }).GetByRole(AriaRole.Listitem)
            .Filter(new() { HasText = "Debian 11 ended" });
        await need.GetByRole(AriaRole.Link, new() { Name = "Upgrade to Debian 12" }).ClickAsync();
        await Click(page, "Try it on a copy");
        var job = await host.TakePatch(wiki, "dry-run");
        await host.Report(PlayedUpgrades.Installing(job));
        await Expect(page.GetByRole(AriaRole.Main)).ToContainTextAsync("Step 3 of 4: Install on the copy, 40 %");
        await host.Report(PlayedUpgrades.Listed(job) with { Rehearsal = PlayedUpgrades.Worked });

        await Expect(page.GetByRole(AriaRole.Region, new() { Name = "Rehearsal" })).ToContainTextAsync("It worked on a copy.");
        Assert.True(job is { Mode: PatchMode.DryRun, Rehearse: true, IsOfRelease: true });
        Assert.InRange(await page.EvaluateAsync<int>("Number(sessionStorage.clicks)"), 1, 3);
        Assert.Empty(staged.Tab.Complaints);
    }

    [Fact]
    [Long]
    public async Task A_container_is_blocked_fails_on_a_copy_works_there_and_is_upgraded_as_planned()
    {
        await using var staged = await StagedServer.Start(searchesAlerts: true);
        var mail = PlayedUpgrades.Container("mail");
        await using var host = await Connect(staged, mail);
        var page = staged.Tab.Page;
        var upgrade = page.GetByRole(AriaRole.Button, new() { Name = "Upgrade to Debian 12…" });
        await staged.Tab.Visit("/");
        await Shows(staged, "overview", "Upgrade to Debian 12…");
        await staged.Tab.Visit($"/guests/{Some.GuestId(host, mail)}");
        await Shows(staged, "machine", "Upgrade to Debian 12…");
        await page.GetByRole(AriaRole.Link, new() { Name = "Upgrade to Debian 12…" }).ClickAsync();
        await Shows(staged, "new", "No plan yet");

        await Click(page, "Make the plan");
        await host.Report(PlayedUpgrades.Listed(await host.TakePatch(mail, "dry-run"), PlayedUpgrades.Postgres, PlayedUpgrades.ThirdParty));
        await Shows(staged, "blocked", "Remove or replace its entry.");
        await Expect(upgrade).ToBeDisabledAsync();

        await Click(page, "Try it on a copy");
        var first = await host.TakePatch(mail, "dry-run");
        await host.Report(PlayedUpgrades.Installing(first));
        await Shows(staged, "running", "Installing all other packages");
        await host.Report(PlayedUpgrades.Listed(first, PlayedUpgrades.Postgres) with { Rehearsal = PlayedUpgrades.Broke });
        await Shows(staged, "failed", "It failed on a copy.");
        await Expect(upgrade).ToBeDisabledAsync();
        await Click(page, "Make the plan again");
        await host.Report(PlayedUpgrades.Listed(await host.TakePatch(mail, "dry-run"), PlayedUpgrades.Postgres));
        await upgrade.ClickAsync();
        await Shows(staged, "anyway", "Upgrade anyway");
        await Click(page, "Cancel");

        await Click(page, "Try it on a copy");
        var second = await host.TakePatch(mail, "dry-run");
        await host.Report(PlayedUpgrades.Listed(second, PlayedUpgrades.Postgres) with { Rehearsal = PlayedUpgrades.Worked });
        await Expect(page.GetByText("It worked on a copy.")).ToBeVisibleAsync();
        await page.ReloadAsync();
        await staged.Tab.IsLive();
        await Shows(staged, "worked", "It worked on a copy.");
        await upgrade.ClickAsync();
        await Shows(staged, "question", "Expect a downtime of about 6 min 12 s.");
        await Click(page, "Upgrade");
        var undone = await host.TakePatch(mail, "apply");
        Assert.Null(undone.Protection!.Policy.Rollback);
        Evidence rolledBack = new() { Failed = [new("unit dovecot.service", "failed")], RolledBack = true };
        await host.Report(PlayedUpgrades.Upgraded(undone) with { Evidence = rolledBack });
        await Click(page, "Try again");
        var again = await host.TakePatch(mail, "dry-run");
        Assert.Empty(again.Exclusions);
        await host.Report(PlayedUpgrades.Listed(again, PlayedUpgrades.Postgres));
        await upgrade.ClickAsync();
        await page.GetByRole(AriaRole.Checkbox, new() { Name = "Keep it if it is unhealthy" }).CheckAsync();
        await Shows(staged, "kept", "it is not rolled back");
        await Click(page, "Upgrade anyway"); // the rollback has outweighed the rehearsal that worked
        var real = await host.TakePatch(mail, "apply");
        Assert.True(real is { Mode: PatchMode.Apply, IsOfRelease: true, Plan: not null, Protection.Policy.Rollback: RollbackRule.Never });
        await host.Report(PlayedUpgrades.Upgraded(real));
        await host.ReportInventory(PlayedUpgrades.Inventory(host, mail with { Os = Some.Container().Os }));
        await Shows(staged, "upgraded", "Upgrade to Debian 13…");
        await Expect(page.GetByRole(AriaRole.Region, new() { Name = "Restore point" })).ToContainTextAsync("A snapshot was made");

        await staged.Tab.Visit($"/operations/{real.Id}");
        await Shows(staged, "task", "Release upgrade to Debian 12 on mail");
        await staged.Tab.Visit($"/operations/{first.Id}");
        await Shows(staged, "task-failed", "The rehearsal failed for mail");
        await staged.Tab.Visit("/operations");
        await Shows(staged, "tasks", "Blocked by 1 obstacle");
        Assert.Empty(staged.Tab.Complaints);
    }

    [Fact]
    [Long]
    public async Task Several_containers_are_planned_together_and_those_without_obstacles_are_upgraded_later()
    {
        await using var staged = await StagedServer.Start();
        var (shop, wiki) = (PlayedUpgrades.Container("shop"), PlayedUpgrades.Container("wiki"));
        var focal = Some.Container("legacy") with { Os = new("ubuntu", ["debian"], "20.04", "Ubuntu 20.04.6 LTS") };
        await using var host = await Connect(staged, shop, wiki, focal, Some.Container("proxy"));
        var page = staged.Tab.Page;
        await staged.Tab.Visit("/release-upgrades");
        await page.GetByLabel("Select shop").CheckAsync();
        await page.GetByLabel("Select wiki").CheckAsync();
        await Expect(page).ToHaveURLAsync(new System.Text.RegularExpressions.Regex($"{shop.Vmid}.*{wiki.Vmid}$"));
        await page.ReloadAsync();
        await staged.Tab.IsLive();

        await Click(page, "Make 2 plans");
        for (var answered = 0; answered < 2; answered++)
        {
            var job = await host.TakeAnyPatch("dry-run");
            await host.Report(PlayedUpgrades.Listed(job, job.Target == wiki.Vmid ? [PlayedUpgrades.ThirdParty] : []));
        }

        await Expect(page.GetByText("240 packages, no obstacles")).ToBeVisibleAsync();
        await Shows(staged, "list", "has nothing for bookworm");
        await Expect(page.GetByRole(AriaRole.Region, new() { Name = "Not upgraded from here" })).ToContainTextAsync("Ubuntu 20.04 ended");
        await Click(page, "Upgrade 1 container…");
        await page.GetByLabel("Later").CheckAsync();
        await Click(page, "Upgrade");
        await Shows(staged, "batch", "Release upgrade of 1 machine");
        await staged.Tab.Visit($"/release-upgrades/{Some.GuestId(host, shop)}");
        await Shows(staged, "later", "The upgrade starts at");
        await staged.Tab.Visit("/");
        await Expect(page.GetByText("Release upgrade on 1 machine")).ToBeVisibleAsync();
        Assert.Equal("[]", (await staged.Admin.Get("/api/patches?mode=apply")).Is(200).Body);
        Assert.Empty(staged.Tab.Complaints);
    }

    [Fact]
    [Long]
    public async Task Ordinary_updates_are_tried_on_a_copy_and_then_installed_as_listed()
    {
        await using var staged = await StagedServer.Start();
        var web = Some.Container("web");
        await using var host = await Connect(staged, web);
        (await staged.Admin.PostLikeCurl("/api/patches", Some.Order(Some.GuestId(host, web)))).Is(202);
        await host.Report(Some.Success(await host.TakePatch(web, "dry-run")) with { CompletedAt = DateTimeOffset.UtcNow });
        var page = staged.Tab.Page;
        await staged.Tab.Visit($"/guests/{Some.GuestId(host, web)}");

        await page.Locator(".page-head .more-menu > summary").ClickAsync();
        await Click(page, "Try 3 updates on a copy");
        var job = await host.TakePatch(web, "dry-run");
        Assert.True(job is { Mode: PatchMode.DryRun, Rehearse: true, IsOfRelease: false });
        await host.Report(PlayedUpgrades.Installing(job));
        await Shows(staged, "updates-running", "Installing all other packages");
        await host.Report(Some.Success(job) with { Rehearsal = PlayedUpgrades.Worked });
        await Shows(staged, "updates", "Rehearsal of updates on web");
        await Click(page, "Install these updates…");
        await Click(page, "Install");

        Assert.True(await host.TakePatch(web, "apply") is { Mode: PatchMode.Apply, Rehearse: false, Plan: not null });
        Assert.Empty(staged.Tab.Complaints);
    }

    [Fact]
    [Long]
    public async Task The_rehearsal_of_a_container_under_HA_asks_for_the_pause()
    {
        await using var staged = await StagedServer.Start();
        var web = PlayedUpgrades.Container("web") with { HaManaged = true };
        await using var host = await Connect(staged, web);
        var page = staged.Tab.Page;
        await staged.Tab.Visit($"/release-upgrades/{Some.GuestId(host, web)}");

        await Click(page, "Try it on a copy");
        await Expect(page.GetByText("HA manages web.")).ToBeVisibleAsync();
        Assert.True(host.HasNoJob());
        await Click(page, "Pause HA and try it");

        Assert.True(await host.TakePatch(web, "dry-run") is { Rehearse: true, PauseHa: true, IsOfRelease: true });
        Assert.Empty(staged.Tab.Complaints);
    }

    private static async Task<HostPeer> Connect(StagedServer staged, params GuestSeen[] guests)
    {
        var host = await HostPeer.Register(staged.Admin, Some.Cluster(), "pve1", "home");
        await host.Connect(staged.Url);
        await host.ReportInventory(PlayedUpgrades.Inventory(host, guests));
        await host.ReportMetrics(Some.Metrics() with { CollectedAt = DateTimeOffset.UtcNow, IntervalSeconds = 600 });
        return host;
    }

    private static Task Click(IPage page, string name) => page.GetByRole(AriaRole.Button, new() { Name = name, Exact = true }).ClickAsync();

    // The pictures go to artifacts/tests/browser/release.
    private static async Task Shows(StagedServer staged, string picture, string text)
    {
        await Expect(staged.Tab.Page.GetByText(text).First).ToBeVisibleAsync();
        await staged.TakePicture($"release/{picture}", Look.NarrowPhone, wholePage: true);
        Assert.False(await staged.Tab.IsTooWide(), $"{picture} is wider than a phone.");
        await staged.TakePicture($"release/{picture}", Look.Light, wholePage: true);
        await staged.Tab.Page.HasNoViolation();
    }
}
