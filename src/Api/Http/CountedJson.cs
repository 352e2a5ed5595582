using System.Text.Json;
using System.Text.Json.Serialization;
using System.Text.Json.Serialization.Metadata;

namespace NannyOrleans.Api.Http;

/// <summary>Counts the values of a body's free JSON before it is built: each then takes many times its bytes.</summary>
internal sealed class CountedJson : JsonConverter<JsonElement>
{
    /// <summary>The most values, as in the settings files of <c>nannyctl</c>.</summary>
    private const int MostValues = 200_000;

    public override JsonElement Read(ref Utf8JsonReader reader, Type typeToConvert, JsonSerializerOptions options)
    {
        if (reader.TokenType is JsonTokenType.StartObject or JsonTokenType.StartArray && CountValues(reader) > MostValues)
        {
            throw new JsonException($"It may have {MostValues} values at most.");
        }

        return JsonMetadataServices.JsonElementConverter.Read(ref reader, typeToConvert, options);
    }

    public override void Write(Utf8JsonWriter writer, JsonElement value, JsonSerializerOptions options) => value.WriteTo(writer);

    // The reader is a copy, so the caller's stays at the start.
    private static int CountValues(Utf8JsonReader reader)
    {
        var depth = reader.CurrentDepth;
        var values = 1;
        while (reader.Read() && reader.CurrentDepth > depth)
        {
            if (reader.TokenType is not (JsonTokenType.PropertyName or JsonTokenType.EndObject or JsonTokenType.EndArray))
            {
                values++;
            }
        }

        return values;
    }
}
