using NannyOrleans.Browsing;
using static Microsoft.Playwright.Assertions;

namespace NannyOrleans.Dashboard.Tests;

public sealed class BlockedWebSocketTests(Installation installation)
{
    // The server refuses an upgrade on this path, as a proxy without WebSocket support does on every path.
    private const string BlockWebSockets = """
        window.WebSocket = class extends WebSocket {
            constructor(url) { super(sessionStorage.getItem('unblocked') ? url : '/healthz'); }
        };
        """;

    [Fact]
    [Long]
    public Task The_page_names_the_cause_instead_of_reloading_and_recovers_when_it_is_fixed() =>
        installation.Browse(Look.Phone, Person.Administrator, async tab =>
        {
            await tab.Page.AddInitScriptAsync(BlockWebSockets);
            await tab.VisitStill("/");
            await tab.Mark();

            await Expect(tab.Page.Locator("#live")).ToContainTextAsync("WebSocket");
            await DashboardPageTests.Inspect(tab, "blocked-websocket", Look.Phone);
            Assert.True(await tab.IsMarked());

            await tab.Page.EvaluateAsync("() => sessionStorage.setItem('unblocked', 'yes')");
            await tab.IsLive();
            tab.ForgetComplaints(); // the browser logs each failed socket
        });
}
