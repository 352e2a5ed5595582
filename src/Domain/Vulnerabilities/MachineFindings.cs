using System.Globalization;
using NannyOrleans.Domain.Guests;

namespace NannyOrleans.Domain.Vulnerabilities;

/// <summary>The open vulnerabilities of one machine.</summary>
public sealed class MachineFindings
{
    // Of vulnerabilities and their packages. An old kernel of Ubuntu has a tenth of that.
    private const int MostPairs = 1_000_000;

    private const string Unmatched = "Its packages are not compared with the advisories yet. If this stays so, check it for updates.";

    private static readonly UnknownReason UnlistedCode =
        new(DoubtKind.NotChecked, "It uses outdated libraries, and their versions are not known. Restart its services or the machine.");

    private static readonly UnknownReason AdvisoriesOff =
        new(DoubtKind.NoData, "Advisories are off. An administrator can switch on their download, or import them.");

    private MachineFindings(
        InstalledCode? code, FeedCoverage? cover, UnknownReason? doubt, IReadOnlyList<FindingSet> sets, string? looseKernel,
        UnmaintainedSoftware[] unmaintained)
    {
        Code = code;
        Cover = cover;
        DoubtOfPackages = doubt;
        Doubt = doubt ?? cover?.DoubtOfExploited;
        Sets = sets;
        HashOfSets = sets.Aggregate(0, HashCode.Combine);
        LooseKernel = looseKernel;
        Uncovered = [.. FindUncovered()];
        Counts = Count() with { Unmaintained = unmaintained is [] ? null : unmaintained };
    }

    /// <summary>Their sums.</summary>
    public FindingCounts Counts { get; }

    /// <summary>Why they may not be all; null when they are.</summary>
    public UnknownReason? Doubt { get; }

    /// <summary>True while advisories are off. Only the software that gets no more updates is known then.</summary>
    public bool AreAdvisoriesOff => Doubt == AdvisoriesOff;

    /// <summary>True when only repositories speak for the machine. They name no vulnerability that has no fix.</summary>
    public bool KnowsFixesOnly => Code?.Current.System.Family is not PlatformFamily.Debian;

    /// <summary>True when the only doubt is old code of unknown versions. That is no doubt about packages that it does not have.</summary>
    internal bool RunsUnlistedCode => Doubt == UnlistedCode;

    /// <summary>The same as <see cref="Doubt"/> for a search, which does not need the list of exploited vulnerabilities.</summary>
    internal UnknownReason? DoubtOfPackages { get; }

    internal InstalledCode? Code { get; }

    internal FeedCoverage? Cover { get; }

    internal IReadOnlyList<FindingSet> Sets { get; }

    internal int HashOfSets { get; }

    /// <summary>The packages that no feed speaks for. Of kernels only the one that runs is among them.</summary>
    internal IReadOnlyList<InstalledPackage> Uncovered { get; }

    // The kernel that runs, when no package has it.
    private string? LooseKernel { get; }

    /// <summary>Those of a machine of which nothing is known.</summary>
    public static MachineFindings Unknown(UnknownReason doubt) => new(null, null, doubt, [], null, []);

    /// <summary>Matches a machine.</summary>
    /// <param name="machine">The machine.</param>
    /// <param name="lists">Lists of packages by their ids, with all of the machine's.</param>
    /// <param name="coverOf">Says who speaks for a system.</param>
    /// <param name="data">The advisories.</param>
    /// <param name="risks">The acceptances that count for it now.</param>
    /// <param name="today">The day in UTC.</param>
    public static MachineFindings Of(
        RunningSoftware machine, IReadOnlyDictionary<string, PackageList> lists, Func<PackageSystem, FeedCoverage> coverOf,
        AdvisoryData data, IReadOnlyList<AcceptedRisk> risks, DateOnly today)
    {
        var doubt = machine.WhyUnknown is { } why ? new UnknownReason(DoubtKind.NotChecked, why) : null;
        if (machine.Lists is null || lists.GetValueOrDefault(machine.Lists.Seen[^1].Id) is not { } current)
        {
            return Unknown(doubt ?? new(DoubtKind.NotChecked, Unmatched));
        }

        // The versions of another release say nothing in this one.
        var known = machine.Lists.Seen.Select(seen => lists.GetValueOrDefault(seen.Id)).OfType<PackageList>()
            .Where(list => FeedCoverage.KeyOf(list.System) == FeedCoverage.KeyOf(current.System)).ToArray();
        var earlier = known.FirstOrDefault(list => list.Id == machine.EarlierList());
        var kernel = RunningKernel(machine, [.. earlier is null ? [] : (PackageList[])[earlier], .. Enumerable.Reverse(known)]);
        var code = new InstalledCode(current, earlier, kernel, [.. known.SelectMany(list => list.Fixes).Distinct()])
        {
            Leftovers = new(current, data),
        };
        var cover = coverOf(current.System);
        if (new ListMatching(code, cover.Key, data).Find() is not { } sets)
        {
            return Unknown(new(DoubtKind.NotChecked, Unmatched));
        }

        sets.AddRange(code.Leftovers.Match());
        if (sets.Sum(set => (long)set.Holes.Length * set.Holes[0].Packages.Count) > MostPairs)
        {
            return Unknown(new(DoubtKind.NotChecked, "Its list names far more fixes than any system has. Check its repositories."));
        }

        doubt ??= cover.Doubt ?? DoubtOfOrigins(current) ?? DoubtOfKernel(machine, code);
        if (machine.EarlierList() is not null && earlier is null && !machine.IsOldCodeUnseen)
        {
            doubt ??= new(DoubtKind.NotChecked, "It uses outdated libraries, and their versions are not known. Reboot the machine.");
        }

        if (machine.IsOldCodeUnseen && sets.RemoveAll(set => set.Holes[0] is { State: FindingState.OldCode, InKernel: false }) > 0)
        {
            doubt ??= new(DoubtKind.NotChecked, "Fixes are installed, and it is not known whether outdated libraries are in use. Check it for updates.");
        }

        if (machine.RunsUnlistedCode)
        {
            doubt ??= UnlistedCode;
        }

        var looseKernel = machine.HasKernel && kernel is null ? machine.Kernel : null;
        FindingSet[] open = [.. risks.Count is 0 ? sets : sets.Select(set => data.WithAccepted(set, risks))];
        var unmaintained = FindUnmaintained(machine, code, today).DistinctBy(software => software.Id).Select(
            software => software with { Accepted = risks.Where(risk => risk.Cve == software.Id).MaxBy(risk => risk.Until) });
        return new(code, cover, doubt, open, looseKernel, [.. unmaintained]);
    }

