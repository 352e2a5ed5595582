using System.Text.Json;
using System.Text.RegularExpressions;
using NannyOrleans.Api.Tests.Support;

namespace NannyOrleans.Api.Tests.Http;

/// <summary>Programs written for a release go on working: the API only grows.</summary>
[NotQuick]
[Golden]
public sealed class ReleasedApiTests(SharedServer shared)
{
    private const string Needed = " must be there";

    [Theory]
    [InlineData("0.1.0-38e5b6a.txt")]
    [InlineData("0.1.0-990dc8d.txt")]
    [InlineData("0.1.0-83b182da.txt")]
    [InlineData("0.1.0-05759771.txt")]
    [InlineData("0.1.0-6d53e13e.txt")]
    [InlineData("0.1.0-dea34aef.txt")]
    public async Task Routes_parameters_fields_and_values_of_a_release_are_there_and_requests_need_no_more(string release)
    {
        var file = Path.Combine(AppContext.BaseDirectory, "Golden", "api", release);
        var released = (await File.ReadAllLinesAsync(file, TestContext.Current.CancellationToken)).Select(WithNumbers).ToArray();
        var now = Shape(shared.Document.Json).ToHashSet();
        var lost = released.Where(line => !line.EndsWith(Needed, StringComparison.Ordinal)).Except(now).ToArray();
        Assert.True(released.Length > 1000 && lost.Length is 0, $"Lost:\n{string.Join('\n', lost)}");

        // What is needed of a route that was not there troubles nobody.
        var routes = released.Where(line => line.Count(letter => letter is ' ') is 1).ToHashSet();
        var more = now.Except(released).Where(line => line.EndsWith(Needed, StringComparison.Ordinal));
        Assert.DoesNotContain(more, line => routes.Contains(string.Join(' ', line.Split(' ').Take(2))));
    }

    [Fact]
    public async Task Answers_have_no_more_of_the_ledger_than_was_released()
    {
        string[] ledger = ["PatchState", "FailedPatch", "LedgerMark", "Aftercare", "InstalledLists", "ListSeen"];
        var file = Path.Combine(AppContext.BaseDirectory, "Golden", "api", "0.1.0-05759771.txt");
        var released = await File.ReadAllLinesAsync(file, TestContext.Current.CancellationToken);
        var now = Shape(shared.Document.Json).Where(line => ledger.Contains(line.Split('.')[0])).ToArray();

        Assert.NotEmpty(now);
        Assert.Empty(now.Except(released.Select(WithNumbers)));
    }

    [Fact] // ReleasedDataTests compares the headers
    public void Each_route_that_answers_with_csv_has_a_golden_header()
    {
        var files = Directory.GetFiles(Path.Combine(BuiltProgram.Repository, "tests", "Golden", "csv"));
        var golden = files.SelectMany(File.ReadLines).Where(line => line.StartsWith("GET ", StringComparison.Ordinal));

        var paths = shared.Document.Json.GetProperty("paths").EnumerateObject();
        var withCsv = paths.Where(path => path.Value.GetRawText().Contains("csv", StringComparison.OrdinalIgnoreCase));

        Assert.Equal(withCsv.Select(path => $"GET {path.Name}").Order(), golden.Select(line => line.Split('?')[0]).Distinct().Order());
    }

    /// <summary>A line without the untruth that a number may be sent, or come, as a string: neither ever was so.</summary>
    private static string WithNumbers(string line) =>
        Regex.Replace(Regex.Replace(line, "\"(integer|number)\",\"string\"", "\"$1\""), "\\[\"(\\w+)\"\\]$", "$1");

    /// <summary>All that a program can rely on, a line each.</summary>
    private static IEnumerable<string> Shape(JsonElement document)
    {
        var schemas = document.GetProperty("components").GetProperty("schemas");
        var routes =
            from path in document.GetProperty("paths").EnumerateObject()
            from method in path.Value.EnumerateObject()
            from line in Route($"{method.Name.ToUpperInvariant()} {path.Name}", method.Value, schemas)
            select line;
        return routes.Concat(schemas.EnumerateObject().SelectMany(schema => Fields(schema.Name, schema.Value)));
    }

    private static IEnumerable<string> Route(string route, JsonElement operation, JsonElement schemas)
    {
        yield return route;
        foreach (var answer in operation.GetProperty("responses").EnumerateObject()) { yield return $"{route} answers {answer.Name}"; }
        foreach (var parameter in List(operation, "parameters"))
        {
            var name = parameter.GetProperty("name").GetString();
            yield return $"{route} takes {name}";
            if (parameter.TryGetProperty("required", out var required) && required.GetBoolean()) { yield return $"{route} {name}{Needed}"; }
        }

        if (operation.TryGetProperty("requestBody", out var body) && body.GetProperty("content").TryGetProperty("application/json", out var json)
            && json.GetProperty("schema").TryGetProperty("$ref", out var reference))
        {
            foreach (var name in List(schemas.GetProperty(Last(reference)), "required")) { yield return $"{route} {name.GetString()}{Needed}"; }
        }
    }

    private static IEnumerable<string> Fields(string name, JsonElement schema)
    {
        var fields = schema.TryGetProperty("properties", out var properties) ? properties.EnumerateObject().ToArray() : [];
        return fields.Select(field => $"{name}.{field.Name}: {Kind(field.Value)}")
            .Concat(List(schema, "enum").Where(value => value.ValueKind is JsonValueKind.String).Select(value => $"{name} can be {value.GetString()}"));
    }

    /// <summary>A field that may now be null, too, is another one: who relied on it would fail.</summary>
    private static string Kind(JsonElement field) => field switch
    {
        _ when field.TryGetProperty("$ref", out var reference) => Last(reference),
        _ when field.TryGetProperty("type", out var type) => type.ToString().Replace("\n", "", StringComparison.Ordinal).Replace(" ", "", StringComparison.Ordinal),
        _ => "several",
    };

    private static string Last(JsonElement reference) => reference.GetString()!.Split('/')[^1];

    private static JsonElement[] List(JsonElement from, string name) => from.TryGetProperty(name, out var list) ? [.. list.EnumerateArray()] : [];
}
