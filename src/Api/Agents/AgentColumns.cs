using System.Text.Json;
using System.Text.Json.Serialization.Metadata;
using NannyOrleans.Domain.Agents;

namespace NannyOrleans.Api.Agents;

/// <summary>
/// The fields of rows that a list is wanted with. Each row has all of them; null is what does not apply to it or is not known.
/// </summary>
internal sealed class AgentColumns
{
    private static readonly JsonSerializerOptions Json = new(JsonSerializerDefaults.Web)
    {
        PropertyNamingPolicy = JsonNamingPolicy.SnakeCaseLower,
        TypeInfoResolver = new DefaultJsonTypeInfoResolver(),
    };

    private static readonly Dictionary<Type, Dictionary<string, Func<object, object?>>> Kinds =
        new[] { typeof(GuestRow), typeof(HostRow), typeof(MachineRow) }.ToDictionary(kind => kind, Readers);

    private static readonly string[] Known = [.. Kinds.Values.SelectMany(kind => kind.Keys).Distinct()];

    private readonly string[] names;

    private AgentColumns(string[] names) => this.names = names;

    /// <summary>The columns that names separated by commas mean, or what is wrong with them.</summary>
    public static (AgentColumns? Columns, string? Problem) Parse(string text)
    {
        string[] names = [.. text.Split(',', StringSplitOptions.TrimEntries).Distinct()];
        return names.Except(Known).FirstOrDefault() is { } unknown
            ? (null, $"Unknown field '{unknown}'; the fields are {string.Join(", ", Known)}.")
            : (new(names), null);
    }

    /// <summary>What of a row is wanted.</summary>
    public Dictionary<string, object?> Of(AgentRow row)
    {
        var readers = Kinds[row.GetType()];
        return names.ToDictionary(name => name, name => readers.GetValueOrDefault(name)?.Invoke(row));
    }

    // A host or machine has its name as hostname; where names stand in one column they are names.
    private static Dictionary<string, Func<object, object?>> Readers(Type kind)
    {
        var readers = Json.GetTypeInfo(kind).Properties.Where(property => property.Get is not null)
            .ToDictionary(property => property.Name, property => property.Get!);
        readers.TryAdd("name", readers.GetValueOrDefault("hostname")!);
        return readers;
    }
}
