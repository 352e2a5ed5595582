using System.Text.RegularExpressions;
using NannyOrleans.Domain.Agents;

namespace NannyOrleans.Domain.Settings;

/// <summary>Has a filter treat a guest and its restored copy alike.</summary>
internal static class FilterWidening
{
    /// <summary>Extends each comparison with one id to a second id. Repeating it changes nothing.</summary>
    public static string Widen(string filter, string id, string otherId)
    {
        return FilterParts.Comparison().Replace(filter, WidenOne);

        string WidenOne(Match comparison)
        {
            var sign = comparison.Groups["sign"].Value;
            if (comparison.Groups["text"].Value != id || sign[0] is '<' or '>')
            {
                return comparison.Value;
            }

            var joint = sign[0] is '!' ? "&&" : "||";
            var widened = $"({comparison.Value}{joint}{comparison.Groups["field"].Value}{sign}'{otherId}')";
            var isWidened = comparison.Index > 0 && filter.AsSpan(comparison.Index - 1).StartsWith(widened, StringComparison.Ordinal);
            return isWidened ? comparison.Value : widened;
        }
    }
}
