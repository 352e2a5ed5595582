using NannyOrleans.Domain.Clusters;
using NannyOrleans.Domain.Compliance;

namespace NannyOrleans.Domain.Alerts;

/// <summary>Finds the alerts that follow from the facets of a cluster's machines.</summary>
public static class VerdictAlerts
{
    /// <summary>The kind for repositories that can't bring all fixes.</summary>
    public const string NoFixes = "no-fixes";

    /// <summary>The kind for machines on which old code runs.</summary>
    public const string RestartNeeded = "restart-needed";

    /// <summary>The kind for releases that end soon.</summary>
    public const string ReleaseEnds = "release-ends";

    /// <summary>The kind for releases that have ended.</summary>
    public const string ReleaseEnded = "release-ended";

    // A person may be in the middle of changing the repositories.
    private const int NoFixesMinutes = 15;

    // A repaired machine may pass its probes before a report says that its old code is gone.
    private const int OldCodeMinutes = 15;

    // A restart that follows its update in the same window is no news.
    private static readonly TimeSpan RestartWithin = TimeSpan.FromHours(6) - TimeSpan.FromMinutes(OldCodeMinutes);

    /// <summary>The findings, each with the machines that have it. A machine keeps one while its agent is silent.</summary>
    public static IEnumerable<VerdictFinding> Find(IReadOnlyList<RosterMachine> machines, DateTimeOffset now)
    {
        var cutOff = machines.Where(machine => machine.Gaps is not null);
        return
        [
            new(NoFixes, AlertLevel.Warning, "repositories can't bring all fixes", NoFixesMinutes, cutOff),
            OfOldCode(machines.Where(machine => now - machine.NotRestartedSince >= RestartWithin)),
            .. OfReleases(machines),
        ];
    }

    /// <summary>The finding of some machines on which old code runs.</summary>
    public static VerdictFinding OfOldCode(IEnumerable<RosterMachine> machines) =>
        new(RestartNeeded, AlertLevel.Warning, "outdated libraries are still in use", OldCodeMinutes, machines);

    /// <summary>A finding for each release that ends soon or has ended.</summary>
    public static IEnumerable<VerdictFinding> OfReleases(IEnumerable<RosterMachine> machines)
    {
        var ending = machines.Where(machine => machine.Facets?.Release.NeedsWork is true);
        foreach (var alike in ending.GroupBy(machine => (machine.HasEnded, machine.Facets!.Release.Summary)))
        {
            var (hasEnded, text) = alike.Key;
            yield return new(hasEnded ? ReleaseEnded : ReleaseEnds, hasEnded ? AlertLevel.Error : AlertLevel.Warning, $"{text},", 0, alike);
        }
    }
}

/// <summary>Something that is the matter with some machines.</summary>
/// <param name="Kind">The kind of its alerts.</param>
/// <param name="Level">Their severity.</param>
/// <param name="Text">What it is; the names of the machines follow.</param>
/// <param name="AfterMinutes">How long it has to last.</param>
/// <param name="Machines">The machines; empty when none has it.</param>
public sealed record VerdictFinding(string Kind, AlertLevel Level, string Text, int AfterMinutes, IEnumerable<RosterMachine> Machines);
