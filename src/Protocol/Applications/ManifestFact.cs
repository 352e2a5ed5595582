namespace NannyOrleans.Protocol.Applications;

/// <summary>
/// What a manifest of an image says, as <c>MANIFEST:PLATFORM:PART</c> with digests in bare hex digits. The part of an index is its manifest
/// for that platform, or <see cref="NoPart"/>. An image's own manifest has the platform <see cref="Config"/>, and its part is its id.
/// </summary>
public static class ManifestFact
{
    /// <summary>The most facts in one job. They are one variable of a command line.</summary>
    public const int MaxCount = 120;

    /// <summary>In the place of a platform: the part is the digest of the configuration.</summary>
    public const string Config = "config";

    /// <summary>In the place of a part: the index has no manifest for the platform.</summary>
    public const string NoPart = "-";

    /// <summary>True for a list that a job may have.</summary>
    public static bool AreValid(IReadOnlyList<string?> facts) => facts.Count <= MaxCount && facts.All(IsValid);

    /// <summary>True for one fact.</summary>
    public static bool IsValid(string? fact) =>
        fact?.Split(':') is [var manifest, var platform, var part]
        && IsHex(manifest) && IsPlatform(platform) && (part is NoPart || IsHex(part));

    /// <summary>True for the hex digits of a SHA-256.</summary>
    public static bool IsHex(string text) => text.Length is 64 && text.All(char.IsAsciiHexDigitLower);

    /// <summary>True for a platform such as <c>linux/arm/v7</c>, or a word of one.</summary>
    public static bool IsPlatform(string text) => text.Length is > 0 and <= 64
        && text.All(letter => char.IsAsciiLetterLower(letter) || char.IsAsciiDigit(letter) || letter is '/' or '.' or '_' or '-');
}
