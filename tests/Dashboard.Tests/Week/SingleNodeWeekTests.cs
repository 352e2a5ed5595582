using System.Net;
using System.Text.Json;
using Microsoft.Playwright;
using MimeKit;
using MimeKit.Text;
using NannyOrleans.Api.Tests.Alerts;
using NannyOrleans.Browsing;
using NannyOrleans.Protocol.Inventories;
using NannyOrleans.Protocol.Jobs;
using static Microsoft.Playwright.Assertions;

namespace NannyOrleans.Dashboard.Tests.Week;

/// <summary>A week of a single node with nine guests, as its owner sees it. Server, browser and mail server are real.</summary>
[Long]
public sealed class SingleNodeWeekTests
{
    private readonly HashSet<string> readEmails = [];
    private DateTime monday;
    private Receivers world = null!;
    private PlayedHomelab lab = null!;
    private Tab tab = null!;

    private ILocator Headline => tab.Page.Locator(".fleet-state .headline");

    [Fact]
    public async Task Only_the_approval_and_the_outage_reach_the_owner()
    {
        Assert.SkipUnless(File.Exists(Chromium.Path), "A browser needs the Debian package chromium-headless-shell.");
        var limit = (float)Waiting.Limit.TotalMilliseconds;
        SetDefaultExpectTimeout(limit);
        monday = Enumerable.Range(7, 40).Select(days => DateTime.UtcNow.Date.AddDays(days))
            .First(day => day is { DayOfWeek: DayOfWeek.Saturday, Day: <= 7 }).AddDays(-5);
        await using var receivers = world = await Receivers.Start();
        await using var homelab = lab = await PlayedHomelab.Start(At(0, 12), world.Certificate, CreateGuests());
        await using var chromium = await Chromium.Start();
        await using var opened = tab = await Tab.Open(chromium.Browser, lab.Url, Look.Light, limit);

        await Installation.Browse(tab, async _ =>
        {
            await GoThroughTheChecklist();
            await InstallNightlyFix();
            await ApproveReboot();
            await PlaySunday();
        });
    }

    private static GuestSeen[] CreateGuests()
    {
        GuestSeen[] guests =
        [
            .. "pihole caddy nextcloud jellyfin gitea nas".Split(' ').Select(name => PlayedFleet.Guest(name)),
            PlayedFleet.Guest("windows") with { Type = GuestType.Qemu, OsType = "win11", Os = null },
            PlayedFleet.Guest("old-wiki") with { Status = GuestStatus.Stopped },
            PlayedFleet.Guest("sandbox", "nanny-ignore"),
        ];
        return [.. guests.Select((guest, at) => guest with { Vmid = new(100 + at), OnBoot = true, OldCode = new([], []), Snapshots = [] })];
    }

    private async Task GoThroughTheChecklist()
    {
        await Visit("/");
        await Expect(tab.Page.GetByLabel("Install security updates every night")).ToBeCheckedAsync();
        await Inspect("checklist");
        await Click("Set up");
        await Click("Leave off");
        await Click("Use email");
        (string Label, string Text)[] fields =
            [("To", "me@example.org"), ("SMTP server", $"localhost:{world.MailPort}"), ("User", "me"), ("Password", Receivers.Password)];
        foreach (var (label, text) in fields)
        {
            await tab.Page.GetByLabel(label, new() { Exact = true }).FillAsync(text);
        }

        await tab.Page.GetByLabel("Encryption").SelectOptionAsync("starttls");
        await Click("Save target");
        await Expect(tab.Page.GetByText("5 of 5 done")).ToBeVisibleAsync();
        await AwaitHeadline("Nothing needs attention");
        await Expect(tab.Page.Locator(".fleet-state")).ToContainTextAsync("1 stopped 1 unsupported 1 ignored", new() { UseInnerText = true });
        await Inspect("calm");
    }

