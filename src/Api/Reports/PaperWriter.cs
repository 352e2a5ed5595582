using System.Text;
using NannyOrleans.Api.Http;
using NannyOrleans.Domain;

namespace NannyOrleans.Api.Reports;

/// <summary>A column of a printed table.</summary>
/// <param name="Title">Its heading.</param>
/// <param name="Cell">The text of a row.</param>
/// <param name="Classes">Its CSS classes: <c>tight</c> does not break, <c>long</c> takes most room, <c>number</c> stands right.</param>
internal sealed record PaperColumn<T>(string Title, Func<T, string?> Cell, string Classes = "")
{
    /// <summary>The CSS classes of one row's cell, in place of <see cref="Classes"/>.</summary>
    public Func<T, string>? ClassesOf { get; init; }
}

/// <summary>
/// Writes the parts of a printed page. Whatever text it is given is bounded and encoded. The rows of tables become text only while
/// the page is sent.
/// </summary>
internal sealed class PaperWriter
{
    private const int LongestText = 100_000;

    private readonly StringBuilder html = new();
    private readonly List<IEnumerable<string>> sections = [];

    /// <summary>Adds markup of our own.</summary>
    public void Markup(string markup) => html.Append(markup);

    public void Element(string tag, string? text, string classes = "")
    {
        html.Append('<').Append(tag);
        if (classes is not "")
        {
            html.Append(" class=\"").Append(classes).Append('"');
        }

        var bounded = text is { Length: > LongestText } ? $"{text[..LongestText]}…" : text;
        html.Append('>').Append(Pages.Encode(PrintableText.Of(bounded))).Append("</").Append(tag).Append('>');
    }

    public void Fact(string name, string? text)
    {
        Element("dt", name);
        Element("dd", text);
    }

    /// <summary>A heading with its table, or with <paramref name="whenEmpty"/>.</summary>
    public void Table<T>(string title, IReadOnlyCollection<T> rows, string whenEmpty, params PaperColumn<T>[] columns)
    {
        Element("h2", title);
        if (rows.Count is 0)
        {
            Element("p", whenEmpty);
            return;
        }

        html.Append($"""<div class="scroll" tabindex="0" role="region" aria-label="{Pages.Encode(title)}"><table><thead><tr>""");
        foreach (var column in columns)
        {
            Element("th", column.Title, column.Classes);
        }

        html.Append("</tr></thead><tbody>");
        sections.Add([TakeText()]);
        sections.Add(rows.Select(row => RowOf(row, columns)));
        html.Append("</tbody></table></div>");
    }

    /// <summary>Ends the page, and gives its text.</summary>
    public IEnumerable<string> Finish()
    {
        sections.Add([TakeText()]);
        return sections.SelectMany(section => section);
    }

    private string RowOf<T>(T row, PaperColumn<T>[] columns)
    {
        html.Append("<tr>");
        foreach (var column in columns)
        {
            Element("td", Digests.Shorten(column.Cell(row)), column.ClassesOf?.Invoke(row) ?? column.Classes);
        }

        html.Append("</tr>\n");
        return TakeText();
    }

    private string TakeText()
    {
        var text = html.ToString();
        html.Clear();
        return text;
    }
}
