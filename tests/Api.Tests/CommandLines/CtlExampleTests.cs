using System.Text.RegularExpressions;
using NannyOrleans.Ctl;
using NannyOrleans.Ctl.Typos;

namespace NannyOrleans.Api.Tests.CommandLines;

/// <summary>The lines with <c>nannyctl</c> in the <c>sh</c> blocks of all Markdown files, also in those that no test runs.</summary>
public sealed partial class CtlExampleTests
{
    // Quoted or not, up to a space or one of the shell's operators. "2>" is no word.
    private const string Word = """(?!#|\d>)(?:'[^']*'|"(?:\\.|[^"\\])*"|\$\([^)]*\)|\\.|[^\s'"|&;<>()\\])+""";

    private static readonly string[] Folders = ["docs", "deploy"];

    [Fact]
    public void The_parser_takes_each_example()
    {
        var pages = Folders.Select(folder => Path.Combine(BuiltProgram.Repository, folder))
            .SelectMany(folder => Directory.EnumerateFiles(folder, "*.md", SearchOption.AllDirectories))
            .Concat(Directory.EnumerateFiles(BuiltProgram.Repository, "*.md"));
        var examples = (from page in pages
                        from block in CommandBlock.Of(File.ReadAllLines(page))
                        where block.Language is "sh"
                        from words in Commands(string.Join('\n', block.Lines))
                        select (Place: $"{Path.GetRelativePath(BuiltProgram.Repository, page)}:{block.Line}", Words: words)).ToArray();
        var root = CommandLine.Build();

        var wrong = (from example in examples
                     let parsed = root.Parse(example.Words)
                     from problem in WrongUsage.Of(parsed, example.Words).Concat(parsed.Errors.Select(error => error.Message)).Take(1)
                     select $"{example.Place}: nannyctl {string.Join(' ', example.Words)}\n    {problem}").ToArray();

        Assert.True(examples.Length > 50, $"Only {examples.Length} examples were found.");
        Assert.True(wrong is [], string.Join('\n', wrong));
    }

    [Theory]
    [InlineData("nannyctl hold 'a b' --reason=\"it's #1\"  # nannyctl no", "hold|a b|--reason=it's #1")]
    [InlineData("id=$(nannyctl task -o json | jq .id); nannyctl task \"$id\" 2>/dev/null", "task|-o|json", "task|$id")]
    [InlineData("A=1 nannyctl export \\\n  --all >nanny.yaml", "export|--all")]
    [InlineData("apt install nannyctl jq\nman nannyctl")]
    public void Commands_are_split_as_a_shell_splits_them(string block, params string[] expected) =>
        Assert.Equal(expected, Commands(block).Select(words => string.Join('|', words)));

    private static IEnumerable<string[]> Commands(string block) => Command().Matches(block.Replace("\\\n", " ", StringComparison.Ordinal))
        .Select(command => command.Groups["word"].Captures.Select(word => Quoted().Replace(word.Value, "${text}")).ToArray());

    [GeneratedRegex($@"(?m)(?:^|[|;(]|&&|\b(?:if|then|do|sudo) ) *(?:\w+=\S* +)*nannyctl(?: +(?<word>{Word}))+")]
    private static partial Regex Command();

    [GeneratedRegex("""'(?<text>[^']*)'|"(?<text>(?:\\.|[^"\\])*)"|\\(?<text>.)""")]
    private static partial Regex Quoted();
}
