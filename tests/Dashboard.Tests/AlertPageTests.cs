using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using System.Text.Json.Nodes;
using Microsoft.Playwright;
using NannyOrleans.Api.Tests.Alerts;
using NannyOrleans.Browsing;
using static Microsoft.Playwright.Assertions;

namespace NannyOrleans.Dashboard.Tests;

public sealed class AlertPageTests(Installation installation)
{
    [Fact]
    [Long]
    public async Task A_certificate_is_trusted_after_a_failed_test_and_no_longer_when_its_field_is_emptied()
    {
        Installation.Need();
        using var directory = new DataDirectory();
        await using var world = await Receivers.Start();
        await using var server = await Server.Start(directory.PathOf("data"));
        await using var tab = await installation.Open(Look.Light, new(server.Url));
        var page = tab.Page;
        await Chromium.SignIn(page.Context, new(server.Url), "admin", Server.Password);
        using var certificate = X509CertificateLoader.LoadCertificateFromFile(world.Certificate);
        var fingerprint = BitConverter.ToString(certificate.GetCertHash(HashAlgorithmName.SHA256)).Replace('-', ':');
        var card = page.GetByRole(AriaRole.Listitem, new() { Name = "Target mail" });
        await tab.Visit("/notifications");
        await Click("Email");
        await Fill("To", "me@example.org");
        await Fill("SMTP server", $"starttls://localhost:{world.MailPort}");
        await Fill("User", "me");
        await Fill("Password", Receivers.Password);
        await SaveAndTest(fingerprint);
        await DashboardPageTests.Inspect(tab, "target-untrusted", Look.Light, Look.DarkPhone);

        await tab.Become(Look.Light);
        await Click("Trust this certificate…");
        await Expect(page.GetByLabel("Fingerprint", new() { Exact = true })).ToHaveValueAsync(fingerprint);
        await Click("Save target");
        await Expect(page.GetByText("Give the password or token again.")).ToBeVisibleAsync();
        await DashboardPageTests.Inspect(tab, "target-trust", Look.Light);
        await Fill("Password", Receivers.Password);
        await SaveAndTest("Delivered: 250 OK");

        await card.GetByLabel("Change mail").ClickAsync();
        await Click("Edit");
        await Fill("Fingerprint", string.Empty);
        await SaveAndTest("is not trusted");
        Assert.Single(world.Mails);

        Task Click(string name) => page.GetByRole(AriaRole.Button, new() { Name = name, Exact = true }).ClickAsync();

        Task Fill(string label, string text) => page.GetByLabel(label, new() { Exact = true }).FillAsync(text);

        async Task SaveAndTest(string answer)
        {
            await Click("Save target");
            await Click("Send a test");
            await Expect(card).ToContainTextAsync(answer);
        }
    }

    [Fact]
    [Long] // FirstRunTests connects mail in every run
    public async Task Ntfy_and_mail_are_connected_from_the_first_page_and_an_alert_is_seen_and_muted()
    {
        Installation.Need();
        using var directory = new DataDirectory();
        await using var world = await Receivers.Start();
        await using var server =
            await Server.Start(directory.PathOf("data"), ("NANNY_Silo__AlertSeconds", "1"), ("SSL_CERT_FILE", world.Certificate));
        await using var tab = await installation.Open(Look.Light, new(server.Url));
        var page = tab.Page;
        await Chromium.SignIn(page.Context, new(server.Url), "admin", Server.Password);
        await tab.Visit("/");
        await Follow("Settings");
        await Follow("Notifications");
        await Click("ntfy");
        await Fill("Topic address", $"{world.Web}/ntfy/homelab");
        await SaveAndTest("ntfy", "Delivered: 200 OK, message r1");
        await Click("Email");
        await Fill("To", "me@example.org");
        await Fill("SMTP server", $"localhost:{world.MailPort}");
        await Fill("User", "me");
        await Fill("Password", Receivers.Password);
        await page.GetByLabel("Encryption").SelectOptionAsync("starttls");
        await DashboardPageTests.Inspect(tab, "target-form", Look.Light);
        await SaveAndTest("mail", "Delivered: 250 OK");
        Assert.Equal($"{server.Url}/notifications", $"{Assert.Single(world.Posts()).Json["click"]}");
        Assert.Single(world.Mails);

        await server.Send(HttpMethod.Post, "/api/schedules",
            JsonNode.Parse("""{"name":"s","action":"patch-guests","when":"0 0 29 2 *"}"""));
        await server.Send(HttpMethod.Post, "/api/schedules/s/runs");
        await tab.Become(Look.Light); // on a phone the menu is closed
        await page.Locator("summary", new() { HasText = "More" }).First.ClickAsync();
        await Follow("Alerts");
        await Click("Mark as seen");
        await Click("Mute…");
        var lastDay = DateTime.UtcNow.AddDays(3);
        await Fill("Until", $"{lastDay:yyyy-MM-dd}");
        await Fill("Reason", "expected");
        await Click("Save mute");
        await Expect(page.GetByRole(AriaRole.Region, new() { Name = "Muted" }))
            .ToContainTextAsync("Seen by admin. Muted: expected");
        await DashboardPageTests.Inspect(tab, "alerts", Look.Light, Look.DarkPhone);

        await tab.Become(Look.Light);
        await Follow("Mutes");
        await Expect(page.GetByText(FormattableString.Invariant($"until {lastDay:d MMM yyyy}: expected"))).ToBeVisibleAsync();
        await Follow("guest settings");
        await Follow("Edit All guests");
        await Fill("Security updates, days", "123");
        await Click("Save settings");
        await Expect(page.GetByText("Security updates: 123 days")).ToBeVisibleAsync();
        await DashboardPageTests.Inspect(tab, "limits", Look.Light);

        await tab.Become(Look.Light); // the last size was a phone's
        await tab.Visit("/notifications");
        await Click("ntfy");
        await Fill("Topic address", $"{world.Web}/gone/homelab");
        await SaveAndTest("ntfy-2", "Next try: in ");

        Task Follow(string name) => page.GetByRole(AriaRole.Link, new() { Name = name, Exact = true }).ClickAsync();

        Task Click(string name) => page.GetByRole(AriaRole.Button, new() { Name = name, Exact = true }).ClickAsync();

        Task Fill(string label, string text) => page.GetByLabel(label, new() { Exact = true }).FillAsync(text);

        async Task SaveAndTest(string name, string answer)
        {
            await Click("Save target");
            var card = page.GetByRole(AriaRole.Listitem, new() { Name = $"Target {name}" });
            await card.GetByRole(AriaRole.Button, new() { Name = "Send a test" }).ClickAsync();
            await Expect(card).ToContainTextAsync(answer);
        }
    }
}
