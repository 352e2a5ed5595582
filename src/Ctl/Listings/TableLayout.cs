using System.Text;
using Spectre.Console.Rendering;

namespace NannyOrleans.Ctl.Listings;

/// <summary>Which columns of a table have room on a terminal, and how wide each is.</summary>
/// <param name="Columns">The columns that stay, by their places.</param>
/// <param name="Widths">The width of each that stays.</param>
internal sealed record TableLayout(IReadOnlyList<int> Columns, IReadOnlyList<int> Widths)
{
    /// <summary>A frame, and a blank on both sides of each cell.</summary>
    private const int FrameOfColumn = 3;

    /// <summary>Leaves out the columns of the highest rank, then cuts the widest, until the table fits.</summary>
    /// <param name="natural">How wide each column would be.</param>
    /// <param name="wanted">The columns.</param>
    /// <param name="room">The width of the terminal.</param>
    public static TableLayout Fit(IReadOnlyList<int> natural, IReadOnlyList<Column> wanted, int room)
    {
        var columns = Enumerable.Range(0, natural.Count).ToList();
        while (Width(Least) > room && columns.Max(column => wanted[column].Rank) is > 0 and var worst)
        {
            columns.RemoveAt(columns.FindLastIndex(column => wanted[column].Rank == worst));
        }

        // Texts that can take more lines give way first, and what is of use only as a whole is cut last.
        var widths = columns.ToDictionary(column => column, column => natural[column]);
        while (Width(column => widths[column]) > room
            && widths.MaxBy(one => (Readiness(one.Key, one.Value), one.Value)) is { Value: > 1, Key: var widest })
        {
            widths[widest]--;
        }

        return new(columns, [.. columns.Select(column => widths[column])]);

        int Least(int column) => IsWhole(column) ? natural[column] : Math.Min(natural[column], wanted[column].Least);

        bool IsWhole(int column) => wanted[column].IsWhole || wanted[column].IsId;

        int Readiness(int column, int width) => wanted[column] switch
        {
            _ when width <= 1 || IsWhole(column) => 0,
            _ when width <= Least(column) => 1,
            { Lines: > 1 } => 3,
            _ => 2,
        };

        int Width(Func<int, int> of) => 1 + columns.Sum(column => of(column) + FrameOfColumn);
    }

    /// <summary>How many places a text takes on a terminal.</summary>
    public static int WidthOf(string text) => new Segment(text).CellCount();

    /// <summary>The lines of a cell. The last one ends with an ellipsis when the text goes on.</summary>
    public static string Cell(string text, int width, int mostLines)
    {
        if (mostLines is 1)
        {
            return Cut(text, width);
        }

        var lines = WordWrap.Lines(text, width);
        var rest = string.Join(' ', lines.Skip(mostLines - 1));
        return string.Join('\n', lines.Take(mostLines - 1).Append(rest).Where(line => line.Length > 0).Select(line => Cut(line, width)));
    }

    /// <summary>The text, cut with an ellipsis where it is wider than there is room.</summary>
    public static string Cut(string text, int width)
    {
        if (WidthOf(text) <= width)
        {
            return text;
        }

        var (kept, used) = (new StringBuilder(), 0);
        foreach (var rune in text.EnumerateRunes())
        {
            used += WidthOf(rune.ToString());
            if (used > width - 1)
            {
                break;
            }

            kept.Append(rune);
        }

        return kept.Append('…').ToString();
    }
}
