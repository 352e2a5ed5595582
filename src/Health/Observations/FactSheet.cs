using System.Globalization;

namespace NannyOrleans.Health.Observations;

/// <summary>The output of <c>observe.sh</c>: rows of tab-separated fields, in which the first field says what the row is about.</summary>
public sealed class FactSheet
{
    private readonly ILookup<string, string[]> byMark;

    private FactSheet(string[][] rows)
    {
        Rows = rows;
        byMark = rows.ToLookup(row => row[0], row => row[1..]);
    }

    /// <summary>All rows, in their order.</summary>
    public IReadOnlyList<string[]> Rows { get; }

    /// <summary>Splits the output into rows.</summary>
    /// <exception cref="FormatException">
    /// The output is incomplete, so it must not be taken for a machine without the missing facts.
    /// </exception>
    public static FactSheet Parse(string output)
    {
        var lines = output.TrimEnd().Split('\n');
        if (lines is not ["guest", .., "end"])
        {
            throw new FormatException("the output of its health checks is incomplete");
        }

        if (lines.Contains("@unread"))
        {
            throw new FormatException("its systemd does not answer");
        }

        return new([.. lines[..^1].Select(line => line.Split('\t'))]);
    }

    /// <summary>Reads a field as a number; null when it isn't one.</summary>
    public static long? ReadNumber(string field) => long.TryParse(field, CultureInfo.InvariantCulture, out var number) ? number : null;

    /// <summary>Lists the fields of each row that has the mark.</summary>
    public IEnumerable<string[]> Find(string mark) => byMark[mark];

    /// <summary>Lists the first field of each row that has the mark.</summary>
    public HashSet<string> FindNames(string mark) => [.. byMark[mark].Where(fields => fields.Length > 0).Select(fields => fields[0])];

    /// <summary>True when a row has the mark.</summary>
    public bool Has(string mark) => byMark.Contains(mark);
}
