using System.Security.Cryptography;
using System.Text.Json;
using NannyOrleans.Protocol.Applications;

namespace NannyOrleans.Domain.Updates;

/// <summary>
/// Reads the manifests in a script's document. Their digests are computed here, and a machine can't choose them: whatever it sends, it
/// can't make the image of another machine look current.
/// </summary>
public static class ReportedManifests
{
    private const int MostManifests = 100;
    private const int MostVariants = 8; // as in the script
    private const string DigestPrefix = "sha256:";

    /// <summary>What the manifests of a document say. One that can't be read says nothing.</summary>
    public static IReadOnlyList<KnownManifest> Read(string document)
    {
        if (!document.Contains("\"manifests\"", StringComparison.Ordinal))
        {
            return [];
        }

        try
        {
            using var parsed = JsonDocument.Parse(document);
            return [.. Items(Member(parsed.RootElement, "manifests")).Take(MostManifests).SelectMany(FactsOf)];
        }
        catch (Exception unreadable) when (IsOfBadJson(unreadable))
        {
            return [];
        }
    }

    private static KnownManifest[] FactsOf(JsonElement reported)
    {
        try
        {
            var platform = Text(reported, "platform");
            if (platform.Split('/') is not [not "", not ""])
            {
                return [];
            }

            var content = Convert.FromBase64String(Text(reported, "content"));
            var digest = Convert.ToHexStringLower(SHA256.HashData(content));
            var image = KnownManifests.ShortName(Text(reported, "image"));
            using var manifest = JsonDocument.Parse(content);
            var facts = PartsOf(manifest.RootElement, platform).Select(part => $"{digest}:{part.Platform}:{part.Digest}");
            return [.. facts.Where(ManifestFact.IsValid).Select(fact => new KnownManifest(image, fact))];
        }
        catch (Exception unreadable) when (unreadable is FormatException || IsOfBadJson(unreadable))
        {
            return [];
        }
    }

    private static List<(string Platform, string Digest)> PartsOf(JsonElement manifest, string platform)
    {
        var entries = Items(Member(manifest, "manifests")).ToArray();
        if (entries is [])
        {
            return DigestOf(Member(manifest, "config")) is { } id ? [(ManifestFact.Config, id)] : [];
        }

        var parts = new List<(string Platform, string Digest)>();
        foreach (var entry in entries)
        {
            // An entry without a platform is for all.
            var its = Member(entry, "platform");
            var isForIt = its.ValueKind is not JsonValueKind.Object || $"{Text(its, "os")}/{Text(its, "architecture")}" == platform;
            if (isForIt && DigestOf(entry) is { } digest && parts.Count < MostVariants)
            {
                var variant = Text(its, "variant");
                parts.Add((ManifestFact.IsPlatform(variant) ? $"{platform}/{variant}" : platform, digest));
            }
        }

        return parts is [] ? [(platform, ManifestFact.NoPart)] : parts;
    }

    private static string? DigestOf(JsonElement descriptor)
    {
        var digest = Text(descriptor, "digest");
        if (!digest.StartsWith(DigestPrefix, StringComparison.Ordinal) || !ManifestFact.IsHex(digest[DigestPrefix.Length..]))
        {
            return null;
        }

        return digest[DigestPrefix.Length..];
    }

    // Text that is no Unicode gives the last two.
    private static bool IsOfBadJson(Exception failure) => failure is JsonException or ArgumentException or InvalidOperationException;

    private static JsonElement Member(JsonElement of, string name) =>
        of.ValueKind is JsonValueKind.Object && of.TryGetProperty(name, out var member) ? member : default;

    private static string Text(JsonElement of, string name) =>
        Member(of, name) is { ValueKind: JsonValueKind.String } text ? text.GetString()! : string.Empty;

    private static JsonElement[] Items(JsonElement list) => list.ValueKind is JsonValueKind.Array ? [.. list.EnumerateArray()] : [];
}
