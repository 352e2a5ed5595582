using System.Text.Json;
using System.Text.Json.Serialization;
using System.Text.RegularExpressions;
using NannyOrleans.Protocol;

namespace NannyOrleans.Domain.Forges;

/// <summary>Which release of a repository is the newest?</summary>
/// <param name="Repository">Its address, as <c>https://HOST/OWNER/NAME</c>.</param>
/// <param name="TagPrefix">What the tags that count begin with; null for all.</param>
public sealed record ForgeQuestion(string Repository, string? TagPrefix = null)
{
    /// <summary>The host of the forge that most repositories are on.</summary>
    public const string GitHub = "github.com";

    /// <summary>True when tags count instead of releases. Only GitHub is asked for them.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public bool IsOfTags { get; init; }

    /// <summary>True when prereleases count too.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public bool IncludesPrereleases { get; init; }

    /// <summary>True when a helper script has named the server. A guest chooses its script, so that server needs permission.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public bool IsOnScriptsOwnForge { get; init; }

    /// <summary>What it is remembered by. No forge tells upper from lower case in a repository's name.</summary>
    public string Key()
    {
        var kind = (IsOfTags ? " (tags)" : "") + (IncludesPrereleases ? " (prereleases)" : "") + (IsOnScriptsOwnForge ? " (script)" : "");
        return $"{Repository.ToLowerInvariant()} {TagPrefix}{kind}".TrimEnd();
    }
}

/// <summary>Reads what GitHub, GitLab, Forgejo and Gitea say of releases. Their answers have the same fields.</summary>
public static partial class ReleaseLists
{
    private const string Code = "forge-unreadable";

    /// <summary>
    /// Finds the version that a helper script would install, in one release or a list of them. That is the latest release if it has the
    /// tag prefix, and otherwise the highest version, because a fix for an older line may have been published last.
    /// </summary>
    public static Outcome<string> Newest(string answer, ForgeQuestion question, bool isOfGitLab = false)
    {
        string? tag;
        try
        {
            using var document = JsonDocument.Parse(answer);
            tag = NewestName(document.RootElement, question, isOfGitLab);
        }
        catch (Exception failure) when (failure is JsonException or InvalidOperationException or KeyNotFoundException)
        {
            return new Refusal(Code, $"The forge of {question.Repository} does not answer with releases. Check the repository's address.");
        }

        if (tag is null)
        {
            return new Refusal(Code, $"{question.Repository} has no published release.");
        }

        if (VersionOf(tag) is not { } version)
        {
            return new Refusal(Code, $"The name of the newest release of {question.Repository} can't be read as a version.");
        }

        return version;
    }

    /// <summary>Gives a tag as a guest reads it in a version file: <c>v1.2</c>, <c>version/1.2</c> and <c>shop@1.2</c> are 1.2.</summary>
    /// <returns>Null when it is no version.</returns>
    public static string? VersionOf(string tag)
    {
        var last = tag[(tag.LastIndexOfAny(['/', '@']) + 1)..];
        var version = last is ['v', >= '0' and <= '9', ..] ? last[1..] : last;
        var isVersion = version.Length <= 64 && version.Any(char.IsAsciiDigit) && char.IsAsciiLetterOrDigit(version[0])
            && version.All(letter => char.IsAsciiLetterOrDigit(letter) || letter is '.' or '_' or '+' or '~' or '-');
        return isVersion ? version : null;
    }

    private static string? NewestName(JsonElement answer, ForgeQuestion question, bool isOfGitLab)
    {
        // As the helper scripts do: the first of all tags, or the highest of those with a prefix.
        if (question is { IsOfTags: true, TagPrefix: null })
        {
            return answer.EnumerateArray().Select(tag => tag.GetProperty("name").GetString()).FirstOrDefault();
        }

        if (question.IsOfTags)
        {
            return answer.EnumerateArray().Select(tag => tag.GetProperty("ref").GetString()).OfType<string>()
                .MaxBy(ToDebianVersion, DebianVersion.Order);
        }

        var prefix = question.TagPrefix ?? string.Empty;
        JsonElement[] releases = answer.ValueKind is JsonValueKind.Array ? [.. answer.EnumerateArray()] : [answer];
        var tags = releases.Where(release => Counts(release, question)).Select(release => release.GetProperty("tag_name").GetString())
            .OfType<string>().ToArray();
        var fitting = tags.Where(tag => tag.StartsWith(prefix, StringComparison.Ordinal)).ToArray();

        // GitLab marks no release. The first of its list is the latest.
        var isFirstLatest = isOfGitLab && !question.IncludesPrereleases && fitting is [var first, ..] && first == tags[0];
        return isFirstLatest ? tags[0] : fitting.MaxBy(ToDebianVersion, DebianVersion.Order);
    }

    private static bool Counts(JsonElement release, ForgeQuestion question)
    {
        return !IsSet("draft") && (question.IncludesPrereleases || !(IsSet("prerelease") || IsSet("upcoming_release")));

        bool IsSet(string name) => release.TryGetProperty(name, out var flag) && flag.ValueKind is JsonValueKind.True;
    }

    // A tilde sorts before the end of a version, and the labels from alpha to rc are in alphabetical order.
    private static string ToDebianVersion(string tag)
    {
        var version = string.Concat(tag.SkipWhile(letter => !char.IsAsciiDigit(letter))).ToLowerInvariant();
        return PrereleaseLabel().Replace(version, label => label.Groups["label"].Value is "dev" ? "~~" : $"~{label.Groups["label"].Value}");
    }

    [GeneratedRegex("[-._+]?(?<label>dev|alpha|beta|pre|rc)(?:view)?[-._]?")]
    private static partial Regex PrereleaseLabel();
}
