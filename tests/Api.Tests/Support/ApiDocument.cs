using System.Text.Json;
using System.Text.Json.Nodes;
using Json.Schema;

namespace NannyOrleans.Api.Tests.Support;

/// <summary>The server's OpenAPI document, to hold its answers against.</summary>
internal sealed class ApiDocument
{
    private const int Longest = 50_000; // what is longer repeats the same rows
    private const string Components = "https://nanny.test/components";
    private const string Parts = "https://nanny.test/parts"; // the same with nothing that must be there

    private readonly BuildOptions options = new() { Dialect = Dialect.Draft202012, SchemaRegistry = new() };
    private readonly Dictionary<string, JsonSchema> schemas = [];
    private readonly (string Method, string[] Path, JsonElement Responses)[] operations;

    public ApiDocument(string json)
    {
        var document = JsonElement.Parse(json.Replace("#/components/schemas/", $"{Components}#/$defs/", StringComparison.Ordinal));
        var components = JsonObject.Create(document.GetProperty("components").GetProperty("schemas"))!;
        Register(Components, components.ToJsonString());
        foreach (var (_, schema) in components)
        {
            schema!.AsObject().Remove("required");
        }

        Register(Parts, components.ToJsonString().Replace(Components, Parts, StringComparison.Ordinal));
        operations =
        [
            .. from path in document.GetProperty("paths").EnumerateObject()
               from operation in path.Value.EnumerateObject()
               select (operation.Name.ToUpperInvariant(), path.Name.Trim('/').Split('/'), operation.Value.GetProperty("responses")),
        ];
    }

    /// <summary>The one of the shared server; null before that has started.</summary>
    public static ApiDocument? Shared { get; set; }

    /// <summary>
    /// What an answer has otherwise than the document says; null when nothing, or when the document is silent about the address.
    /// </summary>
    public string? Contradicts(HttpMethod method, Uri address, Answer answer)
    {
        var segments = address.AbsolutePath.Trim('/').Split('/');
        var known = operations.Where(one => one.Method == method.Method && one.Path.Length == segments.Length
            && one.Path.Zip(segments).All(pair => pair.First is ['{', ..] || pair.First == pair.Second))
            .OrderBy(one => one.Path.Count(segment => segment is ['{', ..])).FirstOrDefault();
        if (known.Path is null || answer.Body.Length is 0 or > Longest
            || answer.ContentType is not ("application/json" or "application/problem+json"))
        {
            return null;
        }

        if (!known.Responses.TryGetProperty($"{answer.Status}", out var said)
            && (answer.Status < 300 || !known.Responses.TryGetProperty("default", out said)))
        {
            return $"It has no {answer.Status}.";
        }

        return !said.TryGetProperty("content", out var content) || !content.TryGetProperty(answer.ContentType, out var type)
            ? $"It has no {answer.ContentType} with {answer.Status}."
            : Wrong(type.GetProperty("schema").GetRawText().Replace(Components,
                address.Query.Contains("fields=", StringComparison.Ordinal) ? Parts : Components, StringComparison.Ordinal), answer.Body);
    }

    private void Register(string id, string definitions) =>
        options.SchemaRegistry.Register(JsonSchema.FromText($$"""{"$id":"{{id}}","$defs":{{definitions}}}""", options));

    private string? Wrong(string schema, string body)
    {
        lock (schemas) // the library finds out what a reference means with the first use
        {
            var known = schemas.TryGetValue(schema, out var found) ? found : schemas[schema] = JsonSchema.FromText(schema, options);
            var result = known.Evaluate(JsonElement.Parse(body), new() { OutputFormat = OutputFormat.List });
            return result.IsValid
                ? null
                : string.Join('\n', result.Details!.Prepend(result).Where(one => one.Errors is not null)
                    .Select(one => $"{one.InstanceLocation}: {string.Join(' ', one.Errors!.Values)}").Take(10));
        }
    }
}
