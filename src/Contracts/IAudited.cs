using System.Text.Json;
using System.Text.Json.Nodes;
using System.Text.Json.Serialization;
using NannyOrleans.Domain.Guests;

namespace NannyOrleans.Contracts;

/// <summary>A body that may be written down: nothing in it is secret. Members are implemented explicitly, or they would be fields of the body.</summary>
internal interface IAudited
{
    /// <summary>What it is about, where the address does not say; null where it does.</summary>
    string? AuditTarget => null;

    /// <summary>What is asked for; of a body that is written down as it is, what was given of it, as JSON.</summary>
    string AuditDetail
    {
        get
        {
            try
            {
                var json = JsonSerializer.Serialize(this, GetType(), Json);
                return json.Contains("\"protection\"", StringComparison.OrdinalIgnoreCase) ? WithDigests(json) : json;
            }
            catch (JsonException)
            {
                return "not text: half of a surrogate pair"; // which can be sent as JSON and not be written; the handler refuses it by its field
            }
        }
    }

    /// <summary>A body's JSON with digests for the commands and addresses of its probes.</summary>
    static string WithDigests(string json) => AuditTexts.WithDigests(JsonNode.Parse(json))!.ToJsonString();

    private static readonly JsonSerializerOptions Json = new()
    {
        PropertyNamingPolicy = JsonNamingPolicy.SnakeCaseLower,
        DefaultIgnoreCondition = JsonIgnoreCondition.WhenWritingDefault,
    };
}
