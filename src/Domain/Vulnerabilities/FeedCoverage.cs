using System.Globalization;
using NannyOrleans.Domain.Guests;

namespace NannyOrleans.Domain.Vulnerabilities;

/// <summary>Who speaks for the packages of one release.</summary>
/// <param name="Name">The release for a person, such as <c>Debian 12</c>.</param>
/// <param name="Key">Its <see cref="AdvisoryEntry.Release"/>; null when no feed has it.</param>
/// <param name="DataAt">The date of the oldest feed that counts for it; null without one.</param>
/// <param name="Doubt">Why its vulnerabilities may not be all, by its distribution's feeds; null when they are.</param>
public sealed record FeedCoverage(string Name, string? Key, DateTimeOffset? DataAt, UnknownReason? Doubt)
{
    private const string Cure = "Check the downloads in the settings for advisories, or import the file.";

    /// <summary>Why it is not known which of them are exploited; null when it is.</summary>
    public UnknownReason? DoubtOfExploited { get; init; }

    /// <summary>The key of a system's release in its own feed; null when there is no such feed. Never that of another release.</summary>
    public static string? KeyOf(PackageSystem system) => system switch
    {
        // Testing and unstable have the same codename, and no number.
        { Id: "debian", VersionId: not null, Codename: { } codename } => $"debian/{codename}",
        { Id: "ubuntu", VersionId: { } version } => $"ubuntu/{version}",
        { Id: "alpine" } when AlpineBranch(system) is { } branch => $"alpine/{branch}",
        _ => null,
    };

    /// <summary>Finds the feeds of a system.</summary>
    public static FeedCoverage Of(PackageSystem system, AdvisoryBook book, DateTimeOffset now)
    {
        var name = NameOf(system);
        var key = KeyOf(system);
        if (key is null && ExplainMissingAdvisories(system, name) is { } missing)
        {
            return new(name, null, null, new(DoubtKind.NotCovered, $"{missing} Install all its updates regularly."));
        }

        var own = FeedsOf(system);
        var feeds = book.Feeds.Where(feed => own.Contains(feed.Name) || feed.Name is FeedName.Exploited).ToArray();
        var isCovered = feeds.Any(feed => feed.Releases.Contains(key));
        var doubt = DoubtOf(own, book, now);
        if (key is not null && !isCovered && doubt?.Kind is not DoubtKind.NoData)
        {
            var reason = $"The advisories do not cover {name}. If this release has ended, upgrade it. If it is new, get newer ones.";
            doubt = new(DoubtKind.NoData, reason);
        }

        return new(name, isCovered ? key : null, feeds.Min(feed => (DateTimeOffset?)feed.DataAt), doubt)
        {
            DoubtOfExploited = DoubtOf([FeedName.Exploited], book, now),
        };
    }

    /// <summary>Names the feeds of its distribution that a system needs.</summary>
    public static string[] FeedsOf(PackageSystem system)
    {
        if (KeyOf(system) is null)
        {
            return [];
        }

        if (system.Id is "alpine" && AlpineBranch(system) is { } branch)
        {
            return [FeedName.Alpine(branch, "main"), FeedName.Alpine(branch, "community")];
        }

        return [system.Id is "debian" ? FeedName.Debian : FeedName.Ubuntu];
    }

    private static UnknownReason? DoubtOf(string[] needed, AdvisoryBook book, DateTimeOffset now)
    {
        string[] missing = [.. needed.Where(name => book.FindFeed(name) is null).Select(TitleOf)];
        if (missing is not [])
        {
            return new(DoubtKind.NoData, $"This data is missing: {string.Join(", ", missing)}. {Cure}");
        }

        var oldest = book.Feeds.Where(feed => needed.Contains(feed.Name)).MinBy(feed => feed.DataAt);
        if (oldest is null || !FeedFiles.IsOld(oldest, now))
        {
            return null;
        }

        var day = oldest.DataAt.ToString("yyyy-MM-dd", CultureInfo.InvariantCulture);
        return new(DoubtKind.OldData, $"This data is older than a week: {TitleOf(oldest.Name)}, from {day}. {Cure}");
    }

    private static string TitleOf(string feed) => feed switch
    {
        FeedName.Debian => "Debian's advisories",
        FeedName.Ubuntu => "Ubuntu's advisories",
        FeedName.Exploited => "CISA's list of exploited vulnerabilities",
        _ => $"the advisories {feed}",
    };

    // For a system without a feed. Null when the advisories in its own repositories cover it.
    private static string? ExplainMissingAdvisories(PackageSystem system, string name)
    {
        if (system.Family is not (PlatformFamily.Rhel or PlatformFamily.Suse))
        {
            return $"NannyOrleans has no advisories for {name}.";
        }

        if (system.Id is "fedora")
        {
            return $"The advisories of {name} mark security updates, but do not list CVEs.";
        }

        return system.HasAdvisories ? null : $"The repositories of {name} have no advisories, or they could not be read.";
    }

    // Edge has the number of the next release, with a suffix such as _alpha20260108.
    private static string? AlpineBranch(PackageSystem system) =>
        system.VersionId?.Split('.') is [var major, var minor, ..] && !system.VersionId.Contains('_', StringComparison.Ordinal)
            ? $"{major}.{minor}"
            : null;

    private static string NameOf(PackageSystem system)
    {
        var name = system.Id switch
        {
            "almalinux" => "AlmaLinux",
            "arch" => "Arch Linux",
            "centos" => "CentOS",
            "rhel" or "sles" => system.Id.ToUpperInvariant(),
            "opensuse-leap" => "openSUSE Leap",
            "opensuse-tumbleweed" => "openSUSE Tumbleweed",
            [var first, .. var rest] => $"{char.ToUpperInvariant(first)}{rest}",
            _ => "this system",
        };
        var version = system.Id is "alpine" ? AlpineBranch(system) : null;
        return $"{name} {version ?? system.VersionId ?? system.Codename}".TrimEnd();
    }
}

/// <summary>Why the vulnerabilities of a machine may not be all.</summary>
/// <param name="Kind">The cause.</param>
/// <param name="Reason">Cause and cure in whole sentences.</param>
public sealed record UnknownReason(DoubtKind Kind, string Reason);

/// <summary>The causes of a <see cref="UnknownReason"/>.</summary>
public enum DoubtKind
{
    /// <summary>What is installed or runs there is not known now.</summary>
    NotChecked,

    /// <summary>Nobody publishes advisories for its system that are read here.</summary>
    NotCovered,

    /// <summary>A feed is missing.</summary>
    NoData,

    /// <summary>A feed is too old.</summary>
    OldData,
}
