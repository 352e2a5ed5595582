using System.Text.RegularExpressions;

namespace NannyOrleans.Architecture.Tests;

/// <summary>Words and phrases that readers have stumbled over stay out of messages and pages.</summary>
public sealed partial class WordTests
{
    // Folders and files below src whose texts are not checked.
    private static readonly string[] NotChecked = ["Lab/"];

    [Fact]
    public void No_message_or_page_has_a_retired_word()
    {
        var root = Path.Combine(ProjectFile.Repository(), "src");
        var files = Directory.EnumerateFiles(root, "*", SearchOption.AllDirectories)
            .Select(path => Path.GetRelativePath(root, path))
            .Where(path => Source().IsMatch(path) && !NotChecked.Any(start => path.StartsWith(start, StringComparison.Ordinal)))
            .ToArray();
        var found = files.SelectMany(path => RetiredIn(path, File.ReadAllText(Path.Combine(root, path)))).ToArray();

        Assert.NotEmpty(files);
        Assert.True(found is [], string.Join('\n', found));
    }

    [Theory]
    [InlineData("a.cs", """Fail("Mend the cause.");""", true)]
    [InlineData("a.cs", """Fail($"{name} is no dry run");""", true)]
    [InlineData("a.cs", """Run("--dry-run"); // a "dry run" all the same""", false)]
    [InlineData("a.cs", """Get($"{url}/api/campaigns", "campaign");""", false)]
    [InlineData("a.razor", "<p>Update all the same</p>", true)]
    [InlineData("a.razor", "@* all the same *@ <p>Update anyway</p>", false)]
    public void Texts_are_checked_and_comments_routes_and_flags_are_not(string path, string source, bool isFound) =>
        Assert.Equal(isFound, RetiredIn(path, source).Any());

    private static IEnumerable<string> RetiredIn(string path, string source)
    {
        IEnumerable<string> texts;
        if (path.EndsWith(".razor", StringComparison.Ordinal))
        {
            texts = [RazorComment().Replace(source, string.Empty)];
        }
        else
        {
            texts = CommentOrLiteral().Matches(source).Select(match => match.Groups["literal"].Value);
        }

        return texts.SelectMany(text => Retired().Matches(text)).Select(match => $"{path}: {match.Value}");
    }

    [GeneratedRegex(@"^(?!.*/(bin|obj)/).*\.(cs|razor)$")]
    private static partial Regex Source();

    [GeneratedRegex("""//.*|'\\?.'|(?<literal>"(\\.|[^"\\\n])*")""")]
    private static partial Regex CommentOrLiteral();

    [GeneratedRegex(@"@\*[\s\S]*?\*@|(?<=^|\s)//.*", RegexOptions.Multiline)]
    private static partial Regex RazorComment();

    [GeneratedRegex(
        @"\b(anew(?! \?)|mend(s|ed)?|all the same|(can|could not) be had|for want of|dry runs?|package exceptions?|control plane"
        + @"|(a|the|this) campaign(?=[ .,:]))\b",
        RegexOptions.IgnoreCase)]
    private static partial Regex Retired();
}
