using Microsoft.Playwright;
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
        await using var staged = await StagedServer.Start();
        await Scenes.Calm(staged.Fleet);

        await Show(staged.Tab, "/", "nextcloud");
        await staged.TakePicture("manual/fleet", Look.Light);
        await Show(staged.Tab, "/campaigns/new?cluster=home", "pve-manager");
        await staged.TakePicture("manual/campaign-new", Look.Light);
        await Show(staged.Tab, "/agents/nextcloud", "openssl");
        await staged.TakePicture("manual/guest", Look.Dark);
        Assert.Empty(staged.Tab.Complaints);
    }

    private static async Task Show(Tab tab, string path, string text)
    {
        await tab.Visit(path);
        await Expect(tab.Page.GetByRole(AriaRole.Main)).ToContainTextAsync(text);
    }
}
