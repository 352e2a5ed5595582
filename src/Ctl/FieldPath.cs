using System.Collections.Concurrent;
using System.Linq.Expressions;
using System.Reflection;
using System.Text.Json;
using System.Text.Json.Nodes;
using System.Text.Json.Serialization;

namespace NannyOrleans.Ctl;

/// <summary>Finds a field of a document by the members of its record, so that the compiler checks the name.</summary>
internal static class FieldPath
{
    private static readonly ConcurrentDictionary<MemberInfo, string> Names = new();

    /// <summary>Spells a member's name, from <c>nameof</c>, as the API does.</summary>
    public static string NameOf(string member) => JsonNamingPolicy.SnakeCaseLower.ConvertName(member);

    /// <summary>Gives the fields on the way to a member, such as <c>spec</c> and <c>until</c> for <c>mute => mute.Spec.Until</c>.</summary>
    /// <exception cref="ArgumentException">It is anything but a chain of members that are in the document.</exception>
    public static string[] Of(LambdaExpression members) => Of(members.Body);

    /// <summary>Gives the value at the end of a path; null when a field on the way is missing.</summary>
    public static JsonNode? Find(JsonNode? node, IEnumerable<string> path) =>
        path.Aggregate(node, (outer, field) => (outer as JsonObject)?[field]);

    /// <summary>Sets the value at the end of a path, and makes the objects on the way.</summary>
    public static void Set(JsonObject document, string[] path, JsonNode? value)
    {
        JsonNode outer = document;
        foreach (var field in path[..^1])
        {
            outer = outer[field] ??= new JsonObject();
        }

        outer[path[^1]] = value;
    }

    private static string[] Of(Expression step) => step switch
    {
        ParameterExpression => [],
        UnaryExpression { NodeType: ExpressionType.Convert } cast => Of(cast.Operand),
        MemberExpression { Expression: { } outer } inner => [.. Of(outer), Names.GetOrAdd(inner.Member, FieldOf)],
        _ => throw new ArgumentException($"{step} is no member of a record."),
    };

    private static string FieldOf(MemberInfo member)
    {
        var isOurs = member.DeclaringType?.Namespace?.StartsWith("NannyOrleans.", StringComparison.Ordinal) is true;
        if (!isOurs || member.GetCustomAttribute<JsonIgnoreAttribute>() is { Condition: JsonIgnoreCondition.Always })
        {
            throw new ArgumentException($"{member.DeclaringType?.Name}.{member.Name} is in no document.");
        }

        return member.GetCustomAttribute<JsonPropertyNameAttribute>()?.Name ?? NameOf(member.Name);
    }
}
