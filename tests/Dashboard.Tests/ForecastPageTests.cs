using Microsoft.Playwright;
using NannyOrleans.Browsing;
using NannyOrleans.EndToEnd.Tests.Protections;
using static Microsoft.Playwright.Assertions;

namespace NannyOrleans.Dashboard.Tests;

[Long]
public sealed class ForecastPageTests(Installation installation, ProtectionLab lab) : IClassFixture<ProtectionLab>
{
    private const string Cause = "storage local (dir) can't take snapshots of rootfs";

    [Fact]
    public async Task Pages_name_a_guest_without_snapshots_and_their_buttons_lead_to_the_cure()
    {
        Installation.Need();
        await lab.Server.ChangeProtection("""{"method":"snapshot"}""");
        var onDir = await lab.Guest("local", breaks: null);
        // Only the update itself finds out that a pool's metadata is full.
        var onFull = await lab.Guest("worn", breaks: null);
        string[] others = ["pve2", "pve3"];
        foreach (var host in others)
        {
            await lab.Lab.Register(host, lab.Server);
            lab.Lab.StartAgent(host);
        }

        await lab.Server.Knows(hosts: 3, containers: 2);
        await using var tab = await installation.Open(Look.Light, new(lab.Server.Url));
        var page = tab.Page;
        await Chromium.SignIn(page.Context, new(lab.Server.Url), "admin", Server.Password);
        var refused = await lab.Start(onDir);
        await lab.Ends(Task.FromResult(refused), "no-protection");
        await lab.Send(HttpMethod.Post, "schedules", """{"name":"sunday","action":"patch-guests","when":"0 0 29 2 *"}""");
        var cluster = (string)(await lab.Server.Get("/api/clusters"))[0]!["id"]!;

        await Shows("/protection", "unprotected-list", Cause);
        await Shows("/schedules/sunday", "unprotected-schedule", Cause);
        await Shows($"/agents/{onDir}", "unprotected-guest", Cause);
        await Shows($"/campaigns/new?cluster={cluster}", "unprotected-plan", $"web-{onDir} will not be updated");
        await Shows("/guests?state=failed", "unprotected-machines", "last installation failed");
        await Shows("/", "unprotected-overview", Cause);

        var order = """{"mode":"apply","guests":"all","reboot":"never","nodes":["pve1"],"limits":{"settle_seconds":0}}""";
        var campaign = (await lab.Send(HttpMethod.Post, $"clusters/{cluster}/campaigns", order))["id"];
        await Shows($"/campaigns/{cluster}/{campaign}", "halted-at-guest", "Skip this guest…");
        await Expect(page.GetByRole(AriaRole.Link, new() { Name = $"web-{onFull}", Exact = true })).ToBeVisibleAsync();
        await Click($"Skip this guest: web-{onFull}");
        await Click("Skip this guest");
        await Expect(page.GetByText($"(CT {onFull}): A user has skipped it.").First).ToBeVisibleAsync();

        await Shows($"/operations/{refused}", "unprotected-task", "Use a backup…");
        await Click($"Use a backup: web-{onDir}");
        await Click("Use a backup");
        await Expect(page.GetByText("Its protection now: A snapshot, or else a backup")).ToBeVisibleAsync();
        await Click("Try again");
        await Expect(page).Not.ToHaveURLAsync($"/operations/{refused}");
        var installed = await lab.Ends(page.EvaluateAsync<string>("location.pathname.split('/').pop()"), null);
        Assert.StartsWith("nas:backup/", $"{installed["evidence"]!["backup"]!["name"]}");

        Task Click(string name) => page.GetByRole(AriaRole.Button, new() { Name = name, Exact = true }).ClickAsync();

        async Task Shows(string path, string picture, string text)
        {
            await tab.Become(Look.Light);
            await tab.Visit(path);
            await Expect(page.GetByText(text).First).ToBeVisibleAsync();
            await DashboardPageTests.Inspect(tab, picture, Look.Light);
        }
    }
}
