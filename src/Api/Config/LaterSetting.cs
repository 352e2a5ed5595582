using System.Text.Json.Nodes;

namespace NannyOrleans.Api.Config;

/// <summary>A setting that older files lack.</summary>
/// <param name="Since">The first form that has it.</param>
/// <param name="Section">Its section.</param>
/// <param name="Path">Its field in an entry, such as <c>options.nightly</c>; null when the whole section is new.</param>
internal sealed record LaterSetting(FileForm Since, string Section, string? Path)
{
    /// <summary>The one value that older files lack; null when they lack all.</summary>
    public bool? OnlyValue { get; init; }

    private string[] Parents => Path!.Split('.')[..^1];

    private string Field => Path!.Split('.')[^1];

    public bool IsNamedIn(JsonObject document)
    {
        if (Path is null)
        {
            return document.ContainsKey(Section);
        }

        return (document[Section] as JsonArray ?? []).Any(entry => FindParent(entry)?.ContainsKey(Field) is true);
    }

    /// <summary>Copies its stored value into an entry. False when none is stored, or the entry has its own.</summary>
    public bool TryCopy(JsonObject stored, JsonObject entry)
    {
        if (FindParent(stored)?[Field] is not { } value || FindParent(entry)?[Field] is not null)
        {
            return false;
        }

        if (OnlyValue is { } only && !JsonNode.DeepEquals(value, JsonValue.Create(only)))
        {
            return false;
        }

        var parent = entry;
        foreach (var name in Parents)
        {
            parent = (parent[name] ??= new JsonObject()).AsObject();
        }

        parent[Field] = value.DeepClone();
        return true;
    }

    private JsonObject? FindParent(JsonNode? entry) =>
        Parents.Aggregate(entry as JsonObject, (parent, name) => parent?[name] as JsonObject);
}
