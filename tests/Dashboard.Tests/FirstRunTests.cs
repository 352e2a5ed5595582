using Microsoft.Playwright;
using NannyOrleans.Api.Tests.Alerts;
using NannyOrleans.Api.Tests.Support;
using NannyOrleans.Browsing;
using NannyOrleans.Dashboard.Tests.Pictures;
using NannyOrleans.Protocol.Inventories;
using static Microsoft.Playwright.Assertions;

namespace NannyOrleans.Dashboard.Tests;

/// <summary>The first hour: an empty server, its first host, and the checklist.</summary>
public sealed class FirstRunTests
{
    [Fact]
    public async Task From_the_first_host_to_snapshots_Sundays_and_mail_in_ten_clicks()
    {
        Assert.SkipUnless(File.Exists(Chromium.Path), "A browser needs the Debian package chromium-headless-shell.");
        var limit = (float)Waiting.Limit.TotalMilliseconds;
        SetDefaultExpectTimeout(limit);
        using var directory = new DataDirectory();
        await using var world = await Receivers.Start();
        await using var server =
            await ServerProcess.Start(directory.PathOf("data"), Person.Password, more: ("SSL_CERT_FILE", world.Certificate));
        var admin = await new Caller(server.Url).SignIn("admin", Person.Password);
        await using var fleet = new StagedFleet(admin, server.Url);
        await using var chromium = await Chromium.Start();
        await using var tab = await Tab.Open(chromium.Browser, server.Url, Look.Phone, limit);
        var page = tab.Page;
        await Chromium.SignIn(page.Context, server.Url, "admin", Person.Password);
        await tab.Visit("/");
        await tab.Mark();
        var list = page.GetByRole(AriaRole.Region, new() { Name = "Get started" });
        await Expect(list).ToContainTextAsync($"nannyagent register --api-url {server.Url.ToString().TrimEnd('/')}");
        await page.HasNoViolation();
        Assert.False(await tab.IsTooWide(), "It is wider than the phone.");

        var onDir = new StagedGuest("pihole") { Differs = guest => guest with { NoSnapshot = "rootfs is on a storage of type dir" } };
        var gitea = new StagedGuest("gitea") { Sources = ["application"] };
        var vm = new StagedGuest("db") { Differs = guest => guest with { Type = GuestType.Qemu, OsType = "l26", QemuAgent = true } };
        var host = new StagedHost("pve1", new("caddy"), gitea, onDir, vm) { MoreCapabilities = [Capability.Isolation] };
        await fleet.AddCluster("home", host);
        await Expect(list).ToContainTextAsync(
            "2 guests get a snapshot. By default, it is only rolled back automatically while clients are kept out. "
            + "1 guest gets only a backup");
        await Expect(list.GetByLabel("Run 1 helper script")).ToBeCheckedAsync();
        await list.GetByLabel("Update 1 VM").UncheckAsync();
        await Expect(list).ToContainTextAsync("nannyagent set update_commands true");
        await DashboardPageTests.Inspect(tab, "checklist-question", Look.Light, Look.Phone);
        await tab.Become(Look.Phone);
        await page.EvaluateAsync("() => { window.clicks = 0; document.addEventListener('click', () => window.clicks++, true); }");
        await Click("Set up");
        await Expect(list).ToContainTextAsync("Nodes wait for your approval each time.");
        await Click("Turn on selected");
        await Expect(list).ToContainTextAsync("Declined: Update 1 VM.");
        await fleet.AllowCommands("pve1");
        await Click("Use email");
        await Type("To", "me@example.org");
        await Type("SMTP server", $"localhost:{world.MailPort}");
        await Type("User", "me");
        await Type("Password", Receivers.Password);
        await list.GetByLabel("Encryption").SelectOptionAsync("starttls"); // only for loopback
        await Click("Save target");
        await Click("Send a test");
        await Expect(list).ToContainTextAsync("Delivered: 250 OK");
        await Expect(list).ToContainTextAsync("4 of 5 done");
        const int ClicksForEncryption = 1; // choosing an option raises no event of a click
        Assert.InRange(await page.EvaluateAsync<int>("window.clicks") + ClicksForEncryption, 1, 10);
        Assert.True(await tab.IsMarked());
        await Expect(page).ToHaveURLAsync("/");

        Assert.Single(world.Mails);
        var protection = (await admin.Get("/api/protections/default")).Json.GetProperty("spec");
        Assert.Equal("snapshot-or-backup", $"{protection.GetProperty("method")}");
        var next = (await admin.Get("/api/schedules/guests")).Json.GetProperty("next");
        var start = TimeZoneInfo.ConvertTime(next.GetProperty("start").GetDateTimeOffset(), Chromium.Zone);
        Assert.Equal((DayOfWeek.Sunday, 3), (start.DayOfWeek, start.Hour));
        Assert.Equal("me@example.org", $"{(await admin.Get("/api/notifications/targets")).Json[0].GetProperty("spec").GetProperty("to")}");
        var rules = (await admin.Get("/api/notifications/rules")).Json.EnumerateArray().Select(rule => rule.GetProperty("spec"));
        Assert.Contains(("warning", ""), rules.Select(rule => ($"{rule.GetProperty("severity")}", $"{rule.GetProperty("digest")}")));

        // The list stays until advisories have a yes or a no. The addresses of a test's server are empty.
        await tab.Visit("/");
        await Expect(list.GetByRole(AriaRole.Button, new() { Name = "Leave off" })).ToBeVisibleAsync();
        await Click("Download advisories");
        await Expect(list).ToContainTextAsync("5 of 5 done");
        Assert.True((await admin.Get("/api/advisories")).Json.GetProperty("download").GetBoolean());

        Assert.Equal(204, (await admin.Send("DELETE", "/api/advisories/feeds")).Status);
        await tab.Visit("/");
        await Expect(page.GetByRole(AriaRole.Region, new() { Name = "State of the fleet" })).ToBeVisibleAsync();
        await Expect(page.GetByText("Vulnerabilities are not checked on 4 machines: advisories are off.")).ToBeVisibleAsync();

        // A later offer is one row below the headline, and accepting it leaves the declined one off.
        (await admin.PostLikeCurl("/api/schedules", """{"name":"more","action":"campaign","when":"third Friday 03:00"}""")).Is(201);
        await tab.Visit("/");
        var row = page.GetByRole(AriaRole.Region, new() { Name = "Open offers" });
        await Expect(row).ToContainTextAsync("2 offers: Remove old kernels");
        await Expect(page.GetByRole(AriaRole.Region, new() { Name = "State of the fleet" })).ToBeVisibleAsync();
        await row.GetByRole(AriaRole.Button, new() { Name = "Review" }).ClickAsync();
        await Expect(row.GetByLabel("Update 1 VM")).Not.ToBeCheckedAsync();
        await DashboardPageTests.Inspect(tab, "offer-row", Look.Light, Look.Phone);
        await row.GetByRole(AriaRole.Button, new() { Name = "Turn on selected" }).ClickAsync();
        await Expect(row).ToHaveCountAsync(0);
        Assert.Contains("\"remove_old_kernels\":true", (await admin.Get("/api/schedules/more")).Body);
        Assert.Equal("1 VM", (await admin.Get("/api/coverage")).Text("found"));

        // The same form stays available, refuses a conflict without losing the input, and pauses everything.
        await tab.Visit("/schedules");
        await Expect(page.GetByRole(AriaRole.Region, new() { Name = "Your own schedules" })).ToContainTextAsync("Third Friday");
        await page.GetByLabel("Reboot on Sundays when needed").UncheckAsync();
        await page.GetByLabel("Time of the security updates").FillAsync("02:30");
        await Press("Save");
        await Expect(page.GetByRole(AriaRole.Alert)).ToContainTextAsync("would overlap with that of the weekly update");
        await DashboardPageTests.Inspect(tab, "automation-conflict", Look.Light, Look.DarkPhone);
        await page.GetByLabel("Time of the security updates").FillAsync("00:30");
        await Press("Save");
        await Expect(page.GetByText("Saved.", new() { Exact = true })).ToBeVisibleAsync();
        Assert.Contains("daily at 00:30", (await admin.Get("/api/schedules/security")).Body);
        Assert.Contains("\"enabled\":false", (await admin.Get("/api/schedules/restarts")).Body);
        await Press("Pause until…");
        await page.GetByLabel("Last paused day").FillAsync($"{DateTime.UtcNow.AddDays(9):yyyy-MM-dd}");
        await DashboardPageTests.Inspect(tab, "pause-until", Look.Phone);
        await Press("Pause");
        await Expect(page.GetByText("Automatic updates are paused until")).ToBeVisibleAsync();
        await Expect(page.GetByRole(AriaRole.Region, new() { Name = "Coming up" })).ToContainTextAsync("Skipped.");
        Assert.Empty(tab.Complaints);

        Task Click(string name) => list.GetByRole(AriaRole.Button, new() { Name = name, Exact = true }).ClickAsync();

        Task Press(string name) => page.GetByRole(AriaRole.Button, new() { Name = name, Exact = true }).ClickAsync();

        async Task Type(string label, string text)
        {
            var field = list.GetByLabel(label, new() { Exact = true });
            await field.ClickAsync();
            await field.FillAsync(text);
        }
    }