    /// <summary>Keeps what is known without advisories.</summary>
    public MachineFindings WithoutAdvisories() => new(null, null, AdvisoriesOff, [], null, [.. Counts.Unmaintained ?? []]);

    /// <summary>The vulnerabilities: exploited ones first, then by state.</summary>
    /// <param name="withoutFix">Whether those without a fix are wanted too. Exploited and accepted ones always are.</param>
    public IReadOnlyList<Finding> List(bool withoutFix) =>
    [
        .. Sets.SelectMany(set => withoutFix ? set.Holes : set.Notable)
            .OrderBy(finding => finding.ExploitedSince is null).ThenBy(finding => finding.State)
            .ThenBy(finding => finding.Source, StringComparer.Ordinal),
    ];

    private IEnumerable<InstalledPackage> FindUncovered()
    {
        if (Code is null)
        {
            return [];
        }

        var isCovered = Cover?.Key is not null || Code.Current.System.HasAdvisories;
        var isOfKernel = Kernels.PartsOf(Code.Current);
        var packages = Code.Current.Packages.Where(package => IsLeftOut(package) && !isOfKernel(package))
            .Where(package => Code.Leftovers.ComparedWith(package) is null);
        if (Code.Kernel is { } kernel && IsLeftOut(kernel))
        {
            return packages.Prepend(kernel);
        }

        if (LooseKernel is { } release)
        {
            return packages.Prepend(new($"kernel {release}", release, "linux", release, PackageOrigin.Other) { Kernel = release });
        }

        return packages;

        bool IsLeftOut(InstalledPackage package) => !isCovered || package.Origin is not PackageOrigin.Distribution;
    }

    private static IEnumerable<UnmaintainedSoftware> FindUnmaintained(RunningSoftware machine, InstalledCode code, DateOnly today)
    {
        if (Kernels.Unmaintained(machine, code, today) is { } kernel)
        {
            yield return kernel;
        }

        foreach (var service in code.Leftovers.InService())
        {
            yield return service;
        }
    }

    // A package may have been replaced by one of the same kernel release, or removed, since that kernel started.
    private static InstalledPackage? RunningKernel(RunningSoftware machine, PackageList[] lists) =>
        machine is { HasKernel: true, Kernel: not null }
            ? lists.SelectMany(list => list.Packages).FirstOrDefault(package => package.Kernel == machine.Kernel)
            : null;

    private static UnknownReason? DoubtOfOrigins(PackageList list)
    {
        if (2 * list.Packages.Count(package => package.Origin is PackageOrigin.Other) <= list.Packages.Count)
        {
            return null;
        }

        return new(
            DoubtKind.NotCovered,
            "Most of its packages do not seem to come from its distribution. A mirror must keep the field Origin of the Release file.");
    }

    private static UnknownReason? DoubtOfKernel(RunningSoftware machine, InstalledCode code)
    {
        // A kernel of other makers is named as not covered.
        var isOfOthers = machine.Kernel is not null
            && !code.Current.Packages.Any(package => package is { Kernel: not null, Origin: PackageOrigin.Distribution });
        if (!machine.HasKernel || code.Kernel is not null || isOfOthers)
        {
            return null;
        }

        var reason = machine.Kernel is null
            ? "It is not known which kernel it runs. Check that it runs and that its agent reports."
            : $"It runs the kernel {machine.Kernel}, which is in none of its packages. Reboot the machine.";
        return new(DoubtKind.NotChecked, reason);
    }

    private FindingCounts Count()
    {
        var states = new Dictionary<string, FindingState>();
        var accepted = new HashSet<string>();
        var exploited = new List<Finding>();
        foreach (var finding in Sets.SelectMany(set => set.Holes))
        {
            if (finding.Accepted is not null)
            {
                accepted.Add(finding.Cve);
                continue;
            }

            if (!states.TryGetValue(finding.Cve, out var state) || finding.State < state)
            {
                states[finding.Cve] = finding.State;
            }

            if (finding.ExploitedSince is not null)
            {
                exploited.Add(finding);
            }
        }

        var fixable = states.Values.Count(state => state.LacksFix());
        var oldCode = states.Values.Count(state => state is FindingState.OldCode);
        var mark = Sets.Aggregate(Doubt is null ? 1UL : 0UL, (sum, set) => unchecked(sum + set.Mark));
        return new(fixable, oldCode, states.Count - fixable - oldCode, accepted.Count, Uncovered.Count, exploited)
        {
            DataAt = Cover?.DataAt,
            WhyUnknown = Doubt?.Reason,
            Mark = mark.ToString("x16", CultureInfo.InvariantCulture),
        };
    }
}
