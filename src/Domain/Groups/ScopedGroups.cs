using System.Text.RegularExpressions;
using NannyOrleans.Domain.Agents;

namespace NannyOrleans.Domain.Groups;

/// <summary>A group as it is shown to somebody who sees some clusters alone.</summary>
public static partial class ScopedGroups
{
    private const string Nobody = "id==null";
    private const string Everybody = "id!=null";

    /// <summary>The group without the names, tags and pools that match none of some machines. Among these its members stay.</summary>
    /// <param name="group">The group.</param>
    /// <param name="seen">All machines that the person sees.</param>
    public static Group Of(Group group, IReadOnlyList<AgentRow> seen)
    {
        var shown = group with
        {
            Tags = [.. group.Tags.Where(tag => seen.Any(row => row.Tags.Contains(tag)))],
            Pools = [.. group.Pools.Where(pool => seen.OfType<GuestRow>().Any(row => row.Pool == pool))],
            Filter = group.Filter is null ? null : Comparison().Replace(group.Filter, comparison => Shown(comparison, seen)),
        };

        // Nothing may be left, and what replaces a very short comparison may be longer than it.
        return AgentFilter.ParseStored(shown.Members).Test is null ? shown with { Filter = Nobody } : shown;
    }

    private static string Shown(Match comparison, IReadOnlyList<AgentRow> seen)
    {
        var test = AgentFilter.Parse(comparison.Value).Test;
        if (test is null)
        {
            return Nobody;
        }

        if (comparison.Groups["value"].Value is "null" or "true" or "false")
        {
            return comparison.Value;
        }

        if (comparison.Groups["sign"].Value is "!=" or "!~")
        {
            return seen.All(test) ? Everybody : comparison.Value;
        }

        return seen.Any(test) ? comparison.Value : Nobody;
    }

    [GeneratedRegex("""\w+\s*(?<sign>==|!=|!~|<=|>=|=|<|>|~)\s*(?<value>'(\\.|[^'\\])*'|"(\\.|[^"\\])*"|[A-Za-z0-9.+-]+)""")]
    private static partial Regex Comparison();
}
