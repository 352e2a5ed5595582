using NannyOrleans.Browsing;

namespace NannyOrleans.Dashboard.Tests;

/// <summary>What holds of every page, in light and dark, on a screen and on a phone.</summary>
public sealed class DashboardPageTests(Installation installation, KeptTabs tabs) : IClassFixture<KeptTabs>
{
    // Without --long axe checks only these pages. The others are opened, and their width is checked.
    private static readonly string[] AlwaysInspected = ["signin", "fleet", "updates", "campaign-new"];

    // Without --long these are left to other tests, which open or draw the same page.
    private static readonly string[] OpenedElsewhere =
    [
        "device", "device-done", "topology", "guest", "guests", "search", "operation", "campaigns", "agents", "account",
        "updates-packages", "release-upgrade", "vulnerabilities", "host-upgrades", "help", "help-search",
    ];

    public static TheoryData<string> Pages =>
        [.. DashboardPages.All.Select(page => page.Name).Except(TestSize.Of(usual: OpenedElsewhere, whenLong: []))];

    // One visit for all looks: to come anew each time is what takes long.
    [Theory]
    [MemberData(nameof(Pages))]
    public async Task Everybody_can_use_it_and_it_asks_nobody_but_the_server(string name)
    {
        Installation.Need();
        var page = DashboardPages.All.Single(one => one.Name == name);
        await Installation.Browse(await tabs.Of(page.Who, installation), async tab =>
        {
            var path = await page.Path(installation);
            await (page.IsLive ? tab.Visit(path) : tab.VisitStill(path));
            if (TestSize.IsLong || AlwaysInspected.Contains(name))
            {
                await Inspect(tab, name, LooksOf(page));
            }
            else
            {
                await tab.Become(Look.NarrowPhone);
                Assert.False(await tab.IsTooWide(), "It is wider than a narrow phone.");
            }
        });
    }

    /// <summary>
    /// Checks the open page in the last of these looks. A long run checks each look and saves a picture of it.
    /// </summary>
    internal static async Task Inspect(Tab tab, string name, params Look[] looks)
    {
        foreach (var look in TestSize.Of(usual: looks[^1..], whenLong: looks))
        {
            await tab.Become(look);
            await tab.Page.HasNoViolation();
            Assert.False(await tab.IsTooWide(), $"It is wider than the window ({look.Name}).");
            if (TestSize.IsLong)
            {
                await tab.Page.ScreenshotAsync(new() { Path = Path.Combine(Installation.Evidence, $"pages/{name}-{look.Name}.png") });
            }
        }

        foreach (var size in TestSize.Of<Look[]>(usual: [Look.NarrowPhone], whenLong: [Look.NarrowPhone, Look.Huge]))
        {
            await tab.Become(size);
            Assert.False(await tab.IsTooWide(), $"It is wider than the window ({size.Name}).");
            if (TestSize.IsLong) // it takes as long as all the rest
            {
                await tab.Page.HasNoViolation();
            }
        }
    }

    // Without --long only the last look is checked: dark on a phone for pages made for phones, light on a screen for the others.
    private static Look[] LooksOf(DashboardPage page) => page.IsForPhones
        ? [Look.Light, Look.Dark, Look.Phone, Look.DarkPhone]
        : [Look.Dark, Look.Light];
}
