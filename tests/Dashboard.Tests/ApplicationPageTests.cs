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
        await staged.Fleet["pve1"].Report(Success(await staged.Fleet["pve1"].TakePatch("shop", "dry-run"), "dry-run"));

        await tab.Visit("/agents/shop");
        var list = page.GetByRole(AriaRole.Table, new() { Name = "Pending updates" });
        await Expect(list).ToContainTextAsync("Update available");
        await Expect(list).ToContainTextAsync("The registry answers 429.");
        await Expect(list).Not.ToContainTextAsync(New);
        await DashboardPageTests.Inspect(tab, "applications", Look.DarkPhone, Look.Light);
        await tab.Become(Look.Light);

        await Button("Hold compose:shop/web").ClickAsync();
        await Expect(Button("Install 1 update…")).ToHaveCountAsync(0);
        await Expect(page.GetByLabel("Facets")).ToContainTextAsync("1 held");
        await Expect(page.GetByText("Other holds")).ToHaveCountAsync(0);
        await staged.TakePicture("applications-held", Look.Light, wholePage: true);
        await list.GetByLabel("Release hold of compose:shop/web").ClickAsync();
        await Button("Install 1 update…").ClickAsync();
        await Expect(page.GetByRole(AriaRole.Dialog)).ToContainTextAsync("No snapshot is taken first");
        await Button("Install").ClickAsync();
        var job = await staged.Fleet["pve1"].TakePatch("shop", "apply");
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
    [Long] // OneListTests has the rules
    public async Task One_button_installs_packages_and_images_and_one_note_says_what_a_helper_script_needs()
    {
        await using var staged = await StagedServer.Start();
        var (tab, page) = (staged.Tab, staged.Tab.Page);
        var shop = new StagedGuest("shop") { Updates = [new("curl", "8.14.1-1", "8.14.1-2", Security: true)], Sources = ["compose"] };
        await staged.Fleet.AddCluster("home", new StagedHost("pve1", shop));
        var host = staged.Fleet["pve1"];
        await staged.Fleet.Send("POST", "/api/patches", """{"agent_id":"shop","mode":"dry-run","source":"compose"}""");
        await host.Report(Success(await host.TakePatch("shop", "dry-run"), "dry-run"));
        await staged.Fleet.Send("POST", "/api/patches", """{"agent_id":"shop","mode":"dry-run","source":"application"}""");
        await host.Report(HelperFound(await host.TakePatch("shop", "dry-run")));

        var watched = new StagedHost("attic", shop with { Name = "files", Sources = [] }) { WatchOnly = true };
        await staged.Fleet.AddCluster("attic", watched);
        await tab.Visit("/agents/files");
        await Expect(page.GetByText("Watch only: attic")).ToBeVisibleAsync();
        await Expect(page.GetByRole(AriaRole.Button, new() { Name = "Install" })).ToHaveCountAsync(0);
        await tab.Visit("/updates");
        await Expect(Button("Install updates on 1 machine…")).ToBeVisibleAsync();
        await DashboardPageTests.Inspect(tab, "updates-watch-only", Look.DarkPhone, Look.Light);
        await tab.Become(Look.Light);

        await tab.Visit("/");
        await Button("Install updates…").ClickAsync();
        await Expect(page.GetByRole(AriaRole.Dialog)).ToContainTextAsync("Watch only: attic");
        await Expect(page.GetByRole(AriaRole.Dialog)).ToContainTextAsync("shop gets 1 package and 1 image");
        await Expect(page.GetByRole(AriaRole.Dialog)).ToContainTextAsync("1 machine has no restore point");
        await DashboardPageTests.Inspect(tab, "install-all", Look.DarkPhone, Look.Light);
        await tab.Become(Look.Light);

        await staged.Fleet.Send("PUT", "/api/protections/default", """{"method":"snapshot"}""");
        await tab.Visit("/agents/shop");
        var note = page.GetByLabel("What the update still needs");
        await Expect(note.GetByRole(AriaRole.Listitem)).ToHaveCountAsync(3);
        await Expect(page.GetByLabel("Install application:pihole")).ToBeDisabledAsync();
        await DashboardPageTests.Inspect(tab, "one-list", Look.DarkPhone, Look.Light);
        await staged.TakePicture("one-list", Look.Phone, wholePage: true);
        await tab.Become(Look.Light);
        await Button("Allow for this machine").ClickAsync();
        await host.Report(HelperFound(await host.TakePatch("shop", "dry-run")));
        await Expect(note.GetByRole(AriaRole.Listitem)).ToContainTextAsync([new Regex("update.commands")]);
        await Expect(note.GetByRole(AriaRole.Listitem)).ToHaveCountAsync(1);

        await Button("Install 2 updates").ClickAsync();
        await Expect(page).ToHaveURLAsync(new Regex("/operations.batch="));
        var batch = (await staged.Admin.Get($"/api/patches/batches/{page.Url.Split('=')[1]}")).Json.GetProperty("targets");
        Assert.Equal(["packages", "compose"], batch.EnumerateArray().Select(task => task.GetProperty("source").GetString()));
        Assert.True(await host.TakePatch("shop", "apply") is { Mode: PatchMode.Apply, Source: null, Plan: not null });
        Assert.Empty(tab.Complaints);

        ILocator Button(string name) => page.GetByRole(AriaRole.Button, new() { Name = name, Exact = true });

        static JobReport HelperFound(PatchJob job) => Success(job, "dry-run") with
        {
            StandardOutput = """
                {"mode":"dry-run","packages":[],"kept_back":[],"held":[],"removed":[],"failed":[],"applications":[
                {"name":"application:pihole","state":"unknown","installed":"6.1","reason":"Its newest version is not known.",
                "origin":"https://raw.githubusercontent.com/community-scripts/ProxmoxVE/main/ct/pihole.sh"}]}
                """,
        };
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
        await page.GetByText("Your own commands", new() { Exact = true }).ClickAsync();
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
