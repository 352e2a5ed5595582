using System.Text.RegularExpressions;
using NannyOrleans.Domain;

namespace NannyOrleans.Api.Dashboard.Pages.Operations;

/// <summary>One line of output, as a terminal shows it in the end.</summary>
/// <param name="number">Counts up from 0.</param>
/// <param name="isError">Whether it was printed on standard error.</param>
public sealed partial class OutputLine(long number, bool isError)
{
    private bool isAtStart;

    /// <summary>Counts up from 0.</summary>
    public long Number { get; } = number;

    /// <summary>Whether it was printed on standard error.</summary>
    public bool IsError { get; } = isError;

    /// <summary>What it says, harmless whatever that is.</summary>
    public string Text { get; private set; } = string.Empty;

    /// <summary>Characters that are not shown.</summary>
    public long Cut { get; private set; }

    /// <summary>Goes on. Text after a carriage return takes the line's place, as progress does in a terminal.</summary>
    /// <returns>How many characters it has gained; below zero when it has become shorter.</returns>
    internal int Append(string more)
    {
        var before = Text.Length;
        foreach (var (index, piece) in Styles().Replace(more, string.Empty).Split('\r').Index())
        {
            isAtStart |= index > 0;
            if (piece.Length is 0)
            {
                continue;
            }

            if (isAtStart)
            {
                Text = string.Empty;
                Cut = 0;
                isAtStart = false;
            }

            var room = Math.Max(0, OutputTail.LongestLine - Text.Length);
            var taken = piece.Length <= room ? piece : piece[..room];
            Cut += piece.Length - taken.Length;
            Text += PrintableText.Of(taken, lines: true);
        }

        return Text.Length - before;
    }

    // Colours, and "erase to the end of the line".
    [GeneratedRegex(@"\e\[[0-9;]{0,40}[mK]")]
    private static partial Regex Styles();
}
