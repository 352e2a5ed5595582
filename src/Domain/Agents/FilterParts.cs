using System.Text.RegularExpressions;

namespace NannyOrleans.Domain.Agents;

/// <summary>Takes apart a filter that <see cref="AgentFilter"/> has accepted.</summary>
internal static partial class FilterParts
{
    /// <summary>Names the fields that a filter compares.</summary>
    public static IEnumerable<string> Fields(string filter) => Comparison().Matches(filter).Select(found => found.Groups["field"].Value);

    /// <summary>
    /// Matches every comparison, so that nothing inside a text is taken for one. Its <c>text</c> is empty for a value without quotes.
    /// </summary>
    [GeneratedRegex("""(?<field>\w+)\s*(?<sign>[=!<>~]{1,2})\s*(?:'(?<text>(?:[^'\\]|\\.)*)'|"(?<text>(?:[^"\\]|\\.)*)"|[\w.+-]+)""")]
    public static partial Regex Comparison();
}
