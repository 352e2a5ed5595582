using Microsoft.Playwright;
using NannyOrleans.Api.Tests.Support;
using NannyOrleans.Browsing;

namespace NannyOrleans.Dashboard.Tests.Pictures;

/// <summary>A new server that no other test touches, hosts that are played, and a browser in which the administrator has signed in.</summary>
internal sealed class StagedServer : IAsyncDisposable
{
    private readonly DataDirectory data = new();
    private ServerProcess server = null!;
    private Chromium chromium = null!;

    private StagedServer()
    {
    }

    public Uri Url => server.Url;

    public string DataPath => data.Path;

    public Caller Admin { get; private set; } = null!;

    /// <summary>It has no host until the test stages some.</summary>
    public StagedFleet Fleet { get; private set; } = null!;

    public Tab Tab { get; private set; } = null!;

    /// <param name="likeProduction">Whether it checks for updates and searches for alerts by itself, as a real server does.</param>
    /// <param name="searchesAlerts">Whether it searches for alerts, also without those checks.</param>
    public static async Task<StagedServer> Start(bool likeProduction = false, bool searchesAlerts = false)
    {
        Assert.SkipUnless(File.Exists(Chromium.Path), "A browser needs the Debian package chromium-headless-shell.");
        var limit = (float)Waiting.Limit.TotalMilliseconds;
        Assertions.SetDefaultExpectTimeout(limit);
        var staged = new StagedServer();
        var browser = Chromium.Start();
        (string, string)[] settings = likeProduction ? [("NANNY_Silo__UpdateChecks", "daily")] : [];
        if (likeProduction || searchesAlerts)
        {
            settings = [.. settings, ("NANNY_Silo__AlertSeconds", "1")];
        }

        staged.server = await ServerProcess.Start(staged.data.Path, Person.Password, more: settings);
        staged.chromium = await browser;
        staged.Admin = await new Caller(staged.Url).SignIn("admin", Person.Password);
        staged.Fleet = new(staged.Admin, staged.Url) { IsCheckedAutomatically = likeProduction };
        staged.Tab = await Tab.Open(staged.chromium.Browser, staged.Url, Look.Light, limit);
        await Chromium.SignIn(staged.Tab.Page.Context, staged.Url, "admin", Person.Password);
        return staged;
    }

    /// <summary>Saves the window in a look, below <c>artifacts/tests/browser</c>.</summary>
    public async Task TakePicture(string name, Look look, bool wholePage = false)
    {
        await Tab.Become(look);
        var path = Path.Combine(Installation.Evidence, $"{name}-{look.Name}.png");
        await Tab.Page.ScreenshotAsync(new() { Path = path, FullPage = wholePage });
    }

    public async ValueTask DisposeAsync()
    {
        await Tab.DisposeAsync();
        await chromium.DisposeAsync();
        await Fleet.DisposeAsync();
        await server.DisposeAsync();
        data.Dispose();
    }
}
