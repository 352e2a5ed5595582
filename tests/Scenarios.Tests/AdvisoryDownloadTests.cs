using Microsoft.Extensions.DependencyInjection;
using NannyOrleans.Domain.Alerts;
using NannyOrleans.Domain.Releases;
using NannyOrleans.Domain.Vulnerabilities;
using NannyOrleans.Grains.Advisories;
using NannyOrleans.Grains.Recurring;
using NannyOrleans.Silo.Advisories;

namespace NannyOrleans.Scenarios.Tests;

/// <summary>The server downloads feeds from a mirror on loopback. The fleet's clock stands while a file arrives.</summary>
public sealed class AdvisoryDownloadTests : IDisposable
{
    private static readonly DateTimeOffset Yesterday = InProcessFleet.Noon.AddDays(-1);

    private readonly FeedMirror mirror = new();

    public void Dispose() => mirror.Dispose();

    [Fact]
    public async Task Files_come_once_it_is_switched_on_and_a_failed_download_leaves_the_last_good_one()
    {
        await using var fleet = await InProcessFleet.Start();
        var release = ReleaseTable.AlpineReleases(DateOnly.FromDateTime(fleet.Now.UtcDateTime))[0];
        var alpine = FeedName.Alpine(release, "main");
        var options = UseMirror(fleet);
        options.AlpineUrl = $"{mirror.Address}/secdb/";
        options.ExploitedUrl = $"{mirror.Address.Replace("//", "//me:p%40ss@", StringComparison.Ordinal)}/kev.json";
        mirror.Files["/debian.json"] = Debian("1.0");
        mirror.Files["/kev.json"] = new(GeneratedFeeds.Bytes(file => GeneratedFeeds.Exploited(file, Yesterday, 3)), Yesterday);
        mirror.Files[$"/secdb/v{release}/main.json"] =
            new(GeneratedFeeds.Bytes(file => GeneratedFeeds.Alpine(file, release, "main", 30)), Yesterday);
        var advisories = fleet.Grains.GetGrain<IAdvisoriesGrain>(0);
        Assert.Equal("downloads-off", (await advisories.DownloadNow())?.Code);
        Assert.False((await advisories.Status()).IsDecided);
        await advisories.SetDownload(false);
        Assert.True(await advisories.Status() is { IsDecided: true, IsOn: false });
        Assert.Empty(mirror.Requests);

        await advisories.SetDownload(true);
        Assert.Equal(["debian", "exploited"], (await Downloaded(advisories)).Keys);
        Assert.Equal(["/kev.json", "/debian.json"], mirror.Requests.Select(request => request.Path));
        await advisories.AskFor(alpine);
        var feeds = await Downloaded(advisories);
        Assert.Equal([alpine, "debian", "exploited"], feeds.Keys);
        Assert.All(feeds.Values, feed => Assert.Null(feed.Problem));
        Assert.Equal((Yesterday, fleet.Now), (feeds["debian"].DataAt, feeds[alpine].DataAt));
        Assert.Contains("Authorization: Basic bWU6cEBzcw==", mirror.Requests.First().Head);
        Assert.Single(await advisories.Describe("CVE-2030-1000"));
        var good = (await advisories.Book()).FindFeed("debian");

        Assert.Null((await Again()).Problem);
        Assert.Equal([200, 304, 304], mirror.AnswersTo("/debian.json"));
        mirror.Files["/debian.json"] = Debian("2.0") with { CutAfter = Task.CompletedTask };
        Assert.Contains("before the end of the file", (await Again()).Problem);
        mirror.Files["/debian.json"] = Debian("2.0") with { ModifiedAt = Yesterday.AddDays(-1) };
        Assert.Contains("--force", (await Again()).Problem);
        mirror.Files["/debian.json"] = mirror.Files["/kev.json"];
        Assert.Contains("is the feed exploited, not debian", (await Again()).Problem);
        options.DebianUrl = $"http://127.0.0.1:{Port.Free()}/secret";
        var refused = await Again();
        Assert.Matches(@"^127\.0\.0\.1:\d+ refused the connection", refused.Problem);
        Assert.Equal(fleet.Now.AddHours(3), refused.NextDownloadAt);
        Assert.Equal(good!.Generation, (await advisories.Book()).FindFeed("debian")!.Generation);

        await advisories.RemoveFeed(alpine);
        Assert.DoesNotContain(alpine, (await Downloaded(advisories)).Keys);
        await advisories.RemoveFeeds();
        Assert.False((await advisories.Book()).IsOn);

        async Task<FeedStatus> Again()
        {
            await advisories.DownloadNow();
            return (await Downloaded(advisories))["debian"];
        }
    }

