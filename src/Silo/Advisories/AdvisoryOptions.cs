using System.Globalization;
using NannyOrleans.Domain.Releases;
using NannyOrleans.Domain.Vulnerabilities;
using NannyOrleans.Silo.Settings;

namespace NannyOrleans.Silo.Advisories;

/// <summary>Where feeds are downloaded, if that is on. An empty address leaves its feed out. Section <c>Advisories</c>.</summary>
/// <setting name="HTTPS_PROXY" default="none">
/// The proxy for the downloads of advisories. <c>HTTP_PROXY</c> and <c>NO_PROXY</c> count too.
/// </setting>
public sealed class AdvisoryOptions
{
    private static readonly AdvisoryOptions Publishers = new();

    // cisa.gov refuses the servers of some hosters. CISA publishes the same file here.
    private static readonly Uri ExploitedOnGitHub =
        new("https://raw.githubusercontent.com/cisagov/kev-data/main/known_exploited_vulnerabilities.json");

    /// <summary>
    /// The JSON of Debian's security tracker, or its copy on your mirror. Advisories are downloaded only after an administrator has
    /// switched that on. An empty address leaves a feed out.
    /// </summary>
    public string DebianUrl { get; set; } = "https://security-tracker.debian.org/tracker/data/json";

    /// <summary>The archive of Ubuntu's OSV records. It is large, and is downloaded only when needed.</summary>
    public string UbuntuUrl { get; set; } = "https://security-metadata.canonical.com/osv/osv-all.tar.xz";

    /// <summary>The directory that has Alpine's files, such as <c>v3.22/main.json</c>.</summary>
    public string AlpineUrl { get; set; } = "https://secdb.alpinelinux.org";

    /// <summary>
    /// CISA's list of what is known to be exploited. With the default, its copy in <c>cisagov/kev-data</c> on GitHub is tried after a
    /// failure.
    /// </summary>
    public string ExploitedUrl { get; set; } = "https://www.cisa.gov/sites/default/files/feeds/known_exploited_vulnerabilities.json";

    /// <summary>
    /// With <c>true</c>, a nearly empty file is taken. Use it only for tests: vulnerabilities that the file lacks are not found.
    /// </summary>
    public bool AllowSmallFiles { get; set; }

    /// <summary>Reads and checks the section.</summary>
    /// <exception cref="CannotStartException">A value is wrong.</exception>
    public static AdvisoryOptions Read(IConfiguration configuration)
    {
        var options = Section.Read<AdvisoryOptions>(configuration, "Advisories");
        (string Name, string Text)[] addresses =
        [
            (nameof(DebianUrl), options.DebianUrl), (nameof(UbuntuUrl), options.UbuntuUrl), (nameof(AlpineUrl), options.AlpineUrl),
            (nameof(ExploitedUrl), options.ExploitedUrl),
        ];
        foreach (var (name, text) in addresses)
        {
            if (text.Length > 0 && SettingValues.WebAddress(text) is null)
            {
                throw Section.Wrong(
                    $"Advisories:{name}",
                    "It must begin with https:// or http://, or be empty to leave this feed out. "
                    + "For a file, run nannyctl advisories import.");
            }
        }

        if (options.AlpineUrl.EndsWith(".json", StringComparison.OrdinalIgnoreCase))
        {
            throw Section.Wrong("Advisories:AlpineUrl", "It must be the directory above v3.22/main.json, not a file.");
        }

        return options;
    }

    /// <summary>The feeds that have an address. Ubuntu's takes longest, and comes last.</summary>
    internal IEnumerable<FeedAddress> Addresses(DateTimeOffset now)
    {
        if (Of(FeedName.Exploited, nameof(ExploitedUrl), ExploitedUrl, Publishers.ExploitedUrl) is { } exploited)
        {
            yield return exploited.IsPublishers ? exploited with { SecondUrl = ExploitedOnGitHub } : exploited;
        }

        if (Of(FeedName.Debian, nameof(DebianUrl), DebianUrl, Publishers.DebianUrl) is { } debian)
        {
            yield return debian;
        }

        if (Of(string.Empty, nameof(AlpineUrl), AlpineUrl, Publishers.AlpineUrl) is { } alpine)
        {
            foreach (var release in ReleaseTable.AlpineReleases(DateOnly.FromDateTime(now.UtcDateTime)))
            {
                yield return OfAlpine(alpine, release, "main");
                yield return OfAlpine(alpine, release, "community");
            }
        }

        if (Of(FeedName.Ubuntu, nameof(UbuntuUrl), UbuntuUrl, Publishers.UbuntuUrl) is { } ubuntu)
        {
            yield return ubuntu;
        }
    }

    private static FeedAddress? Of(string feed, string setting, string text, string publishers) =>
        SettingValues.WebAddress(text) is { } url ? new(feed, url, $"NANNY_Advisories__{setting}", url == new Uri(publishers)) : null;

    private static FeedAddress OfAlpine(FeedAddress directory, string release, string repository)
    {
        var path = string.Create(CultureInfo.InvariantCulture, $"{directory.Url.AbsolutePath.TrimEnd('/')}/v{release}/{repository}.json");
        return directory with { Feed = FeedName.Alpine(release, repository), Url = new UriBuilder(directory.Url) { Path = path }.Uri };
    }
}

/// <summary>Where one feed is downloaded.</summary>
/// <param name="Feed">Its name.</param>
/// <param name="Url">The address. Messages name only its host and port.</param>
/// <param name="Setting">The setting that has the address.</param>
/// <param name="IsPublishers">False for a mirror.</param>
internal sealed record FeedAddress(string Feed, Uri Url, string Setting, bool IsPublishers)
{
    /// <summary>The address of a copy, which is tried after a failure; null without one.</summary>
    public Uri? SecondUrl { get; init; }
}
