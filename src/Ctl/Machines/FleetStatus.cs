using NannyOrleans.Domain.Clusters;
using NannyOrleans.Domain.Verdicts;
using NannyOrleans.Readers;

namespace NannyOrleans.Ctl.Machines;

/// <summary>
/// How all machines stand, in a few numbers. What could not be checked is a number of its own and counts as nothing else.
/// </summary>
/// <param name="NeedUpdates">Machines with pending updates.</param>
/// <param name="Updates">Those updates.</param>
/// <param name="NeedSecurityUpdates">Machines that lack security updates.</param>
/// <param name="UpToDate">Machines without any.</param>
/// <param name="NotChecked">Machines of which it is not known.</param>
/// <param name="WithoutAgent">VMs that nobody can look into.</param>
/// <param name="RestartNeeded">Names of machines that need a restart.</param>
/// <param name="Silent">Names of hosts and machines whose agent does not report.</param>
internal sealed record FleetStatus(
    long NeedUpdates, long Updates, int NeedSecurityUpdates, long UpToDate, long NotChecked, long WithoutAgent,
    IReadOnlyList<string> RestartNeeded, IReadOnlyList<string> Silent)
{
    /// <summary>Containers that were made from images, and are left alone.</summary>
    public long Images { get; init; }

    /// <summary>Machines whose update policy is <c>ignored</c>.</summary>
    public int Ignored { get; init; }

    /// <summary>Machines by their verdict; null from a server that has none.</summary>
    public VerdictCounts? Verdicts { get; init; }

    /// <summary>The machines that the Overview counts as not checked; null from a server that does not say it.</summary>
    public long? MachinesNotChecked { get; init; }

    /// <summary>What the verdicts do not cover, in the server's sentences.</summary>
    public IReadOnlyList<string> NotLookedAt { get; init; } = [];

    /// <summary>Names of machines whose services run old code.</summary>
    public IReadOnlyList<string> OldCode { get; init; } = [];

    /// <summary>Names of machines whose repositories can't bring all fixes.</summary>
    public IReadOnlyList<string> NoFixes { get; init; } = [];

    /// <summary>Names of machines whose release ends soon.</summary>
    public IReadOnlyList<string> ReleaseEnds { get; init; } = [];

    /// <summary>Names of machines whose release has ended.</summary>
    public IReadOnlyList<string> ReleaseEnded { get; init; } = [];

    /// <summary>Names of machines whose images or applications need work.</summary>
    public IReadOnlyList<string> ApplicationsOld { get; init; } = [];

    /// <summary>Names of machines whose packages are known, and whose images or applications are not.</summary>
    public IReadOnlyList<string> ApplicationsUnknown { get; init; } = [];

    /// <summary>Names of machines with a vulnerability that is known to be exploited.</summary>
    public IReadOnlyList<string> Exploited { get; init; } = [];

    /// <summary>Names of the other machines with a vulnerability that has a fix.</summary>
    public IReadOnlyList<string> Vulnerable { get; init; } = [];

    /// <summary>Names of the other machines that run software that gets no more updates.</summary>
    public IReadOnlyList<string> Unmaintained { get; init; } = [];

    /// <summary>Names of machines whose vulnerabilities are not known, although advisories are on.</summary>
    public IReadOnlyList<string> VulnerabilitiesUnknown { get; init; } = [];

    /// <summary>The clusters, for their quorum.</summary>
    public IReadOnlyList<ClusterOverview> Clusters { get; init; } = [];

    /// <summary>Names of clusters that are known to have no quorum.</summary>
    public IReadOnlyList<string> NoQuorum => [.. Clusters.Where(cluster => cluster.Quorate is false).Select(cluster => cluster.Name)];

    /// <summary>Names of hosts and machines whose agent only watches.</summary>
    public IReadOnlyList<string> WatchOnly { get; init; } = [];

    /// <summary>The numbers.</summary>
    /// <param name="summary">What the server counts.</param>
    /// <param name="restartNeeded">Machines that need a restart.</param>
    /// <param name="silent">Hosts and machines whose agent does not report.</param>
    /// <exception cref="CtlFailure">A part of the servers does not count.</exception>
    public static FleetStatus Of(Answer<FleetSummary> summary, IEnumerable<Machine> restartNeeded, IEnumerable<Machine> silent)
    {
        var counts = summary.Value.Patches
            ?? throw new CtlFailure("The updates can't be counted, because one of the servers runs an older release. Upgrade it.");
        return new(
            counts.Pending, counts.Updates, counts.Security ?? 0, counts.UpToDate, counts.Unknown, counts.Unmanaged,
            [.. restartNeeded.Select(machine => machine.Name)], [.. silent.Select(machine => machine.Name)])
        {
            Images = counts.Images,
            Ignored = summary.Value.Tally?.Ignored ?? 0,
            MachinesNotChecked = (long?)summary[whole => whole.NotChecked],
            NotLookedAt = summary.Texts(whole => whole.NotLookedAt),
        };
    }

    /// <summary>Adds the verdicts.</summary>
    /// <param name="verdicts">What the server counts.</param>
    /// <param name="notFine">The machines of which a facet is not fine for another reason than pending updates.</param>
    public FleetStatus With(VerdictCounts verdicts, IReadOnlyList<Machine> notFine)
    {
        return this with
        {
            Verdicts = verdicts,
            OldCode = Having(facets => facets.Restart, FacetCode.OldCode),
            NoFixes = [.. notFine.Where(machine => machine.Row.Gaps is not null).Select(machine => machine.Name)],
            ReleaseEnds = Having(facets => facets.Release, FacetCode.ReleaseEnds),
            ReleaseEnded = Having(facets => facets.Release, FacetCode.ReleaseEnded),
            ApplicationsOld =
            [
                .. Having(facets => facets.Applications, FacetCode.Unhealthy),
                .. Having(facets => facets.Applications, FacetCode.Pending),
            ],
            ApplicationsUnknown = [.. notFine.Where(HasUnknownApplications).Select(machine => machine.Name)],
            Exploited = Having(facets => facets.Vulnerabilities, FacetCode.Exploited),
            Vulnerable = Having(facets => facets.Vulnerabilities, FacetCode.Fixable),
            Unmaintained = Having(facets => facets.Vulnerabilities, FacetCode.NoUpdates),
            VulnerabilitiesUnknown = [.. notFine.Where(HasUnknownVulnerabilities).Select(machine => machine.Name)],
        };

        string[] Having(Func<Facets, Facet> facet, string code) =>
            [.. notFine.Where(machine => machine.Row.Facets is { } facets && facet(facets).Code == code).Select(machine => machine.Name)];
    }

    /// <summary>The verdicts in one line; null when all machines are fine, or the server has no verdicts.</summary>
    public string? VerdictLine()
    {
        (long? Number, string Words)[] states =
        [
            (Verdicts?.Urgent, "urgent"),
            (Verdicts?.NeedsWork, "with work to do"),
            ((MachinesNotChecked - Ignored) ?? Verdicts?.Unknown, "not checked"),
            (Verdicts?.Fine, "up to date"),
        ];
        var present = states.Where(state => state.Number > 0).ToArray();
        if (present is [] or [(_, "up to date")])
        {
            return null;
        }

        return "Machines: " + string.Join(", ", present.Select(state => $"{state.Number} {state.Words}"));
    }

    /// <summary>The first line a person reads when nothing has failed.</summary>
    public string Summary()
    {
        // This line is about packages. Two numbers must not have one name.
        var notChecked = MachinesNotChecked is null || MachinesNotChecked == NotChecked ? "not checked" : "with unknown updates";
        var unknown = $"{NotChecked} {notChecked}";
        if (NeedUpdates > 0)
        {
            var security = NeedSecurityUpdates > 0 ? $" ({NeedSecurityUpdates} for security)" : string.Empty;
            return $"{Machines(NeedUpdates)} {(NeedUpdates is 1 ? "needs" : "need")} updates{security}{(NotChecked > 0 ? $", {unknown}" : string.Empty)}";
        }

        return (UpToDate, NotChecked) switch
        {
            (0, 0) => "No machine is connected yet",
            (0, _) => $"{Machines(NotChecked)} {notChecked}",
            (_, 0) when VerdictLine() is not null => "No package update is pending",
            _ when ApplicationsOld.Count + ApplicationsUnknown.Count > 0 => $"{Machines(UpToDate)} without package updates, {unknown}",
            (1, 0) => "The only machine is up to date",
            (_, 0) => $"All {UpToDate} machines are up to date",
            _ => $"{Machines(UpToDate)} {(UpToDate is 1 ? "is" : "are")} up to date, {unknown}",
        };
    }

    private static bool HasUnknownApplications(Machine machine) =>
        machine.Row is { Facets.Applications.State: FacetState.Unknown, UpdateStatus: "up-to-date" or "pending" };

    private static bool HasUnknownVulnerabilities(Machine machine) =>
        machine.Row is { Facets.Vulnerabilities.State: FacetState.Unknown, UpdateStatus: "up-to-date" or "pending" };

    private static string Machines(long number) => Wording.Count(number, "machine");
}
