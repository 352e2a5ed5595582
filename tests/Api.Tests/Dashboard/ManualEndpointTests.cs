using NannyOrleans.Api.Tests.Support;

namespace NannyOrleans.Api.Tests.Dashboard;

/// <summary>The manual as somebody gets it who has not signed in.</summary>
[NotQuick]
public sealed class ManualEndpointTests(SharedServer shared)
{
    [Theory]
    [InlineData("/help", 200, "href=\"/help/first-hour\"")]
    [InlineData("/help/install", 200, "<h1 id=\"install\">Install</h1>")]
    [InlineData("/help?q=snapshot", 200, "<mark>snapshot</mark>")]
    [InlineData("/help?q=%22%3E%3Cscript%3E", 200, "&quot;&gt;&lt;script&gt;")]
    [InlineData("/help/nothing", 404, "The manual has no page at this address.")]
    [InlineData("/help/development/lab", 404, "The manual has no page at this address.")]
    [InlineData("/help/..%2Fappsettings.json", 404, "The manual has no page at this address.")]
    public async Task A_page_needs_no_sign_in_and_no_script(string address, int status, string text)
    {
        var page = await shared.Anonymous.Get(address);

        page.Is(status);
        Assert.Contains(text, page.Body, StringComparison.Ordinal);
        Assert.DoesNotContain("<script", page.Body, StringComparison.Ordinal);
        Assert.StartsWith("default-src 'none'; style-src 'self';", page.Header("Content-Security-Policy"), StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_picture_is_served()
    {
        var picture = await shared.Anonymous.Get("/help/screenshots/machine-light.png");

        picture.Is(200);
        Assert.Equal("image/png", picture.ContentType);
    }

    [Fact]
    public async Task An_address_that_asks_too_often_is_refused_and_others_are_not()
    {
        var greedy = shared.Anonymous.From("198.51.100.61");
        var status = 0;
        for (var round = 0; round < 20 && status is not 429; round++)
        {
            var answers = await Task.WhenAll(Enumerable.Range(0, 50).Select(_ => greedy.Get("/help/nothing")));
            status = answers.Max(answer => answer.Status);
        }

        Assert.Equal(429, status);
        (await shared.Anonymous.From("198.51.100.62").Get("/help")).Is(200);
    }
}
