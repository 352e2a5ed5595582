namespace NannyOrleans.Domain.Vulnerabilities;

/// <summary>The feeds of an installation, and their downloads.</summary>
/// <param name="Download">Whether the server downloads the feeds daily.</param>
/// <param name="IsOn">Whether machines are judged by advisories.</param>
/// <param name="Feeds">The feeds that it has or downloads, by name.</param>
public sealed record AdvisoryStatus(bool Download, bool IsOn, IReadOnlyList<FeedStatus> Feeds)
{
    /// <summary>True while a download is under way or due.</summary>
    public bool IsBusy { get; init; }

    /// <summary>True when a person has switched advisories on, or has said that downloads stay off.</summary>
    public bool IsDecided { get; init; }

    /// <summary>Describes a book.</summary>
    /// <param name="book">The book.</param>
    /// <param name="downloading">The feed whose download is under way; null for none.</param>
    /// <param name="now">The server's clock.</param>
    public static AdvisoryStatus Of(AdvisoryBook book, string? downloading, DateTimeOffset now)
    {
        var downloads = book.Downloads.Where(download => !FeedDownloads.IsUnpublished(book, download)).ToDictionary(known => known.Name);
        var names = book.Feeds.Select(feed => feed.Name).Union(downloads.Keys).Union(book.Lost).Order(StringComparer.Ordinal);
        var isDue = !book.HasPlan || FeedDownloads.Due(book, now) is not null;
        return new(book.Download, book.IsOn, [.. names.Select(Describe)])
        {
            IsBusy = book.Download && (isDue || downloading is not null),
            IsDecided = book.IsDecided,
        };

        FeedStatus Describe(string name)
        {
            var feed = book.FindFeed(name);
            var download = downloads.GetValueOrDefault(name);
            var isDownloading = download is not null && name == downloading;
            var problem = download?.Problem;
            if (download is { BeganAt: not null } && !isDownloading)
            {
                problem = "The last download was interrupted. The server's log may say why.";
            }

            if (book.Lost.Contains(name))
            {
                problem ??= "Its data is missing from the database. Import or download it again.";
            }

            var isOld = feed is not null && FeedFiles.IsOld(feed, now);
            return new(name, feed?.DataAt, feed?.Entries, feed?.Releases ?? [], isOld, problem)
            {
                IsDownloading = isDownloading,
                IsAskedFor = book.Asked.Contains(name),
                NextDownloadAt = download is null || isDownloading ? null : download.NextAt ?? now,
            };
        }
    }
}

/// <summary>One feed.</summary>
/// <param name="Name"><c>debian</c>, <c>ubuntu</c>, <c>exploited</c>, or one of Alpine's, such as <c>alpine-3.22-main</c>.</param>
/// <param name="DataAt">The date of its data; null while it has none.</param>
/// <param name="Entries">How many advisories or exploited vulnerabilities it has; null while it has no data.</param>
/// <param name="Releases">The releases that it has advisories for.</param>
/// <param name="IsOld">True when its data is older than a week.</param>
/// <param name="Problem">Why its last download has failed, or its data is missing; null without a problem.</param>
public sealed record FeedStatus(
    string Name, DateTimeOffset? DataAt, int? Entries, IReadOnlyList<string> Releases, bool IsOld, string? Problem)
{
    /// <summary>True while it is being downloaded.</summary>
    public bool IsDownloading { get; init; }

    /// <summary>True when a person has asked for it. It is then downloaded also while no machine needs it.</summary>
    public bool IsAskedFor { get; init; }

    /// <summary>When its next download is due; null while one is under way, and for a feed that is not downloaded.</summary>
    public DateTimeOffset? NextDownloadAt { get; init; }
}
