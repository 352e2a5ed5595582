namespace NannyOrleans.Ctl.Typos;

/// <summary>Finds the name that was meant by a mistyped one.</summary>
internal static class Nearest
{
    private const int LongestName = 128;

    /// <summary>The nearest of some names; null when none is near. A wrong guess helps less than none.</summary>
    public static string? To(string typed, IEnumerable<string> names)
    {
        var word = Plain(typed);
        if (word.Length is 0 or > LongestName)
        {
            return null;
        }

        var mostMistakes = Math.Clamp(word.Length / 3, 1, 3);
        return names.Where(name => name.Length <= LongestName)
            .Select(name => (Name: name, Mistakes: Distance(word, Plain(name))))
            .Where(one => (one.Mistakes <= mostMistakes && one.Mistakes < word.Length) || Begins(Plain(one.Name), word))
            .OrderBy(one => one.Mistakes).ThenBy(one => one.Name, StringComparer.Ordinal)
            .Select(one => one.Name).FirstOrDefault();
    }

    /// <summary>The question that offers the nearest name; null when none is near.</summary>
    public static string? Question(string typed, IEnumerable<string> names) =>
        To(typed, names) is { } near ? $"Did you mean {near}?" : null;

    private static string Plain(string name) => name.TrimStart('-').ToUpperInvariant();

    private static bool Begins(string name, string word) => word.Length >= 3 && name.StartsWith(word, StringComparison.Ordinal);

    // Letters that are missing, added, wrong, or swapped with their neighbour.
    private static int Distance(string typed, string name)
    {
        var beforeLast = Array.Empty<int>();
        var last = Enumerable.Range(0, name.Length + 1).ToArray();
        for (var row = 1; row <= typed.Length; row++)
        {
            var now = new int[name.Length + 1];
            now[0] = row;
            for (var column = 1; column <= name.Length; column++)
            {
                var replacing = last[column - 1] + (typed[row - 1] == name[column - 1] ? 0 : 1);
                now[column] = Math.Min(replacing, Math.Min(last[column], now[column - 1]) + 1);
                if (row > 1 && column > 1 && typed[row - 1] == name[column - 2] && typed[row - 2] == name[column - 1])
                {
                    now[column] = Math.Min(now[column], beforeLast[column - 2] + 1);
                }
            }

            beforeLast = last;
            last = now;
        }

        return last[name.Length];
    }
}
