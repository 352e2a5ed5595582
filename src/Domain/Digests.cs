using System.Diagnostics.CodeAnalysis;
using NannyOrleans.Readers;

namespace NannyOrleans.Domain;

/// <summary>The digests of images. Programs get them whole.</summary>
public static class Digests
{
    /// <summary>A version or a whole sentence as a person reads it: each digest in it has 12 digits. Other text stays as it is.</summary>
    [return: NotNullIfNotNull(nameof(text))]
    public static string? Shorten(string? text) => text is null ? null : DigestText.Shorten(text);
}
