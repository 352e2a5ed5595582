using System.Globalization;

namespace NannyOrleans.Domain.Vulnerabilities;

/// <summary>What tells the file of a feed from the next one.</summary>
/// <param name="Hash">The SHA-256 of the file.</param>
/// <param name="ChangedAt">When its content last changed, as far as that is known.</param>
/// <param name="Download">How it was downloaded; null for an import.</param>
public sealed record FeedContent(string Hash, DateTimeOffset ChangedAt, DownloadMark? Download);

/// <summary>What a server has said of a file, for asking whether it has changed.</summary>
/// <param name="AddressHash">The SHA-256 of the address, which may have a token in it.</param>
/// <param name="IsFromPublisher">False for a mirror.</param>
/// <param name="ETag">Its <c>ETag</c>; null without one.</param>
/// <param name="LastModified">Its <c>Last-Modified</c>; null without one.</param>
public sealed record DownloadMark(string AddressHash, bool IsFromPublisher, string? ETag, DateTimeOffset? LastModified);

/// <summary>How a file has come to the server.</summary>
public sealed record FileArrival
{
    /// <summary>Its modification time on a person's disk, or its <c>Last-Modified</c>; null when that is not known.</summary>
    public DateTimeOffset? ModifiedAt { get; init; }

    /// <summary>When a person says that it was its publisher's newest; null when nobody does.</summary>
    public DateTimeOffset? StatedAt { get; init; }

    /// <summary>True when a person wants it even if it is older or much smaller than the stored one.</summary>
    public bool Force { get; init; }

    /// <summary>How it was downloaded; null for an import.</summary>
    public DownloadMark? Download { get; init; }
}

/// <summary>A file that was read whole, and whose rows are stored.</summary>
/// <param name="Name">Its feed.</param>
/// <param name="Releases">The releases that it has advisories for.</param>
/// <param name="Entries">Its advisories, or its exploited vulnerabilities.</param>
/// <param name="OwnDate">The date that the file itself names; null without one.</param>
/// <param name="Hash">Its SHA-256.</param>
/// <param name="Arrival">How it has come.</param>
public sealed record StoredFile(
    string Name, IReadOnlyList<string> Releases, int Entries, DateTimeOffset? OwnDate, string Hash, FileArrival Arrival)
{
    /// <summary>The id of its rows.</summary>
    public string Generation { get; init; } = string.Empty;

    /// <summary>How many rows were written.</summary>
    public int Rows { get; init; }
}

/// <summary>Decides whether a file replaces its feed, and which date its data has.</summary>
public static class FeedFiles
{
    /// <summary>For how long a mirror is believed that CISA's list or Alpine's main repository has had no change.</summary>
    public static readonly TimeSpan LongestQuiet = TimeSpan.FromDays(30);

    /// <summary>The feed that a file becomes, or why the stored one stays. Repeating it changes nothing.</summary>
    public static Outcome<Feed> Judge(AdvisoryBook book, StoredFile file, DateTimeOffset now)
    {
        var before = book.FindFeed(file.Name);
        var arrival = file.Arrival;
        if (before?.Generation == file.Generation)
        {
            return before;
        }

        if (arrival.Download is not null && !book.Download)
        {
            return FeedDownloads.AreOff;
        }

        var isSame = before?.Content?.Hash == file.Hash;
        var changedAt = Earlier(file.OwnDate ?? arrival.StatedAt ?? arrival.ModifiedAt ?? now, now);

        // A copy gives an old file a new modification time.
        var isStated = file.OwnDate is null && arrival.StatedAt is not null;
        if (isSame && !isStated)
        {
            changedAt = Earlier(changedAt, before!.Content!.ChangedAt);
        }

        if (before is not null && !isSame && !arrival.Force && WhyNot(before, file, changedAt, now) is { } refusal)
        {
            return refusal;
        }

        var dataAt = DateOf(file, changedAt, now);
        if (isSame && arrival.StatedAt is null && before!.DataAt > dataAt)
        {
            dataAt = Earlier(before.DataAt, now);
        }

        return new Feed(file.Name, file.Generation, dataAt, file.Releases, file.Entries)
        {
            Content = new(file.Hash, changedAt, arrival.Download),
        };
    }

    /// <summary>The book with a feed in the place of the one of its name.</summary>
    public static AdvisoryBook With(AdvisoryBook book, Feed feed) => book with
    {
        Feeds = [.. book.Feeds.Where(other => other.Name != feed.Name).Append(feed).OrderBy(other => other.Name, StringComparer.Ordinal)],
        Lost = [.. book.Lost.Where(name => name != feed.Name)],
    };

