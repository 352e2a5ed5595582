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
        await place.Server.Send(HttpMethod.Post, "/api/presets/homelab", new JsonObject { ["time_zone"] = Chromium.Zone.Id });
        return page;
    }

    [Fact]
    [Long] // FirstRunTests makes schedules in a browser, too
    public Task A_schedule_for_one_tag_needs_no_filter() => installation.Browse(Look.Light, Person.Administrator, async tab =>
    {
        var page = tab.Page;
        var guest = (await installation.Server.Get("/api/agents/cache-server"))["id"];
        await installation.Server.Send(HttpMethod.Patch, $"/api/agents/{guest}", JsonNode.Parse("""{"tags":["nightly"]}"""));
        await tab.Visit(await Homelab(installation, "/schedules?new=true"));
        await page.Locator("input[name=name]").FillAsync("new");
        await Field("Which machines").SelectOptionAsync("tags");
        await Field("Add a tag").FillAsync("nightly");
        await Field("Add a tag").PressAsync("Enter");
        await Expect(page.GetByRole(AriaRole.Region, new() { Name = "1 machine matches" })).ToContainTextAsync("cache-server");
        await Field("How often").SelectOptionAsync("day");
        await Expect(page.GetByText("(Release).")).ToBeVisibleAsync();
        await Field("Which updates").SelectOptionAsync("exploited");
        await Expect(page.GetByRole(AriaRole.Region, new() { Name = "1 machine matches" })).ToContainTextAsync("Advisories are off");
        await Field("Which updates").SelectOptionAsync("security");
        await Field("Docker Compose images").CheckAsync();
        await page.GetByLabel("Snapshot first").UncheckAsync(); // it would protect the guests of all tests on this server
        await Click("Save schedule");
        await Expect(page.GetByRole(AriaRole.Row, new() { Name = "tag nightly" })).ToContainTextAsync("Frozen until");
        var spec = (await installation.Server.Get("/api/schedules/new"))["spec"]!;
        Assert.Equal(
            ("nightly", null, "daily at 03:00"), ($"{spec["tags"]![0]}", (string?)spec["filter"], $"{spec["when"]}"));
        Assert.True((bool?)spec["options"]!["security_only"]);
        Assert.Equal("""["packages","compose"]""", spec["options"]!["sources"]!.ToJsonString());

        // Opening and saving changes nothing, also of what the choices do not offer.
        spec["when"] = "0 2 29 2 *";
        spec["window_minutes"] = 95;
        await installation.Server.Send(HttpMethod.Put, "/api/schedules/new", spec.DeepClone());
        await page.GetByRole(AriaRole.Link, new() { Name = "Edit new" }).ClickAsync();
        await Expect(Field("Days and time")).ToHaveValueAsync("0 2 29 2 *");
        await Expect(page.GetByText("The 29th of February at 02:00 (")).ToContainTextAsync("Next times: ");
        await Click("Save schedule");
        await page.GetByLabel("More", new() { Exact = true }).ClickAsync();
        Assert.Equal($"{spec}", $"{(await installation.Server.Get("/api/schedules/new"))["spec"]}");
        await Click("Delete…");
        await Click("Delete");
        await Expect(page.GetByRole(AriaRole.Button, new() { Name = "Pause until…" })).ToBeVisibleAsync();
        await tab.Visit("/");
        await Expect(page.GetByRole(AriaRole.Region, new() { Name = "Scheduled runs" })).ToContainTextAsync("guests: ");
        await installation.Server.Send(HttpMethod.Patch, $"/api/agents/{guest}", JsonNode.Parse("""{"tags":[]}"""));

        await tab.Visit("/groups?new=true");
        await page.Locator("input[name=name]").FillAsync("app=cache");
        await Field("Which machines").SelectOptionAsync("names");
        await Field("Add a name").FillAsync("cache-server");
        await Click("Save group");
        await Expect(page.GetByRole(AriaRole.Row, new() { Name = "app=cache" })).ToContainTextAsync("1 member");

        ILocator Field(string label) => page.GetByLabel(label, new() { Exact = true });

        Task Click(string name) => page.GetByRole(AriaRole.Button, new() { Name = name, Exact = true }).ClickAsync();
    });
}
