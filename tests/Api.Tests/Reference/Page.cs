using System.Text;
using System.Text.RegularExpressions;

namespace NannyOrleans.Api.Tests.Reference;

/// <summary>A page in Markdown. It has lists rather than wide tables, which a phone can't show.</summary>
internal sealed partial class Page
{
    private const int Width = 140;

    private readonly StringBuilder written = new();
    private bool isInList;

    /// <summary>Begins a page with its title, what it is, and from what it is generated.</summary>
    public Page(string title, string what, string source)
    {
        written.Append("# ").Append(title).Append('\n');
        Paragraph($"This page lists {what}, and is generated from {source} by `./nanny reference`.");
    }

    /// <summary>A plain text as Markdown. What is between backticks stays, and flags and names with underscores become code.</summary>
    public static string Escape(string text) => Special().Replace(Spaces().Replace(text, " ").Trim(), match => match switch
    {
        _ when match.Groups["code"].Success => match.Value,
        _ when match.Groups["name"].Success => $"`{match.Value}`",
        _ => $"\\{match.Value}",
    });

    /// <summary>A link to a heading of this page.</summary>
    public static string Link(string text, string heading) =>
        $"[{text}](#{NotInAnchor().Replace(heading.ToLowerInvariant(), string.Empty).Replace(' ', '-')})";

    public void Heading(int level, string title) => Begin(isItem: false).Append('#', level).Append(' ').Append(title).Append('\n');

    public void Paragraph(string text) => Begin(isItem: false).Append(Wrap(text, string.Empty));

    public void Item(string text) => Begin(isItem: true).Append(Wrap($"- {text}", "  "));

    public void Block(string text) => Begin(isItem: false).Append("```text\n").Append(text).Append("\n```\n");

    public void Table(string left, string right, IEnumerable<(string Left, string Right)> rows) => Begin(isItem: false)
        .AppendJoin(string.Empty, rows.Prepend(("---", "---")).Prepend((left, right)).Select(row => $"| {row.Item1} | {row.Item2} |\n"));

    public override string ToString() => written.ToString();

    private StringBuilder Begin(bool isItem)
    {
        written.Append(isItem && isInList ? string.Empty : "\n");
        isInList = isItem;
        return written;
    }

    private static string Wrap(string text, string indent)
    {
        var lines = new List<string>();
        foreach (var piece in LineBreak().Split(text.TrimEnd()))
        {
            if (lines.Count > 0 && lines[^1].Length + 1 + piece.Length <= Width)
            {
                lines[^1] += $" {piece}";
            }
            else
            {
                lines.Add(lines.Count > 0 ? indent + piece : piece);
            }
        }

        return $"{string.Join('\n', lines)}\n";
    }

    [GeneratedRegex(@"\s+")]
    private static partial Regex Spaces();

    [GeneratedRegex(@"(?<code>`[^`]+`)|(?<=^|[ (])(?<name>--[a-z][a-z-]*|[A-Za-z]+(_+[A-Za-z]+)+)(?=$|[ ,:;)]|\.( |$))|[<*\[\\$~]")]
    private static partial Regex Special();

    [GeneratedRegex(@"[^\w -]")]
    private static partial Regex NotInAnchor();

    // A line that began with a number or a sign could be read as a list. Code and links stay whole.
    [GeneratedRegex(@"(?<!^-) (?=[A-Za-z`\[(])(?![^`]*`(?:[^`]*`[^`]*`)*[^`]*$|[^\[]*\]\()")]
    private static partial Regex LineBreak();
}
