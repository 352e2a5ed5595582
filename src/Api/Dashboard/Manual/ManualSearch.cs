using System.Text.RegularExpressions;

namespace NannyOrleans.Api.Dashboard.Manual;

/// <summary>Finds sections by their words. The manual is small, so each search reads all of it and there is no index.</summary>
/// <param name="sections">All sections.</param>
internal sealed partial class ManualSearch(IReadOnlyList<ManualSection> sections)
{
    /// <summary>The most characters of a query that are read.</summary>
    public const int LongestQuery = 200;

    /// <summary>The most sections that are shown.</summary>
    public const int MostHits = 20;

    private const int MostWords = 10;
    private const int ExcerptLength = 240;
    private const int ExcerptLead = 60;

    // The text counts for less than 1, however often it has a word.
    private const double HeadingWeight = 2;
    private const double PageWeight = 0.7;
    private const double TogetherWeight = 0.7;

    private static readonly string[] Endings = ["ing", "ed", "es", "s", "e"];

    private static readonly string[] Fillers =
        ["a", "an", "and", "are", "can", "do", "does", "for", "how", "i", "in", "is", "it", "my", "of", "on", "the", "to", "what", "why"];

    /// <summary>Finds the sections with most of the query's words: an entry of that name, then the guide, then the reference.</summary>
    public IReadOnlyList<ManualHit> Find(string query)
    {
        var typed = Bounded(query);
        var words = WordsOf(typed);
        string[] stems = [.. words.Except(Fillers).Take(MostWords).Select(Stem).Distinct()];
        var weights = sections.Select(section => Weights(section, stems)).ToArray();
        var mostFound = weights.Select(CountFound).DefaultIfEmpty().Max();
        if (mostFound is 0)
        {
            return [];
        }

        // A word that few sections have says more than one that most have.
        var rarities = stems.Select((_, stem) => Math.Log(1 + (sections.Count / (1.0 + weights.Count(row => row[stem] > 0))))).ToArray();
        var best = sections.Zip(weights, (section, row) => (Section: section, Weights: row))
            .Where(found => CountFound(found.Weights) == mostFound)
            .OrderByDescending(found => found.Section.Heading == typed)
            .ThenByDescending(found => NameRank(found.Section, words))
            .ThenByDescending(found => IsOfGuide(found.Section))
            .ThenByDescending(found => found.Weights.Zip(rarities, (weight, rarity) => weight * rarity).Sum());
        return [.. best.Take(MostHits).Select(found => Hit(found.Section, words, stems))];
    }

    /// <summary>As much of a query as is read.</summary>
    public static string Bounded(string query) => query[..Math.Min(query.Length, LongestQuery)].Trim();

    private static string[] WordsOf(string text) => [.. Word().Matches(text).Select(word => word.Value.ToLowerInvariant())];

    // "restarting" and "restarts" both find what begins with "restart".
    private static string Stem(string word)
    {
        var ending = Endings.FirstOrDefault(one => word.Length - one.Length >= 4 && word.EndsWith(one, StringComparison.Ordinal));
        return ending is null ? word : word[..^ending.Length];
    }

    private static double[] Weights(ManualSection section, string[] stems)
    {
        var best = BestPassage(section, stems);
        return [.. stems.Select(stem => Weight(section, best, stem))];
    }

    private static Passage? BestPassage(ManualSection section, string[] stems) =>
        section.Passages.MaxBy(passage => stems.Count(stem => Has(passage.Text, stem)));

    private static double Weight(ManualSection section, Passage? best, string stem)
    {
        var count = section.Passages.Sum(passage => Starts(passage.Text, stem).Count());
        var weight = count / (count + 2.0);
        if (best is not null && Has(best.Text, stem))
        {
            weight += TogetherWeight;
        }

        if (Has(section.Heading, stem))
        {
            weight += HeadingWeight;
        }

        if (Has(section.Page, stem))
        {
            weight += PageWeight;
        }

        return weight;
    }

    // The reference has hundreds of short entries, which would push the guide out of sight.
    private static bool IsOfGuide(ManualSection section) =>
        !section.Address.StartsWith($"{ManualFiles.Root}/reference/", StringComparison.Ordinal);

    private static int CountFound(double[] weights) => weights.Count(weight => weight > 0);

    private static bool Has(string text, string stem) => Starts(text, stem).Any();

    // Where words begin with the stem.
    private static IEnumerable<int> Starts(string text, string stem)
    {
        var place = text.IndexOf(stem, StringComparison.OrdinalIgnoreCase);
        while (place >= 0)
        {
            if (place is 0 || !char.IsLetterOrDigit(text[place - 1]))
            {
                yield return place;
            }

            place = text.IndexOf(stem, place + 1, StringComparison.OrdinalIgnoreCase);
        }
    }

    // An entry is a heading or a row. Many of them end with a common word, so one word must be the whole heading.
    private static int NameRank(ManualSection section, string[] words)
    {
        if (WordsOf(section.Heading).SequenceEqual(words))
        {
            return 2;
        }

        var hasEntry = IsNamed(section.Heading, words) || section.Passages.Any(passage => IsNamed(passage.Name, words));
        return hasEntry && words.Length > 1 ? 1 : 0;
    }

    // By its end: a setting is also known without the prefix of its variable.
    private static bool IsNamed(string? name, string[] words) => name is not null && WordsOf(name).AsSpan().EndsWith(words);

    private static ManualHit Hit(ManualSection section, string[] words, string[] stems)
    {
        var named = section.Passages.FirstOrDefault(passage => IsNamed(passage.Name, words));
        var shown = named ?? BestPassage(section, stems);
        var isWholeSection = stems.All(stem => Has(section.Heading, stem));
        if (isWholeSection)
        {
            shown = section.Passages.Count > 0 ? section.Passages[0] : null;
        }

        var address = isWholeSection ? section.Address : shown?.Address ?? section.Address;
        return new(section.Page, section.Heading, address, Marked(Excerpt(shown?.Text ?? string.Empty, stems), stems));
    }

    private static string Excerpt(string text, string[] stems)
    {
        if (text.Length <= ExcerptLength)
        {
            return text;
        }

        var first = stems.SelectMany(stem => Starts(text, stem)).DefaultIfEmpty().Min();
        var start = first <= ExcerptLead ? 0 : text.LastIndexOf(' ', first - ExcerptLead) + 1;
        var end = text.IndexOf(' ', Math.Min(text.Length, start + ExcerptLength));
        var before = start > 0 ? "… " : string.Empty;
        return end < 0 ? before + text[start..] : $"{before}{text[start..end]} …";
    }

    private static List<(string Text, bool IsMatch)> Marked(string text, string[] stems)
    {
        var pieces = new List<(string Text, bool IsMatch)>();
        var end = 0;
        foreach (Match word in Word().Matches(text))
        {
            if (stems.Any(stem => word.Value.StartsWith(stem, StringComparison.OrdinalIgnoreCase)))
            {
                pieces.Add((text[end..word.Index], false));
                pieces.Add((word.Value, true));
                end = word.Index + word.Length;
            }
        }

        pieces.Add((text[end..], false));
        return pieces;
    }

    [GeneratedRegex(@"[\p{L}\p{Nd}]+")]
    private static partial Regex Word();
}
