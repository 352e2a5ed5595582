using System.Text;
using System.Text.Json;
using System.Text.RegularExpressions;

namespace NannyOrleans.Ctl.Tasks;

/// <summary>
/// Writes what a task prints as a terminal leaves it: of a line that redraws itself, the last state. It comes in pieces of any length.
/// </summary>
/// <param name="screen">Where to.</param>
internal sealed partial class TaskOutput(TextWriter screen)
{
    private const int LongestLine = 64 * 1024;

    private readonly StringBuilder line = new();
    private bool hasReturned;

    /// <summary>Writes all that a task has printed.</summary>
    public static void Write(TextWriter screen, string? text)
    {
        var output = new TaskOutput(screen);
        output.Add(text);
        output.End();
    }

    /// <summary>Takes the next piece, and writes the lines that it completes.</summary>
    public void Add(string? piece)
    {
        foreach (var letter in piece ?? string.Empty)
        {
            switch (letter)
            {
                case '\n':
                    EndLine();
                    break;
                case '\r':
                    hasReturned = true;
                    break;
                case '\b':
                    line.Length = Math.Max(0, line.Length - 1);
                    break;
                default:
                    Append(letter);
                    break;
            }
        }
    }

    /// <summary>Writes a last line that has no end.</summary>
    public void End()
    {
        if (line.Length > 0)
        {
            EndLine();
        }
    }

    private void Append(char letter)
    {
        if (hasReturned)
        {
            line.Clear();
            hasReturned = false;
        }

        if (line.Append(letter).Length >= LongestLine)
        {
            EndLine();
        }
    }

    private void EndLine()
    {
        var text = ColoursAndErasing().Replace(line.ToString(), string.Empty).TrimEnd();
        line.Clear();
        hasReturned = false;
        if (!IsForPrograms(text))
        {
            screen.Write($"{Safe.Text(text)}\n");
        }
    }

    // A script's result is shown as a table.
    private static bool IsForPrograms(string text)
    {
        if (text is not ['{', .., '}'])
        {
            return false;
        }

        try
        {
            using var json = JsonDocument.Parse(text);
            return true;
        }
        catch (JsonException)
        {
            return false;
        }
    }

    [GeneratedRegex(@"\e\[[0-9;]*[mK]")]
    private static partial Regex ColoursAndErasing();
}
