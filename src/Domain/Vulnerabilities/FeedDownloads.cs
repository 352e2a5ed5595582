namespace NannyOrleans.Domain.Vulnerabilities;

/// <summary>How the downloads of one feed stand.</summary>
/// <param name="Name">The feed.</param>
public sealed record FeedDownload(string Name)
{
    /// <summary>When the next one is due; null for at once.</summary>
    public DateTimeOffset? NextAt { get; init; }

    /// <summary>When the last one began, until its end is stored.</summary>
    public DateTimeOffset? BeganAt { get; init; }

    /// <summary>Why the last one has failed, with the cure; null when it has not.</summary>
    public string? Problem { get; init; }

    /// <summary>True when its server has answered that it has no such file.</summary>
    public bool IsNotFound { get; init; }
}

/// <summary>A download that a silo has to make now.</summary>
/// <param name="Name">The feed.</param>
/// <param name="Stored">What there is of it; null for nothing.</param>
public sealed record DueDownload(string Name, Feed? Stored);

/// <summary>How a download has ended. Without more, its file has replaced the feed.</summary>
/// <param name="Name">The feed.</param>
public sealed record DownloadEnd(string Name)
{
    /// <summary>The generation of which the server has said that its file has not changed.</summary>
    public string? Unchanged { get; init; }

    /// <summary>Why it has failed, with the cure.</summary>
    public string? Problem { get; init; }

    /// <summary>True when the server has no such file.</summary>
    public bool IsNotFound { get; init; }

    /// <summary>True when its silo has stopped it. It is due again at once.</summary>
    public bool WasStopped { get; init; }
}

/// <summary>Decides when feeds are downloaded.</summary>
public static class FeedDownloads
{
    /// <summary>The time between two good downloads.</summary>
    public static readonly TimeSpan Every = TimeSpan.FromDays(1);

    /// <summary>The time after one that has failed, or was killed with its server.</summary>
    public static readonly TimeSpan RetryAfter = TimeSpan.FromHours(3);

    /// <summary>The most time for downloading and reading one file.</summary>
    public static readonly TimeSpan Longest = TimeSpan.FromHours(2);

    /// <summary>The answer to a wish for a download while they are off.</summary>
    public static readonly Refusal AreOff = new("downloads-off", "Downloads of advisories are off. Run: nannyctl advisories enable");

    /// <summary>
    /// Chooses the feeds to download. Debian's is always among them, since each host of Proxmox VE is a Debian. An imported feed would
    /// turn old without a download, and a lost one would stay a problem.
    /// </summary>
    /// <param name="book">The book.</param>
    /// <param name="addressed">The feeds that have an address, in their order.</param>
    /// <param name="needed">Those that machines need; null when that is not known. Then the present downloads go on.</param>
    public static string[] Wanted(AdvisoryBook book, IEnumerable<string> addressed, IEnumerable<string>? needed)
    {
        var imported = book.Feeds.Where(feed => feed.Content?.Download is null).Select(feed => feed.Name);
        var ofMachines = needed ?? book.Downloads.Select(download => download.Name);
        HashSet<string> wanted = [FeedName.Exploited, FeedName.Debian, .. ofMachines, .. book.Asked, .. book.Lost, .. imported];
        return [.. addressed.Where(wanted.Contains)];
    }

    /// <summary>Names the stored feeds that nobody wants and that are about to turn old. Old data would make all answers unknown.</summary>
    public static string[] Expiring(AdvisoryBook book, IReadOnlyList<string> addressed, IEnumerable<string> needed, DateTimeOffset now)
    {
        var unwanted = addressed.Except(Wanted(book, addressed, needed));
        return [.. book.Feeds.Where(feed => FeedFiles.IsOld(feed, now + Every)).Select(feed => feed.Name).Intersect(unwanted)];
    }

    /// <summary>The book with a download for each wanted feed and no other; the same book when it has them.</summary>
    public static AdvisoryBook Want(AdvisoryBook book, IReadOnlyList<string> wanted)
    {
        if (!book.Download || (book.HasPlan && book.Downloads.Select(download => download.Name).SequenceEqual(wanted)))
        {
            return book;
        }

        var downloads = wanted.Select(name => book.Downloads.FirstOrDefault(known => known.Name == name) ?? new(name));
        return book with { Downloads = [.. downloads], HasPlan = true };
    }

    /// <summary>The first download that is due; null when none is. A clock that was set back does not put it off.</summary>
    public static FeedDownload? Due(AdvisoryBook book, DateTimeOffset now) =>
        book.Downloads.FirstOrDefault(download => download.NextAt is not { } next || next <= now || next - now > Every * 2);

    /// <summary>The book after a download has begun. It counts as failed until it ends, so a crash is not repeated at once.</summary>
    public static AdvisoryBook Begin(AdvisoryBook book, string name, DateTimeOffset now) =>
        Change(book, name, download => download with { BeganAt = now, NextAt = now + RetryAfter });

    /// <summary>The book after a download has ended.</summary>
    public static AdvisoryBook End(AdvisoryBook book, DownloadEnd ending, DateTimeOffset now)
    {
        if (ending.WasStopped)
        {
            return Change(book, ending.Name, download => download with { BeganAt = null, NextAt = null });
        }

        var next = book;
        if (book.FindFeed(ending.Name) is { } feed && feed.Generation == ending.Unchanged)
        {
            next = FeedFiles.With(book, FeedFiles.Unchanged(feed, now));
        }

        var ended = new FeedDownload(ending.Name) { Problem = ending.Problem, IsNotFound = ending.IsNotFound };
        var pause = ending.Problem is null || IsUnpublished(book, ended) ? Every : RetryAfter;

        // Without a time, a person has asked for another one meanwhile.
        return Change(next, ending.Name, download => ended with { NextAt = download.NextAt is null ? null : now + pause });
    }

    /// <summary>The book with all downloads due. Which feeds are wanted is found out again first.</summary>
    public static AdvisoryBook AllDue(AdvisoryBook book) =>
        book with { Downloads = [.. book.Downloads.Select(download => download with { NextAt = null })], HasPlan = false };

    /// <summary>True for an Alpine release without a file yet. Other releases have theirs, so the address is right.</summary>
    public static bool IsUnpublished(AdvisoryBook book, FeedDownload download) =>
        download.IsNotFound && FeedFiles.IsAlpine(download.Name) && book.FindFeed(download.Name) is null
        && book.Feeds.Any(feed => FeedFiles.IsAlpine(feed.Name));

    private static AdvisoryBook Change(AdvisoryBook book, string name, Func<FeedDownload, FeedDownload> change) =>
        book with { Downloads = [.. book.Downloads.Select(download => download.Name == name ? change(download) : download)] };
}
