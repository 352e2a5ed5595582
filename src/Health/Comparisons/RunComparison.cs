using NannyOrleans.Health.Checks;
using NannyOrleans.Health.Observations;
using NannyOrleans.Protocol.Protections;

namespace NannyOrleans.Health.Comparisons;

/// <summary>The rules for the check at the end of a run, which also covers machines that the run hasn't touched.</summary>
public static class RunComparison
{
    private const int MostRestarts = 5;

    /// <summary>Lists the checks that count. A run can take hours, in which jobs and unstable services come and go by themselves.</summary>
    public static HashSet<CheckId> ListLastingChecks(IReadOnlyList<HealthResult> before)
    {
        var lasting =
            before.Where(old => old is not ({ Kind: ProbeKind.Restless } or { Kind: ProbeKind.OnDemand, Id.Type: CheckType.Container }));
        return [CheckId.Machine, .. lasting.Select(old => old.Id)];
    }

    /// <summary>Lists the services that a restart may repair, named without <c>.service</c>.</summary>
    public static string[] ChooseRestarts(
        IReadOnlyList<HealthResult> failed, IReadOnlyList<HealthResult> before, MachineObservation observed)
    {
        var units = failed.SelectMany(result => FindResponsibleUnits(result, before, observed)).Distinct();
        var restartable = units.Where(id => !id.IsUserUnit && observed.Units.GetValueOrDefault(id) is { } unit && MayRestart(unit));
        return [.. restartable.Select(id => id.Service).OfType<string>().Take(MostRestarts)];
    }

    // A service that was told to stop stays stopped, because its owner may be working on it.
    private static bool MayRestart(UnitState unit) =>
        !unit.IsOneShot && !unit.AsksForPassword && !unit.IsStarting && (unit.IsRunning || unit.HasFailed || unit.HasExitedByItself);

    private static CheckId[] FindResponsibleUnits(
        HealthResult failed, IReadOnlyList<HealthResult> before, MachineObservation observed)
    {
        if (failed.Id.Type is CheckType.Unit)
        {
            return [failed.Id];
        }

        var port = failed.Id.IsRequest ? failed.Id.RequestPort : failed.Id;
        CheckId[] owners = [.. before.Where(old => old.Id == port).Select(old => old.Owner).OfType<CheckId>()];
        if (!failed.IsBadAnswer && failed.Id.Type is not CheckType.Other)
        {
            return owners;
        }

        // The program on a site's port is often only a proxy for the application that has lost its connection.
        var clients = before.Where(old => old.IsClient).Select(old => old.Id);
        CheckId[] disconnected = [.. clients.Where(id => observed.Units.GetValueOrDefault(id) is { IsClient: false })];
        return owners.Any(disconnected.Contains) ? owners : [.. disconnected, .. owners];
    }
}
