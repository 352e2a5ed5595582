using System.Globalization;

namespace NannyOrleans.Readers;

/// <summary>
/// Text that came from a container, a file or the network, made safe for a terminal and a log: what a guest prints must not be
/// able to move a cursor, forge a line or turn the reading direction.
/// </summary>
public static class PlainText
{
    /// <summary>
    /// One line of at most <paramref name="longest"/> characters; blanks for line ends and tabs, U+FFFD for other controls.
    /// </summary>
    public static string Of(string text, int longest = 400)
    {
        if (text.Length <= longest)
        {
            return Clean(text);
        }

        // An open quotation is closed, or notifications would omit the words that follow it too.
        var shorter = Cut(text, longest - 1);
        return QuotedOutput.IsOpen(shorter) ? $"{Clean(shorter)}…”" : $"{Clean(Cut(text, longest)).TrimEnd('“')}…";
    }

    /// <summary>All lines, kept as lines, each without controls.</summary>
    public static string Lines(string text) => string.Join('\n', text.Split('\n').Select(line => Clean(line)));

    private static ReadOnlySpan<char> Cut(string text, int length) =>
        text.AsSpan(0, length > 0 && char.IsHighSurrogate(text[length - 1]) ? length - 1 : length);

    private static string Clean(ReadOnlySpan<char> text) => string.Create(text.Length, text, static (to, from) =>
    {
        for (var i = 0; i < from.Length; i++)
        {
            to[i] = from[i] switch
            {
                '\n' or '\r' or '\t' => ' ',
                var c when char.GetUnicodeCategory(c) is UnicodeCategory.Control or UnicodeCategory.Format
                    or UnicodeCategory.LineSeparator or UnicodeCategory.ParagraphSeparator => '\uFFFD',
                var c => c,
            };
        }
    });
}
