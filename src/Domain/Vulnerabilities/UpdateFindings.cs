using System.Text.RegularExpressions;
using NannyOrleans.Domain.Guests;
using NannyOrleans.Domain.Updates;
using NannyOrleans.Domain.UpdateSourceKinds;

namespace NannyOrleans.Domain.Vulnerabilities;

/// <summary>Finds the vulnerabilities that pending updates close.</summary>
public static partial class UpdateFindings
{
    /// <summary>The most numbers that an update names.</summary>
    public const int MostNumbers = 50;

    /// <summary>The most machines whose updates are read for a page of packages.</summary>
    public const int MostSamples = 100;

    /// <summary>Adds their numbers to updates.</summary>
    /// <param name="updates">The updates.</param>
    /// <param name="machines">The vulnerabilities of their machines.</param>
    /// <param name="knowsExploited">Whether there is a current list of exploited vulnerabilities.</param>
    public static PendingUpdate[] Join(IReadOnlyList<PendingUpdate> updates, IReadOnlyList<MachineHoleList> machines, bool knowsExploited)
    {
        var open = Index(machines.Select(list => (list.Machine.AgentId, list.Family, list.Holes)));
        return [.. updates.Select(WithNumbers)];

        PendingUpdate WithNumbers(PendingUpdate update)
        {
            if (Sum(ClosedBy(update, open), knowsExploited) is not { } sum)
            {
                return update;
            }

            return update with { Cves = sum.Cves, CveCount = sum.Count, Severity = sum.Severity, Exploited = sum.Exploited };
        }
    }

    /// <summary>
    /// Chooses the machines whose updates stand for all: one of each group with findings in these packages, then a second of each, and so
    /// on. A row of packages does not say which release its version is for. The update of a machine does.
    /// </summary>
    public static string[] Samples(IReadOnlyList<PendingPackage> packages, IReadOnlyList<FindingGroup> groups, IReadOnlySet<string>? only)
    {
        var names = packages.Select(package => Bare(package.Package)).ToHashSet();
        var concerned = groups.Where(group => HasFix(group.Holes[0]) && group.Holes[0].Packages.Select(Bare).Any(names.Contains));
        var turns = concerned.SelectMany(group =>
            group.Machines.Where(machine => only?.Contains(machine.AgentId) is not false).Take(MostSamples).Index());
        return [.. turns.OrderBy(turn => turn.Index).Select(turn => turn.Item.AgentId).Distinct().Take(MostSamples)];
    }

    /// <summary>Adds their numbers to packages.</summary>
    /// <param name="packages">The packages.</param>
    /// <param name="samples">The updates of the <see cref="Samples"/>.</param>
    /// <param name="groups">The vulnerabilities of all machines.</param>
    /// <param name="knowsExploited">Whether there is a current list of exploited vulnerabilities.</param>
    public static PendingPackage[] Join(
        IReadOnlyList<PendingPackage> packages, IReadOnlyList<PendingUpdate> samples, IReadOnlyList<FindingGroup> groups,
        bool knowsExploited)
    {
        var sampled = samples.Select(update => update.AgentId).ToHashSet();
        var open = Index(groups.SelectMany(
            group => group.Machines.Where(machine => sampled.Contains(machine.AgentId)),
            (group, machine) => (machine.AgentId, group.Family, group.Holes)));
        var updates = samples.ToLookup(update => (update.Source, update.Package, update.Available));
        return [.. packages.Select(WithNumbers)];

        PendingPackage WithNumbers(PendingPackage package)
        {
            var closed = updates[(package.Source, package.Package, package.Available)].SelectMany(update => ClosedBy(update, open));
            if (Sum(closed, knowsExploited) is not { } sum)
            {
                return package;
            }

            return package with { Cves = sum.Cves, CveCount = sum.Count, Severity = sum.Severity, Exploited = sum.Exploited };
        }
    }