    /// <summary>The book without a feed. While downloads are on, it is due again.</summary>
    public static AdvisoryBook Without(AdvisoryBook book, string name) => book with
    {
        Feeds = [.. book.Feeds.Where(feed => feed.Name != name)],
        Lost = [.. book.Lost.Where(lost => lost != name)],
        Downloads = [.. book.Downloads.Select(download => download.Name == name ? new(name) : download)],
    };

    /// <summary>The book without a feed whose rows are gone. Advisories stay on.</summary>
    public static AdvisoryBook Lose(AdvisoryBook book, string name) => Without(book, name) with { Lost = [.. book.Lost.Union([name])] };

    /// <summary>A downloaded feed after its server has said that the file has not changed.</summary>
    public static Feed Unchanged(Feed feed, DateTimeOffset now)
    {
        if (feed.Content is not { Download: { } download } content)
        {
            return feed;
        }

        var confirmedAt = Confirmed(feed.Name, content.ChangedAt, now, download.IsFromPublisher);
        return confirmedAt > feed.DataAt ? feed with { DataAt = confirmedAt } : feed;
    }

    /// <summary>True when a feed's data does not count any more.</summary>
    public static bool IsOld(Feed feed, DateTimeOffset now) => now - feed.DataAt > AdvisoryBook.StandsFor;

    /// <summary>True for a file of an Alpine release that gets no more updates.</summary>
    public static bool HasEnded(string name, DateTimeOffset now)
    {
        if (name.Split('-') is not ["alpine", var version, _] || !Version.TryParse(version, out var release))
        {
            return false;
        }

        var supported = Releases.ReleaseTable.AlpineReleases(DateOnly.FromDateTime(now.UtcDateTime));
        return supported.All(other => release < Version.Parse(other));
    }

    internal static bool IsAlpine(string name) => name.StartsWith("alpine-", StringComparison.Ordinal);

    private static Refusal? WhyNot(Feed before, StoredFile file, DateTimeOffset changedAt, DateTimeOffset now)
    {
        var cure = "The stored data stays. If the file is right, import it with: nannyctl advisories import --force FILE";
        if (file.Entries * 2L < before.Entries)
        {
            return new("advisories-shrunk", string.Create(
                CultureInfo.InvariantCulture,
                $"The file has {file.Entries:N0} entries, and the stored one of {file.Name} has {before.Entries:N0}. {cure}"));
        }

        // What Alpine itself serves is its newest, whenever the imported one was copied. A date after now was a wrong clock's.
        var storedAt = before.Content?.ChangedAt ?? before.DataAt;
        var isNewest = IsAlpine(file.Name) && file.Arrival.Download is { IsFromPublisher: true };
        if (changedAt < storedAt && storedAt <= now && !isNewest)
        {
            return new("advisories-older", $"The file is from {changedAt:u}, and the stored one of {file.Name} from {storedAt:u}. {cure}");
        }

        return null;
    }

    private static DateTimeOffset DateOf(StoredFile file, DateTimeOffset changedAt, DateTimeOffset now)
    {
        if (file.Arrival.Download is { } download)
        {
            return Confirmed(file.Name, changedAt, now, download.IsFromPublisher);
        }

        var seenAt = file.Arrival.StatedAt;
        if (file.OwnDate is null)
        {
            seenAt ??= file.Arrival.ModifiedAt;
        }

        return Confirmed(file.Name, changedAt, Earlier(seenAt ?? changedAt, now), isByPublisher: false);
    }

    // Debian's and Ubuntu's files change every day, so one that stays the same is a stale copy. The others can be quiet for weeks, and
    // the community repository of an older Alpine for good.
    private static DateTimeOffset Confirmed(string name, DateTimeOffset changedAt, DateTimeOffset seenAt, bool isByPublisher)
    {
        if (name is not FeedName.Exploited && !IsAlpine(name))
        {
            return changedAt;
        }

        if (isByPublisher || name.EndsWith("-community", StringComparison.Ordinal))
        {
            return seenAt;
        }

        return Earlier(seenAt, changedAt + LongestQuiet);
    }

    private static DateTimeOffset Earlier(DateTimeOffset one, DateTimeOffset other) => (one < other ? one : other).ToUniversalTime();
}
