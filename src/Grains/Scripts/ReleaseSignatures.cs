using System.Text.Json;

namespace NannyOrleans.Grains.Scripts;

/// <summary>Signatures of the catalogue that were made where the release is made, with a key that no server has.</summary>
/// <param name="Key">The public key, a SubjectPublicKeyInfo in Base64.</param>
/// <param name="Signatures">For each script's name its signature: DER in Base64.</param>
public sealed record ReleaseSignatures(string Key, IReadOnlyDictionary<string, string> Signatures)
{
    private static readonly JsonSerializerOptions Json = new() { PropertyNamingPolicy = JsonNamingPolicy.SnakeCaseLower, RespectRequiredConstructorParameters = true };

    /// <summary>Reads those that were installed beside the program; null when it has none.</summary>
    public static ReleaseSignatures? ReadInstalled()
    {
        var path = Path.Combine(AppContext.BaseDirectory, "signatures.json");
        return File.Exists(path) ? JsonSerializer.Deserialize<ReleaseSignatures>(File.ReadAllText(path), Json) : null;
    }
}
