using System.Text.Json;
using Microsoft.Playwright;
using NannyOrleans.Browsing;
using NannyOrleans.Dashboard.Tests.Pictures;
using NannyOrleans.Protocol.Jobs;
using static Microsoft.Playwright.Assertions;

namespace NannyOrleans.Dashboard.Tests;

/// <summary>A guest's images on its page. Its host is played.</summary>
public sealed class ApplicationPageTests
{
    private static readonly string Old = $"sha256:{new string('a', 64)}";
    private static readonly string New = $"sha256:{new string('b', 64)}";

    [Fact]
    [Long]
    public async Task Images_are_listed_with_their_states_held_released_and_installed()
    {
        await using var staged = await StagedServer.Start();
        var (tab, page) = (staged.Tab, staged.Tab.Page);
        await staged.Fleet.AddCluster("home", new StagedHost("pve1", new StagedGuest("shop")));
        await staged.Fleet.Send("POST", "/api/patches", """{"agent_id":"shop","mode":"dry-run","source":"compose"}""");
        await AnswerCheck(staged);

        await tab.Visit("/agents/shop");
        var list = page.GetByRole(AriaRole.Table, new() { Name = "Applications" });
        await Expect(list).ToContainTextAsync("Update available");
        await Expect(list).ToContainTextAsync("The registry answers 429.");
        await Expect(list).Not.ToContainTextAsync(New);
        await DashboardPageTests.Inspect(tab, "applications", Look.DarkPhone, Look.Light);
        await tab.Become(Look.Light);

        await Button("Hold compose:shop/web").ClickAsync();
        await Expect(Button("Update applications…")).ToBeDisabledAsync();
        await list.GetByLabel("Release hold of compose:shop/web").ClickAsync();
        await Button("Update applications…").ClickAsync();
        await Button("Update").ClickAsync();
        var job = await staged.Fleet["pve1"].NextPatch();
        Assert.Equal([$"compose:shop/web={New}"], job.Versions);
        await Expect(page).ToHaveURLAsync($"/operations/{job.Id}");

        await tab.Visit("/settings/guests?scope=shop");
        await DashboardPageTests.Inspect(tab, "guest-settings", Look.DarkPhone, Look.Light);
        Assert.Empty(tab.Complaints);

        ILocator Button(string name) => page.GetByRole(AriaRole.Button, new() { Name = name, Exact = true });
    }

    private static async Task AnswerCheck(StagedServer staged)
    {
        var job = await staged.Fleet["pve1"].NextPatch();
        string[] none = [];
        object[] applications =
        [
            new { name = "compose:shop/db", state = "current", installed = Old, newest = Old, origin = "postgres:17" },
            new { name = "compose:shop/web", state = "newer", installed = Old, newest = New, origin = "ghcr.io/acme/shop:2" },
            new { name = "compose:shop/cache", state = "rate-limited", origin = "valkey/valkey:8", reason = "The registry answers 429." },
        ];
        object[] packages = [new { name = "compose:shop/web", from = Old, to = New, origin = "ghcr.io/acme/shop:2" }];
        var findings = new { mode = "dry-run", packages, kept_back = none, held = none, removed = none, failed = none, applications };
        await staged.Fleet["pve1"].Report(new(job.Id, JobOutcome.Succeeded, null)
        {
            ExitCode = 0,
            StandardOutput = JsonSerializer.Serialize(findings),
            StartedAt = DateTimeOffset.UtcNow,
            CompletedAt = DateTimeOffset.UtcNow,
        });
    }
}
