using NannyOrleans.Health.Checks;
using NannyOrleans.Health.Observations;
using NannyOrleans.Protocol.Protections;

namespace NannyOrleans.Health.Comparisons;

/// <summary>The rules for the check at the end of a run, which also covers machines that the run hasn't touched.</summary>
public static class RunComparison
{
    private const int MostRestarts = 5;
    private const int MostServices = 50;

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

    /// <summary>Finds the services behind failed checks, whether or not they may be restarted.</summary>
    public static FailedServices FindFailedServices(
        IReadOnlyList<HealthResult> failed, IReadOnlyList<HealthResult> before, MachineObservation observed)
    {
        var subjects = failed.Select(result => result with { Id = result.Id.Subject }).ToArray();
        var responsible = NameServices(subjects.SelectMany(result => FindResponsibleUnits(result, before, observed)));
        var units = subjects.Select(result => observed.Units.GetValueOrDefault(result.Id)).OfType<UnitState>().ToArray();
        var stopped = units.Where(unit => !unit.IsRunning && !unit.HasFailed && !unit.HasExitedByItself);
        var alsoStopped = StoppedUnits.Find(failed, before, observed).Select(StoppedUnits.NameForRepair).Take(MostServices);

        // A service that has not restarted since the update still runs the old code, so it can't be behind a bad answer.
        var related = units is [] ? NameServices(observed.FindRestarted(before).Select(unit => unit.Id)) : [];
        return new(responsible, [.. related.Except(responsible)])
        {
            Restartable = ChooseRestarts(failed, before, observed),
            Stopped = [.. NameServices(stopped.Select(unit => unit.Id)).Union(alsoStopped)],
        };
    }

    /// <summary>Lists the system's units and the containers that have failed, or that listen on a port whose check has failed.</summary>
    public static IEnumerable<CheckId> ListFailedUnits(IReadOnlyList<HealthResult> failed, IReadOnlyList<HealthResult> before)
    {
        var owners = failed.SelectMany(result => FindResponsibleUnits(result, before, new([])));
        return failed.Select(result => result.Id.Subject).Union(owners).Where(id => id.IsUnitOrContainer && !id.IsUserUnit);
    }

    private static string[] NameServices(IEnumerable<CheckId> units) =>
        [.. units.Where(id => !id.IsUserUnit).Select(id => id.Service).OfType<string>().Distinct().Take(MostServices)];

    // A service that was told to stop stays stopped, because its owner may be working on it.
    private static bool MayRestart(UnitState unit) =>
        !unit.IsOneShot && !unit.AsksForPassword && !unit.IsStarting && !unit.HasFailedReload
        && (unit.IsRunning || unit.HasFailed || unit.HasExitedByItself);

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
