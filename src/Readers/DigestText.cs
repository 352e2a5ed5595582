using System.Text.RegularExpressions;

namespace NannyOrleans.Readers;

/// <summary>Writes the digests of images for a person.</summary>
public static partial class DigestText
{
    /// <summary>Cuts each digest in a text to 12 digits. After the name of an image it keeps its <c>sha256:</c>.</summary>
    public static string Shorten(string text) => Digest().Replace(text, "${kept}${digits}");

    [GeneratedRegex("(?:(?<kept>@sha256:)|sha256:)(?<digits>[0-9a-f]{12})[0-9a-f]{52}(?![0-9a-f])")]
    private static partial Regex Digest();
}
