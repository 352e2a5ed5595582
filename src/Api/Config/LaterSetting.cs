using System.Text.Json.Nodes;

namespace NannyOrleans.Api.Config;

/// <summary>A setting that older files lack.</summary>
/// <param name="Since">The first version whose files all know it.</param>
/// <param name="Section">Its section.</param>
/// <param name="Path">Its field in an entry, such as <c>options.nightly</c>; null when the whole section is new.</param>
internal sealed record LaterSetting(int Since, string Section, string? Path)
{
    private string[] Parents => Path!.Split('.')[..^1];

    private string Field => Path!.Split('.')[^1];

    /// <summary>Copies its stored value into an entry. False when none is stored, or the entry has its own.</summary>
    public bool TryCopy(JsonObject stored, JsonObject entry)
    {
        if (FindParent(stored)?[Field] is not { } value || FindParent(entry)?[Field] is not null)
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
