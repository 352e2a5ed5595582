using System.Text.RegularExpressions;

namespace NannyOrleans.Architecture.Tests;

/// <summary>Code asks what a source of updates can do. Its name stands in its own file, and in the list of sources.</summary>
public sealed partial class SourceNameTests
{
    private const string Home = "Domain/UpdateSourceKinds/";

    private static readonly string Root = Path.Combine(ProjectFile.Repository(), "src");

    // Read from their files, so that a new source is guarded too.
    private static readonly (string Class, string Name)[] Sources =
    [
        .. Directory.GetFiles(Path.Combine(Root, Home)).Select(file => Declaration().Match(File.ReadAllText(file)))
            .Where(found => found.Success).Select(found => (found.Groups["class"].Value, found.Groups["name"].Value)),
    ];

    private static readonly string[] Allowed =
    [
        // The word in a sentence for an item that is no image, of whichever source.
        "Domain/Verdicts/ApplicationVerdict.cs: \"application\"",
        "Domain/Vulnerabilities/OtherSoftware.cs: \"application\"",

        // The name of a failed probe on the wire, spelled like the source. The agent compares no source's name.
        "Health/Checks/CheckText.cs: \"application\"",

        // The name of the distribution's package that a stopped unit runs.
        "Health/Comparisons/StopRule.cs: \"podman\"",
    ];

    [Fact]
    public void No_name_of_a_source_is_asked_for_outside_its_folder()
    {
        var files = Directory.EnumerateFiles(Root, "*", SearchOption.AllDirectories)
            .Select(file => Path.GetRelativePath(Root, file))
            .Where(path => ProductCode().IsMatch(path) && !path.StartsWith(Home, StringComparison.Ordinal));
        var found = files.SelectMany(path => NamesIn(File.ReadAllText(Path.Combine(Root, path))), (path, name) => $"{path}: {name}")
            .Order(StringComparer.Ordinal).ToArray();

        Assert.True(found.SequenceEqual(Allowed), $"Ask UpdateSourceKind.Of(source) instead. Found:\n{string.Join('\n', found)}");
    }

    [Theory]
    [InlineData("""if (source is "compose")""", true)]
    [InlineData("""name.StartsWith("podman:")""", true)]
    [InlineData("""var item = $"application:{name}";""", true)]
    [InlineData("""word.ToUpperInvariant() is "COMPOSE" or "DOCKER" """, true)]
    [InlineData("if (source is ComposeImages.Name)", true)]
    [InlineData("if (kind == CommandApplications.Kind)", true)]
    [InlineData("""<Row Source="podman" />""", true)]
    [InlineData("""<td class="application">""", false)]
    [InlineData("""Say("Use compose:PROJECT/SERVICE.", "application/json");""", false)]
    [InlineData("""Run(); // not for "compose" """, false)]
    public void Names_in_code_are_found_and_sentences_styles_and_comments_are_not(string code, bool isFound) =>
        Assert.Equal(isFound, NamesIn(code).Any());

    private static IEnumerable<string> NamesIn(string code)
    {
        var names = string.Join('|', Sources.SelectMany(source => new[] { source.Name, source.Name.ToUpperInvariant() }));
        var classes = string.Join('|', Sources.Select(source => source.Class));
        var asked = $"\"({names})(\"|:[\"{{*])|\\b({classes})\\.(Name|Kind)\\b";
        return Regex.Matches(CommentOrStyle().Replace(code, string.Empty), asked).Select(found => found.Value);
    }

    [GeneratedRegex("""class (?<class>\w+).*const string Name = "(?<name>[^"]+)";""", RegexOptions.Singleline)]
    private static partial Regex Declaration();

    [GeneratedRegex(@"^(?!Lab/|.*/(bin|obj)/).*\.(cs|razor)$")]
    private static partial Regex ProductCode();

    [GeneratedRegex("""(?<=^|\s)//.*|@\*[\s\S]*?\*@|(?<=\s)(class|@key)="(@\([^)]*\)|[^"]*)["]""", RegexOptions.Multiline)]
    private static partial Regex CommentOrStyle();
}
