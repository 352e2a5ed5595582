using System.Text.RegularExpressions;

namespace NannyOrleans.Architecture.Tests;

/// <summary><c>nannyctl</c> names a field by its record's member, so that the compiler finds a renamed one.</summary>
public sealed partial class TerminalTests
{
    private static readonly string Root = Path.Combine(ProjectFile.Repository(), "src", "Ctl");

    private static readonly string[] WithDocuments =
    [
        // The reader. The server adds "cure" to a refusal as it writes it, so no record has that.
        "ApiJson.cs",

        // An exported file, whose sections have no common record.
        "Config/FreeTexts.cs",

        // A file as a person has typed it, which may be wrong anywhere.
        "Config/PlanText.cs",

        // "set" sends the settings of any kind of thing back, with the fields that this program does not know.
        "Schedules/NamedThings.cs",
    ];

    [Fact]
    public void A_field_is_looked_up_by_a_string_only_where_a_document_has_no_record() => Assert.Equal(WithDocuments, FilesWith(LookUp()));

    [Fact]
    public void No_column_is_made_while_the_commands_are_built() => Assert.Empty(FilesWith(StaticColumn()));

    [Theory]
    [InlineData("""var name = row["name"];""", true)]
    [InlineData("""row.Document?["spec"]![field]""", true)]
    [InlineData("""from[$"applications.{name}"]""", true)]
    [InlineData("""new JsonObject { ["mode"] = "apply" }""", true)]
    [InlineData("""request.ContainsKey("rehearse")""", true)]
    [InlineData("""spec.Remove("source")""", true)]
    [InlineData("""json.GetProperty("id")""", true)]
    [InlineData("""link.Groups["path"].Value""", false)]
    [InlineData("""if (typed is ["packages"])""", false)]
    [InlineData("""failure.Fields?.ContainsKey("filter")""", false)] // a parameter that the server has refused
    public void A_look_up_is_told_from_a_list_and_a_match(string line, bool isFound) => Assert.Equal(isFound, LookUp().IsMatch(line));

    private static string[] FilesWith(Regex pattern) =>
    [
        .. Directory.EnumerateFiles(Root, "*.cs", SearchOption.AllDirectories)
            .Where(path => !path.Contains("/obj/", StringComparison.Ordinal) && pattern.IsMatch(File.ReadAllText(path)))
            .Select(path => Path.GetRelativePath(Root, path)).Order(StringComparer.Ordinal),
    ];

    [GeneratedRegex("""
        (?<=[\w\])!?])(?<!\.Groups)\[\$?"
        | \["[^"]*"\]\ =\s
        | (?<!Fields\?)\.(ContainsKey|Remove|TryGetPropertyValue|TryGetProperty|GetProperty)\(\$?"
        """, RegexOptions.IgnorePatternWhitespace)]
    private static partial Regex LookUp();

    [GeneratedRegex(@"static (readonly Column<|Column<\w+>(\[\])? \w+ \{ get; \})")]
    private static partial Regex StaticColumn();
}
