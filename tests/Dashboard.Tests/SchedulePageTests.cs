using System.Text.Json.Nodes;
using Microsoft.Playwright;
using NannyOrleans.Browsing;
using static Microsoft.Playwright.Assertions;

namespace NannyOrleans.Dashboard.Tests;

public sealed class SchedulePageTests(Installation installation)
{
    /// <summary>A frozen homelab, so that no window opens on the machines of the other tests.</summary>
    internal static async Task<string> Homelab(Installation place, string page)
    {
        await place.Server.Send(HttpMethod.Post, "/api/freezes",
            new JsonObject { ["name"] = "Release", ["until"] = $"{DateTime.UtcNow.AddDays(1):yyyy-MM-dd}" });
        await place.Server.Send(HttpMethod.Post, "/api/groups", JsonNode.Parse("""{"name":"web","filter":"name~'web'"}"""));
        await place.Server.Send(HttpMethod.Post, "/api/presets/homelab", new JsonObject());
        return page;
    }

    [Fact]
    public Task A_group_and_a_schedule_are_made_shown_and_deleted() => installation.Browse(Look.Light, Person.Administrator, async tab =>
    {
        var page = tab.Page;
        await tab.Visit(await Homelab(installation, "/groups"));
        await Click("New group");
        await page.GetByLabel("Name", new() { Exact = true }).FillAsync("app=cache");
        await page.GetByLabel("Members by filter").FillAsync("name=='cache-server'");
        await Click("Save group");
        await Expect(page.GetByRole(AriaRole.Region, new() { Name = "Group app=cache" })).ToContainTextAsync("1 member");

        await tab.Visit("/schedules");
        await Click("New schedule");
        await page.GetByLabel("Name", new() { Exact = true }).FillAsync("Leap night");
        await page.GetByLabel("When").FillAsync("sometimes");
        await page.GetByLabel("app=cache").CheckAsync();
        await page.GetByLabel("Only security updates").CheckAsync();
        await Click("Save schedule");
        await Expect(page.GetByText("It must be a time like")).ToBeVisibleAsync();
        await page.GetByLabel("When").FillAsync("0 2 29 2 *");
        await Click("Save schedule");
        await Expect(page.GetByRole(AriaRole.Region, new() { Name = "Schedule Leap night" }))
            .ToContainTextAsync("29 Feb 02:00, 1 guest, about");
        Assert.True((bool?)(await installation.Server.Get("/api/schedules/Leap night"))["spec"]!["options"]!["security_only"]);

        await page.GetByRole(AriaRole.Link, new() { Name = "Leap night" }).ClickAsync();
        await Click("Run now…");
        await Click("Run");
        await Expect(page.GetByRole(AriaRole.Heading, new() { Name = "Run of" })).ToBeVisibleAsync();
        await Click("Delete…");
        await Click("Delete");
        await Expect(page.GetByRole(AriaRole.Button, new() { Name = "Pause all" })).ToBeVisibleAsync();
        await tab.Visit("/");
        await Expect(page.GetByRole(AriaRole.Region, new() { Name = "Scheduled runs" })).ToContainTextAsync("guests: ");

        Task Click(string name) => page.GetByRole(AriaRole.Button, new() { Name = name, Exact = true }).ClickAsync();
    });
}
