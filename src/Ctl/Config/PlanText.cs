using System.Text.Json.Nodes;
using System.Text.RegularExpressions;
using NannyOrleans.Contracts.Config;

namespace NannyOrleans.Ctl.Config;

/// <summary>A plan and the remarks on a file, as lines for a person.</summary>
internal static partial class PlanText
{
    /// <summary>Each change with its fields, then what stays.</summary>
    public static IEnumerable<string> Difference(ConfigPlan plan)
    {
        foreach (var change in plan.Changes)
        {
            var mark = change.Action switch { "add" => '+', "remove" => '-', _ => '~' };
            yield return $"{mark} {change.Kind} {change.Name}";
            foreach (var field in change.Fields)
            {
                var values = change.Action is "change"
                    ? $"{field.Before ?? "(default)"} -> {field.After ?? "(default)"}"
                    : field.After ?? field.Before;
                yield return $"    {field.Field}: {values?.Replace("\n", "\\n", StringComparison.Ordinal)}";
            }

            if (change.Understood is { } times)
            {
                yield return $"    # {times}";
            }
        }

        if (plan.Kept.Count is 0)
        {
            yield break;
        }

        yield return "Not in the file, and kept (--prune removes them):";
        foreach (var thing in plan.Kept)
        {
            yield return $"    {thing.Kind} {thing.Name}";
        }
    }

    /// <summary>The numbers of a plan, with a word for each kind of change, such as "2 added, 1 changed, 5 unchanged".</summary>
    public static string Sum(ConfigPlan plan, string added, string changed, string removed)
    {
        (string Action, string Word)[] kinds = [("add", added), ("change", changed), ("remove", removed)];
        var counts = kinds.Select(kind => (Count: plan.Changes.Count(change => change.Action == kind.Action), kind.Word))
            .Append((Count: plan.Unchanged, Word: "unchanged"));
        return string.Join(", ", counts.Where(kind => kind.Count > 0).Select(kind => $"{kind.Count} {kind.Word}"));
    }

    /// <summary>A remark as editors read it: <c>nanny.yaml:12: schedules[nightly].when: ...</c>.</summary>
    public static string Line(string file, JsonObject? document, Remark remark, string label = "")
    {
        var line = remark.Line > 0 ? $":{remark.Line}" : string.Empty;
        var field = remark.Path.Length > 0 ? $"{FieldOf(document, remark.Path)}: " : string.Empty;
        return $"{file}{line}: {label}{field}{remark.Message}";
    }

    private static string FieldOf(JsonNode? node, string path)
    {
        var words = string.Empty;
        foreach (var part in path.Split('/').Skip(1))
        {
            if (node is JsonArray list && int.TryParse(part, out var index))
            {
                node = list.ElementAtOrDefault(index);
                var name = node is JsonObject entry ? entry["name"] ?? entry["scope"] ?? entry["cve"] ?? entry["machine"] : null;
                words += name is JsonValue && name.ToString().Length <= 64 ? $"[{name}]" : $"[{index + 1}]";
            }
            else
            {
                // Without the space after its colon, a secret is part of a field's name.
                node = (node as JsonObject)?[part];
                var word = Word().Match(part).Value;
                words += $".{word}{(word.Length < part.Length ? "..." : string.Empty)}";
            }
        }

        return words[1..];
    }

    [GeneratedRegex(@"\A[\p{L}0-9_-]{0,30}")]
    private static partial Regex Word();
}