    private async Task InstallNightlyFix()
    {
        lab.Offer("pihole", new("openssl", "3.0.15", "3.0.16", Security: true), new("tzdata", "2026a", "2026b"));
        lab.Offer("sandbox", [new("openssl", "3.0.15", "3.0.16", Security: true)]);
        await PlayNight(1);

        var (guest, job) = Assert.Single(lab.Installed);
        Assert.Equal(("pihole", true, true), (guest, job.SecurityOnly, job.Protection!.IsNightly));
        await lab.SetClockTo(At(1, 8));
        await AwaitHeadline("Nothing needs attention");
        await Expect(tab.Page.Locator(".machine-tile", new() { HasText = "pihole" })).ToContainTextAsync("scheduled for Sunday 03:00");
        await Inspect("scheduled");
        await tab.Page.ScreenshotAsync(new() { Path = $"{Installation.Evidence}/manual/single-node-light.png" });
        await Visit("/schedules");
        await Inspect("automation");
        await tab.Page.ScreenshotAsync(new() { Path = $"{Installation.Evidence}/manual/automation-light.png" });
        await Visit("/agents/pihole");
        await Inspect("scheduled-guest");
        foreach (var day in (int[])[2, 3, 4])
        {
            await PlayNight(day);
        }

        Assert.Empty(ListNewEmails().Select(email => email.TextBody));
    }

    private async Task ApproveReboot()
    {
        lab.Publish("proxmox-kernel-6.17.9-1-pve-signed");
        await lab.SetClockTo(At(4, 9));
        var request = await AwaitEmail();
        Assert.Matches("Approval needed: Update and reboot pve1 on Saturday .* at 03:00", request.Subject);
        Assert.Matches(@"8 guests are down for about \d+ minutes", request.TextBody);

        await Follow(request, "/schedules/hosts", "plan-email");
        await Expect(tab.Page.GetByRole(AriaRole.Main)).ToContainTextAsync("8 guests are down for about");
        await Inspect("approval");
        await Click("Approve");
        await Expect(tab.Page.GetByText("Approved.")).ToBeVisibleAsync();
        await PlayNight(5);
        await Play("hosts", At(5, 3));

        Assert.Single(lab.Done, work => work.Job is RebootHost);
        var campaign = (await lab.Admin.Get("/api/campaigns")).Json[0];
        await Visit($"/campaigns/{campaign.GetProperty("cluster")}/{campaign.GetProperty("id")}");
        await Expect(tab.Page.GetByRole(AriaRole.Main)).ToContainTextAsync("pve1");
        Assert.DoesNotMatch("(?i)votes|migrat", await tab.Page.GetByRole(AriaRole.Main).InnerTextAsync());
        await Inspect("node-result");
        await Visit("/campaigns/new");
        await Expect(tab.Page.GetByRole(AriaRole.Main)).ToContainTextAsync("pve1");
        Assert.DoesNotMatch("(?i)votes|migrat|order of", await tab.Page.GetByRole(AriaRole.Main).InnerTextAsync());
        await Inspect("node-update");
    }

    private async Task PlaySunday()
    {
        lab.Offer("caddy", [new(PlayedHomelab.Revertible, "1.22", "1.26")]);
        lab.Offer("jellyfin", [new(PlayedHomelab.Fatal, "10.9", "10.10")]);
        await PlayNight(6);
        Assert.Empty(ListNewEmails().Select(email => email.TextBody));
        await Play("guests", At(6, 3));

        var outage = await AwaitEmail();
        Assert.Contains("jellyfin is down", outage.Subject);
        Assert.Contains($"({Chromium.Zone.Id})", outage.TextBody);
        await lab.SetClockTo(At(6, 4));
        await lab.SetClockTo(At(6, 9));
        await AwaitHeadline("jellyfin is down");
        await Inspect("sunday");
        Assert.Matches("(?s)jellyfin.*port 8096.*caddy.*nginx.*pihole.*tzdata", (await lab.Admin.Get("/api/last-report")).Body);
        Assert.Empty(ListNewEmails().Select(email => email.TextBody));

        // The first click is in the email, and the second one confirms.
        await Follow(outage, "repair=true", "outage");
        var confirm = tab.Page.GetByRole(AriaRole.Dialog).GetByRole(AriaRole.Button, new() { Name = "Roll back", Exact = true });
        await Expect(confirm).ToBeVisibleAsync();
        await Expect(tab.Page.Locator("main .note")).ToHaveCountAsync(1);
        await Inspect("repair");
        await confirm.ClickAsync();
        await lab.Until(() => lab.Admin.Get("/api/attention"), answer => answer.Text("headline") is not "jellyfin is down", "the repair");
    }

