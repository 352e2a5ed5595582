using NannyOrleans.Health.Checks;
using NannyOrleans.Health.Observations;
using NannyOrleans.Protocol.Protections;

namespace NannyOrleans.Health.Comparisons;

/// <summary>
/// Judges a program on an idle machine that has used up its time to start without opening its port. A program that is connected to another
/// machine gets the benefit of the doubt, because it may be waiting for a migration in a database whose load we can't see.
/// </summary>
internal sealed class StalledStart(IReadOnlyList<HealthResult> before, MachineObservation observed)
{
    private const int FirstUnprivilegedPort = 1024;

    /// <summary>True when the change has restarted the program behind a finding, and nothing explains its closed port.</summary>
    public bool HasFailed(Finding finding)
    {
        if (observed.IsStartingUnits || observed.Units.Values.Any(unit => unit.AsksForPassword) || FindEarlier(finding.Id) is not { } old)
        {
            return false;
        }

        if (old.Id.IsRequest)
        {
            var listeners = new RequestPlan(observed, new()).FindListeners(old);
            return listeners.Any(listener => listener.IsClosedInside && !listener.IsClient && WasRestarted(listener.Container!));
        }

        if (old.Owner is not { } owner || MayBeTemporary(old))
        {
            return false;
        }

        if (observed.Units.TryGetValue(owner, out var service))
        {
            return !service.IsClient && !service.IsStarting && WasRestarted(owner);
        }

        return old.Run is not null && !observed.Processes.Any(process => process.Holds(old)) && !observed.ClientProcesses.Contains(owner);
    }

    private HealthResult? FindEarlier(CheckId id) => before.FirstOrDefault(old => old.Id == id);

    private bool WasRestarted(CheckId id) => observed.FindRestarted(before).Any(unit => unit.Id == id);

    // A program that has reopened its other ports may have opened this one for a single client.
    private bool MayBeTemporary(HealthResult port)
    {
        var hasAnswered = before.Any(old => old.Id.IsRequest && old.Passed && old.Id.RequestPort == port.Id);
        if (hasAnswered)
        {
            return false;
        }

        var hasOtherPorts = observed.Results.Any(other => other.Owner == port.Owner);
        return port.Kind is ProbeKind.Picked || (port.Id.Port >= FirstUnprivilegedPort && hasOtherPorts);
    }
}
