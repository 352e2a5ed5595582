using NannyOrleans.Health.Checks;
using NannyOrleans.Health.Observations;
using NannyOrleans.Readers;

namespace NannyOrleans.Health.Comparisons;

/// <summary>Finds the services and containers that are down because they were told to stop, by an update or by their owner.</summary>
public static class StoppedUnits
{
    /// <summary>The unit of Docker's engine.</summary>
    public static CheckId DockerService { get; } = CheckId.Unit("docker.service");

    /// <summary>Lists the units that have disappeared without failing. Only an observation shows whether they were told to stop.</summary>
    public static CheckId[] ListCandidates(IEnumerable<HealthResult> failed)
    {
        var candidates = new List<CheckId>();
        foreach (var result in failed.Where(result => result.Failure?.Type is FailureType.Gone or FailureType.Other))
        {
            var id = result.Id == CheckId.Docker ? DockerService : result.Id;
            if (id.Type is CheckType.Container || (id.Service is not null && !id.IsUserUnit))
            {
                candidates.Add(id);
            }
        }

        return [.. candidates.Distinct()];
    }

    /// <summary>Lists the units behind failed checks that were told to stop.</summary>
    public static CheckId[] Find(IReadOnlyList<HealthResult> failed, IReadOnlyList<HealthResult> before, MachineObservation observed)
    {
        if (observed.HasBootedSince(before))
        {
            return [];
        }

        // A container may be kept by a unit, as Podman's always are, and then it goes down when that unit fails.
        var hasFailedUnit = failed.Any(result => result.Id.Type is CheckType.Unit && result.Failure?.Type is FailureType.Failed);
        var judgesContainers = !hasFailedUnit && FindEngineRun(observed.Results) is not null
            && before.All(old => old.Id.Type is not CheckType.Podman);
        return Array.FindAll(ListCandidates(failed), id => id.Type is CheckType.Container
            ? judgesContainers && IsContainerStopped(id, before, observed)
            : IsServiceStopped(observed.Units.GetValueOrDefault(id)));
    }

    /// <summary>Names a unit or container as <c>repair-services.sh</c> does.</summary>
    public static string NameForRepair(CheckId id) => id.Service ?? id.ToString();

    /// <summary>True when more has failed than the stopped units and their ports, which may need a repair once they run again.</summary>
    public static bool HasOtherFailure(IEnumerable<HealthResult> failed, IReadOnlyList<HealthResult> before, IReadOnlyList<string> stopped)
    {
        var subjects = failed.Select(result => result.Id.IsPort ? FindService(result.Id) : NameForRepair(result.Id));
        return subjects.OfType<string>().Except(stopped).Any();

        // Docker's engine listens on behalf of its containers.
        string? FindService(CheckId port) => before.FirstOrDefault(old => old.Id == port && old.Owner != DockerService)?.Owner?.Service;
    }

    /// <summary>True when Docker's engine runs with another process than before.</summary>
    public static bool HasEngineRestarted(IReadOnlyList<HealthResult> before, MachineObservation observed) =>
        FindEngineRun(before) != FindEngineRun(observed.Results);

    /// <summary>Says why units that somebody else has stopped are no evidence against an update.</summary>
    public static string DescribeOwnersStop(IEnumerable<string> names) =>
        $"something other than the update has stopped {Wording.FirstOf([.. names], 5)}, for example a backup job";

    private static string? FindEngineRun(IReadOnlyList<HealthResult> results) =>
        results.FirstOrDefault(result => result.Id == CheckId.Docker && result.Passed)?.Run;

    private static bool IsServiceStopped(UnitState? unit) =>
        unit is not null && unit.HasTriedToStart && !unit.IsRunning && !unit.HasFailed && !unit.HasExitedByItself && !unit.IsSkipped;

    private static bool IsContainerStopped(CheckId id, IReadOnlyList<HealthResult> before, MachineObservation observed)
    {
        var hasEngineRestarted = HasEngineRestarted(before, observed);
        if (!observed.Units.TryGetValue(id, out var container))
        {
            return !hasEngineRestarted; // as by "docker compose down"
        }

        if (container.IsRunning || container.HasFailed)
        {
            return false;
        }

        // With a restart policy, the engine would have restarted it after a crash.
        return container.IsEnabled || (hasEngineRestarted && before.Any(old => old.Id == id && !container.IsStartedSince(old)));
    }
}
