using System.Text.RegularExpressions;
using NannyOrleans.Readers;

namespace NannyOrleans.Domain.Schedules;

/// <summary>Reads the days of a recurrence in English words. Each word must have its place in one of the forms.</summary>
internal static partial class SentenceDays
{
    private const int MostPlusDays = 27;

    // The forms are matched against one letter for each word: W weekday, K weekdays, E weekend, O ordinal, M month, N number, e every,
    // d day, D daily, w week, m month, Y monthly, o of, & and, - to, x except, + plus, a after, f from.
    private const string And = "(,?&|,)";
    private const string Weekdays = "(?<weekdays>(W-W|[WKE])((,?&|[,+])?e?(W-W|[WKE]))*)";
    private const string Ordinals = "(?<ordinals>O(-O)?(" + And + "O(-O)?)*)";
    private const string Months = "(?<months>M(-M)?(" + And + "M(-M)?)*)";
    private const string Except = "(,?x(?<except>(W-W|[WKE])(" + And + "?(W-W|[WKE]))*))?";
    private const string OfMonth = "(o?e?m|Y|o?e?" + Months + ")?";
    private const string Plus = "(,?[+&]?(?<plus>N)d)?";
    private const string Lead = "(e?m,?|Y,?)?(e?(?<plus>N)da)?e?";

    private static readonly string[] Unspoken = ["the", "on", "a", "an", "at", "once"];

    /// <summary>Reads a text in lower case. One without days is every day.</summary>
    public static Reading<DayPattern[]> Read(string text)
    {
        var words = Word().Matches(text).Select(word => word.Value).Where(word => !Unspoken.Contains(word)).ToList();
        if (words.Find(word => LetterOf(word) is null) is { } unknown)
        {
            return Refused($"{Reading.Quote(unknown)} is not understood here. It must be a time like {Recurrence.Examples}.");
        }

        words = [.. words.SkipWhile(word => word is ",").Reverse().SkipWhile(word => word is ",").Reverse()];
        var letters = string.Concat(words.Select(LetterOf));
        if (NoDay().IsMatch(letters))
        {
            return Refused("It does not say on which day. Write it like 'every Sunday at 02:00' or '1st of the month at 02:00'.");
        }

        var rules = new List<DayPattern>();
        var start = 0;
        do
        {
            // "First Saturday and Sunday" may mean each Sunday or the first one. So after such a rule, "every" is needed.
            var weekly = Weekly().Match(letters, start);
            var isWeekly = weekly.Success && (start is 0 || letters[start] is 'e');
            var form = isWeekly ? weekly : Monthly().Match(letters, start);
            if (!form.Success || (isWeekly ? WeeklyRule(form, words) : MonthlyRule(form, words)) is not { } rule)
            {
                return Refused(
                    "Its days are not understood. Write them like 'Monday to Friday at 21:00', 'every day except Sunday at 03:00', "
                    + "'first and third Saturday at 03:00', 'second Tuesday plus 3 days at 22:00' or 'last day of the month at 03:00'.");
            }

            rules.Add(rule);
            start += form.Length;
        }
        while (start < letters.Length);

        // Words at the end of a list can be meant for its last rule or for all.
        var last = rules[^1];
        var hasOpenEnd = last.Months is not [] && rules.Exists(rule => rule.Months is []);
        if (rules.Count > 1 && (hasOpenEnd || letters.Contains('x') || (last.PlusDays > 0 && rules.Exists(rule => rule.PlusDays is 0))))
        {
            return Refused("It is not clear to which of its days the months, added days or exceptions apply. Make an entry for each.");
        }

        return Reading.Of<DayPattern[]>([.. rules]);
    }

    private static DayPattern? WeeklyRule(Match form, List<string> words)
    {
        var weekdays = WeekdaysOf(form.Groups["weekdays"], words);
        if (form.Groups["except"].Success)
        {
            var all = weekdays is [] ? Enumerable.Range(1, 7) : weekdays;
            weekdays = [.. all.Except(WeekdaysOf(form.Groups["except"], words))];
            if (weekdays is [])
            {
                return null;
            }
        }

        return new() { Weekdays = weekdays, Months = MonthsOf(form, words) };
    }

