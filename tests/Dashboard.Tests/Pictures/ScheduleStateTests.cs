using Microsoft.Playwright;
using NannyOrleans.Api.Tests.Support;
using NannyOrleans.Browsing;
using static Microsoft.Playwright.Assertions;

namespace NannyOrleans.Dashboard.Tests.Pictures;

/// <summary>A filled form and a waiting plan. The pictures go to <c>artifacts/tests/browser/schedules</c>.</summary>
[Long]
public sealed class ScheduleStateTests
{
    [Fact]
    public async Task The_form_says_what_will_happen_and_an_approval_lists_the_versions()
    {
        await using var staged = await StagedServer.Start();
        await Scenes.Eventful(staged.Fleet);
        var page = staged.Tab.Page;

        await staged.Tab.Visit("/schedules?new=true");

        // A new schedule follows what is set under Protection: a snapshot, and no backup in its place.
        await Expect(page.GetByRole(AriaRole.Row, new() { Name = "pihole" })).ToContainTextAsync("Skipped");
        await Expect(page.GetByLabel("Snapshot first")).ToBeCheckedAsync();
        await Expect(page.GetByRole(AriaRole.Row, new() { Name = "minecraft" })).ToContainTextAsync("Skipped");
        await page.Locator("input[name=name]").FillAsync("Web on Sundays");
        await Field("Which machines").SelectOptionAsync("filter");
        await Field("Filter").FillAsync("web");
        await page.GetByLabel("Ask me").CheckAsync();
        await Expect(page.GetByRole(AriaRole.Alert)).ToHaveTextAsync("Unknown field 'web'. A filter looks like tags=='web' or name~'db'.");
        await Field("Which machines").SelectOptionAsync("tags");
        await Field("Add tag web").ClickAsync();
        await Field("Add tag dns").ClickAsync();
        await Expect(page.GetByRole(AriaRole.Row, new() { Name = "pihole" })).ToBeVisibleAsync();
        await Inspect("form");
        await page.GetByText("More options").ClickAsync();
        await Inspect("options");

        await staged.Fleet.Send("DELETE", "/api/freezes/Holidays", "{}");
        await staged.Fleet.Send(
            "POST", "/api/schedules",
            """{"name":"Asks","action":"patch-guests","when":"0 0 29 2 *","approval_hours":1,"names":["immich"]}""");
        await staged.Fleet.Send("POST", "/api/schedules/Asks/runs", "{}");
        await staged.Fleet["pve2"].Report(Some.Success(await staged.Fleet["pve2"].TakePatch("immich", "dry-run")));
        await staged.Tab.Visit("/schedules/Asks");
        await Expect(page.GetByRole(AriaRole.Row, new() { Name = "nginx" })).ToContainTextAsync("1.24.0");
        await Expect(page.GetByText("Approve by")).ToBeVisibleAsync();
        await Inspect("approval");
        await page.GetByRole(AriaRole.Button, new() { Name = "Reject" }).ClickAsync();
        await Expect(page.GetByText("rejected the plan").First).ToBeVisibleAsync();

        ILocator Field(string label) => page.GetByLabel(label, new() { Exact = true });

        async Task Inspect(string name)
        {
            foreach (var look in new[] { Look.NarrowPhone, Look.Dark, Look.Light })
            {
                await staged.TakePicture($"schedules/{name}", look, wholePage: true);
                Assert.False(await staged.Tab.IsTooWide(), $"{name} is wider than the window ({look.Name}).");
                await page.HasNoViolation();
            }
        }
    }
}
