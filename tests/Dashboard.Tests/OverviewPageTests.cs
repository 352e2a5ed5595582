using Microsoft.Playwright;
using NannyOrleans.Api.Tests.Support;
using NannyOrleans.Browsing;
using NannyOrleans.Dashboard.Tests.Pictures;
using NannyOrleans.Protocol.Jobs;
using static Microsoft.Playwright.Assertions;

namespace NannyOrleans.Dashboard.Tests;

/// <summary>The Overview of fleets of several shapes. The pictures go to <c>artifacts/tests/browser/overview</c>.</summary>
[Long]
public sealed class OverviewPageTests
{
    [Fact]
    public async Task It_answers_on_the_first_screen_and_folds_when_the_fleet_grows()
    {
        await using var staged = await StagedServer.Start();
        var (tab, page) = (staged.Tab, staged.Tab.Page);
        await tab.Visit("/");
        await Inspect(staged, "empty");
        await Scenes.Eventful(staged.Fleet);
        await Click(page, AriaRole.Button, "Use mail");
        await Expect(page.GetByLabel("SMTP server")).ToBeVisibleAsync();
        await Inspect(staged, "checklist");

        // Hidden is remembered, and can be undone.
        await Click(page, AriaRole.Button, "Hide this list");
        await Expect(Region(page, "State of the fleet")).ToBeVisibleAsync();
        await tab.Visit("/?start=true");
        await Click(page, AriaRole.Button, "Hide this list");
        await Expect(page).ToHaveURLAsync("/");
        await tab.Visit("/");
        await Expect(Region(page, "State of the fleet")).ToContainTextAsync("of 20 machines are fine");
        await Expect(page.Locator(".machine-tile")).ToHaveCountAsync(17);
        await Expect(Region(page, "Scheduled runs")).ToContainTextAsync("(Holidays)");

        await Fail(staged, "pve2", "paperless", "apply", new(JobCode.RolledBack, "Update undone: port 8080 stopped answering."));
        await Fail(staged, "pve1", "gitea", "dry-run", new("repository-unreachable", "E: Failed to fetch"));
        var needs = Region(page, "Needs you");
        await Expect(needs.GetByRole(AriaRole.Listitem)).ToContainTextAsync(["gitea", "Update undone", "Debian 10 ended"]);
        await Expect(needs.GetByRole(AriaRole.Listitem)).ToHaveCountAsync(3);
        await Expect(page.Locator(".machine-tile").Last).ToBeInViewportAsync();
        await Inspect(staged, "twenty");
        await Click(page, AriaRole.Link, "All alerts");
        await Expect(page).ToHaveURLAsync("/alerts");
        await Expect(needs.Locator("header .chip")).ToHaveTextAsync("3");
        await Inspect(staged, "alerts");

        await tab.Visit("/");
        await Click(page, AriaRole.Button, "Install updates…");
        await Expect(page.GetByRole(AriaRole.Dialog)).ToContainTextAsync("(no hosts)");
        await Click(page, AriaRole.Button, "Cancel");
        await staged.Fleet.AddCluster("attic", new StagedHost("attic", new("backup"), new("files")));
        await staged.Fleet.AddCluster("pair", new("left", new StagedGuest("one")), new("right"));
        await staged.Fleet.AddCluster("seven", [.. Enumerable.Range(1, 7).Select(host => new StagedHost($"n{host}", new StagedGuest($"app{host}")))]);
        await HostPeer.AskForCode(staged.Admin.With(null), Some.Cluster().Value, "pve7", "pve7.lan", "cellar");
        await Expect(needs).ToContainTextAsync("Asks to connect");
        await Expect(Region(page, "Cluster seven")).ToContainTextAsync("Quorum: 7 of 7 votes, 4 needed");
        await Expect(Region(page, "Cluster attic")).ToContainTextAsync("Single host");
        await Inspect(staged, "shapes");

        await staged.Fleet.AddCluster("fifth", new StagedHost("five"));
        var rows = page.GetByRole(AriaRole.Table, new() { Name = "Clusters" }).Locator("tbody tr");
        await Expect(rows).ToHaveCountAsync(5);
        await Expect(rows.First).ToContainTextAsync("home");
        await Inspect(staged, "folded");
        await page.GetByLabel("Cluster name").FillAsync("sev");
        await page.Keyboard.PressAsync("Enter");
        await Expect(rows).ToHaveCountAsync(1);
        Assert.Empty(tab.Complaints);
    }

    private static ILocator Region(IPage page, string name) => page.GetByRole(AriaRole.Region, new() { Name = name, Exact = true });

    private static Task Click(IPage page, AriaRole role, string name) => page.GetByRole(role, new() { Name = name, Exact = true }).ClickAsync();

    private static async Task Fail(StagedServer staged, string host, string guest, string mode, (string Code, string Message) failure)
    {
        await staged.Fleet.Send("POST", "/api/patches", $$"""{"agent_id":"{{guest}}","mode":"{{mode}}"}""");
        var job = await staged.Fleet[host].NextPatch();
        var now = DateTimeOffset.UtcNow;
        await staged.Fleet[host].Report(new(job.Id, JobOutcome.Failed, failure.Message) { Code = failure.Code, StartedAt = now, CompletedAt = now });
    }

    private static async Task Inspect(StagedServer staged, string name)
    {
        foreach (var look in new[] { Look.NarrowPhone, Look.Dark, Look.Light })
        {
            await staged.TakePicture($"overview/{name}", look, wholePage: true);
            Assert.False(await staged.Tab.IsTooWide(), $"{name} is wider than the window ({look.Name}).");
            await staged.Tab.Page.HasNoViolation();
        }
    }
}
