using System.Text.RegularExpressions;

namespace NannyOrleans.Readers;

/// <summary>Writes CSV (RFC 4180) for the server and for <c>nannyctl</c>. A cell's text is often a stranger's.</summary>
public static partial class Csv
{
    /// <summary>Writes one line with its end. No cell of it is a formula, or hides or turns the text around it.</summary>
    public static string Line(IEnumerable<string?> cells) => $"{string.Join(',', cells.Select(Cell))}\r\n";

    private static string Cell(string? text)
    {
        if (string.IsNullOrEmpty(text))
        {
            return string.Empty;
        }

        var visible = Invisible().Replace(text, "?");
        var guarded = FormulaStart().Replace(visible, "'");
        var needsQuotes = guarded.Length != visible.Length || guarded.AsSpan().ContainsAny(",\"\r\n") || guarded != guarded.Trim();
        return needsQuotes ? $"\"{guarded.Replace("\"", "\"\"", StringComparison.Ordinal)}\"" : guarded;
    }

    // The two joiners stay: they are a part of the spelling in Persian and in Indic scripts.
    [GeneratedRegex(@"[\p{Cc}\p{Cf}\p{Zl}\p{Zp}-[\t\r\n\u200C\u200D]]|\uDB40[\uDC00-\uDFFF]")]
    private static partial Regex Invisible();

    // Spreadsheets run what begins like this, quoted or not.
    // Where the comma is the decimal sign, they begin a cell after each semicolon and line break too.
    [GeneratedRegex("""^(?=[\t\r\n])|(?<=^|[;\r\n]["\t]?)(?=[-=+@＝＋－＠])""")]
    private static partial Regex FormulaStart();
}
