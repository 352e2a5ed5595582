using System.Globalization;
using NannyOrleans.Readers;

namespace NannyOrleans.Health.Observations;

/// <summary>Reads the output of <c>observe-writes.sh</c>, which says what a rollback would discard.</summary>
public static class WrittenData
{
    private const int MostNamed = 3;

    /// <summary>True when all files were searched and none has changed. Programs may still have new data in memory.</summary>
    public static bool HasFoundNothing(string output) => output.Trim() is "end";

    /// <summary>Says what a rollback would or might discard.</summary>
    /// <param name="output">The script's output.</param>
    /// <param name="since">When the snapshot was made.</param>
    public static string DescribeLoss(string output, DateTimeOffset since)
    {
        var rows = output.Split('\n').Select(line => line.Split('\t', 2)).Where(row => row.Length is 2)
            .ToLookup(row => row[0], row => PlainText.Of(row[1], 200));
        if (rows["written"].ToArray() is [_, ..] files)
        {
            return $"a rollback would discard the data written since {Describe(since)} ({Wording.FirstOf(files, MostNamed)})";
        }

        if (HasFoundNothing(output))
        {
            return DescribePossibleLoss("no changed data files were found", since);
        }

        return DescribePossibleLoss(rows["unknown"].FirstOrDefault() ?? "the search for changed files did not finish", since);
    }

    /// <summary>Says that a rollback might discard data, and why no files are named.</summary>
    public static string DescribePossibleLoss(string reason, DateTimeOffset since) =>
        $"a rollback might discard data that clients have written since {Describe(since)} ({PlainText.Of(reason, 300).TrimEnd('.')})";

    private static string Describe(DateTimeOffset time) =>
        time.UtcDateTime.ToString("yyyy-MM-dd HH:mm 'UTC'", CultureInfo.InvariantCulture);
}