    /// <summary>True when an update of one of a vulnerability's packages is known to reach its fix.</summary>
    /// <param name="finding">The vulnerability, whose versions are those of the source package.</param>
    /// <param name="family">The package manager.</param>
    /// <param name="installed">The package's own version; null when it is not known.</param>
    /// <param name="available">The version of the update.</param>
    public static bool Closes(Finding finding, PlatformFamily family, string? installed, string available)
    {
        if (finding.Fixed is not { } fix)
        {
            return false;
        }

        var order = VersionOrder.Of(family);
        if (family is not PlatformFamily.Debian)
        {
            // Package managers print an epoch in some of their lists only.
            var bothHaveEpochs = fix.Contains(':') && available.Contains(':');
            return bothHaveEpochs ? order.Compare(available, fix) >= 0 : order.Compare(WithoutEpoch(available), WithoutEpoch(fix)) >= 0;
        }

        if (finding.InKernel)
        {
            return order.Compare(KernelNumbers(available), KernelNumbers(fix)) >= 0;
        }

        return SourceVersion(finding.Installed, installed, available) is { } source && order.Compare(source, fix) >= 0;
    }

    // The source version of a Debian package's update, from how the installed package differs from its source. Null when that is not known.
    private static string? SourceVersion(string installedSource, string? installed, string available)
    {
        var before = Rebuild().Replace(installed ?? installedSource, string.Empty);
        var after = Rebuild().Replace(available, string.Empty);
        if (before == installedSource)
        {
            return after;
        }

        // Another epoch, or a version of its own before that of the source.
        var plain = WithoutEpoch(installedSource);
        var epoch = installedSource[..^plain.Length];
        if (before.EndsWith(plain, StringComparison.Ordinal) && after.StartsWith(before[..^plain.Length], StringComparison.Ordinal))
        {
            return epoch + after[(before.Length - plain.Length)..];
        }

        // A version of its own with the source's revision.
        var (own, source) = (before.LastIndexOf('-') + 1, installedSource.LastIndexOf('-') + 1);
        var hasSameRevision = own > 0 && source > 0 && before[own..] == installedSource[source..];
        if (hasSameRevision && after.StartsWith(before[..own], StringComparison.Ordinal))
        {
            return installedSource[..source] + after[own..];
        }

        return null;
    }

    // Ubuntu's metapackage for the kernel 5.15.0-100.110 has the version 5.15.0.100.97. Only the first four numbers are the same.
    private static string KernelNumbers(string version)
    {
        var found = UbuntuKernel().Match(version);
        return found.Success ? $"{found.Groups["series"].Value}-{found.Groups["build"].Value}" : version;
    }

    private static string WithoutEpoch(string version) => version[(version.IndexOf(':') + 1)..];

    private static string Bare(string package) => package.Split(':')[0];

    private static bool HasFix(Finding finding) => finding.State is FindingState.Fixable or FindingState.Held;

    private static ILookup<(string Machine, string Package), (Finding Finding, PlatformFamily Family)> Index(
        IEnumerable<(string AgentId, PlatformFamily Family, IReadOnlyList<Finding> Holes)> machines)
    {
        var entries =
            from machine in machines
            from finding in machine.Holes.Where(HasFix)
            from package in finding.Packages
            select (Key: (machine.AgentId, Bare(package)), Value: (finding, machine.Family));
        return entries.ToLookup(entry => entry.Key, entry => entry.Value);
    }

    private static IEnumerable<Finding> ClosedBy(
        PendingUpdate update, ILookup<(string, string), (Finding Finding, PlatformFamily Family)> open)
    {
        if (!UpdateSourceKind.Of(update.Source).ListsInstalledPackages || update.Available is not { } available)
        {
            return [];
        }

        return open[(update.AgentId, Bare(update.Package))]
            .Where(found => Closes(found.Finding, found.Family, update.Installed, available)).Select(found => found.Finding);
    }

    private static Numbers? Sum(IEnumerable<Finding> closed, bool knowsExploited)
    {
        var names = FindingMerging.Names(closed);
        if (names is [])
        {
            return null;
        }

        var isExploited = names[0].ExploitedSince is not null;
        return new(
            [.. names.Take(MostNumbers).Select(name => name.Cve)],
            names.Length,
            names.MaxBy(name => FindingMerging.Weight(name.Severity))!.Severity,
            isExploited || knowsExploited ? isExploited : null);
    }

    [GeneratedRegex(@"\+b[0-9]+\z")]
    private static partial Regex Rebuild();

    [GeneratedRegex(@"\A(?<series>[0-9]+\.[0-9]+\.0)[.-](?<build>[0-9]+)\.[0-9]")]
    private static partial Regex UbuntuKernel();

    private sealed record Numbers(string[] Cves, int Count, string? Severity, bool? Exploited);
}