    [Fact]
    [Long]
    public async Task Day_time_and_zone_can_be_chosen_and_presets_in_UTC_are_pointed_out()
    {
        Installation.Need();
        var limit = (float)Waiting.Limit.TotalMilliseconds;
        SetDefaultExpectTimeout(limit);
        using var directory = new DataDirectory();
        await using var server = await ServerProcess.Start(directory.Path, Person.Password);
        var admin = await new Caller(server.Url).SignIn("admin", Person.Password);
        await using var chromium = await Chromium.Start();
        await using var tab = await Tab.Open(chromium.Browser, server.Url, Look.Light, limit);
        var page = tab.Page;
        await Chromium.SignIn(page.Context, server.Url, "admin", Person.Password);
        await page.Context.AddCookiesAsync([new() { Name = "nanny_zone", Value = "Asia/Tokyo", Url = server.Url.ToString() }]);
        await tab.Visit("/");
        await Expect(page.GetByLabel("Time zone")).ToHaveValueAsync(Chromium.Zone.Id);

        await page.GetByLabel("Weekday of the weekly update").SelectOptionAsync("Saturday");
        await page.GetByLabel("Time of the weekly update").FillAsync("23:30");
        await page.GetByLabel("Time zone").FillAsync("UTC");
        await Expect(page.GetByLabel("Reboot on Sundays when needed")).ToBeCheckedAsync();
        await Button("Set up").ClickAsync();
        await AwaitSchedules("UTC");

        await Expect(Button("Keep UTC")).ToBeVisibleAsync();
        await DashboardPageTests.Inspect(tab, "utc-presets", Look.Phone, Look.Light);
        await Button("Keep UTC").ClickAsync();
        await Expect(Button("Keep UTC")).ToHaveCountAsync(0);
        await page.EvaluateAsync("() => localStorage.clear()");
        await tab.Visit("/schedules");
        await Button($"Use {Chromium.Zone.Id}").ClickAsync();
        await AwaitSchedules(Chromium.Zone.Id);
        await Expect(Button("Keep UTC")).ToHaveCountAsync(0);
        var restarts = (await admin.Get("/api/schedules/restarts")).Json.GetProperty("spec");
        Assert.Equal("proxmox_role=='guest'", $"{restarts.GetProperty("filter")}");
        Assert.True(restarts.GetProperty("options").GetProperty("reboot_server").GetBoolean());
        Assert.Empty(tab.Complaints);

        ILocator Button(string name) => page.GetByRole(AriaRole.Button, new() { Name = name, Exact = true });

        Task AwaitSchedules(string zone) => Waiting.Until(
            async () => (await admin.Get("/api/schedules")).Json.EnumerateArray().Select(schedule => schedule.GetProperty("spec"))
                .Select(spec => $"{spec.GetProperty("when")} {spec.GetProperty("time_zone")}").ToHashSet(),
            times => times.SetEquals(
            [
                $"every Saturday at 23:30 {zone}", $"first Friday at 23:30 {zone}", $"every Sunday at 00:30 {zone}",
                $"daily at 21:30 {zone}", $"daily at 19:30 {zone}",
            ]),
            $"the schedules in {zone}");
    }
}
