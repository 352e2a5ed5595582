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
        await fleet.AddCluster("home", new StagedHost("pve1", new("caddy"), gitea, onDir, vm));
        await Expect(list).ToContainTextAsync("2 guests get a snapshot, and a bad update is undone. 1 guest gets only a backup");
        await Expect(list).ToContainTextAsync("1 VM, 1 helper script. Update these too?");
        await Expect(list).ToContainTextAsync("nannyagent set update_commands true");
        await DashboardPageTests.Inspect(tab, "checklist-question", Look.Light, Look.Phone);
        await tab.Become(Look.Phone);
        await page.EvaluateAsync("() => { window.clicks = 0; document.addEventListener('click', () => window.clicks++, true); }");
        await Click("Set up");
        await Expect(list).ToContainTextAsync("Hosts wait for your approval each time.");
        await Click("Update these too");
        await Expect(list).ToContainTextAsync("They are allowed, and are updated with the packages.");
        await fleet.AllowCommands("pve1");
        await Click("Use mail");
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
        Assert.Equal(DayOfWeek.Sunday, next.GetProperty("start").GetDateTimeOffset().UtcDateTime.DayOfWeek);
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
        await Expect(page.GetByText("Vulnerabilities are not checked on 5 machines: advisories are off.")).ToBeVisibleAsync();
        Assert.Empty(tab.Complaints);

        Task Click(string name) => list.GetByRole(AriaRole.Button, new() { Name = name, Exact = true }).ClickAsync();

        async Task Type(string label, string text)
        {
            var field = list.GetByLabel(label, new() { Exact = true });
            await field.ClickAsync();
            await field.FillAsync(text);
        }
    }
}
