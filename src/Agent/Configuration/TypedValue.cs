using System.Globalization;
using NannyOrleans.Readers;

namespace NannyOrleans.Agent.Configuration;

/// <summary>Values as people type them.</summary>
internal static class TypedValue
{
    /// <summary>A value without what programs that write letters put around it, or JSON behind it.</summary>
    public static string Trim(string text) => text.Trim([' ', ',', ';', '\'', '"', '\u201C', '\u201D', '\u201E', '\u2018', '\u2019']);

    /// <summary>
    /// Whether a word is this name, whatever its case and whatever parts it: <c>apiUrl</c> is <c>api_url</c>. With a mark before it, it is
    /// not: that is how people switch a line off.
    /// </summary>
    public static bool IsName(string text, string name)
    {
        var word = text.Trim('\u201C', '\u201D', '\u201E', '\u2018', '\u2019');
        return word.Length > 0 && char.IsAsciiLetter(word[0]) && Letters(word).SequenceEqual(Letters(name));
    }

    /// <summary>Yes or no, in YAML's words, or <c>auto</c>, which is null. Gives what is wrong with it; null when nothing is.</summary>
    public static string? Boolean(string text, out bool? value)
    {
        value = null;
        if (text.ToLowerInvariant() is "auto" or "null" or "~")
        {
            return null;
        }

        var reading = Switches.Read(text);
        if (reading.Problem is not null)
        {
            return $"'{PlainText.Of(text, 80)}' is neither true nor false";
        }

        value = reading.Value;
        return null;
    }

    /// <summary>The same for a switch that is not safe when it is off: a blank or <c>auto</c> is wrong too.</summary>
    public static string? StrictBoolean(string text, out bool value)
    {
        var problem = Boolean(text, out var read);
        value = read is true;
        return problem ?? (read is null ? $"'{PlainText.Of(text, 80)}' is neither true nor false" : null);
    }

    /// <summary>A time: seconds, or numbers with units, such as <c>5m</c> and <c>1 min 30 s</c>. Gives what is wrong with it; null when nothing is.</summary>
    public static string? Time(string text, int least, int most, ref TimeSpan value)
    {
        // Earlier agents read 5M as minutes, and 1m30 with seconds at its end.
        var words = text.ToLowerInvariant();
        var endsWithSeconds = words.Any(char.IsAsciiLetter) && char.IsAsciiDigit(words[^1]);
        var reading = Lengths.Read(endsWithSeconds ? $"{words}s" : words, TimeSpan.FromSeconds(1));
        if (reading.Problem is not null || reading.Value.TotalSeconds < least || reading.Value.TotalSeconds > most)
        {
            return string.Create(CultureInfo.InvariantCulture, $"'{PlainText.Of(text, 80)}' is no time from {least} to {most} seconds, such as {least} or {least}s");
        }

        value = reading.Value;
        return null;
    }

    private static IEnumerable<char> Letters(string text) =>
        text.Where(letter => letter is not ('_' or '-' or ' ' or '.')).Select(char.ToLowerInvariant);
}
