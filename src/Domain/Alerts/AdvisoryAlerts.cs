using NannyOrleans.Domain.Clusters;
using NannyOrleans.Domain.Vulnerabilities;

namespace NannyOrleans.Domain.Alerts;

/// <summary>Finds feeds of advisories that are too old, or missing. One alert names them all: a closed firewall stops each of them.</summary>
public static class AdvisoryAlerts
{
    /// <summary>The kind.</summary>
    public const string Kind = "advisories-old";

    private const string Page = "/settings/advisories";

    // After the server's start, the first downloads may still be under way.
    private const int DownloadMinutes = 30;

    /// <summary>The alerts of a book.</summary>
    public static IEnumerable<Alert> Of(AdvisoryBook book, DateTimeOffset now)
    {
        // No newer file comes for a release that has ended. Its machines have an alert of their own.
        var old = book.Feeds.Where(feed => FeedFiles.IsOld(feed, now) && !FeedFiles.HasEnded(feed.Name, now)).ToArray();
        if (old is not [])
        {
            var text = $"Advisories are older than a week: {string.Join(", ", old.Select(feed => feed.Name))}";
            yield return new(Kind, AlertLevel.Warning, $"{Kind}/old", text, Page) { AfterMinutes = book.Download ? DownloadMinutes : 0 };
        }

        string[] missing = [.. book.Downloads.Where(download => IsMissing(book, download, now)).Select(failed => failed.Name).Union(book.Lost)];
        if (missing is not [])
        {
            yield return new(Kind, AlertLevel.Warning, $"{Kind}/missing", $"Advisories are missing: {string.Join(", ", missing)}", Page)
            {
                AfterMinutes = book.Download ? DownloadMinutes : 0,
            };
        }
        else if (book is { Download: true, Feeds: [], Downloads: [] })
        {
            const string Text = "Advisories are missing: downloads are on, but no feed has an address";
            yield return new(Kind, AlertLevel.Warning, $"{Kind}/missing", Text, Page) { AfterMinutes = DownloadMinutes };
        }
    }

    private static bool IsMissing(AdvisoryBook book, FeedDownload download, DateTimeOffset now)
    {
        var hasFailed = download.Problem is not null || now - download.BeganAt > FeedDownloads.Longest;
        return hasFailed && book.FindFeed(download.Name) is null && !FeedDownloads.IsUnpublished(book, download);
    }
}
