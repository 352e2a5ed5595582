using System.Net;
using System.Text.Json;
using System.Text.Json.Nodes;
using System.Text.RegularExpressions;
using System.Xml.Linq;

namespace NannyOrleans.Api.Tests.Reference;

/// <summary>The routes and their fields, from the OpenAPI document.</summary>
internal sealed partial class ApiPage(JsonObject schemas)
{
    private const string Requests = "Fields of requests";
    private const string Answers = "Fields of answers";

    private readonly Page page = new("The API", "all routes of the REST API with their fields", "`/openapi/v1.json`");

    public static Page Write(string document)
    {
        var root = JsonNode.Parse(document)!;
        var routes = from path in root["paths"]!.AsObject()
                     from method in path.Value!.AsObject()
                     select (Name: $"{method.Key.ToUpperInvariant()} {path.Key}", Operation: method.Value!);
        return new ApiPage(root["components"]!["schemas"]!.AsObject()).Write([.. routes]);
    }

    private Page Write((string Name, JsonNode Operation)[] routes)
    {
        page.Paragraph("A permission counts for the clusters on which you have it, unless the route needs it for all. An error is a "
            + "problem details document with a [code](codes.md#refusals-of-the-api). The routes say `operation` for a task, `campaign` for "
            + "a rolling update, `node` for a host, `agent` for any machine, `patch` for an update, and `exception` for a hold.");
        var areas = routes.GroupBy(route => $"Routes: {route.Operation["tags"]![0]}").OrderBy(area => area.Key, StringComparer.Ordinal);
        foreach (var title in areas.Select(area => area.Key).Concat([Requests, Answers]))
        {
            page.Item(Page.Link(title.Replace("Routes: ", string.Empty, StringComparison.Ordinal), title));
        }

        foreach (var area in areas)
        {
            page.Heading(2, area.Key);
            foreach (var (name, operation) in area)
            {
                WriteRoute(name, operation);
            }
        }

        var sent = Reached(routes.Select(route => route.Operation["requestBody"]), []);
        var answered = Reached(routes.SelectMany(route => Successes(route.Operation)).Select(answer => answer.Value), []);
        WriteTypes(Requests, sent, isSent: true);
        WriteTypes(Answers, answered.Except(sent), isSent: false);
        return page;
    }

    private void WriteRoute(string name, JsonNode operation)
    {
        page.Heading(3, $"`{name}`");
        page.Paragraph(Text(operation["summary"]));
        page.Item($"**Permission:** {operation["x-permission"]}");
        foreach (var parameter in Each(operation["parameters"]))
        {
            var place = (string?)parameter["in"] is "query" ? $"?{parameter["name"]}" : $"{{{parameter["name"]}}}";
            page.Item($"`{place}`: {Text(parameter["description"])}");
        }

        if (operation["requestBody"] is { } body)
        {
            page.Item($"**Body:** {Content(body)}");
        }

        var answers = Successes(operation).Select(answer => $"{answer.Key} {Content(answer.Value!)}".TrimEnd());
        page.Item($"**Answer:** {string.Join("; ", answers)}");
    }

    private void WriteTypes(string title, IEnumerable<string> names, bool isSent)
    {
        page.Heading(2, title);
        foreach (var name in names.Where(HasHeading).Order(StringComparer.Ordinal))
        {
            var schema = schemas[name]!;
            page.Heading(3, name);
            if (schema["description"] is { } description)
            {
                page.Paragraph(Text(description));
            }

            if (schema["anyOf"] is not null)
            {
                page.Paragraph($"It is {TypeOf(schema)}. Each has these fields:");
            }

            // Fields that all kinds of a row have are listed once, with the row.
            var whole = schemas.FirstOrDefault(other => Each(other.Value!["anyOf"]).Select(NameOf).Contains(name)).Key;
            foreach (var field in Fields(name, isSent).Except(whole is null ? [] : Fields(whole, isSent)))
            {
                page.Item(field);
            }
        }
    }

