using System.Text.Json;

namespace NannyOrleans.Domain.Forges;

/// <summary>Which release of a repository is the newest?</summary>
/// <param name="Repository">Its address, as <c>https://HOST/OWNER/NAME</c>.</param>
/// <param name="TagPrefix">What the tags that count begin with; null for all.</param>
public sealed record ForgeQuestion(string Repository, string? TagPrefix = null)
{
    /// <summary>The host of the forge that most repositories are on.</summary>
    public const string GitHub = "github.com";

    /// <summary>What it is remembered by. No forge tells upper from lower case in a repository's name.</summary>
    public string Key() => $"{Repository.ToLowerInvariant()} {TagPrefix}".TrimEnd();
}

/// <summary>Reads what GitHub, GitLab, Forgejo and Gitea say of releases. Their answers have the same fields.</summary>
public static class ReleaseLists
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
            var root = document.RootElement;
            JsonElement[] releases = root.ValueKind is JsonValueKind.Array ? [.. root.EnumerateArray()] : [root];
            var prefix = question.TagPrefix ?? string.Empty;
            tag = releases.Select(PublishedTag).OfType<string>().FirstOrDefault(name => name.StartsWith(prefix, StringComparison.Ordinal));
        }
        catch (Exception failure) when (failure is JsonException or InvalidOperationException)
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

    /// <summary>Gives a tag as helper scripts write it down: without the <c>v</c> before a digit. Null when it is no version.</summary>
    public static string? VersionOf(string tag)
    {
        var version = tag is ['v', >= '0' and <= '9', ..] ? tag[1..] : tag;
        var isVersion = version.Length <= 64 && version.Any(char.IsAsciiDigit) && char.IsAsciiLetterOrDigit(version[0])
            && version.All(letter => char.IsAsciiLetterOrDigit(letter) || letter is '.' or '_' or '+' or '~' or '-');
        return isVersion ? version : null;
    }

    private static string? PublishedTag(JsonElement release)
    {
        if (NotPublished.Any(name => release.TryGetProperty(name, out var flag) && flag.ValueKind is JsonValueKind.True))
        {
            return null;
        }

        return release.TryGetProperty("tag_name", out var tag) ? tag.GetString() : null;
    }
}
