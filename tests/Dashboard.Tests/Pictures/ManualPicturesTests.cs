using Microsoft.Playwright;
using NannyOrleans.Api.Tests.Support;
using NannyOrleans.Browsing;
using static Microsoft.Playwright.Assertions;

namespace NannyOrleans.Dashboard.Tests.Pictures;

/// <summary>
/// The pictures of the manual, from a server that no other test touches. They go to <c>artifacts</c>; only <c>./nanny screenshots</c>
/// copies them to <c>docs</c>.
/// </summary>
[Long]
public sealed class ManualPicturesTests
{
    [Fact]
    public async Task A_calm_fleet_needs_nobody()
    {
        Assert.SkipUnless(File.Exists(Chromium.Path), "A browser needs the Debian package chromium-headless-shell.");
        using var data = new DataDirectory();
        await using var server = await ServerProcess.Start(data.Path, Person.Password);
        await using var fleet = new StagedFleet(await new Caller(server.Url).SignIn("admin", Person.Password), server.Url);
        await fleet.Stage();

        await using var chromium = await Chromium.Start();
        await using var tab = await Tab.Open(chromium.Browser, server.Url, Look.Light, (float)Waiting.Limit.TotalMilliseconds);
        await Chromium.SignIn(tab.Page.Context, server.Url, "admin", Person.Password);

        await Show(tab, "/", "production");
        await Expect(tab.Page.GetByRole(AriaRole.Region, new() { Name = "Needs you" })).ToHaveCountAsync(0);
        await TakePicture(tab, "fleet", Look.Light with { Height = 1060 });
        await Show(tab, "/campaigns/new?cluster=production", "pve-manager");
        await TakePicture(tab, "campaign-new", Look.Light with { Height = 700 });
        await Show(tab, "/agents/web-01", "openssl");
        await TakePicture(tab, "guest", Look.Dark with { Height = 780 });
        Assert.Empty(tab.Complaints);
    }

    private static async Task Show(Tab tab, string path, string text)
    {
        await tab.Visit(path);
        await Expect(tab.Page.GetByRole(AriaRole.Main)).ToContainTextAsync(text, new() { Timeout = (float)Waiting.Limit.TotalMilliseconds });
    }

    private static async Task TakePicture(Tab tab, string name, Look look)
    {
        await tab.Become(look);
        await tab.Page.ScreenshotAsync(new() { Path = Path.Combine(Installation.Evidence, $"manual/{name}-{look.Name}.png") });
    }
}