    [Fact]
    [Long]
    public async Task A_mirror_that_has_stopped_turns_old_and_is_an_alert_until_it_has_a_newer_file()
    {
        await using var fleet = await InProcessFleet.Start();
        fleet.Watches = true;
        UseMirror(fleet);
        mirror.Files["/debian.json"] = Debian("1.0");
        var advisories = fleet.Grains.GetGrain<IAdvisoriesGrain>(0);
        await advisories.SetDownload(true);
        await Downloaded(advisories);

        await fleet.SetClockTo(fleet.Now.AddDays(7));
        await fleet.Pass(TimeSpan.FromSeconds(61));
        Assert.True((await Downloaded(advisories))["debian"] is { IsOld: true, Problem: null });
        Assert.Equal([200, 304], mirror.AnswersTo("/debian.json"));
        await fleet.Pass(TimeSpan.FromMinutes(15));
        Assert.Equal("Advisories are older than a week: debian", (await fleet.OpenAlerts(AdvisoryAlerts.Kind))[0].Text);

        mirror.Files["/debian.json"] = Debian("2.0") with { ModifiedAt = fleet.Now };
        await advisories.DownloadNow();
        await Downloaded(advisories);
        await fleet.OpenAlerts(AdvisoryAlerts.Kind, 0);
    }

    [Fact]
    [Long]
    public async Task A_download_that_hangs_ends_with_a_restart_with_the_switch_or_after_its_silence_and_the_pass_goes_on()
    {
        await using var fleet = await InProcessFleet.Start();
        var never = new TaskCompletionSource();
        mirror.Files["/debian.json"] = Debian("1.0") with { CutAfter = never.Task };
        UseMirror(fleet);
        var advisories = fleet.Grains.GetGrain<IAdvisoriesGrain>(0);
        await advisories.SetDownload(true);
        await Asked(1);
        await advisories.SetDownload(false);
        await advisories.SetDownload(true);
        await Asked(2);

        var silent = await fleet.Until(advisories.Status, status => !status.IsBusy, "the end of the download");
        Assert.Matches("stopped sending|did not answer in time", silent.Feeds[0].Problem);
        Assert.True(fleet.Services.GetRequiredService<Passes>().IsWorking("advisories"));

        await advisories.DownloadNow();
        await Asked(3);
        await fleet.Restart();
        mirror.Files["/debian.json"] = Debian("1.0");
        UseMirror(fleet);
        advisories = fleet.Grains.GetGrain<IAdvisoriesGrain>(0);
        await fleet.Pass(TimeSpan.FromSeconds(61));
        await Waiting.Until(advisories.Book, book => book.Feeds.Count is 1, "the download after the restart");
        never.SetResult();

        Task Asked(int times) => Waiting.Until(() => Task.FromResult(mirror.Requests.Count), count => count == times, $"request {times}");
    }

    private static MirroredFile Debian(string fixedIn) =>
        new(GeneratedFeeds.Bytes(file => GeneratedFeeds.Debian(file, 0, new GeneratedFinding("curl", "CVE-2030-1000", fixedIn))), Yesterday);

    private static async Task<Dictionary<string, FeedStatus>> Downloaded(IAdvisoriesGrain advisories) =>
        (await Waiting.Until(advisories.Status, status => !status.IsBusy, "the downloads")).Feeds.ToDictionary(feed => feed.Name);

    private AdvisoryOptions UseMirror(InProcessFleet fleet)
    {
        var options = fleet.Services.GetRequiredService<AdvisoryOptions>();
        options.AllowSmallFiles = true;
        options.DebianUrl = $"{mirror.Address}/debian.json";
        return options;
    }
}
