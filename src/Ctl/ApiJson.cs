using System.Reflection;
using System.Runtime.CompilerServices;
using System.Text.Json;
using System.Text.Json.Nodes;
using System.Text.Json.Serialization;
using System.Text.Json.Serialization.Metadata;
using NannyOrleans.Ctl.Listings;
using NannyOrleans.Domain;
using NannyOrleans.Domain.Agents;
using NannyOrleans.Protocol.Ids;

namespace NannyOrleans.Ctl;

/// <summary>Reads the answers of older and newer servers as the API's records, and writes requests.</summary>
/// <remarks>
/// An enum that is missing, or has a word of a newer server, equals no member. A missing text or list is empty, unless its record says
/// otherwise. A number or switch that can't be null can't say that it is missing: ask <see cref="Answer{T}"/> for its field.
/// </remarks>
internal static class ApiJson
{
    // Above all members, so that it is also the worst of several.
    private const int NoMember = int.MaxValue;

    private static readonly JsonSerializerOptions Tolerant = new()
    {
        PropertyNamingPolicy = JsonNamingPolicy.SnakeCaseLower,
        Converters = { new OpenWords() },
        TypeInfoResolver = new DefaultJsonTypeInfoResolver { Modifiers = { RequireNothing } },
    };

    // An older server refuses a field that it does not know, also one that is null or false.
    private static readonly JsonSerializerOptions OnlyGiven = new()
    {
        PropertyNamingPolicy = JsonNamingPolicy.SnakeCaseLower,
        DefaultIgnoreCondition = JsonIgnoreCondition.WhenWritingDefault,
        IgnoreReadOnlyProperties = true,
    };

    private static readonly JsonSerializerOptions Whole = new() { PropertyNamingPolicy = JsonNamingPolicy.SnakeCaseLower };

    /// <summary>Reads a document, which stays as it is.</summary>
    /// <exception cref="JsonException">A member has a value of another kind.</exception>
    public static T Read<T>(JsonObject document)
    {
        var type = typeof(T) == typeof(AgentRow) ? KindOfRow(new(document)) : typeof(T);
        var copy = document.DeepClone();
        Complete(copy, type);
        return (T)copy.Deserialize(type, Tolerant)!;
    }

    /// <summary>Writes the members of a request that were given.</summary>
    public static JsonObject WriteGiven<T>(T request) => JsonSerializer.SerializeToNode(request, OnlyGiven)!.AsObject();

    /// <summary>Writes all members of a record.</summary>
    public static JsonObject WriteWhole<T>(T value) => JsonSerializer.SerializeToNode(value, Whole)!.AsObject();

    /// <summary>Reads a word of the API. One that is missing or not known equals no member.</summary>
    public static T MemberOf<T>(string? word)
        where T : struct, Enum => EnumWords<T>.Members.GetValueOrDefault(word ?? string.Empty, (T)Enum.ToObject(typeof(T), NoMember));

    /// <summary>Spells a member of an enum as the API does.</summary>
    public static string WordOf<T>(T member)
        where T : struct, Enum => EnumWords<T>.Members.FirstOrDefault(known => known.Value.Equals(member)).Key ?? "unknown";

    /// <summary>Gives what helps against a failure. The server adds this field to each <see cref="Refusal"/> as it writes it.</summary>
    public static string? CureOf(Answer<Refusal> failure) => Listing.Plain(failure.Document["cure"]);

    private static Type KindOfRow(Answer<AgentRow> machine) => machine.Text(row => row.ProxmoxRole) switch
    {
        "guest" => typeof(GuestRow),
        "host" => typeof(HostRow),
        _ => typeof(MachineRow),
    };

    private static void RequireNothing(JsonTypeInfo type)
    {
        foreach (var member in type.Properties)
        {
            member.IsRequired = false;
        }
    }