    private static DayPattern? MonthlyRule(Match form, List<string> words)
    {
        var numbers = Values(form.Groups["ordinals"], words, word => [CalendarNames.FindOrdinal(word)!.Value], Upwards);
        var plus = form.Groups["plus"];
        var plusDays = plus.Success ? CalendarNames.FindNumber(words[plus.Index])!.Value : 0;
        if (numbers.Contains(0) || plusDays > MostPlusDays || plus.Captures.Count > 1)
        {
            return null;
        }

        var rule = new DayPattern { Months = MonthsOf(form, words), PlusDays = plusDays };
        if (form.Groups["weekday"] is { Success: true } weekday)
        {
            // Most months have no fifth Sunday, so "last" is probably meant.
            return numbers.Max() > 4 ? null : rule with { Weeks = numbers, Weekdays = WeekdaysOf(weekday, words) };
        }

        if (form.Groups["working"].Success)
        {
            return numbers is [1 or DayPattern.Last] ? rule with { Days = numbers, MovesToWeekday = true } : null;
        }

        return rule with { Days = numbers };

        // A range that runs backwards, or to "last" as in "second to last", is marked with a day that does not exist.
        static IEnumerable<int> Upwards(int first, int last) => first > 0 && last > first ? Enumerable.Range(first, last - first + 1) : [0];
    }

    private static int[] MonthsOf(Match form, List<string> words) =>
        Values(
            form.Groups["months"], words, word => [CalendarNames.FindMonth(word)!.Value],
            (first, last) => CalendarNames.Around(first, last, 12));

    private static int[] WeekdaysOf(Group list, List<string> words)
    {
        return Values(list, words, Meaning, (first, last) => CalendarNames.Around(first, last, 7));

        static int[] Meaning(string word) => LetterOf(word) switch
        {
            'K' => [1, 2, 3, 4, 5],
            'E' => [6, 7],
            _ => [CalendarNames.FindWeekday(word)!.Value],
        };
    }

    private static int[] Values(Group list, List<string> words, Func<string, int[]> meaning, Func<int, int, IEnumerable<int>> range)
    {
        var values = new HashSet<int>();
        for (var index = list.Index; index < list.Index + list.Length; index++)
        {
            var letter = LetterOf(words[index]);
            if (letter is '-')
            {
                values.UnionWith(range(meaning(words[index - 1])[0], meaning(words[index + 1])[0]));
            }
            else if (letter is not (',' or '&' or '+' or 'e'))
            {
                values.UnionWith(meaning(words[index]));
            }
        }

        return [.. values.OrderBy(value => value is DayPattern.Last).ThenBy(value => value)];
    }

    private static char? LetterOf(string word) => word switch
    {
        "," or "/" => ',',
        "and" or "&" => '&',
        "+" or "plus" => '+',
        "-" or ".." or "to" or "through" or "thru" => '-',
        "every" or "each" => 'e',
        "from" => 'f',
        "day" or "days" => 'd',
        "daily" or "everyday" => 'D',
        "weekday" or "weekdays" or "workday" or "workdays" => 'K',
        "weekend" or "weekends" => 'E',
        "week" or "weekly" => 'w',
        "month" => 'm',
        "monthly" => 'Y',
        "of" or "in" => 'o',
        "except" or "excluding" => 'x',
        "after" => 'a',
        _ when CalendarNames.FindWeekday(word) is not null => 'W',
        _ when CalendarNames.FindMonth(word) is not null => 'M',
        _ when CalendarNames.FindOrdinal(word) is not null => 'O',
        _ when CalendarNames.FindNumber(word) is not null => 'N',
        _ => null,
    };

    private static Reading<DayPattern[]> Refused(string problem) => Reading.Refused<DayPattern[]>(problem);

    [GeneratedRegex(@"[a-z0-9]+(:[0-9:]*)?|\.\.|[^\s.]|(?<![a-z])\.")]
    private static partial Regex Word();

    [GeneratedRegex(@"\Ae?[wmY]\z")]
    private static partial Regex NoDay();

    [GeneratedRegex(
        @"\G(((e?w,?|(e?d|D)(?=f?W-W))?e?f?" + Weekdays + @"(e?w)?|e" + Weekdays + @"oe?m|(e?d|D)(oe?[mw])?|\Ae?)"
        + "(,?o" + Months + ")?" + Except + @")(\z|,?&(?=[eO]))")]
    private static partial Regex Weekly();

    [GeneratedRegex(
        @"\G" + Lead + "(" + Ordinals + "((?<weekday>W)|(?<working>K)|d)?" + OfMonth + "|(?<months>M)(?<ordinals>O))" + Plus
        + @"(\z|,?&(?=[eOM]))")]
    private static partial Regex Monthly();
}
