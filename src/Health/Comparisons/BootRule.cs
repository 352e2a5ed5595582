using NannyOrleans.Health.Checks;
using NannyOrleans.Health.Observations;

namespace NannyOrleans.Health.Comparisons;

/// <summary>
/// The rule for the findings after any boot: a rollback, a reboot of the machine or of its host, a release upgrade or a rehearsal.
/// </summary>
internal static class BootRule
{
    /// <summary>Gives a machine time while it is still booting, and names what the boot itself explains.</summary>
    public static List<Finding> Apply(List<Finding> findings, IReadOnlyList<CheckId> startedByBoot, MachineObservation observed)
    {
        if (findings is [] || observed.Silence is not null)
        {
            return findings;
        }

        // Messages only name the first few findings.
        if (NeedsPerson(findings))
        {
            return [.. findings.OrderByDescending(finding => finding.Failure.Type is FailureType.NeedsPassword)];
        }

        if (observed.IsStartingUnits)
        {
            var waiting = findings.Select(finding => finding with { Weight = Weight.Starting });
            return [.. waiting, new(CheckId.Boot, FailureType.StillStarting, Weight.Starting)];
        }

        return [.. findings, .. startedByBoot.Select(unit => new Finding(unit, FailureType.StartedByBoot, Weight.StartedByBoot))];
    }

    /// <summary>True when a service waits for a password, which no further waiting would change.</summary>
    public static bool NeedsPerson(List<Finding> findings) => findings.Exists(finding => finding.Weight is Weight.Password);

    /// <summary>Lists the services that were stopped before the boot, and that it has started or tried to start.</summary>
    public static IEnumerable<CheckId> FindStartedByBoot(IReadOnlyList<HealthResult> before, MachineObservation observed) => before
        .Where(old => old is { Id.Type: CheckType.Unit, Failure.Type: FailureType.Stopped })
        .Where(old => observed.Units.GetValueOrDefault(old.Id) is { IsRunning: true } or { HasFailed: true })
        .Select(old => old.Id);
}
