using System.Text.Json;
using System.Text.Json.Nodes;
using System.Text.Json.Serialization.Metadata;
using NannyOrleans.Api.Http;
using NannyOrleans.Contracts.Config;
using NannyOrleans.Readers;

namespace NannyOrleans.Api.Config;

/// <summary>
/// Gives the values of a document the types of their fields, and notes every unknown field and every value of a wrong type. YAML can't
/// tell the tag <c>1.10</c> from a number, so all values may come as texts. No message repeats a value: it may be a secret.
/// </summary>
internal sealed class Shapes(List<ConfigRemark> problems)
{
    /// <summary>The most problems that are listed. One more is noted, to tell that there are more.</summary>
    public const int MostProblems = 1000;

    // Fields that the requests have as text, and that take one of a few words.
    private static readonly string[] Keywords =
        ["action", "at_end", "mode", "guests", "drain", "ha_pinned", "reboot", "on_failure", "without_quorum", "kind", "security"];

    /// <summary>The places that have a problem already, or whose field is there under a wrong name.</summary>
    public HashSet<string> Explained { get; } = [];

    /// <summary>The places of the fields that are there without a value, or as an empty list.</summary>
    public HashSet<string> Empty { get; } = [];

    /// <summary>The fields of a request's type.</summary>
    public static Dictionary<string, Type> Of(Type type) => Fields.Json.GetTypeInfo(type).Properties
        .Where(property => property.Set is not null || property.AssociatedParameter is not null)
        .ToDictionary(property => property.Name, property => property.PropertyType);

    /// <summary>The JSON pointer of a field.</summary>
    public static string Below(string path, string field) => $"{path}/{field.Replace("~", "~0").Replace("/", "~1")}";

    /// <summary>The fields that are right; null when the value has no fields.</summary>
    public JsonObject? Read(JsonNode? value, IReadOnlyDictionary<string, Type> known, string path)
    {
        if (value is not JsonObject fields)
        {
            Wrong(path, $"It must have fields, one on a line, such as '{known.Keys.First()}: ...'. Put a space after each colon.");
            return null;
        }

        var read = new JsonObject();
        foreach (var (name, field) in fields.Where(field => field.Key is not ReleasedForms.Whole)) // an entry is always whole
        {
            if (!known.TryGetValue(name, out var type))
            {
                Unknown(path, name, known.Keys, "field");
                continue;
            }

            if (field is null or JsonArray { Count: 0 })
            {
                Empty.Add(Below(path, name));
            }

            if (field is not null && Read(field, type, Below(path, name)) is { } typed)
            {
                read[name] = typed;
            }
        }

        return read;
    }

    /// <summary>Notes a name that is not known, with the nearest one.</summary>
    public void Unknown(string path, string name, IEnumerable<string> known, string what)
    {
        if (problems.Count > MostProblems)
        {
            return;
        }

        if (Spelling.Nearest(name, known) is { } near)
        {
            Explained.Add(Below(path, near));
            Wrong(Below(path, name), $"There is no such {what}. Did you mean {near}?");
        }
        else
        {
            Wrong(Below(path, name), $"There is no such {what}. Use one of: {string.Join(", ", known)}.");
        }
    }

    private JsonNode? Read(JsonNode? value, Type type, string path)
    {
        type = Nullable.GetUnderlyingType(type) ?? type;
        var shape = Fields.Json.GetTypeInfo(type);
        if (shape.Kind is JsonTypeInfoKind.Object)
        {
            return Read(value, Of(type), path);
        }

        if (shape.Kind is JsonTypeInfoKind.Enumerable)
        {
            return ReadList(value, shape.ElementType!, path);
        }

        if (shape.Kind is JsonTypeInfoKind.Dictionary)
        {
            return value is JsonObject ? value.DeepClone() : Wrong(path, "It must have fields, one on a line.");
        }

        if (value is not JsonValue single)
        {
            return Wrong(path, "It must be one value. If it begins with [ or {, or has a colon and a space, put it in quotes.");
        }

        return ReadText(single.ToString(), type, path);
    }

    private JsonNode? ReadList(JsonNode? value, Type item, string path)
    {
        // One name needs no brackets, but "web, db" is not one name.
        if (item == typeof(string) && value is JsonValue single && !single.ToString().Contains(','))
        {
            return new JsonArray(JsonValue.Create(single.ToString()));
        }

        if (value is not JsonArray list)
        {
            return Wrong(path, "It must be a list: [one, two], or lines that begin with '- '.");
        }

        return new JsonArray([.. list.Select((each, index) => Read(each, item, $"{path}/{index}")).OfType<JsonNode>()]);
    }

    private JsonNode? ReadText(string text, Type type, string path)
    {
        // A comma at the end of a line is JSON's habit. In a text it may be meant.
        var word = Reading.Plain(text).TrimEnd(',');
        var keyword = word.Replace('_', '-').ToLowerInvariant();
        var field = path[(path.LastIndexOf('/') + 1)..];
        if (type == typeof(bool))
        {
            var isOn = Switches.Read(word);
            return isOn.Problem is null ? JsonValue.Create(isOn.Value) : Wrong(path, "It must be true or false.");
        }

        if (type == typeof(int))
        {
            var number = Amounts.Read(word is [.. var whole, '.', '0'] ? whole : word, field); // as some programs write JSON
            return number.Problem is null ? JsonValue.Create(number.Value) : Wrong(path, $"It must be {Amounts.Expected(field)}.");
        }

        if (type == typeof(DateTimeOffset))
        {
            var time = Moments.ReadDate(text, TimeZoneInfo.Utc);
            return time.Problem is null ? JsonValue.Create(time.Value) : Wrong(path, $"It must be like {Moments.Exact}.");
        }

        if (type.IsEnum)
        {
            var members = Enum.GetValues(type).Cast<object>();
            var words = members.Select(member => JsonSerializer.SerializeToNode(member, type)!.ToString()).ToArray();
            var meant = words.FirstOrDefault(known => known == keyword || known == word);
            return meant is not null ? JsonValue.Create(meant) : Wrong(path, $"It must be one of {string.Join(", ", words)}.");
        }

        if (field is "scope" && text.Split(':', 2) is [var kind, .. var name])
        {
            return JsonValue.Create(string.Join(':', [kind.ToLowerInvariant(), .. name]));
        }

        return JsonValue.Create(Keywords.Contains(field) ? keyword : text);
    }

    private JsonNode? Wrong(string path, string cure)
    {
        if (problems.Count <= MostProblems)
        {
            Explained.Add(path);
            problems.Add(new(path, cure));
        }

        return null;
    }
}
