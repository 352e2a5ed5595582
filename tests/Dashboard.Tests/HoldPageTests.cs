using System.Text.Json;
using Microsoft.Playwright;
using NannyOrleans.Browsing;
using NannyOrleans.Dashboard.Tests.Pictures;
using NannyOrleans.Protocol.Inventories;
using NannyOrleans.Protocol.Jobs;
using NannyOrleans.Protocol.Protections;
using static Microsoft.Playwright.Assertions;

namespace NannyOrleans.Dashboard.Tests;

/// <summary>A guest's updates are installed, undone, held and released. Its host is played.</summary>
public sealed class HoldPageTests
{
    private static readonly StagedUpdate[] Updates =
    [
        new("curl", "8.14.1-1", "8.14.1-2", Security: true), new("nginx", "1.26.3-3", "1.26.3-4"), new("vim", "9.1.1-1", "9.1.2-1"),
    ];

    [Fact]
    [Long] // JourneyTests holds and releases a package
    public async Task An_undone_update_is_two_clicks_from_its_released_holds()
    {
        await using var staged = await StagedServer.Start();
        var (tab, page) = (staged.Tab, staged.Tab.Page);
        await Stage(staged);
        await tab.Visit("/agents/shop");
        await Expect(page.GetByText("A snapshot is taken first.")).ToBeVisibleAsync();
        await Button(page, "Install 3 updates").ClickAsync();
        var job = await staged.Fleet["pve1"].TakePatch("shop", "apply");
        await Expect(page).ToHaveURLAsync($"/operations/{job.Id}");
        await page.GoBackAsync();
        await Expect(Button(page, "Install 3 updates")).ToBeDisabledAsync();
        await Expect(Button(page, "Install selected")).ToHaveCountAsync(0); // only a long list has this second button

        await Undo(staged, job);
        var words = new System.Text.RegularExpressions.Regex(@"Held\s+after the rollback of \d+ \w+, until a newer version appears");
        await Expect(Row(page, "nginx")).ToContainTextAsync(words, new() { UseInnerText = true });
        await Button(page, "Release hold of vim").ClickAsync();
        await Expect(page.GetByText("2 packages are held until newer versions appear")).ToBeVisibleAsync();

        await page.GetByRole(AriaRole.Link, new() { Name = "Overview", Exact = true }).ClickAsync();
        await Expect(page.GetByRole(AriaRole.Link, new() { Name = "Review holds" })).ToHaveCountAsync(0); // a repair needs no decision
        await page.GetByRole(AriaRole.Link, new() { Name = "shop" }).First.ClickAsync(); // one
        await Button(page, "Release holds").ClickAsync(); // two
        await Expect(page.GetByText("No package is held.")).ToBeVisibleAsync();
        await Expect(Button(page, "Install 3 updates")).ToBeEnabledAsync();
        Assert.Equal(0, (await staged.Admin.Get("/api/packages/exceptions")).Json.GetArrayLength());
        Assert.Empty(tab.Complaints);
    }

    [Fact]
    [Long]
    public async Task Holds_are_made_listed_by_name_and_released_one_by_one()
    {
        await using var staged = await StagedServer.Start();
        var (tab, page) = (staged.Tab, staged.Tab.Page);
        await Stage(staged);
        await tab.Visit("/exceptions");
        await Button(page, "Hold packages…").ClickAsync();
        await page.GetByLabel("Packages", new() { Exact = true }).FillAsync("ngin* vim postgresql-17");
        await page.GetByLabel("Machine", new() { Exact = true }).FillAsync("shop");
        await page.GetByLabel("Reason").FillAsync("Until the migration is done");
        await Inspect(tab, "hold-form");
        await Button(page, "Hold packages").ClickAsync();
        await Expect(Row(page, "vim")).ToContainTextAsync("vim shop Held by admin, no end date", new() { UseInnerText = true });
        await Inspect(tab, "holds");
        await Button(page, "Release hold of vim on shop").ClickAsync();
        await Expect(Row(page, "vim")).ToHaveCountAsync(0);

        await Row(page, "postgresql-17").GetByRole(AriaRole.Link, new() { Name = "shop" }).ClickAsync();
        await Button(page, "Release hold of nginx").ClickAsync();
        await Expect(page.GetByRole(AriaRole.Dialog)).ToContainTextAsync("held by the pattern ngin*");
        await Button(page, "Release hold").ClickAsync();
        await Expect(Button(page, "Install 3 updates")).ToBeEnabledAsync();
        await Expect(Button(page, "Release hold of postgresql-17")).ToBeVisibleAsync();

        await Button(page, "Select security only").ClickAsync();
        await Expect(page.GetByLabel("Install nginx")).Not.ToBeCheckedAsync();
        await Button(page, "Install 1 update").ClickAsync();
        var job = await staged.Fleet["pve1"].TakePatch("shop", "apply");
        Assert.True(job is { SecurityOnly: true, Exclusions: ["postgresql-17"] });
        await Undo(staged, job);
        await tab.Visit("/agents/shop");
        await Expect(Button(page, "Release holds")).ToBeVisibleAsync();
        await Inspect(tab, "undone");
        await page.GetByLabel("More", new() { Exact = true }).ClickAsync();
        await Button(page, "Install later or with options…").ClickAsync();
        await page.GetByText("Options", new() { Exact = true }).ClickAsync();
        await Inspect(tab, "install-options");
        await Button(page, "Cancel").ClickAsync();
        await tab.Unfold("Protection");
        await page.GetByRole(AriaRole.Link, new() { Name = "Guest settings" }).ClickAsync();
        await Expect(Button(page, "Save settings")).ToBeVisibleAsync();
        await Inspect(tab, "guest-protection");
        Assert.Empty(tab.Complaints);
    }

