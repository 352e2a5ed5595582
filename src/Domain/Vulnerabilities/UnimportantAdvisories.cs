namespace NannyOrleans.Domain.Vulnerabilities;

/// <summary>
/// What Debian calls vulnerable and rates unimportant. It is stored under a release of its own, which no machine has. So it is in no
/// facet, list or alert, and only a search for its number reads it.
/// </summary>
public static class UnimportantAdvisories
{
    /// <summary>Debian's word.</summary>
    public const string Severity = "unimportant";

    /// <summary>The <see cref="AdvisoryEntry.Release"/> under which those of a release are stored.</summary>
    public static string KeyOf(string release) => $"{release}/{Severity}";

    /// <summary>The answer for a machine that is not affected in another way; null when it has no such package and version.</summary>
    internal static CveAnswer? AnswerOf(CveQuery query, InstalledCode code, string release)
    {
        Finding[] open = [.. (query.Unimportant ?? []).SelectMany(entry => Match(entry, code, release))];
        return open is [] ? null : new(open.Min(finding => finding.State), open, null, []);
    }

    private static IEnumerable<Finding> Match(AdvisoryEntry entry, InstalledCode code, string release)
    {
        var named = code.Current.Packages.Where(package => package.Source == entry.Source && ReleaseOf(package) == entry.Release).ToArray();
        if (named is [])
        {
            yield break;
        }

        var isOfKernel = Kernels.PartsOf(code.Current);
        var inUse = named.Where(package => !isOfKernel(package) || package.Name == code.Kernel?.Name);
        var note = entry.Advisory.Fixed is null
            ? $"Debian has it open in {entry.Source}, and rates it unimportant."
            : "Debian rates it unimportant.";
        foreach (var packages in inUse.GroupBy(package => package.SourceVersion))
        {
            var first = packages.First();
            var names = string.Join(' ', packages.Select(package => package.Name));
            var isHeld = packages.Any(package => package.IsHeld);
            var use = new InstalledSourcePackage(entry.Source, packages.Key, packages.Key, names, isHeld, first.Kernel is not null)
            {
                LeftOverFrom = code.Leftovers.NameOfRelease(first),
            };
            var sets = use.Match([entry.Advisory], VersionOrder.Of(code.Current.System.Family), new Dictionary<string, DateOnly>());
            foreach (var finding in sets.SelectMany(set => set.Holes))
            {
                yield return finding with { Note = $"{note} {finding.Note}".TrimEnd() };
            }
        }

        string? ReleaseOf(InstalledPackage package) =>
            package.Origin is PackageOrigin.Distribution ? release : code.Leftovers.ComparedWith(package);
    }
}
