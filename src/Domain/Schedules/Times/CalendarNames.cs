using System.Globalization;

namespace NannyOrleans.Domain.Schedules;

/// <summary>The English names of weekdays, months and small numbers.</summary>
internal static class CalendarNames
{
    private static readonly string[] Numbers = ["zero", "one", "two", "three", "four", "five", "six", "seven", "eight", "nine", "ten"];
    private static readonly string[] Ordinals = ["first", "second", "third", "fourth", "fifth"];

    /// <summary>1 for Monday to 7 for Sunday.</summary>
    public static int NumberOf(DayOfWeek day) => day is DayOfWeek.Sunday ? 7 : (int)day;

    /// <summary>The name of a weekday.</summary>
    public static string Weekday(int number) => $"{(DayOfWeek)(number % 7)}";

    /// <summary>The name of a month.</summary>
    public static string Month(int number) => CultureInfo.InvariantCulture.DateTimeFormat.GetMonthName(number);

    /// <summary>The name of a week of the month, such as "first".</summary>
    public static string Week(int number) => number is DayPattern.Last ? "last" : Ordinals[number - 1];

    /// <summary>Such as "1st" and "22nd".</summary>
    public static string Ordinal(int number) => (number % 10) switch
    {
        _ when number is >= 11 and <= 13 => $"{number}th",
        1 => $"{number}st",
        2 => $"{number}nd",
        3 => $"{number}rd",
        _ => $"{number}th",
    };

    /// <summary>Finds a weekday by three or more of its first letters, or by its plural.</summary>
    public static int? FindWeekday(string word) => word is "weds" ? 3 : Find(word, 7, number => $"{Weekday(number)}s");

    /// <summary>Finds a month by three or more of its first letters.</summary>
    public static int? FindMonth(string word) => Find(word, 12, Month);

    /// <summary>Reads "first" to "fifth", "1st" to "31st", and "last".</summary>
    public static int? FindOrdinal(string word)
    {
        if (word is "last")
        {
            return DayPattern.Last;
        }

        if (Ordinals.Contains(word))
        {
            return Array.IndexOf(Ordinals, word) + 1;
        }

        var hasEnding = word.Length > 2 && word[^2..] is "st" or "nd" or "rd" or "th";
        return hasEnding && FindNumber(word[..^2]) is >= 1 and <= 31 and var number ? number : null;
    }

    /// <summary>Reads digits, or "zero" to "ten".</summary>
    public static int? FindNumber(string word)
    {
        if (int.TryParse(word, NumberStyles.None, CultureInfo.InvariantCulture, out var number))
        {
            return number;
        }

        return Numbers.Contains(word) ? Array.IndexOf(Numbers, word) : null;
    }

    /// <summary>Lists a range that may go over the end of the week or year, such as Friday to Monday.</summary>
    public static IEnumerable<int> Around(int first, int last, int count) =>
        Enumerable.Range(first - 1, ((last - first + count) % count) + 1).Select(index => (index % count) + 1);

    private static int? Find(string word, int count, Func<int, string> nameOf)
    {
        for (var number = 1; number <= count && word.Length >= 3; number++)
        {
            if (nameOf(number).StartsWith(word, StringComparison.OrdinalIgnoreCase))
            {
                return number;
            }
        }

        return null;
    }
}
