using System.Text.RegularExpressions;

namespace NannyOrleans.Readers;

/// <summary>
/// A command's output inside a message stands in curly quotes, which our own words never use there. It may contain a password, so it is
/// only shown to users who are signed in, and notifications omit it. <c>quote_output</c> in <c>common.sh</c> writes the same marks.
/// </summary>
public static partial class QuotedOutput
{
    private const char Open = '“';
    private const char Close = '”';

    /// <summary>Quotes output as one line of at most <paramref name="longest"/> characters.</summary>
    public static string Of(string output, int longest = 400) =>
        $"{Open}{PlainText.Of(output.Replace(Open, '"').Replace(Close, '"').TrimEnd('.'), longest)}{Close}";

    /// <summary>True for a message that has no words of ours before the output.</summary>
    public static bool Begins(string message) => message.StartsWith(Open);

    /// <summary>Removes all output from a message, including a quotation that has lost one of its marks to a length limit.</summary>
    public static string Omit(string message) => Quotation().Replace(message, string.Empty).TrimEnd();

    /// <summary>
    /// Shortens the output in a message that is too long, so that a length limit cuts neither a quotation nor our words after it. If our
    /// words alone are too long, only they are returned.
    /// </summary>
    public static string Fit(string message, int longest)
    {
        var excess = message.Length - longest;
        if (excess <= 0 || !WholeQuotation().IsMatch(message))
        {
            return message;
        }

        var shortened = WholeQuotation().Replace(message, quotation =>
        {
            var output = quotation.Groups[1].Value;
            var kept = excess <= 0 ? output : PlainText.Of(output, Math.Max(output.Length - excess - 1, 1));
            excess -= output.Length - kept.Length;
            return $"{Open}{kept}{Close}";
        });
        return excess <= 0 ? shortened : Omit(message);
    }

    [GeneratedRegex("“([^“”]*)”")]
    private static partial Regex WholeQuotation();

    // In this order: a quotation without its beginning, one that is a sentence, and one that ends a clause.
    [GeneratedRegex("^[^“]*”[.]? ?|(?<=^|[.] )“[^”]*”[.]? ?|(:|(?<![.])) ?“[^”]*”?")]
    private static partial Regex Quotation();
}
