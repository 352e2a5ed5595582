using NannyOrleans.Domain.Vulnerabilities;
using NannyOrleans.Grains.Advisories;

namespace NannyOrleans.Tests.Simulation;

/// <summary>Puts feeds into a silo without a file. Each replaces the one of its name, and the clusters have heard of it afterwards.</summary>
internal static class PlayedFeeds
{
    /// <summary>An advisory, by default for Debian 12.</summary>
    public static AdvisoryEntry FeedEntry(string source, string cve, string? fixedIn, string release = "debian/bookworm") =>
        new(release, source, new(cve, fixedIn, "high"));

    /// <summary>Stores a distribution's feed. Its releases and numbers are those of its entries.</summary>
    public static Task<Feed> PutFeed(this IGrainFactory grains, string name, DateTimeOffset dataAt, params AdvisoryEntry[] entries) =>
        grains.PutFeed(name, dataAt, new FeedPart(entries, [.. entries.Select(TextOf)]));

    /// <summary>Stores the list of exploited holes. Each is listed since the day of its data.</summary>
    public static Task<Feed> PutExploited(this IGrainFactory grains, DateTimeOffset dataAt, params string[] cves)
    {
        var since = DateOnly.FromDateTime(dataAt.UtcDateTime);
        CveText[] texts = [.. cves.Select(cve => new CveText(cve, $"{cve} is exploited.", []) { ExploitedSince = since })];
        return grains.PutFeed(FeedName.Exploited, dataAt, new FeedPart([], texts));
    }

    /// <summary>Stores a feed of one part.</summary>
    public static async Task<Feed> PutFeed(this IGrainFactory grains, string name, DateTimeOffset dataAt, FeedPart part)
    {
        using var writer = new FeedWriter(grains);
        await writer.Take(part);
        string[] releases = [.. part.Entries.Select(entry => entry.Release).Distinct()];
        var entries = name is FeedName.Exploited ? part.Texts.Count : part.Entries.Count;
        var taken = await writer.Finish(new(name, releases, entries, dataAt, Guid.NewGuid().ToString(), new() { Force = true }));
        return taken.Value ?? throw new InvalidOperationException(taken.Refusal!.Message);
    }

    private static CveText TextOf(AdvisoryEntry entry) => new(entry.Advisory.Cve, $"A flaw in {entry.Source}.", [entry.Source]);
}
