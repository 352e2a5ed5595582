using System.Text.Json;
using System.Text.RegularExpressions;
using Microsoft.Playwright;
using NannyOrleans.Browsing;
using NannyOrleans.Dashboard.Tests.Pictures;
using NannyOrleans.Protocol.Applications;
using NannyOrleans.Protocol.Jobs;
using static Microsoft.Playwright.Assertions;

namespace NannyOrleans.Dashboard.Tests;

/// <summary>A guest's images and settings on their pages. Its host is played.</summary>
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
        await staged.Fleet["pve1"].Report(Success(await staged.Fleet["pve1"].NextPatch(), "dry-run"));

        await tab.Visit("/agents/shop");
        var list = page.GetByRole(AriaRole.Table, new() { Name = "Applications" });
        await Expect(list).ToContainTextAsync("Update available");
        await Expect(list).ToContainTextAsync("The registry answers 429.");
        await Expect(list).Not.ToContainTextAsync(New);
        await DashboardPageTests.Inspect(tab, "applications", Look.DarkPhone, Look.Light);
        await tab.Become(Look.Light);

        await Button("Hold compose:shop/web").ClickAsync();
        await Expect(Button("Update applications…")).ToBeDisabledAsync();
        await Expect(page.GetByLabel("Facets")).ToContainTextAsync("1 held");
        await Expect(page.GetByText("Other holds")).ToHaveCountAsync(0);
        await staged.TakePicture("applications-held", Look.Light, wholePage: true);
        await list.GetByLabel("Release hold of compose:shop/web").ClickAsync();
        await Button("Update applications…").ClickAsync();
        await Button("Update").ClickAsync();
        var job = await staged.Fleet["pve1"].NextPatch();
        Assert.Equal([$"compose:shop/web={New}"], job.Versions);
        await Expect(page).ToHaveURLAsync($"/operations/{job.Id}");

        var failed = new CommandRun(CommandMoment.After, Succeeded: false) { ExitCode = 5, Problem = "exit code 5: Unit queue not found." };
        await staged.Fleet["pve1"].Report(Success(job, "apply") with { Commands = [new(CommandMoment.Before, Succeeded: true), failed] });
        await Expect(page.GetByLabel("Commands").GetByRole(AriaRole.Listitem))
            .ToContainTextAsync([new Regex("Before the update.*Succeeded", RegexOptions.Singleline), new Regex("Unit queue not found")]);
        await DashboardPageTests.Inspect(tab, "application-task", Look.DarkPhone, Look.Light);
        Assert.Empty(tab.Complaints);

        ILocator Button(string name) => page.GetByRole(AriaRole.Button, new() { Name = name, Exact = true });
    }

    [Fact]
    [Long]
    public async Task Guest_settings_are_saved_after_a_question_and_a_wrong_field_loses_nothing()
    {
        await using var staged = await StagedServer.Start();
        var (tab, page) = (staged.Tab, staged.Tab.Page);
        await staged.Fleet.AddCluster("home", new StagedHost("pve1", new StagedGuest("shop")));
        await tab.Visit("/settings/guests?scope=shop");

        await Field("allow_commands").SelectOptionAsync(bool.TrueString);
        await Button("Add application").ClickAsync();
        await Field("applications[0].name").FillAsync("pi-hole");
        await Field("applications[0].repository").FillAsync("pi-hole");
        await Field("applications[0].version_command").FillAsync("pihole -v");
        await Field("applications[0].update_command").FillAsync("pihole -up");
        await Field("before.command").FillAsync("systemctl stop queue");
        await Field("before.timeout_seconds").FillAsync("10m");
        await Save();
        await Expect(page.GetByText("Write OWNER/NAME")).ToHaveCountAsync(1);
        Assert.Equal("[]", (await staged.Admin.Get("/api/guest-settings")).Body);
        await DashboardPageTests.Inspect(tab, "guest-settings", Look.DarkPhone, Look.Light);
        await tab.Become(Look.Light);

        await Field("applications[0].repository").FillAsync("pi-hole/pi-hole");
        await Save();
        await Expect(page.GetByText("Commands are allowed. A command updates pi-hole.")).ToBeVisibleAsync();
        var expected = JsonElement.Parse("""
            {"allow_commands":true,"before":{"command":"systemctl stop queue","timeout_seconds":600},
            "applications":[{"name":"pi-hole","version_command":"pihole -v","update_command":"pihole -up",
            "repository":"https://github.com/pi-hole/pi-hole"}]}
            """);
        var saved = (await staged.Admin.Get("/api/guest-settings/shop")).Json.GetProperty("spec");
        Assert.True(JsonElement.DeepEquals(expected, saved), saved.ToString());
        Assert.Empty(tab.Complaints);

        ILocator Field(string name) => page.Locator($"[name='{name}']");

        ILocator Button(string name) => page.GetByRole(AriaRole.Button, new() { Name = name, Exact = true });

        async Task Save()
        {
            await Button("Save settings").ClickAsync();
            await Button("Allow and save").ClickAsync();
        }
    }

    private static JobReport Success(PatchJob job, string mode)
    {
        string[] none = [];
        object[] applications =
        [
            new { name = "compose:shop/db", state = "current", installed = Old, newest = Old, origin = "postgres:17" },
            new { name = "compose:shop/web", state = "newer", installed = Old, newest = New, origin = "ghcr.io/acme/shop:2" },
            new { name = "compose:shop/cache", state = "rate-limited", origin = "valkey/valkey:8", reason = "The registry answers 429." },
        ];
        object[] packages = [new { name = "compose:shop/web", from = Old, to = New, origin = "ghcr.io/acme/shop:2" }];
        var findings = new { mode, packages, kept_back = none, held = none, removed = none, failed = none, applications };
        return new(job.Id, JobOutcome.Succeeded, null)
        {
            ExitCode = 0,
            StandardOutput = JsonSerializer.Serialize(findings),
            StartedAt = DateTimeOffset.UtcNow,
            CompletedAt = DateTimeOffset.UtcNow,
        };
    }
}
