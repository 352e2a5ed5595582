using System.Text;
using Spectre.Console.Rendering;

namespace NannyOrleans.Ctl.Listings;

/// <summary>Which columns of a table have room on a terminal, and how wide each is.</summary>
/// <param name="Columns">The columns that stay, by their places.</param>
/// <param name="Widths">The width of each that stays.</param>
internal sealed record TableLayout(IReadOnlyList<int> Columns, IReadOnlyList<int> Widths)
{
    /// <summary>A column is cut to this width before another is left out.</summary>
    private const int Narrow = 16;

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

        // What is of use only as a whole is cut last.
        var widths = columns.ToDictionary(column => column, column => natural[column]);
        while (Width(column => widths[column]) > room
            && widths.MaxBy(one => (one.Value > 1 && !wanted[one.Key].IsWhole, one.Value)) is { Value: > 1, Key: var widest })
        {
            widths[widest]--;
        }

        return new(columns, [.. columns.Select(column => widths[column])]);

        int Least(int column) => wanted[column].IsWhole ? natural[column] : Math.Min(natural[column], Narrow);

        int Width(Func<int, int> of) => 1 + columns.Sum(column => of(column) + FrameOfColumn);
    }

    /// <summary>How many places a text takes on a terminal.</summary>
    public static int WidthOf(string text) => new Segment(text).CellCount();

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
