using System.Net;
using System.Text;
using Microsoft.Extensions.Time.Testing;
using NannyOrleans.Api.Dashboard.Pages.Campaigns;
using NannyOrleans.Api.Dashboard.Pages.Clusters;
using NannyOrleans.Domain.Campaigns;
using NannyOrleans.Domain.Clusters;
using NannyOrleans.Domain.Verdicts;
using NannyOrleans.Protocol.Jobs;

namespace NannyOrleans.Api.Tests.Dashboard;

public sealed class OverviewTests
{
    private const string Unchecked = """
        {"clusters":1,"machines":23,"looks_for_updates":true,"tags":[],"patches":{"unknown":23},"verdicts":{"unknown":23},
        "tally":{"hosts":3,"containers":20,"packages":{"unknown":23},"restart":{"unknown":23},"release":{"unknown":23}}}
        """;

    [Fact]
    public async Task No_number_is_shown_before_the_first_check()
    {
        var page = await Draw(failing: "nothing");
        Assert.Contains("Checking 23 machines", page);
        Assert.Matches("<b>23</b> <span[^>]*>not checked", page);
        Assert.Contains("No history yet", page);
        Assert.Contains("Nothing needs attention", page);
        Assert.DoesNotMatch(@">\s*0[ %<]", page);
        Assert.DoesNotContain("incomplete", page);
        Assert.DoesNotContain("Get started", page);
    }

    [Theory]
    [InlineData("/api/agents")]
    [InlineData("/api/attention")]
    [InlineData("/api/clusters")]
    [InlineData("/api/campaigns")]
    [InlineData("/api/schedules")]
    public async Task A_list_that_cannot_be_read_is_not_an_empty_one(string failing)
    {
        var page = await Draw(failing);
        Assert.Contains("This page is incomplete", page);
        Assert.Equal(failing is not "/api/attention", page.Contains("Nothing needs attention", StringComparison.Ordinal));
    }

    [Fact]
    public async Task A_part_that_the_server_could_not_read_is_named()
    {
        var page = await Draw(failing: "nothing", problem: "\"The server could not read: machines.\"");
        Assert.Contains("could not read: machines", page);
        Assert.DoesNotContain("Nothing needs attention", page);
    }

    [Theory]
    [InlineData("""{"succeeded_at":"2026-01-01T00:00:00Z","problem":"One cluster did not answer."}""", "One cluster did not answer.")]
    [InlineData("{}", "The first search for alerts has not ended yet.")]
    public async Task A_search_for_alerts_that_was_not_whole_is_said(string search, string words)
    {
        var page = await Draw(failing: "nothing", search);
        Assert.Contains(words, page);
        Assert.DoesNotContain("Nothing needs attention", page);
    }

    [Fact]
    public async Task The_trend_has_a_bar_for_each_recorded_day_and_for_no_other()
    {
        var history = """[{"day":"2026-12-10","verdicts":{"fine":7,"needs_work":3}},{"day":"2026-12-12","verdicts":{"fine":10}}]""";
        var clock = new FakeTimeProvider(new(2026, 12, 18, 12, 0, 0, TimeSpan.Zero));
        await using var pages = DrawnPages.With(new SaidClient(_ => new(200, Encoding.UTF8.GetBytes(history))), clock);
        var trend = await pages.Draw<TrendGlance>(new Dictionary<string, object?> { ["Today"] = new VerdictCounts(9, 1, 0, 0) });
        Assert.Contains("up from 7 to 9</b> since 10 Dec", trend);
        Assert.Contains("11 Dec: not recorded", trend);
        Assert.Equal(5, trend.Split("<i ").Length - 1);
    }

    [Fact]
    public async Task The_headline_counts_unsupported_machines_separately_and_says_what_is_not_looked_at()
    {
        var fine = new VerdictCounts(3, 0, 0, 0);
        var tally = new MachineTally(1, 2, 2, 0, NotCovered: 2, fine, fine, fine) { Omissions = new(Vulnerabilities: 3, 0, 0, 0) };
        var fleet = new FleetSummary(1, 1, 3, null, true, []) { Verdicts = fine, Tally = tally };
        await using var pages = DrawnPages.With(new SaidClient(_ => new(200, [.. "[]"u8])));

        var page = await pages.Draw<FleetHeadline>(new Dictionary<string, object?> { ["Fleet"] = fleet });

        Assert.Matches("<b>2</b> <span[^>]*>unsupported", page);
        Assert.Contains("Vulnerabilities are not checked on 3 machines: advisories are off.", page);
    }

    [Fact]
    public void A_dry_run_is_never_updating() =>
        Assert.All(Enum.GetValues<NodeStep>(), step => Assert.DoesNotContain("updating", CampaignWords.Doing(step, PatchMode.DryRun)));

    private static async Task<string> Draw(
        string failing, string search = """{"succeeded_at":"2026-01-01T00:00:00Z"}""", string problem = "null")
    {
        await using var pages = DrawnPages.With(new SaidClient(path => path switch
        {
            "/api/summary" => new(200, Encoding.UTF8.GetBytes(Unchecked)),
            _ when path.StartsWith(failing, StringComparison.Ordinal) => new(503, []),
            "/api/attention" => new(200, Encoding.UTF8.GetBytes($$"""{"search":{{search}},"problem":{{problem}},"items":[]}""")),
            "/api/last-report" => new(200, [.. """{"report":null}"""u8]),
            "/api/topology" => new(200, [.. """{"clusters":[],"standalone":[]}"""u8]),
            _ => new(200, [.. "[]"u8]),
        }));
        return WebUtility.HtmlDecode(await pages.Draw<Overview>());
    }
}
