using Markdig;
using Markdig.Extensions.AutoIdentifiers;
using Markdig.Extensions.Tables;
using Markdig.Renderers.Html;
using Markdig.Syntax;
using Markdig.Syntax.Inlines;

namespace NannyOrleans.Api.Dashboard.Manual;

/// <summary>A page of the manual. It is written for a forge; here its links lead to the addresses of this server.</summary>
internal sealed class ManualPage
{
    private static readonly MarkdownPipeline Pipeline =
        new MarkdownPipelineBuilder().UsePipeTables().UseAutoIdentifiers(AutoIdentifierOptions.GitHub).Build();

    private readonly MarkdownDocument document;

    /// <summary>Reads a page.</summary>
    /// <param name="file">Its path in the repository, where its links begin.</param>
    /// <param name="markdown">Its text.</param>
    public ManualPage(string file, string markdown)
    {
        Address = ManualFiles.AddressOf(file) ?? throw new ArgumentException($"{file} is no part of the manual.", nameof(file));
        document = Markdown.Parse(markdown, Pipeline);
        TurnOffHtml();
        PrepareTables();
        foreach (var link in document.Descendants<LinkInline>().ToArray())
        {
            Redirect(link, file);
        }

        Title = document.OfType<HeadingBlock>().Select(TextOf).FirstOrDefault() ?? file;
    }

    /// <summary>Where the server has it.</summary>
    public string Address { get; }

    /// <summary>Its first heading.</summary>
    public string Title { get; }

    /// <summary>The page of an embedded file.</summary>
    public static ManualPage Of(string file) => new(file, ManualFiles.Read(file));

    /// <summary>The page as HTML. Tables and code scroll where they are too wide, also by the keyboard.</summary>
    public string ToHtml() => document.ToHtml(Pipeline)
        .Replace("<table>", """<div class="scroll" tabindex="0"><table>""", StringComparison.Ordinal)
        .Replace("</table>", "</table></div>", StringComparison.Ordinal)
        .Replace("<pre>", """<pre tabindex="0">""", StringComparison.Ordinal);

    /// <summary>Its headings of the second level.</summary>
    public IReadOnlyList<ManualLink> Headings() =>
    [
        .. document.OfType<HeadingBlock>().Where(heading => heading.Level is 2)
            .Select(heading => new ManualLink(TextOf(heading), PlaceOf(heading))),
    ];

    /// <summary>The page as a menu: each heading with the first link of each line of its lists.</summary>
    public IReadOnlyList<ManualPart> Menu()
    {
        var parts = new List<ManualPart>();
        var links = new List<ManualLink>();
        foreach (var block in document)
        {
            if (block is HeadingBlock heading)
            {
                links = [];
                parts.Add(new(TextOf(heading), links));
            }
            else if (block is ListBlock list)
            {
                var firstLinks = list.Select(item => item.Descendants().OfType<LinkInline>().FirstOrDefault()).OfType<LinkInline>();
                links.AddRange(firstLinks.Select(link => new ManualLink(TextOf(link), link.Url!)));
            }
        }

        return [.. parts.Where(part => part.Links.Count > 0)];
    }

    /// <summary>Its text, cut at each heading.</summary>
    public IReadOnlyList<ManualSection> Sections()
    {
        var sections = new List<ManualSection>();
        var passages = new List<Passage>();
        foreach (var block in document)
        {
            if (block is HeadingBlock heading)
            {
                passages = [];
                var address = heading.Level is 1 ? Address : PlaceOf(heading);
                sections.Add(new(Title, TextOf(heading), address, passages));
            }
            else
            {
                passages.AddRange(PassagesOf(block));
            }
        }

        return sections;
    }

    // The parser's own switch would show comments as text.
    private void TurnOffHtml()
    {
        foreach (var block in document.Descendants<HtmlBlock>().ToArray())
        {
            var parent = block.Parent!;
            var place = parent.IndexOf(block);
            parent.RemoveAt(place);
            if (block.Type is not HtmlBlockType.Comment)
            {
                var text = new ContainerInline().AppendChild(new LiteralInline(block.Lines.ToString()));
                parent.Insert(place, new ParagraphBlock { Inline = text });
            }
            else if (block.Lines.ToString().Trim().Split(' ') is ["<!--", "anchor:", var anchor, "-->"])
            {
                // A renamed heading keeps its released address this way.
                var target = new ParagraphBlock();
                target.GetAttributes().Id = anchor;
                parent.Insert(place, target);
            }
        }

        foreach (var tag in document.Descendants<HtmlInline>().ToArray())
        {
            var isComment = tag.Tag.StartsWith("<!--", StringComparison.Ordinal);
            tag.ReplaceBy(new LiteralInline(isComment ? string.Empty : tag.Tag));
        }
    }

    private void PrepareTables()
    {
        // An alignment would be a style in the page, which the content security policy refuses.
        foreach (var column in document.Descendants<Table>().SelectMany(table => table.ColumnDefinitions))
        {
            column.Alignment = null;
        }

        // The search leads to a row of a long table.
        foreach (var (index, row) in document.Descendants<TableRow>().Index())
        {
            row.GetAttributes().Id = $"row.{index}";
        }
    }

    private static void Redirect(LinkInline link, string from)
    {
        var written = link.Url ?? string.Empty;
        if (!Uri.TryCreate(new Uri($"repository://root/{from}"), written, out var target))
        {
            ReplaceByText(link, note: string.Empty);
            return;
        }

        if (target.Scheme is "https" or "http" or "mailto" && !link.IsImage)
        {
            return;
        }

        if (target.Scheme is not "repository")
        {
            ReplaceByText(link, note: string.Empty);
            return;
        }

        var file = target.AbsolutePath.Trim('/');
        if (ManualFiles.AddressOf(file) is { } address)
        {
            link.Url = address + target.Fragment;
            return;
        }

        var namesFile = TextOf(link).Contains(file, StringComparison.Ordinal);
        ReplaceByText(link, namesFile ? " (in the source code)" : $" ({file} in the source code)");
    }

    private static void ReplaceByText(LinkInline link, string note)
    {
        link.AppendChild(new LiteralInline(note));
        foreach (var child in link.ToArray())
        {
            child.Remove();
            link.InsertBefore(child);
        }

        link.Remove();
    }

    private string PlaceOf(Block block) => $"{Address}#{block.GetAttributes().Id}";

    private IEnumerable<Passage> PassagesOf(Block block) => block switch
    {
        TableRow { IsHeader: true } => [],
        TableRow row => [new(string.Join(" · ", row.Select(TextOf)), TextOf(row[0]), PlaceOf(row))],
        ContainerBlock container => container.SelectMany(PassagesOf),
        CodeBlock or ParagraphBlock { Inline: not null } => [new(TextOf(block), Name: null, Address: null)],
        _ => [],
    };

    private static string TextOf(MarkdownObject? part) => part switch
    {
        LiteralInline literal => literal.Content.ToString(),
        CodeInline code => code.Content,
        HtmlEntityInline entity => entity.Transcoded.ToString(),
        AutolinkInline link => link.Url,
        LineBreakInline => " ",
        ContainerInline inlines => string.Concat(inlines.Select(TextOf)),
        CodeBlock code => code.Lines.ToString(),
        LeafBlock leaf => TextOf(leaf.Inline),
        ContainerBlock blocks => string.Join(' ', blocks.Select(TextOf)),
        _ => string.Empty,
    };
}
