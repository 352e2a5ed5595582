using Microsoft.Extensions.DependencyInjection;
using NannyOrleans.Domain.Vulnerabilities;
using NannyOrleans.Grains.Advisories;
using NannyOrleans.Silo.Advisories;

namespace NannyOrleans.Silo.Tests.Advisories;

/// <summary>CISA's list has a second address. Both are played by a server on loopback.</summary>
public sealed class SecondAddressTests
{
    private static DateTimeOffset Now => TimeProvider.System.GetUtcNow();

    [Fact]
    public void Only_the_default_address_of_CISAs_list_has_a_second_one()
    {
        var copied = Assert.Single(new AdvisoryOptions().Addresses(Now), address => address.SecondUrl is not null);
        Assert.Equal(FeedName.Exploited, copied.Feed);
        Assert.StartsWith("/cisagov/kev-data/", copied.SecondUrl!.AbsolutePath, StringComparison.Ordinal);

        var mirrored = new AdvisoryOptions { ExploitedUrl = "https://mirror.example.org/kev.json" };
        Assert.All(mirrored.Addresses(Now), address => Assert.Null(address.SecondUrl));
    }

    [Fact]
    public async Task The_second_address_is_asked_only_after_a_failure_of_the_first()
    {
        using var data = new DataDirectory();
        using var mirror = new FeedMirror();
        await using var silo = await RunningSilo.Start(data);
        var advisories = silo.Grains.GetGrain<IAdvisoriesGrain>(0);
        await advisories.SetDownload(true);
        var client = new FeedClient(silo.Services.GetRequiredService<FeedImports>(), TimeProvider.System);
        var address = new FeedAddress(FeedName.Exploited, new($"{mirror.Address}/first"), "SETTING", IsPublishers: true)
        {
            SecondUrl = new($"{mirror.Address}/second"),
        };
        var list = new MirroredFile(GeneratedFeeds.Bytes(file => GeneratedFeeds.Exploited(file, Now, 1200)), Now);
        mirror.Files["/first"] = list with { IsForbidden = true };

        Assert.Matches("answers 403.*second address has failed too.*answers 404", (await Download()).Problem);
        mirror.Files["/second"] = list;
        Assert.Null((await Download()).Problem);
        Assert.False((await advisories.Book()).FindFeed(FeedName.Exploited)!.Content!.Download!.IsFromPublisher);
        Assert.NotNull((await Download()).Unchanged);
        mirror.Files["/first"] = list;
        Assert.Null((await Download()).Problem);
        Assert.Equal([404, 200, 304], mirror.AnswersTo("/second"));

        async Task<DownloadEnd> Download() =>
            await client.Download(address, (await advisories.Book()).FindFeed(FeedName.Exploited), TestContext.Current.CancellationToken);
    }
}