    private static void Complete(JsonNode? node, Type type)
    {
        if (node is null or JsonValue)
        {
            return;
        }

        var shape = Tolerant.GetTypeInfo(type);
        if (shape.ElementType is { } element)
        {
            var items = node as JsonArray ?? node.AsObject().Select(entry => entry.Value);
            foreach (var item in items)
            {
                Complete(item, element);
            }
        }
        else if (node is JsonObject fields)
        {
            foreach (var member in shape.Properties.Where(member => member.Set is not null))
            {
                CompleteMember(fields, member);
            }
        }
    }

    private static void CompleteMember(JsonObject fields, JsonPropertyInfo member)
    {
        if (fields[member.Name] is null && !member.IsSetNullable)
        {
            fields.Remove(member.Name);
            if (StandInFor(member) is { } standIn)
            {
                fields[member.Name] = standIn;
            }
        }

        Complete(fields[member.Name], member.PropertyType);
    }

    private static JsonNode? StandInFor(JsonPropertyInfo member)
    {
        var type = member.PropertyType;
        if (type.IsEnum || IsTextId(type))
        {
            return string.Empty;
        }

        var isRequired = member.AttributeProvider?.IsDefined(typeof(RequiredMemberAttribute), inherit: true) is true;
        if (!isRequired && member.AssociatedParameter is not { HasDefaultValue: false })
        {
            return null; // the record has a default
        }

        if (type == typeof(string))
        {
            return string.Empty;
        }

        return Tolerant.GetTypeInfo(type).Kind switch
        {
            JsonTypeInfoKind.Enumerable => new JsonArray(),
            JsonTypeInfoKind.Object or JsonTypeInfoKind.Dictionary => new JsonObject(),
            _ => null,
        };
    }

    private static bool IsTextId(Type type) =>
        type.IsValueType && type.GetInterfaces().Any(face => face.IsGenericType && face.GetGenericTypeDefinition() == typeof(ITextId<>));

    /// <summary>Takes the place of the converters of enums and ids, which refuse what they do not know.</summary>
    private sealed class OpenWords : JsonConverterFactory
    {
        public override bool CanConvert(Type typeToConvert) => typeToConvert.IsEnum || IsTextId(typeToConvert);

        public override JsonConverter CreateConverter(Type typeToConvert, JsonSerializerOptions options)
        {
            var converter = typeToConvert.IsEnum ? typeof(EnumWords<>) : typeof(IdWords<>);
            return (JsonConverter)Activator.CreateInstance(converter.MakeGenericType(typeToConvert))!;
        }
    }

    private abstract class Words<T> : JsonConverter<T>
    {
        public override T Read(ref Utf8JsonReader reader, Type typeToConvert, JsonSerializerOptions options) => Parse(reader.GetString()!);

        public override T ReadAsPropertyName(ref Utf8JsonReader reader, Type typeToConvert, JsonSerializerOptions options) =>
            Parse(reader.GetString()!);

        public override void Write(Utf8JsonWriter writer, T value, JsonSerializerOptions options) =>
            throw new NotSupportedException("What was read may lack the server's word. Write its document.");

        protected abstract T Parse(string word);
    }

    private sealed class EnumWords<T> : Words<T>
        where T : struct, Enum
    {
        public static readonly Dictionary<string, T> Members = typeof(T).GetFields(BindingFlags.Public | BindingFlags.Static).ToDictionary(
            member => member.GetCustomAttribute<JsonStringEnumMemberNameAttribute>()?.Name ?? member.Name,
            member => (T)member.GetValue(null)!);

        protected override T Parse(string word) => MemberOf<T>(word);
    }

    // The server has made the id, and a newer one may make it in another form.
    private sealed class IdWords<T> : Words<T>
    {
        private static readonly ConstructorInfo Unchecked =
            typeof(T).GetConstructor(BindingFlags.Instance | BindingFlags.NonPublic, [typeof(string)])!;

        protected override T Parse(string word) => (T)Unchecked.Invoke([word]);
    }
}
