using NannyOrleans.Health.Checks;
using NannyOrleans.Health.Observations;
using NannyOrleans.Readers;

namespace NannyOrleans.Health.Comparisons;

/// <summary>
/// Judges the units that no longer exist after a release upgrade, because their packages were replaced or removed. Each is missed,
/// unless it was a helper of the system or has a successor.
/// </summary>
public static class RemovedUnits
{
    // Releases add and remove these. systemd's name resolution and networking are deliberately not among them.
    private static readonly string[] SystemHelpers =
    [
        "systemd-journald", "systemd-udevd", "systemd-initctl", "systemd-fsckd", "systemd-ask-password", "systemd-tmpfiles",
        "systemd-timesyncd", "systemd-rfkill", "getty@", "console-getty.", "container-getty@", "apt-daily", "dpkg-db-backup.",
        "e2scrub_", "fstrim.", "man-db.",
    ];

    /// <summary>Lists the units whose removal matters. No other unit is expected after a boot.</summary>
    public static CheckId[] ListCandidates(IReadOnlyList<HealthResult> before) =>
        [.. before.Where(old => old is { Passed: true, Kind: null, Id: { Type: CheckType.Unit, IsUserUnit: false } })
            .Select(old => old.Id)];

    /// <summary>Lists the removed units that nothing has replaced.</summary>
    public static IEnumerable<Finding> FindMissed(
        IReadOnlyList<HealthResult> before, IReadOnlyList<CheckId> removed, MachineObservation observed)
    {
        if (observed.Silence is not null)
        {
            return [];
        }

        return removed
            .Where(unit => !SystemHelpers.Any(start => unit.Name.StartsWith(start, StringComparison.Ordinal)))
            .Where(unit => !HasSuccessor(unit, before, observed))
            .Select(unit => new Finding(unit, "the upgrade has removed it, and nothing runs in its place", Weight.Evidence));
    }

    /// <summary>Returns the warning that names them; null when there are none.</summary>
    public static string? Warn(IReadOnlyList<CheckId> removed)
    {
        var names = PlainText.Of(string.Join(", ", removed.Select(unit => unit.Name)));
        return removed is [] ? null : $"these units no longer exist in the new release: {names}";
    }

    // A successor is a new unit with the same name apart from its version, or whatever has taken over all of the ports.
    private static bool HasSuccessor(CheckId removed, IReadOnlyList<HealthResult> before, MachineObservation observed)
    {
        var ports = before.Where(port => port.Owner == removed).ToArray();
        if (ports is not [] && ports.All(port => observed.Results.Any(result => result.Id == port.Id)))
        {
            return true;
        }

        return observed.Units.Values.Any(unit =>
            unit.IsRunning && RemoveVersion(unit.Id) == RemoveVersion(removed) && before.All(old => old.Id != unit.Id));
    }

    private static string RemoveVersion(CheckId unit) =>
        string.Concat(unit.ToString().Where(letter => letter is not ('.' or '-' or (>= '0' and <= '9'))));
}
