using System.Collections.Concurrent;
using System.Text.RegularExpressions;
using Markdig;
using Markdig.Extensions.AutoIdentifiers;
using Markdig.Renderers.Html;
using Markdig.Syntax;
using Markdig.Syntax.Inlines;

namespace NannyOrleans.Architecture.Tests;

/// <summary>No link is dead: not between Markdown files, and not from code, scripts or messages to them.</summary>
public sealed partial class LinkTests
{
    private static readonly string Repository = ProjectFile.Repository();
    private static readonly string[] Folders = [".ci", ".github", "bench", "deploy", "docs", "src", "tests", "tools"];

    // What builds make, and what was recorded from other programs or earlier releases.
    private static readonly string[] LeftOut = ["bin", "obj", "node_modules", "Fixtures", "Golden"];

    // These make up pages, to test what is done with links.
    private static readonly string[] WithMadeUpPages =
    [
        "tests/Api.Tests/Dashboard/ManualTests.cs", "tests/Architecture.Tests/LinkTests.cs",
        "tests/Deploy.Tests/PublishingTests.cs", "tests/Deploy.Tests/release-clone.sh",
    ];

    private static readonly MarkdownPipeline AsOnAForge =
        new MarkdownPipelineBuilder().UsePipeTables().UseAutoIdentifiers(AutoIdentifierOptions.GitHub).Build();

    private static readonly ConcurrentDictionary<string, MarkdownDocument> Documents = new(StringComparer.Ordinal);

    private static readonly string[] Files =
    [
        .. Directory.EnumerateFiles(Repository)
            .Concat(Folders.Select(folder => Path.Combine(Repository, folder)).Where(Directory.Exists).SelectMany(FilesBelow))
            .Select(path => Path.GetRelativePath(Repository, path))
            .Except(WithMadeUpPages)
            .Order(StringComparer.Ordinal),
    ];

    [Fact]
    public void Each_link_and_picture_of_a_Markdown_file_has_its_target() => AllExist(
        from file in Files.Where(IsMarkdown)
        from link in Document(file).Descendants<LinkInline>()
        where !WithScheme().IsMatch(link.Url!)
        select (file, Resolve(file, link.Url!)));

    [Fact]
    public void Each_page_that_a_file_names_by_its_path_exists() => AllExist(
        from file in Files
        from named in NamedPage().Matches(TextOf(file))
        select (file, named.Value));

    [Fact]
    public void Each_link_of_the_product_into_the_manual_has_its_place() => AllExist(
        from file in Files.Where(file => file.StartsWith("src/", StringComparison.Ordinal))
        from address in HelpAddress().Matches(TextOf(file))
        select (file, $"docs/{address.Groups["place"].Value}.md{address.Groups["anchor"].Value}"));

    [Fact] // A forge hides or draws it, and the server shows it as text.
    public void The_manual_has_no_HTML_but_comments()
    {
        var found =
            from file in Files.Where(file => ManualPage().IsMatch(file))
            from part in Document(file).Descendants()
            where part is HtmlBlock { Type: not HtmlBlockType.Comment } or HtmlInline { Tag: not ['<', '!', ..] }
            select $"{file}: {(part as HtmlInline)?.Tag ?? $"line {part.Line + 1}"}";

        Assert.Empty(found);
    }

    [Theory]
    [InlineData("../../LICENSE", true)]
    [InlineData("../../deploy", true)]
    [InlineData("libraries.md#decision", true)]
    [InlineData("#libraries-and-why-each", true)]
    [InlineData("libraries.md#nothing", false)]
    [InlineData("#Decision", false)]
    [InlineData("nothing.md", false)]
    [InlineData("../../../", false)]
    public void A_target_is_a_file_or_folder_of_the_repository_and_an_anchor_is_a_heading(string link, bool exists) =>
        Assert.Equal(exists, Exists(Resolve("docs/decisions/libraries.md", link)));

    private static void AllExist(IEnumerable<(string File, string Target)> links)
    {
        var all = links.Distinct().ToArray();
        var dead = all.Where(link => !Exists(link.Target)).Select(link => $"{link.File} -> {link.Target}").ToArray();

        Assert.NotEmpty(all);
        Assert.True(dead is [], $"{dead.Length} dead links:\n{string.Join('\n', dead)}");
    }

    private static string Resolve(string file, string link)
    {
        if (link.StartsWith('#'))
        {
            return file + link;
        }

        var folder = Path.GetDirectoryName(Path.Combine(Repository, file))!;
        return Path.GetRelativePath(Repository, Path.Combine(folder, Uri.UnescapeDataString(link)));
    }

    private static bool Exists(string target)
    {
        var parts = target.Split('#', 2);
        var file = parts[0];
        if (file.StartsWith("..", StringComparison.Ordinal) || !Path.Exists(Path.Combine(Repository, file)))
        {
            return false;
        }

        if (parts.Length is 1 || !IsMarkdown(file))
        {
            return true;
        }

        return Document(file).Descendants<HeadingBlock>().Any(heading => heading.TryGetAttributes()?.Id == parts[1]);
    }

    private static IEnumerable<string> FilesBelow(string folder)
    {
        var folders = Directory.EnumerateDirectories(folder).Where(below => !LeftOut.Contains(Path.GetFileName(below)));
        return Directory.EnumerateFiles(folder).Concat(folders.SelectMany(FilesBelow));
    }

    private static bool IsMarkdown(string file) => file.EndsWith(".md", StringComparison.Ordinal);

    private static string TextOf(string file) => File.ReadAllText(Path.Combine(Repository, file));

    private static MarkdownDocument Document(string file) => Documents.GetOrAdd(file, name => Markdown.Parse(TextOf(name), AsOnAForge));

    [GeneratedRegex("^[a-z]+:")]
    private static partial Regex WithScheme();

    // Not in an address of the web.
    [GeneratedRegex(@"(?<![\w-]|://\S*)docs/[\w/-]+\.md(#[\w-]+)?")]
    private static partial Regex NamedPage();

    [GeneratedRegex(@"/help/(?<place>[a-z][\w/-]*)(?<anchor>#[\w-]+)?")]
    private static partial Regex HelpAddress();

    [GeneratedRegex(@"^(docs/(reference/)?[^/]+|UPGRADING)\.md$")]
    private static partial Regex ManualPage();
}
