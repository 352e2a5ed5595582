using System.Text.Json.Serialization;

namespace NannyOrleans.Protocol.Applications;

/// <summary>What a job of the source <c>application</c> is told of one application.</summary>
/// <param name="Name">Its name, without <c>application:</c>. See <see cref="IsName"/>.</param>
public sealed record ApplicationOrder(string Name)
{
    /// <summary>The most applications of one guest.</summary>
    public const int MaxCount = 20;

    /// <summary>The command that prints its version; null for that of a helper script.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public string? VersionCommand { get; init; }

    /// <summary>The command that updates it; null for that of a helper script.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public string? UpdateCommand { get; init; }

    /// <summary>
    /// The address of its helper script, as the last check has shown it; null for any other application. A guest that names another
    /// address by now is not updated.
    /// </summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public string? Address { get; init; }

    /// <summary>The newest versions that its forge has published; null when they are not known.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public IReadOnlyList<NewestVersion>? Newest { get; init; }

    /// <summary>Why <see cref="Newest"/> is not known, in whole sentences; null when it is.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public string? WhyNoNewest { get; init; }

    /// <summary>What its helper script does; null when that was not read. It says all that <see cref="Newest"/> says, and more.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public HelperScriptFacts? Script { get; init; }

    /// <summary>True for up to 64 letters, digits and <c>. _ -</c> that begin with a letter or digit.</summary>
    public static bool IsName(string? text) =>
        text is { Length: > 0 and <= 64 } && char.IsAsciiLetterOrDigit(text[0])
        && text.All(letter => char.IsAsciiLetterOrDigit(letter) || letter is '.' or '_' or '-');

    /// <summary>True for an HTTP or HTTPS address of up to 300 letters, digits and <c>. _ ~ : / @ % + * -</c>.</summary>
    public static bool IsAddress(string? text) => text is { Length: <= 300 }
        && (text.StartsWith("https://", StringComparison.Ordinal) || text.StartsWith("http://", StringComparison.Ordinal))
        && text.All(letter => char.IsAsciiLetterOrDigit(letter) || "._~:/@%+*-".Contains(letter, StringComparison.Ordinal));
}

/// <summary>The newest version of an application, or of one of its parts.</summary>
/// <param name="Version">Up to 64 letters, digits and <c>. _ + ~ -</c>, without a leading <c>v</c>.</param>
/// <param name="Part">
/// For a helper script the name of the file below <c>/root</c> that has the installed version, without its dot; else null. The first
/// part is the application itself.
/// </param>
public sealed record NewestVersion(string Version, string? Part = null)
{
    /// <summary>The most parts of one application.</summary>
    public const int MaxCount = 20;

    /// <summary>True for up to <see cref="MaxCount"/> versions that are written as described, with names for their parts.</summary>
    public static bool AreSound(IReadOnlyList<NewestVersion?> versions) => versions.Count <= MaxCount && versions.All(IsSound);

    private static bool IsSound(NewestVersion? newest) => newest is { Version.Length: > 0 and <= 64 }
        && newest.Version.All(letter => char.IsAsciiLetterOrDigit(letter) || letter is '.' or '_' or '+' or '~' or '-')
        && (newest.Part is null || ApplicationOrder.IsName(newest.Part));
}
