using System.Globalization;

namespace NannyOrleans.Domain.Vulnerabilities;

/// <summary>What each answer says of the data behind it.</summary>
public static class FeedFreshness
{
    /// <summary>Why nothing is known while advisories are off.</summary>
    public const string Off =
        "Advisories are off. An administrator can switch on their download in the settings, or run: nannyctl advisories enable";

    /// <summary>The date of the oldest feed; null without one.</summary>
    public static DateTimeOffset? DateOf(AdvisoryBook book) => book.Feeds.Min(feed => (DateTimeOffset?)feed.DataAt);

    /// <summary>Why a vulnerability may be open that no answer names, with the cure; null when the data counts.</summary>
    public static string? Of(AdvisoryBook book, DateTimeOffset now) => Of(book, book.Feeds, now);

    /// <summary>The same for a search for one number, which does not need the list of exploited vulnerabilities.</summary>
    public static string? OfSearch(AdvisoryBook book, DateTimeOffset now) =>
        Of(book, book.Feeds.Where(feed => feed.Name is not FeedName.Exploited), now);

    /// <summary>True when a vulnerability that is not listed as exploited is not known to be.</summary>
    public static bool KnowsExploited(AdvisoryBook book, DateTimeOffset now) =>
        book.Feeds.Any(feed => feed.Name is FeedName.Exploited && now - feed.DataAt <= AdvisoryBook.StandsFor);

    private static string? Of(AdvisoryBook book, IEnumerable<Feed> feeds, DateTimeOffset now)
    {
        if (!book.IsOn)
        {
            return Off;
        }

        // The feed of a release that has ended gets no newer. The machines with that release have a doubt of their own.
        if (feeds.Where(feed => !FeedFiles.HasEnded(feed.Name, now)).MinBy(feed => feed.DataAt) is not { } oldest)
        {
            return "No advisories were downloaded yet. To see why, run: nannyctl advisories";
        }

        if (now - oldest.DataAt <= AdvisoryBook.StandsFor)
        {
            return null;
        }

        var day = oldest.DataAt.UtcDateTime.ToString("yyyy-MM-dd", CultureInfo.InvariantCulture);
        return $"The advisories '{oldest.Name}' are from {day}, which is more than a week ago. Download or import newer ones.";
    }
}
