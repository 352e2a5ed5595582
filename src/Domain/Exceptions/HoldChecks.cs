using System.IO.Enumeration;
using NannyOrleans.Domain.Operations;
using NannyOrleans.Protocol.Jobs;
using NannyOrleans.Readers;

namespace NannyOrleans.Domain.Exceptions;

/// <summary>Finds, when a hold is saved, what would otherwise show only at the next update.</summary>
public static class HoldChecks
{
    /// <summary>True when a name or glob of a list matches a package or item. A pattern of packages matches no other item.</summary>
    public static bool Covers(IEnumerable<string> patterns, string package)
    {
        var source = SourcePatterns.SourceOf(package);
        return patterns.Any(pattern => Matches(pattern, package)
            && (source is SourceName.Packages ? SourcePatterns.SourceOf(pattern) == source : SourcePatterns.IsFor(pattern, source)));
    }

    /// <summary>Refuses a change after which a machine holds more than an update can leave out. One that holds less is allowed.</summary>
    /// <param name="machine">Its name.</param>
    /// <param name="before">All that it and its groups hold.</param>
    /// <param name="after">The same after the change.</param>
    public static Refusal? TooMany(string machine, IEnumerable<string> before, IEnumerable<string> after)
    {
        var count = after.Distinct().Count();
        if (count <= PackagePattern.MaxCount || count <= before.Distinct().Count())
        {
            return null;
        }

        return new(
            "too-many-exclusions",
            $"With its other holds and those of its groups, {machine} would hold {count} names, and each update of it would be refused. "
            + $"The limit is {PackagePattern.MaxCount}. Combine some of them with a pattern, such as php*.");
    }

    /// <summary>Says which names of a new hold change nothing now; null when all do, or nobody knows.</summary>
    /// <param name="machine">Its name.</param>
    /// <param name="names">The new hold.</param>
    /// <param name="held">What it holds already.</param>
    /// <param name="pending">Its pending updates; null when they are not known.</param>
    public static string? Doubt(string machine, IReadOnlyList<string> names, IReadOnlyList<string> held, IReadOnlyList<string>? pending)
    {
        var sentences = new List<string>();
        if (names.Intersect(held).ToArray() is [_, ..] twice)
        {
            sentences.Add($"{machine} holds {Wording.FirstOf(twice, 3)} already.");
        }

        var unmatched = names.Except([.. held, KernelHolds.NewSeries])
            .Where(name => pending?.Any(package => Covers([name], package)) is false).ToArray();
        if (unmatched.Length > 0)
        {
            var named = Wording.FirstOf(unmatched, 3);
            sentences.Add($"No pending update of {machine} matches {named}. Check the spelling; later updates are held.");
        }

        return sentences is [] ? null : string.Join(' ', sentences);
    }

    private static bool Matches(string pattern, string package) =>
        FileSystemName.MatchesSimpleExpression(pattern, package, ignoreCase: false) || KernelHolds.Covers(pattern, package);
}
