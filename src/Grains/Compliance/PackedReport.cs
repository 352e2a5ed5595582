using System.IO.Compression;
using System.Text.Json;
using System.Text.Json.Serialization;
using NannyOrleans.Domain.Compliance;

namespace NannyOrleans.Grains.Compliance;

/// <summary>A report on its way to another process. As plain JSON, the largest is more than one message of Orleans may have.</summary>
/// <param name="Bytes">Its JSON, compressed with gzip.</param>
public sealed record PackedReport(byte[] Bytes)
{
    private static readonly JsonSerializerOptions Json = new() { PropertyNamingPolicy = JsonNamingPolicy.SnakeCaseLower };

    /// <summary>Packs a report. Its JSON is never in memory as a whole.</summary>
    public static async Task<PackedReport> Of(ComplianceReport report)
    {
        using var packed = new MemoryStream();
        await using (var packing = new GZipStream(packed, CompressionLevel.Fastest))
        {
            await JsonSerializer.SerializeAsync(packing, report, Json);
        }

        return new(packed.ToArray());
    }

    /// <summary>Unpacks it, with one copy of each text.</summary>
    /// <exception cref="JsonException">It is cut off.</exception>
    public ComplianceReport Unpack()
    {
        using var converter = new SharingConverter();
        using var unpacking = new GZipStream(new MemoryStream(Bytes), CompressionMode.Decompress);
#pragma warning disable CA1869 // the converter has the texts of this one report
        return JsonSerializer.Deserialize<ComplianceReport>(unpacking, new JsonSerializerOptions(Json) { Converters = { converter } })!;
#pragma warning restore CA1869
    }

    // The serializer keeps its converters for some time, so the texts are let go at the end.
    private sealed class SharingConverter : JsonConverter<string>, IDisposable
    {
        private SharedTexts? texts = new();

        public override string? Read(ref Utf8JsonReader reader, Type typeToConvert, JsonSerializerOptions options) =>
            texts!.Of(reader.GetString());

        public override void Write(Utf8JsonWriter writer, string value, JsonSerializerOptions options) => writer.WriteStringValue(value);

        public void Dispose() => texts = null;
    }
}
