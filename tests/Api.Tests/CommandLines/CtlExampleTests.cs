using System.Text.RegularExpressions;
using NannyOrleans.Ctl;
using NannyOrleans.Ctl.Typos;

namespace NannyOrleans.Api.Tests.CommandLines;

/// <summary>The <c>nannyctl</c> commands in messages, and in the <c>sh</c> blocks of all Markdown files, whether run or not.</summary>
[Golden]
public sealed partial class CtlExampleTests
{
    // Quoted or not, up to a space or one of the shell's operators. "2>" is no word.
    private const string Word = """(?!#|\d>)(?:'[^']*'|"(?:\\.|[^"\\])*"|\$\([^)]*\)|\\.|[^\s'"|&;<>()\\])+""";

    private static readonly string[] Folders = ["docs", "deploy"];

    private static readonly string[] SourceTypes = [".cs", ".razor", ".sh", ".js"];

    // A sentence goes on with one of these after the command that it names.
    private static readonly string[] Prose = ["again", "and", "has", "lists", "makes", "on", "says", "shows", "was", "without", "writes"];

    // These lines name the program, but no command.
    private static readonly string[] NotCommands = ["In nannyctl add", "--command nannyctl"];

    [Fact]
    public void Each_command_and_option_that_a_message_names_exists()
    {
        var files = Directory.EnumerateFiles(Path.Combine(BuiltProgram.Repository, "src"), "*", SearchOption.AllDirectories)
            .Select(path => Path.GetRelativePath(BuiltProgram.Repository, path))
            .Where(path => SourceTypes.Contains(Path.GetExtension(path)) && !path.Split('/').Any(part => part is "bin" or "obj"));
        var root = CommandLine.Build();
        var wrong = new List<string>();
        var found = 0;
        foreach (var file in files)
        {
            var text = CommentOrJoint().Replace(File.ReadAllText(Path.Combine(BuiltProgram.Repository, file)), string.Empty);
            var lines = text.Split('\n').Where(line => !NotCommands.Any(line.Contains));
            foreach (var mention in lines.SelectMany(line => Mention().Matches(line)))
            {
                found++;
                string[] words = [.. mention.Groups["word"].Captures.Select(word => word.Value).TakeWhile(word => !Prose.Contains(word))];
                words = [.. words.Where(word => word is not "--help")]; // with it, any line parses
                wrong.AddRange(WrongUsage.Of(root.Parse(words), words)
                    .Where(problem => UnknownWord().IsMatch(problem))
                    .Select(problem => $"{file}: {mention.Value}\n    {problem}"));
            }
        }

        Assert.True(found > 100, $"Only {found} commands were found.");
        Assert.True(wrong is [], string.Join('\n', wrong));
    }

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

    [GeneratedRegex("""(?m)^ *//.*|"\s+\+ \$?"|(?<= )// .*""")]
    private static partial Regex CommentOrJoint();

    [GeneratedRegex(@"\bnannyctl(?: (?<word>[\w-]+(?::\w+)?|\{[^}]*\}))+")]
    private static partial Regex Mention();

    // Placeholders such as {name} and COMMAND may stand for anything, and a message may leave out required arguments.
    [GeneratedRegex("^(?:Unknown command|Unknown option|Too many arguments:) '[a-z-]")]
    private static partial Regex UnknownWord();

    [GeneratedRegex($@"(?m)(?:^|[|;(]|&&|\b(?:if|then|do|sudo) ) *(?:\w+=\S* +)*nannyctl(?: +(?<word>{Word}))+")]
    private static partial Regex Command();

    [GeneratedRegex("""'(?<text>[^']*)'|"(?<text>(?:\\.|[^"\\])*)"|\\(?<text>.)""")]
    private static partial Regex Quoted();
}
