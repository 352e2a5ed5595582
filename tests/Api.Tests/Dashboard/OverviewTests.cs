using System.Net;
using System.Text;
using NannyOrleans.Api.Dashboard.Pages.Campaigns;
using NannyOrleans.Api.Dashboard.Pages.Clusters;
using NannyOrleans.Domain.Campaigns;
using NannyOrleans.Protocol.Jobs;

namespace NannyOrleans.Api.Tests.Dashboard;

public sealed class OverviewTests
{
    private const string Unchecked = """{"clusters":1,"machines":23,"looks_for_updates":true,"tags":[],"patches":{"unknown":23}}""";

    [Fact]
    public async Task No_number_is_shown_before_the_first_check()
    {
        var page = await Draw(failing: "nothing");
        Assert.Contains("Checking 23 machines", page);
        Assert.DoesNotContain("class=\"tile", page);
        Assert.DoesNotContain("incomplete", page);
    }

    [Theory]
    [InlineData("/api/agents")]
    [InlineData("/api/updates")]
    [InlineData("/api/campaigns")]
    public async Task A_list_that_cannot_be_read_is_not_an_empty_one(string failing) =>
        Assert.Contains("This page is incomplete", await Draw(failing));

    [Fact]
    public void A_dry_run_is_never_updating() =>
        Assert.All(Enum.GetValues<NodeStep>(), step => Assert.DoesNotContain("updating", CampaignWords.Doing(step, PatchMode.DryRun)));

    private static async Task<string> Draw(string failing)
    {
        await using var pages = DrawnPages.With(new SaidClient(path => path switch
        {
            "/api/summary" => new(200, Encoding.UTF8.GetBytes(Unchecked)),
            _ when path.StartsWith(failing, StringComparison.Ordinal) => new(503, []),
            _ => new(200, [.. "[]"u8]),
        }));
        return WebUtility.HtmlDecode(await pages.Draw<Overview>());
    }
}
