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
        Assert.SkipUnless(File.Exists(Chromium.Path), "A browser needs the Debian package chromium-headless-shell.");
        var limit = (float)Waiting.Limit.TotalMilliseconds;
        SetDefaultExpectTimeout(limit);
        using var data = new DataDirectory();
        await using var server = await ServerProcess.Start(data.Path, Person.Password, more: ("NANNY_Silo__AlertSeconds", "2"));
        var admin = await new Caller(server.Url).SignIn("admin", Person.Password);
        await using var fleet = new StagedFleet(admin, server.Url);
        await using var chromium = await Chromium.Start();
        await using var tab = await Tab.Open(chromium.Browser, server.Url, Look.Light, limit);
        var page = tab.Page;
        await Chromium.SignIn(page.Context, server.Url, "admin", Person.Password);
        await tab.Visit("/");
        await Inspect(tab, "empty");
        await Scenes.Eventful(fleet);
        await Click(page, AriaRole.Button, "Use email");
        await Expect(page.GetByLabel("SMTP server")).ToBeVisibleAsync();
        await Inspect(tab, "checklist");

        // Hidden is remembered, and can be undone.
        await Click(page, AriaRole.Button, "Hide this list");
        await Expect(Region(page, "State of the fleet")).ToBeVisibleAsync();
        await tab.Visit("/?start=true");
        await Click(page, AriaRole.Button, "Hide this list");
        await Expect(page).ToHaveURLAsync("/");
        await tab.Visit("/");
        var state = Region(page, "State of the fleet");
        await Expect(state.Locator(".verdict-ring")).ToHaveTextAsync("18");
        await Expect(state.GetByRole(AriaRole.Link)).ToContainTextAsync(["up to date", "1 stopped", "1 unsupported"]);
        await Expect(page.Locator(".machine-tile")).ToHaveCountAsync(17);
        await Expect(Region(page, "Scheduled runs")).ToContainTextAsync("(Holidays)");

        await Fail(fleet, "pve2", "paperless", "apply", new(JobCode.RolledBack, "Update rolled back: port 8080 stopped answering."));
        await Fail(fleet, "pve1", "gitea", "dry-run", new("repository-unreachable", "E: Failed to fetch"));
        var needs = Region(page, "Needs attention");
        await Expect(needs.GetByRole(AriaRole.Listitem)).ToContainTextAsync(["gitea", "Debian 10 ended"]);
        await Expect(needs.GetByRole(AriaRole.Listitem)).ToHaveCountAsync(2);
        await Expect(page.Locator(".machine-tile").Last).ToBeInViewportAsync();
        await Inspect(tab, "twenty");
        await tab.Become(Look.Phone);
        await Expect(needs.GetByRole(AriaRole.Listitem).First).ToBeInViewportAsync();
        await Expect(page.GetByLabel("Open problems")).ToBeInViewportAsync();
        await tab.Become(Look.Light);
        await tab.Visit("/topology?view=graph");
        await Expect(page.Locator(".machine-tile")).ToHaveCountAsync(17);
        await Inspect(tab, "graph");
        await tab.Visit("/agents/homeassistant");
        await Click(page, AriaRole.Button, "Show the install command");
        await Expect(Region(page, "Connect a host")).ToContainTextAsync("as root");
        await Inspect(tab, "not-covered");
        await tab.Visit("/");
        await Click(page, AriaRole.Link, "All alerts");
        await Expect(page).ToHaveURLAsync("/alerts");
        var information = page.GetByRole(AriaRole.Region, new() { Name = "for your information" });
        await Expect(information.GetByRole(AriaRole.Listitem).Filter(new() { HasText = "paperless" })).ToContainTextAsync("Began");
        await Expect(needs.Locator("header .chip")).ToHaveTextAsync("2");
        await Inspect(tab, "alerts");

        // Each count leads to its machines.
        foreach (var (count, machine) in new[] { ("1 urgent", "wiki"), ("1 unsupported", "homeassistant") })
        {
            await tab.Visit("/");
            await Click(page, AriaRole.Link, count);
            await Expect(page.Locator("tbody th a")).ToHaveTextAsync([machine]);
        }

        await tab.Visit("/");
        await Click(page, AriaRole.Button, "Install updates…");
        await Expect(page.GetByRole(AriaRole.Dialog)).ToContainTextAsync("Nodes are left out");
        await Inspect(tab, "install");
        await Click(page, AriaRole.Button, "Cancel");
        await fleet.AddCluster("attic", new StagedHost("attic", new("backup"), new("files")));
        await fleet.AddCluster("pair", new("left", new StagedGuest("one")), new("right"));
        var seven = Enumerable.Range(1, 7).Select(host => new StagedHost($"n{host}", new StagedGuest($"app{host}")));
        await fleet.AddCluster("seven", [.. seven]);
        await HostPeer.AskForCode(admin.With(null), Some.Cluster().Value, "pve7", "pve7.lan", "cellar");
        await Expect(needs).ToContainTextAsync("Asks to connect");
        await Expect(Region(page, "Cluster seven")).ToContainTextAsync("Quorum: 7 of 7 votes, 4 needed");
        await Expect(Region(page, "Node attic")).ToContainTextAsync("files");
        await Expect(Region(page, "Node attic")).Not.ToContainTextAsync("Quorum");
        await Inspect(tab, "shapes");

        await fleet.AddCluster("fifth", new StagedHost("five"));
        var rows = page.GetByRole(AriaRole.Table, new() { Name = "Clusters" }).Locator("tbody tr");
        await Expect(rows).ToHaveCountAsync(5);
        await Expect(rows.First).ToContainTextAsync("home");
        await Inspect(tab, "folded");
        await page.GetByLabel("Cluster name").FillAsync("sev");
        await page.Keyboard.PressAsync("Enter");
        await Expect(rows).ToHaveCountAsync(1);
        Assert.Empty(tab.Complaints);
    }

    private static ILocator Region(IPage page, string name) => page.GetByRole(AriaRole.Region, new() { Name = name, Exact = true });

    private static Task Click(IPage page, AriaRole role, string name) =>
        page.GetByRole(role, new() { Name = name, Exact = true }).ClickAsync();

    private static async Task Fail(StagedFleet fleet, string host, string guest, string mode, (string Code, string Message) failure)
    {
        await fleet.Send("POST", "/api/patches", $$"""{"agent_id":"{{guest}}","mode":"{{mode}}"}""");
        var job = await fleet[host].TakePatch(guest, mode);
        var now = DateTimeOffset.UtcNow;
        var report = new JobReport(job.Id, JobOutcome.Failed, failure.Message) { Code = failure.Code, StartedAt = now, CompletedAt = now };
        await fleet[host].Report(report);
    }

    private static async Task Inspect(Tab tab, string name)
    {
        foreach (var look in new[] { Look.NarrowPhone, Look.Dark, Look.Light })
        {
            await tab.Become(look);
            var path = Path.Combine(Installation.Evidence, $"overview/{name}-{look.Name}.png");
            await tab.Page.ScreenshotAsync(new() { Path = path, FullPage = true });
            Assert.False(await tab.IsTooWide(), $"{name} is wider than the window ({look.Name}).");
            await tab.Page.HasNoViolation();
        }
    }
}