    private IEnumerable<string> Fields(string name, bool isSent)
    {
        var schema = schemas[name]!;
        if (schema["anyOf"] is { } kinds)
        {
            return Each(kinds).Select(kind => Fields(NameOf(kind)!, isSent)).Aggregate((one, other) => one.Intersect(other));
        }

        return schema["properties"]!.AsObject().Select(field =>
        {
            var isRequired = isSent && Each(schema["required"]).Any(required => (string?)required == field.Key);
            var usual = field.Value!["default"] is { } value ? $", default `{value}`" : string.Empty;
            var description = Each(field.Value["oneOf"]).Prepend(field.Value).Select(part => part["description"]).OfType<JsonNode>();
            var text = description.Select(Text).FirstOrDefault() ?? Inherited(name, field.Key);
            return $"`{field.Key}` ({TypeOf(field.Value)}{(isRequired ? ", required" : string.Empty)}{usual}): {text}".TrimEnd(':', ' ');
        });
    }

    private string Content(JsonNode message) => string.Join(" or ", (message["content"]?.AsObject() ?? []).Select(content =>
        content.Key is "application/json" ? TypeOf(content.Value!["schema"]) : $"`{content.Key}`"));

    private string TypeOf(JsonNode? schema)
    {
        if (schema is not JsonObject)
        {
            return "any value";
        }

        if (NameOf(schema) is { } name)
        {
            return HasHeading(name) ? Page.Link(name, name) : TypeOf(schemas[name]);
        }

        if ((schema["oneOf"] ?? schema["anyOf"]) is { } kinds)
        {
            return string.Join(" or ", Each(kinds).Select(TypeOf).Where(kind => kind is not "null"));
        }

        if (schema["enum"] is { } words)
        {
            return string.Join(", ", Each(words).Select(word => $"`{word}`"));
        }

        var type = schema["type"] is JsonArray types ? types.First(one => (string?)one is not "null") : schema["type"];
        return (string?)type switch
        {
            "array" => $"list of {TypeOf(schema["items"])}",
            "object" when schema["additionalProperties"] is JsonObject each => $"object with {TypeOf(each)} for each name",
            "string" when (string?)schema["format"] is "date-time" => "time",
            var other => other ?? "any value",
        };
    }

    private bool HasHeading(string name) => (schemas[name]!["properties"] ?? schemas[name]!["anyOf"]) is not null;

    private HashSet<string> Reached(IEnumerable<JsonNode?> parts, HashSet<string> names)
    {
        foreach (var name in parts.SelectMany(part => SchemaName().Matches($"{part}")).Select(match => match.Value).Where(names.Add))
        {
            Reached([schemas[name]], names);
        }

        return names;
    }

    private static IEnumerable<KeyValuePair<string, JsonNode?>> Successes(JsonNode operation) =>
        operation["responses"]!.AsObject().Where(answer => answer.Key.StartsWith('2'));

    private static IEnumerable<JsonNode> Each(JsonNode? list) => list?.AsArray().OfType<JsonNode>() ?? [];

    private static string? NameOf(JsonNode schema) => ((string?)schema["$ref"])?.Split('/')[^1];

    private static string Text(JsonNode? description) => Page.Escape(
        Member().Replace(WebUtility.HtmlDecode($"{description}"), member => $"`{Field(member.Groups["name"].Value)}`")
            .Replace("``", "` `", StringComparison.Ordinal)); // the document drops a space between two codes

    // The document has no description for a property whose comment is an inheritdoc.
    private static string Inherited(string type, string field)
    {
        var own = Sources.Comments.Select(comments => comments.Key)
            .FirstOrDefault(id => id.Split('.') is [['P', ..], .., var owner, var name] && owner == type && Field(name) == field);
        var from = Sources.Comments[own ?? string.Empty].Elements("inheritdoc").Attributes("cref").FirstOrDefault()?.Value;
        var summary = Sources.Comments[from ?? string.Empty].Elements("summary").FirstOrDefault();
        return summary is null || summary.Elements("see").Any() ? string.Empty : Sources.Markdown(summary);
    }

    private static string Field(string property) => JsonNamingPolicy.SnakeCaseLower.ConvertName(property);

    [GeneratedRegex(@"(?<=#/components/schemas/)\w+")]
    private static partial Regex SchemaName();

    // A reference in a doc comment arrives as the member's declaration, such as "int? Alert.Count".
    [GeneratedRegex(@"\b((bool|int|long|string|[A-Z]\w+[A-Z]\w+(<\w+>)?|[A-Z]\w+(?=\?))\?? )?[A-Z]\w+\.(?<name>[A-Z][a-z]\w*)(\(.*?\))?")]
    private static partial Regex Member();
}
