using System.Text.Json;
using System.Text.Json.Serialization;
using System.Text.RegularExpressions;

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

    /// <summary>What it is remembered by. No forge tells upper from lower case in a repository's name.</summary>
    public string Key() => $"{Repository.ToLowerInvariant()} {TagPrefix}{(IsOfTags ? " (tags)" : "")}".TrimEnd();
}

/// <summary>Reads what GitHub, GitLab, Forgejo and Gitea say of releases. Their answers have the same fields.</summary>
public static partial class ReleaseLists
{
    private const string Code = "forge-unreadable";
    private static readonly string[] NotPublished = ["draft", "prerelease", "upcoming_release"];

    /// <summary>Finds the version of the first published release in an answer, which is one release or a list of them.</summary>
    public static Outcome<string> Newest(string answer, ForgeQuestion question)
    {
        string? tag;
        try
        {
            using var document = JsonDocument.Parse(answer);
            tag = NewestName(document.RootElement, question);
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

    private static string? NewestName(JsonElement answer, ForgeQuestion question)
    {
        // As the helper scripts do: the first of all tags, or the highest of those with a prefix.
        if (question is { IsOfTags: true, TagPrefix: null })
        {
            return answer.EnumerateArray().Select(tag => tag.GetProperty("name").GetString()).FirstOrDefault();
        }

        if (question.IsOfTags)
        {
            return answer.EnumerateArray().Select(tag => tag.GetProperty("ref").GetString()).OfType<string>()
                .MaxBy(name => Number().Replace(name, number => number.Value.PadLeft(20, '0')), StringComparer.Ordinal);
        }

        JsonElement[] releases = answer.ValueKind is JsonValueKind.Array ? [.. answer.EnumerateArray()] : [answer];
        var prefix = question.TagPrefix ?? string.Empty;
        return releases.Select(PublishedTag).OfType<string>().FirstOrDefault(name => name.StartsWith(prefix, StringComparison.Ordinal));
    }

    private static string? PublishedTag(JsonElement release)
    {
        if (NotPublished.Any(name => release.TryGetProperty(name, out var flag) && flag.ValueKind is JsonValueKind.True))
        {
            return null;
        }

        return release.TryGetProperty("tag_name", out var tag) ? tag.GetString() : null;
    }

    [GeneratedRegex("[0-9]+")]
    private static partial Regex Number();
}
