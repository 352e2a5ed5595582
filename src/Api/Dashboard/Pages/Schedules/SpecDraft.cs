using System.Globalization;
using System.Text.Json;
using System.Text.Json.Nodes;
using NannyOrleans.Api.Dashboard.Calls;

namespace NannyOrleans.Api.Dashboard.Pages.Schedules;

/// <summary>
/// A request's body while a form edits it. Fields that the form does not show stay as they are; the API judges all values.
/// </summary>
public sealed class SpecDraft(object start)
{
    private static readonly JsonSerializerOptions Json = new() { PropertyNamingPolicy = JsonNamingPolicy.SnakeCaseLower };

    private JsonObject saved = JsonSerializer.SerializeToNode(start, Json)!.AsObject();

    /// <summary>The body.</summary>
    public JsonObject Body { get; } = JsonSerializer.SerializeToNode(start, Json)!.AsObject();

    /// <summary>True when it differs from what it started with, or was last saved as.</summary>
    public bool IsChanged => !JsonNode.DeepEquals(Whole(), saved);

    /// <summary>The reason why the body was not taken.</summary>
    public ApiProblem? Problem { get; set; }

    /// <summary>The fields that the form shows, and that so show their own problems.</summary>
    public HashSet<string> Shown { get; } = [];

    /// <summary>A field, such as <c>when</c>, <c>follows.days</c> or <c>probes.0.url</c>; null removes it.</summary>
    public JsonNode? this[string path]
    {
        get => path.Split('.').Aggregate<string, JsonNode?>(Body, Child);
        set
        {
            var names = path.Split('.');
            var parent = names[..^1].Aggregate<string, JsonNode>(Body, (node, name) => Child(node, name) ?? (node[name] = new JsonObject()))
                .AsObject();
            parent.Remove(names[^1]);
            if (value is not null)
            {
                parent[names[^1]] = value;
            }
        }
    }

    /// <summary>Raised when a person has changed a field, for a preview that follows the form.</summary>
    public event Action? Changed;

    /// <summary>Sets a field for a person; null removes it.</summary>
    public void Change(string path, JsonNode? value)
    {
        this[path] = value;
        Changed?.Invoke();
    }

    /// <summary>The body with a null for each field that was emptied. The API keeps some fields that a body does not name.</summary>
    public JsonObject Whole()
    {
        var whole = Body.DeepClone().AsObject();
        foreach (var (name, _) in saved)
        {
            whole.TryAdd(name, null);
        }

        return whole;
    }

    /// <summary>Notes that it is stored as it is now.</summary>
    public void TakeAsSaved() => saved = Whole();

    /// <summary>A field as text; a list with commas.</summary>
    public string Text(string path) => this[path] is JsonArray list ? string.Join(", ", list) : $"{this[path]}";

    private static JsonNode? Child(JsonNode? node, string name) =>
        node is JsonArray list ? list.ElementAtOrDefault(int.Parse(name, CultureInfo.InvariantCulture)) : node?[name];
}