    private DateTimeOffset At(int day, int hour)
    {
        var local = DateTime.SpecifyKind(monday.AddDays(day).AddHours(hour), DateTimeKind.Unspecified);
        return new(local, Chromium.Zone.GetUtcOffset(local));
    }

    private async Task PlayNight(int day)
    {
        await Play("node-security", At(day - 1, 23));
        await Play("security", At(day, 1));
    }

    private async Task Play(string schedule, DateTimeOffset window)
    {
        await lab.SetClockTo(window.AddSeconds(-10));
        await lab.Until(
            () => lab.Admin.Get($"/api/schedules/{schedule}/runs"), runs => runs.Json.EnumerateArray().Any(HasEnded), $"the run of {window}");

        bool HasEnded(JsonElement run) =>
            run.GetProperty("start").GetDateTimeOffset() == window && run.GetProperty("ended_at").ValueKind is JsonValueKind.String;
    }

    private async Task AwaitHeadline(string text)
    {
        await lab.Until(() => lab.Admin.Get("/api/attention"), answer => answer.Text("headline") == text, text);
        await Visit("/");
        await Expect(Headline).ToHaveTextAsync(text);
    }

    private MimeMessage[] ListNewEmails() => [.. world.Mails.Where(readEmails.Add).Select(file => MimeMessage.Load(file))];

    private async Task<MimeMessage> AwaitEmail() =>
        Assert.Single(await lab.Until(() => Task.FromResult(ListNewEmails()), emails => emails.Length > 0, "an email"));

    private async Task Follow(MimeMessage email, string link, string picture)
    {
        await Chromium.SignIn(tab.Page.Context, lab.Url, "admin", Person.Password);
        await tab.VisitStill("about:blank");
        await tab.Page.SetContentAsync(email.HtmlBody ?? RenderPlainText(email));
        await Inspect(picture, isOurPage: false);
        if (picture is "outage")
        {
            var path = $"{Installation.Evidence}/manual/run-report-light.png";
            await tab.Page.Locator("body > *").First.ScreenshotAsync(new() { Path = path });
        }

        var address = await tab.Page.Locator($"a[href*='{link}']").First.GetAttributeAsync("href");
        await tab.Visit(address!);
    }

    // As a mail program shows it, with the subject on top and a link that can be clicked.
    private static string RenderPlainText(MimeMessage email)
    {
        var body = new TextToHtml { OutputHtmlFragment = true }.Convert(email.TextBody!);
        return $"""
            <div style="max-width: 560px; padding: 20px; font: 15px/1.5 sans-serif; overflow-wrap: anywhere">
            <h3 style="margin-top: 0">{WebUtility.HtmlEncode(email.Subject)}</h3>{body}</div>
            """;
    }

    private async Task Visit(string path)
    {
        await Chromium.SignIn(tab.Page.Context, lab.Url, "admin", Person.Password);
        await tab.Visit(path);
    }

    private Task Click(string name) => tab.Page.GetByRole(AriaRole.Button, new() { Name = name, Exact = true }).ClickAsync();

    private async Task Inspect(string name, bool isOurPage = true)
    {
        foreach (var look in new[] { Look.DarkPhone, Look.Phone, Look.Dark, Look.Light })
        {
            await tab.Become(look);
            Assert.False(await tab.IsTooWide(), $"{name} is wider than the window ({look.Name}).");
            await tab.Page.ScreenshotAsync(new() { Path = $"{Installation.Evidence}/week/{name}-{look.Name}.png", FullPage = true });
        }

        if (isOurPage)
        {
            await tab.Page.HasNoViolation();
        }
    }
}
