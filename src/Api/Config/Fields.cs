using System.Security.Cryptography;
using System.Text;
using System.Text.Encodings.Web;
using System.Text.Json;
using System.Text.Json.Nodes;
using System.Text.Json.Serialization.Metadata;
using System.Text.RegularExpressions;
using NannyOrleans.Contracts.Config;

namespace NannyOrleans.Api.Config;

/// <summary>A thing's fields in the one form in which they are exported and compared.</summary>
internal static partial class Fields
{
    /// <summary>The fields that may hold a secret, in the sections that have secrets.</summary>
    public static readonly string[] Secrets = ["url", "secret"];

    public static readonly JsonSerializerOptions Json = new()
    {
        PropertyNamingPolicy = JsonNamingPolicy.SnakeCaseLower,
        TypeInfoResolver = new DefaultJsonTypeInfoResolver(),
        Encoder = JavaScriptEncoder.UnsafeRelaxedJsonEscaping,
    };

    /// <summary>The one list of names whose order means something.</summary>
    private const string Ordered = "nodes";

    /// <summary>The fields that name a thing, then those of its settings that are set.</summary>
    public static JsonObject Of<T>(JsonObject names, T settings)
    {
        foreach (var (name, value) in JsonSerializer.SerializeToNode(settings, Json)!.AsObject())
        {
            names.TryAdd(name, value?.DeepClone());
        }

        return Tidy(names);
    }

    /// <summary>A copy without nulls and empty lists, and with its lists of names sorted.</summary>
    public static JsonObject Tidy(JsonObject fields)
    {
        var tidy = new JsonObject();
        foreach (var (name, value) in fields.Where(field => field.Value is not (null or JsonArray { Count: 0 })))
        {
            tidy[name] = value switch
            {
                JsonObject inner => Tidy(inner),
                JsonArray list when name is not Ordered && list.All(item => item?.GetValueKind() is JsonValueKind.String) =>
                    Sorted(list.Select(item => item!.GetValue<string>())),
                _ => value!.DeepClone(),
            };
        }

        return tidy;
    }

    /// <summary>Removes the fields that have the same value as in <paramref name="usual"/>.</summary>
    public static JsonObject Without(this JsonObject fields, JsonObject usual)
    {
        foreach (var (name, value) in usual.Where(field => JsonNode.DeepEquals(field.Value, fields[field.Key])))
        {
            fields.Remove(name);
        }

        return fields;
    }

    /// <summary>Lists the fields that differ, those of inner objects one by one.</summary>
    public static List<ConfigField> Difference(JsonObject? before, JsonObject? after, string prefix = "")
    {
        var differing = new List<ConfigField>();
        foreach (var name in (after ?? []).Concat(before ?? []).Select(field => field.Key).Distinct())
        {
            var old = before?[name];
            var next = after?[name];
            if (JsonNode.DeepEquals(old, next))
            {
                continue;
            }

            if (old is JsonObject { Count: > 0 } || next is JsonObject { Count: > 0 })
            {
                differing.AddRange(Difference(old as JsonObject, next as JsonObject, $"{prefix}{name}."));
            }
            else
            {
                differing.Add(new(prefix + name, Words(old), Words(next)));
            }
        }

        return differing;
    }

    /// <summary>The difference of a secret, from anything that is equal when the secrets are; null when they are.</summary>
    public static ConfigField? SecretDifference(string field, string? before, string? after)
    {
        if (before == after)
        {
            return null;
        }

        var next = before is null ? "(secret)" : "(another secret)";
        return new(field, before is null ? null : "(secret)", after is null ? null : next);
    }

    /// <summary>What stands for a secret in an export, such as <c>${TARGET_OPS_URL}</c>. No two things have the same.</summary>
    public static string Variable(string kind, string name, string field)
    {
        var letters = NoLetter().Replace(name, "_");
        if (!PlainName().IsMatch(name))
        {
            letters += $"_{Convert.ToHexString(SHA256.HashData(Encoding.UTF8.GetBytes(name)), 0, 3)}";
        }

        return $"${{{kind}_{letters}_{field}}}".ToUpperInvariant();
    }

    /// <summary>The variable that stands in a secret's place because it is not set; null for any other text.</summary>
    public static string? UnsetVariable(string? text) =>
        text is not null && WholeVariable().Match(text) is { Success: true } found ? found.Groups[1].Value : null;

    private static JsonArray Sorted(IEnumerable<string> names) =>
        [.. names.Distinct().Order(StringComparer.Ordinal).Select(name => JsonValue.Create(name))];

    private static string? Words(JsonNode? value) => value switch
    {
        null => null,
        JsonArray list => $"[{string.Join(", ", list.Select(Words))}]",
        JsonObject fields => $"{{{string.Join(", ", fields.Select(field => $"{field.Key}: {Words(field.Value)}"))}}}",
        _ when value.GetValueKind() is JsonValueKind.String => value.GetValue<string>(),
        _ => value.ToJsonString(),
    };

    [GeneratedRegex("[^A-Za-z0-9]")]
    private static partial Regex NoLetter();

    [GeneratedRegex(@"\A[a-z0-9-]+\z")]
    private static partial Regex PlainName();

    [GeneratedRegex(@"\A\$\{([A-Za-z_][A-Za-z0-9_]{0,127})\}\z")]
    private static partial Regex WholeVariable();
}
