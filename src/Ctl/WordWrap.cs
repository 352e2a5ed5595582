using System.Text;
using NannyOrleans.Ctl.Listings;

namespace NannyOrleans.Ctl;

/// <summary>Breaks each line for a terminal between its words. What is written without a line's end goes through as it is.</summary>
/// <param name="terminal">Where to.</param>
/// <param name="width">How wide that is.</param>
internal sealed class WordWrap(TextWriter terminal, int width) : TextWriter
{
    private const string BeforeCommand = ": nannyctl ";

    public override Encoding Encoding => terminal.Encoding;

    /// <summary>Makes all messages of this program break between words. Pipes and files keep whole lines.</summary>
    public static void Install()
    {
        if (Console.IsOutputRedirected && Console.IsErrorRedirected)
        {
            return;
        }

        var width = Console.WindowWidth;
        if (width <= 0)
        {
            return;
        }

        if (!Console.IsOutputRedirected)
        {
            Console.SetOut(new WordWrap(Console.Out, width));
        }

        if (!Console.IsErrorRedirected)
        {
            Console.SetError(new WordWrap(Console.Error, width));
        }
    }

    /// <summary>
    /// The lines that a text makes, each with its indent. A word that is too long stays whole, and so does a command at the end.
    /// </summary>
    public static IReadOnlyList<string> Lines(string text, int width)
    {
        if (TableLayout.WidthOf(text) <= width)
        {
            return [text];
        }

        var indent = text[..^text.TrimStart(' ').Length];
        var lines = new List<string>();
        var line = indent;
        foreach (var word in Words(text, width - indent.Length))
        {
            if (line == indent)
            {
                line += word;
            }
            else if (TableLayout.WidthOf($"{line} {word}") <= width)
            {
                line += $" {word}";
            }
            else
            {
                lines.Add(line);
                line = indent + word;
            }
        }

        return [.. lines, line];
    }

    public override void Write(char value) => terminal.Write(value);

    public override void Write(string? value) => terminal.Write(value);

    public override void Write(char[] buffer, int index, int count) => terminal.Write(buffer, index, count);

    public override void WriteLine(string? value)
    {
        foreach (var line in (value ?? string.Empty).Split('\n').SelectMany(paragraph => Lines(paragraph, width)))
        {
            terminal.WriteLine(line);
        }
    }

    public override void Flush() => terminal.Flush();

    // Who copies a command needs it on one line.
    private static string[] Words(string text, int width)
    {
        var colon = text.LastIndexOf(BeforeCommand, StringComparison.Ordinal);
        if (colon >= 0 && TableLayout.WidthOf(text[(colon + 2)..]) <= width)
        {
            return [.. text[..(colon + 1)].Split(' ', StringSplitOptions.RemoveEmptyEntries), text[(colon + 2)..]];
        }

        return text.Split(' ', StringSplitOptions.RemoveEmptyEntries);
    }
}
