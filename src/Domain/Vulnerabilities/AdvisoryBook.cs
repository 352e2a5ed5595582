using System.Text.Json.Serialization;

namespace NannyOrleans.Domain.Vulnerabilities;

/// <summary>The feeds that an installation has, and what people have decided about vulnerabilities.</summary>
public sealed record AdvisoryBook
{
    /// <summary>For how long a feed's data counts.</summary>
    public static readonly TimeSpan StandsFor = TimeSpan.FromDays(7);

    /// <summary>Grows with each change, except those of <see cref="Downloads"/> alone.</summary>
    public long Revision { get; init; }

    /// <summary>Whether the server downloads the feeds daily.</summary>
    public bool Download { get; init; }

    /// <summary>The last good file of each feed.</summary>
    public IReadOnlyList<Feed> Feeds { get; init; } = [];

    /// <summary>The risks that people have accepted, also those whose end has passed.</summary>
    public IReadOnlyList<AcceptedRisk> Accepted { get; init; } = [];

    /// <summary>The feeds that the server downloads, in their order; empty while it downloads none.</summary>
    public IReadOnlyList<FeedDownload> Downloads { get; init; } = [];

    /// <summary>The feeds that a person has asked for. They are downloaded also while no machine needs them.</summary>
    public IReadOnlyList<string> Asked { get; init => field = value ?? field; } = [];

    /// <summary>False from a person's change of the downloads until a silo has said which feeds are wanted.</summary>
    public bool HasPlan { get; init; }

    /// <summary>The names of feeds whose rows are gone from the database. They keep advisories on, so machines are unknown.</summary>
    public IReadOnlyList<string> Lost { get; init; } = [];

    /// <summary>True when machines are judged by it.</summary>
    [JsonIgnore]
    public bool IsOn => Download || Feeds.Count > 0 || Lost.Count > 0;

    /// <summary>True when a person has said yes or no to advisories. Nothing else makes the first change.</summary>
    [JsonIgnore]
    public bool IsDecided => IsOn || Revision > 0;

    /// <summary>A feed by its name; null when there is none.</summary>
    public Feed? FindFeed(string name) => Feeds.FirstOrDefault(feed => feed.Name == name);
}

/// <summary>One file of advisories that was read whole.</summary>
/// <param name="Name">One of <see cref="FeedName"/>.</param>
/// <param name="Generation">The id under which its rows are stored. They never change.</param>
/// <param name="DataAt">The date of its data: when its publisher last changed it, or confirmed that it is the newest.</param>
/// <param name="Releases">The releases that it has advisories for; empty for the list of exploited vulnerabilities.</param>
/// <param name="Entries">Its advisories, or its exploited vulnerabilities.</param>
public sealed record Feed(string Name, string Generation, DateTimeOffset DataAt, IReadOnlyList<string> Releases, int Entries)
{
    /// <summary>What tells its file from the next one; null when that is not known.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public FeedContent? Content { get; init; }
}

/// <summary>The names of feeds.</summary>
public static class FeedName
{
    /// <summary>Debian's security tracker.</summary>
    public const string Debian = "debian";

    /// <summary>Ubuntu's OSV records.</summary>
    public const string Ubuntu = "ubuntu";

    /// <summary>CISA's list of vulnerabilities that are known to be exploited.</summary>
    public const string Exploited = "exploited";

    /// <summary>A file of Alpine's, such as <c>alpine-3.22-main</c>.</summary>
    public static string Alpine(string version, string repository) => $"alpine-{version}-{repository}";

    /// <summary>True for a name that a feed can have.</summary>
    public static bool IsValid(string name)
    {
        if (name.Split('-') is ["alpine", var version, "main" or "community"])
        {
            return Version.TryParse(version, out var release) && release.ToString(2) == version;
        }

        return name is Debian or Ubuntu or Exploited;
    }
}

/// <summary>A person's decision to live with a vulnerability for a time.</summary>
/// <param name="Id">Its id.</param>
/// <param name="Cve">The vulnerability.</param>
/// <param name="AgentId">The machine; null for all.</param>
/// <param name="Reason">Why.</param>
/// <param name="Until">Its end.</param>
/// <param name="AcceptedBy">Who has decided.</param>
/// <param name="AcceptedAt">When.</param>
public sealed record AcceptedRisk(
    string Id, string Cve, string? AgentId, string Reason, DateTimeOffset Until, string AcceptedBy, DateTimeOffset AcceptedAt)
{
    /// <summary>The machine's cluster, which decides who sees it; null for all machines.</summary>
    public Protocol.Ids.ClusterId? Cluster { get; init; }

    /// <summary>What the machine was called at that time; null for all machines.</summary>
    public string? Name { get; init; }
}