    [Fact]
    public async Task The_packages_that_a_user_chooses_are_reverted_from_the_page_of_the_guest()
    {
        await using var staged = await StagedServer.Start();
        var (tab, page) = (staged.Tab, staged.Tab.Page);
        var shop = new StagedGuest("shop") { Updates = Updates };
        await staged.Fleet.AddCluster("home", new StagedHost("pve1", shop) { MoreCapabilities = [Capability.Reverts] });
        await staged.Fleet.Send(
            "PUT", "/api/protections/default", """{"method":"snapshot","revert":true,"block_bad_versions":true,"isolate":true}""");
        await staged.Fleet.Send("POST", "/api/patches", """{"agent_id":"shop","mode":"apply"}""");
        var update = await staged.Fleet["pve1"].TakePatch("shop", "apply");
        string[] none = [];
        var saved = new { days = update.SaveDays, missing = none };
        var findings = new { mode = "apply", packages = Updates, kept_back = none, held = none, removed = none, failed = none, saved };
        await staged.Fleet["pve1"].Report(new(update.Id, JobOutcome.Succeeded, null)
        {
            StandardOutput = JsonSerializer.Serialize(findings, JsonSerializerOptions.Web),
        });

        await tab.Visit("/agents/shop");
        await tab.Unfold("Protection");
        await Expect(page.GetByText("The packages at fault are reverted without losing data.")).ToBeVisibleAsync();
        await page.GetByRole(AriaRole.Button, new() { Name = "Undo" }).ClickAsync();
        await Expect(page.GetByRole(AriaRole.Dialog)).ToContainTextAsync("No data is lost");
        await page.GetByRole(AriaRole.Button, new() { Name = "Choose packages…" }).ClickAsync();
        await page.GetByRole(AriaRole.Checkbox, new() { Name = "curl" }).UncheckAsync();
        await page.GetByRole(AriaRole.Button, new() { Name = "Revert", Exact = true }).Last.ClickAsync();

        var revert = await staged.Fleet["pve1"].TakePatch("shop", "apply");
        Assert.Equal(update.Id, revert.Revert!.Update);
        Assert.Equal(Updates.Select(package => package.Name).Except(["curl"]), revert.Revert.Packages);
        await Expect(page).ToHaveURLAsync($"/operations/{revert.Id}");
        Assert.Empty(tab.Complaints);
    }

    [Fact]
    [Long] // ProtectionTests has the route
    public async Task A_snapshot_is_removed_after_a_question()
    {
        await using var staged = await StagedServer.Start();
        var (tab, page) = (staged.Tab, staged.Tab.Page);
        RestorePoint point = new("nanny-01JDMT2Q4N0000000000000001", DateTimeOffset.UtcNow.AddHours(-3));
        var shop = new StagedGuest("shop") { Differs = guest => guest with { Snapshots = [point] } };
        await staged.Fleet.AddCluster("home", new StagedHost("pve1", shop));

        await tab.Visit("/agents/shop");
        await tab.Unfold("Protection");
        await Button(page, "Remove…").ClickAsync();
        await Expect(page.GetByRole(AriaRole.Dialog)).ToContainTextAsync("can then no longer be rolled back");
        await Inspect(tab, "remove-snapshot");
        await Button(page, "Remove").ClickAsync();

        var job = await staged.Fleet["pve1"].Take<RemoveRestorePoints>("shop");
        Assert.Equal([point.Name], job.Names);
        await Expect(page).ToHaveURLAsync($"/operations/{job.Id}");
        Assert.Empty(tab.Complaints);
    }

    private static ILocator Button(IPage page, string name) => page.GetByRole(AriaRole.Button, new() { Name = name, Exact = true });

    private static ILocator Row(IPage page, string name) => page.GetByRole(AriaRole.Row, new() { Name = name });

    private static async Task Inspect(Tab tab, string name)
    {
        await DashboardPageTests.Inspect(tab, name, Look.DarkPhone, Look.Light);
        await tab.Become(Look.Light);
    }

    private static async Task Stage(StagedServer staged)
    {
        await staged.Fleet.AddCluster("home", new StagedHost("pve1", new StagedGuest("shop") { Updates = Updates }));
        await staged.Fleet.Send("PUT", "/api/protections/default", """{"method":"snapshot"}""");
    }

    private static Task Undo(StagedServer staged, PatchJob job)
    {
        string[] none = [];
        var findings = new
        {
            mode = "apply",
            packages = Updates,
            kept_back = none,
            held = none,
            removed = none,
            failed = none,
        };
        return staged.Fleet["pve1"].Report(new(job.Id, JobOutcome.Failed, "Update rolled back: port 8080 stopped answering.")
        {
            Code = JobCode.RolledBack,
            ExitCode = 0,
            StandardOutput = JsonSerializer.Serialize(findings, JsonSerializerOptions.Web),
            Evidence = new Evidence { Failed = [new("tcp port 8080", "gone")], RolledBack = true, StillFailing = [] },
            StartedAt = DateTimeOffset.UtcNow,
            CompletedAt = DateTimeOffset.UtcNow,
        });
    }
}
