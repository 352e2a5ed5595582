using System.Globalization;
using System.Text.RegularExpressions;

namespace NannyOrleans.Tests.Support;

/// <summary>A fenced block of a Markdown file, with the comment that stands before it.</summary>
/// <param name="Line">The number of the line that opens it.</param>
/// <param name="Language">The word after its fence.</param>
/// <param name="Lines">Its lines, without the indent of its fence.</param>
/// <param name="Mark">The text of the comment; empty without one.</param>
internal sealed partial record CommandBlock(int Line, string Language, IReadOnlyList<string> Lines, string Mark)
{
    /// <summary>Why it is not run; null without that mark.</summary>
    public string? Reason => Marked("not run");

    /// <summary>The name of the file that it shows; null without that mark.</summary>
    public string? FileName => Marked("file");

    /// <summary>The exit code that its commands may have beside 0.</summary>
    public int ExitCode => int.Parse(Marked("exit code") ?? "0", CultureInfo.InvariantCulture);

    public bool IsRun => Language is "sh" && Reason is null && FileName is null;

    public static List<CommandBlock> Of(string[] page)
    {
        var blocks = new List<CommandBlock>();
        var next = 0;
        while (Array.FindIndex(page, next, line => Fence().IsMatch(line)) is >= 0 and var start)
        {
            var fence = Fence().Match(page[start]);
            var indent = fence.Groups["indent"].Length;
            var lines = page.Skip(start + 1).TakeWhile(line => line.Trim() != fence.Groups["ticks"].Value)
                .Select(line => line[Math.Min(indent, line.Length - line.TrimStart().Length)..]).ToArray();
            var before = page[next..start].LastOrDefault(line => line.Trim() is not "") ?? string.Empty;
            blocks.Add(new(start + 1, fence.Groups["language"].Value, lines, Comment().Match(before).Groups["text"].Value));
            next = Math.Min(start + lines.Length + 2, page.Length);
        }

        return blocks;
    }

    private string? Marked(string kind) => Mark.StartsWith($"{kind}: ", StringComparison.Ordinal) ? Mark[(kind.Length + 2)..] : null;

    [GeneratedRegex(@"^(?<indent> *)(?<ticks>`{3,})(?<language>[\w-]*)\s*$")]
    private static partial Regex Fence();

    [GeneratedRegex(@"^\s*<!--\s*(?<text>.*?)\s*-->\s*$")]
    private static partial Regex Comment();
}
