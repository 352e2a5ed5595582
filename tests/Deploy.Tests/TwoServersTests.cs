using Microsoft.Playwright;
using NannyOrleans.Browsing;
using NannyOrleans.Chaos.Tests;
using static Microsoft.Playwright.Assertions;

namespace NannyOrleans.Deploy.Tests;

/// <summary>PostgreSQL, three silos and two Api processes behind the examples for HAProxy and nginx, as a person's browser sees them.</summary>
public sealed class TwoServersTests : IDisposable
{
    private const int Loads = 6;
    private readonly DataDirectory data = new();

    public void Dispose() => data.Dispose();

    [Fact]
    public async Task Pages_live_and_their_buttons_work_whichever_server_answers_and_while_one_restarts()
    {
        await using var plane = await ControlPlane.Start(silos: TestSize.Of(usual: 1, whenLong: 3));
        await using var chromium = await Chromium.Start();
        SetDefaultExpectTimeout((float)Waiting.Limit.TotalMilliseconds);
        foreach (var name in (string[])["nginx", "haproxy"])
        {
            await using var balancer = new Balancer(name, data, [.. plane.ApiUrls.Select(url => new Uri(url))]);
            using var client = balancer.Client();
            await balancer.Program.WithLog(Waiting.Until(() => IsThere(client), there => there, $"{name} to have found the servers"));
            await using var tab = await Tab.Open(chromium.Browser, balancer.Url, Look.Light, (float)Waiting.Limit.TotalMilliseconds);
            await Chromium.SignIn(tab.Page.Context, balancer.Url, "admin", ControlPlane.Password);
            try
            {
                await Load(tab);
                if (name is "haproxy" || TestSize.IsLong)
                {
                    await RestartEach(tab, plane);
                }
            }
            catch (Exception failure)
            {
                await tab.KeepEvidence(Path.Combine(Deployment.Repository, "artifacts/tests/browser"), $"two-servers-{name}", $"{failure}\n{plane.Said}");
                throw;
            }
        }
    }

    private static async Task Load(Tab tab)
    {
        for (var load = 0; load < Loads; load++)
        {
            await tab.Visit("/agents");
            await ItAnswers(tab.Page);
        }

        Assert.Empty(tab.Complaints);
    }

    private static async Task RestartEach(Tab tab, ControlPlane plane)
    {
        foreach (var api in plane.Apis)
        {
            // Whichever of them has the page: it comes back by itself, from the other.
            await api.Kill();
            await ItAnswers(tab.Page);
            if (TestSize.IsLong || api != plane.Apis[^1]) // without --long nothing follows the last kill
            {
                await api.Start();
            }
        }
    }

    private static async Task ItAnswers(IPage page)
    {
        // A page that is loaded again in the middle has forgotten the click: asked until it has done what it was told.
        await Waiting.Until(
            async () =>
            {
                try
                {
                    await page.WaitForSelectorAsync(Chromium.Live, new() { State = WaitForSelectorState.Attached });
                    var before = await page.GetAttributeAsync("[data-look]", "data-look");
                    await page.GetByRole(AriaRole.Button, new() { Name = before is "dark" ? "Light colours" : "Dark colours" }).ClickAsync(new() { Timeout = 2000 });
                    await page.WaitForSelectorAsync($"[data-look='{(before is "dark" ? "light" : "dark")}']", new() { State = WaitForSelectorState.Attached, Timeout = 2000 });
                    return true;
                }
                catch (Exception interrupted) when (interrupted is TimeoutException or PlaywrightException)
                {
                    return false;
                }
            },
            done => done,
            "the page to do what its button says");
    }

    private static async Task<bool> IsThere(HttpClient client)
    {
        try
        {
            using var answer = await client.GetAsync("/readyz");
            return answer.IsSuccessStatusCode;
        }
        catch (HttpRequestException)
        {
            return false;
        }
    }
}
