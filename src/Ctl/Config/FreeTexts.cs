using System.Text.Json.Nodes;
using NannyOrleans.Readers;

namespace NannyOrleans.Ctl.Config;

/// <summary>Finds the fields of an export in which a person may have written anything, also a password.</summary>
internal static class FreeTexts
{
    private const int MostNames = 3;

    // In any section, and at any depth.
    private static readonly string[] FieldNames =
        ["template", "command", "version_command", "update_command", "url", "text", "ignore", "reason", "filter"];

    /// <summary>Names each such field with the entries that have it, but never its text; null when there is none.</summary>
    public static string? Warning(JsonObject document)
    {
        var found =
            from section in document
            from entry in (section.Value as JsonArray ?? []).OfType<JsonObject>()
            from field in PathsIn(entry, section.Key)
            group NameOf(entry) by field;
        string[] fields = [.. found.Select(field => $"{field.Key} ({Wording.FirstOf([.. field.Distinct()], MostNames)})")];
        if (fields is [])
        {
            return null;
        }

        var warning = $"The file has your own texts in {string.Join(", ", fields)}. Look for passwords in them before you share it.";
        var hasTemplate = found.Any(field => field.Key is "targets.template");
        return hasTemplate ? warning + " A template can have {{secret}} in the place of its key." : warning;
    }

    private static IEnumerable<string> PathsIn(JsonNode? node, string path) => node switch
    {
        JsonObject fields => fields.SelectMany(field => PathsIn(field.Value, $"{path}.{field.Key}")),
        JsonArray items => items.SelectMany(item => PathsIn(item, path)),
        JsonValue when IsFree(path) => [path],
        _ => [],
    };

    // The address of a target or a freeze is a secret, so the file has a variable for it.
    private static bool IsFree(string path) => FieldNames.Contains(path.Split('.')[^1]) && path is not ("targets.url" or "freezes.url");

    private static string NameOf(JsonObject entry) => $"{entry["name"] ?? entry["cve"] ?? entry["machine"] ?? entry["scope"]}";
}
