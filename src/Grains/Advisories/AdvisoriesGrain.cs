using Microsoft.Extensions.Logging;
using NannyOrleans.Domain;
using NannyOrleans.Domain.Vulnerabilities;
using NannyOrleans.Grains.Changes;
using NannyOrleans.Grains.Fleet;

namespace NannyOrleans.Grains.Advisories;

[GrainType("advisories")]
internal sealed partial class AdvisoriesGrain(
    [PersistentState("advisories")] IPersistentState<AdvisoryBook> stored, IAdvisoryStore store, IFeedTables tables, DownloadSignal signal,
    Announcer changes, TimeProvider clock, ILogger<AdvisoriesGrain> logger) : Grain, IAdvisoriesGrain
{
    // A silo says every minute that it still downloads.
    private static readonly TimeSpan LongestSilence = TimeSpan.FromMinutes(3);
    private static readonly TimeSpan LongestTelling = TimeSpan.FromSeconds(10);

    private (string Name, long HeardAt)? lastDownload;

    private string? Downloading => lastDownload is { } last && clock.GetElapsedTime(last.HeardAt) < LongestSilence ? last.Name : null;

    public Task<AdvisoryBook> Book() => Task.FromResult(stored.State);

    public Task<AdvisoryStatus> Status() => Task.FromResult(AdvisoryStatus.Of(stored.State, Downloading, clock.GetUtcNow()));

    public async Task<IReadOnlyList<CveText>> Describe(string cve)
    {
        var found = new List<CveText>();
        foreach (var feed in stored.State.Feeds)
        {
            foreach (var text in await store.Describe([feed.Generation], cve))
            {
                var unimportant = feed.Name is FeedName.Debian ? await Unimportant(feed, text) : null;
                found.Add(text with { Releases = feed.Releases, Unimportant = unimportant });
            }
        }

        return found.ToArray();
    }

    public async Task SetDownload(bool download)
    {
        if (stored.State.Download != download || !stored.State.IsDecided)
        {
            await Store(stored.State with { Download = download, Downloads = [], HasPlan = false });
            signal.Raise();
        }
    }

    public Task<Refusal?> DownloadNow() => DownloadAll(stored.State);

    public Task<Refusal?> AskFor(string feed) => DownloadAll(stored.State with { Asked = [.. stored.State.Asked.Union([feed])] });

    public async Task<Outcome<Feed>> TakeFile(StoredFile file)
    {
        var now = clock.GetUtcNow();
        var judged = FeedFiles.Judge(stored.State, file, now);
        if (judged.IsRefused || stored.State.Feeds.Contains(judged.Value))
        {
            return judged;
        }

        if (!await tables.Finish(file.Generation, file.Rows, now))
        {
            return FeedWriter.RowsGone;
        }

        await Store(FeedFiles.With(stored.State, judged.Value));
        return judged;
    }

    public async Task<bool> RemoveFeed(string name)
    {
        var book = stored.State;
        if (book.FindFeed(name) is null && !book.Lost.Contains(name) && !book.Asked.Contains(name))
        {
            return false;
        }

        await Store(FeedFiles.Without(book, name) with { Asked = [.. book.Asked.Except([name])], HasPlan = false });
        signal.Raise();
        return true;
    }

    public async Task RemoveFeeds()
    {
        if (stored.State.IsOn)
        {
            await Store(stored.State with { Download = false, Feeds = [], Downloads = [], Lost = [], Asked = [] });
            signal.Raise();
        }
    }

    public async Task<DueDownload?> BeginDownload(string[] wanted)
    {
        var now = clock.GetUtcNow();
        var book = FeedDownloads.Want(stored.State, wanted);
        if (Downloading is not null || FeedDownloads.Due(book, now) is not { } due)
        {
            await StoreDownloads(book);
            return null;
        }

        lastDownload = (due.Name, clock.GetTimestamp());
        await StoreDownloads(FeedDownloads.Begin(book, due.Name, now));
        return new(due.Name, book.FindFeed(due.Name));
    }

    public async Task<DueDownload?> BeginWanted(string[] addressed, string[]? needed)
    {
        var expiring = needed is null ? [] : FeedDownloads.Expiring(stored.State, addressed, needed, clock.GetUtcNow());
        if (expiring is not [] && stored.State.Download)
        {
            await Store(expiring.Aggregate(stored.State, FeedFiles.Without));
        }

        return await BeginDownload(FeedDownloads.Wanted(stored.State, addressed, needed));
    }

    public Task<bool> KeepDownloading(string name)
    {
        var isWanted = stored.State.Downloads.Any(download => download.Name == name && download.BeganAt is not null);
        if (isWanted)
        {
            lastDownload = (name, clock.GetTimestamp());
        }

        return Task.FromResult(isWanted);
    }

    public async Task EndDownload(DownloadEnd ending)
    {
        var book = FeedDownloads.End(stored.State, ending, clock.GetUtcNow());
        if (book.Feeds.SequenceEqual(stored.State.Feeds))
        {
            await StoreDownloads(book);
        }
        else
        {
            await Store(book);
        }

        if (lastDownload?.Name == ending.Name)
        {
            lastDownload = null;
        }
    }

    public async Task CheckFeeds()
    {
        var now = clock.GetUtcNow();
        var book = stored.State;
        foreach (var feed in stored.State.Feeds)
        {
            if (!await tables.HasAllRows(feed.Generation))
            {
                LogLost(feed.Name);
                book = FeedFiles.Lose(book, feed.Name);
            }
            else if (book.Download && feed.Content?.Download is not null
                && FeedFiles.IsOld(feed, now) && FeedFiles.HasEnded(feed.Name, now))
            {
                book = FeedFiles.Without(book, feed.Name);
            }
        }

        if (!ReferenceEquals(book, stored.State))
        {
            await Store(book);
        }
    }

    private async Task<List<AdvisoryEntry>> Unimportant(Feed feed, CveText text)
    {
        var entries = new List<AdvisoryEntry>();
        foreach (var release in feed.Releases)
        {
            foreach (var (source, advisories) in await store.Read(feed.Generation, UnimportantAdvisories.KeyOf(release), text.Sources))
            {
                var named = advisories.Where(advisory => advisory.Cve == text.Cve);
                entries.AddRange(named.Select(advisory => new AdvisoryEntry(release, source, advisory)));
            }
        }

        return entries;
    }

    private async Task<Refusal?> DownloadAll(AdvisoryBook book)
    {
        if (!book.Download)
        {
            return FeedDownloads.AreOff;
        }

        await StoreDownloads(FeedDownloads.AllDue(book));
        signal.Raise();
        return null;
    }

    // Every change that machines are judged by goes through here.
    private async Task Store(AdvisoryBook book)
    {
        // The hour for which their rows stay begins now.
        foreach (var replaced in stored.State.Feeds.Select(feed => feed.Generation).Except(book.Feeds.Select(feed => feed.Generation)))
        {
            await tables.MarkUsed(replaced, clock.GetUtcNow());
        }

        await stored.Replace(book with { Revision = stored.State.Revision + 1 }, this, changes, new(ChangeKind.Advisories));
        try
        {
            await GrainFactory.TellAdvisories().WaitAsync(LongestTelling, clock);
        }
        catch (Exception failure)
        {
            // It is stored, and clusters read the book every few minutes.
            LogNotTold(failure.Message);
        }
    }

    private Task StoreDownloads(AdvisoryBook book) => stored.Replace(book, this, changes, new(ChangeKind.Advisories));

    [LoggerMessage(2971, LogLevel.Warning, "Not all clusters have heard of new advisories yet: {Reason}", EventName = "AdvisoriesNotTold")]
    private partial void LogNotTold(string reason);

    [LoggerMessage(2972, LogLevel.Error, "The rows of the feed {Feed} are missing. Import or download it again", EventName = "FeedLost")]
    private partial void LogLost(string feed);
}
