using System.Globalization;
using NannyOrleans.Readers;

namespace NannyOrleans.Health.Observations;

/// <summary>Reads the output of <c>observe-writes.sh</c>, which says what a rollback would discard.</summary>
public static class WrittenData
{
    private const int MostNamed = 3;

    /// <summary>Says what a rollback would or might lose; null only when the whole machine was searched and nothing was written.</summary>
    /// <param name="output">The script's output.</param>
    /// <param name="since">When the snapshot was made.</param>
    public static string? DescribeLoss(string output, DateTimeOffset since)
    {
        var lines = output.Split('\n', StringSplitOptions.RemoveEmptyEntries);
        var rows = lines.Select(line => line.Split('\t', 2)).Where(row => row.Length is 2)
            .ToLookup(row => row[0], row => PlainText.Of(row[1], 200));
        if (rows["written"].ToArray() is [_, ..] files)
        {
            return $"a rollback would discard the data written since {Describe(since)} ({Wording.FirstOf(files, MostNamed)})";
        }

        if (rows["memory"].FirstOrDefault() is { } program)
        {
            return DescribeUnknown($"{program} keeps recent writes in memory", since);
        }

        if (rows["unknown"].FirstOrDefault() is { } reason)
        {
            return DescribeUnknown(reason, since);
        }

        return lines is ["end"] ? null : DescribeUnknown("the search for changed files did not finish", since);
    }

    /// <summary>Says that a rollback might lose data, because nobody can tell what was written.</summary>
    public static string DescribeUnknown(string reason, DateTimeOffset since) =>
        $"a rollback might discard data written since {Describe(since)} ({PlainText.Of(reason, 300).TrimEnd('.')})";

    private static string Describe(DateTimeOffset time) =>
        time.UtcDateTime.ToString("yyyy-MM-dd HH:mm 'UTC'", CultureInfo.InvariantCulture);
}
