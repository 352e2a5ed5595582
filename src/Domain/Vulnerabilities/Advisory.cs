using System.Text.Json.Serialization;

namespace NannyOrleans.Domain.Vulnerabilities;

/// <summary>What a distribution says of one vulnerability in one source package of one release.</summary>
/// <param name="Cve">Its CVE number, or the distribution's own id where it has none.</param>
/// <param name="Fixed">The first source version without it; null when there is no fix yet.</param>
/// <param name="Severity">The distribution's word in lower case, such as <c>high</c>; null when it has none.</param>
public sealed record Advisory(string Cve, string? Fixed, string? Severity)
{
    /// <summary>The first source version with it; null when all earlier ones have it.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public string? Introduced { get; init; }

    /// <summary>The first source version without it that only a subscription gives; null without one.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public string? PaidFix { get; init; }

    /// <summary>Why there is no fix, in a few words, such as <c>Minor issue</c>; null when nothing is said.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public string? Note { get; init; }
}

/// <summary>An advisory with its place.</summary>
/// <param name="Release">The release: <c>debian/bookworm</c>, <c>ubuntu/24.04</c> or <c>alpine/3.22</c>.</param>
/// <param name="Source">The source package.</param>
/// <param name="Advisory">The advisory.</param>
public sealed record AdvisoryEntry(string Release, string Source, Advisory Advisory);

/// <summary>What a feed says of a number itself. A feed names each number that it knows, also one that affects no release.</summary>
/// <param name="Cve">The number.</param>
/// <param name="Summary">What it is about, in at most 300 characters; null when nothing is said.</param>
/// <param name="Sources">The source packages that it is about, in any release. Empty in the list of exploited vulnerabilities.</param>
public sealed record CveText(string Cve, string? Summary, IReadOnlyList<string> Sources)
{
    /// <summary>The day on which CISA listed it as exploited; null in other feeds.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public DateOnly? ExploitedSince { get; init; }

    /// <summary>In the answer to a search: the releases of its feed. Else null.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public IReadOnlyList<string>? Releases { get; init; }

    /// <summary>In the answer to a search: its advisories that Debian rates unimportant. Else null.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public IReadOnlyList<AdvisoryEntry>? Unimportant { get; init; }
}

/// <summary>A part of a feed, of some thousand entries. Several parts may have the same source package or number.</summary>
/// <param name="Entries">Advisories.</param>
/// <param name="Texts">Numbers.</param>
public sealed record FeedPart(IReadOnlyList<AdvisoryEntry> Entries, IReadOnlyList<CveText> Texts);
