using NannyOrleans.Health.Checks;
using NannyOrleans.Health.Observations;
using NannyOrleans.Protocol.Protections;

namespace NannyOrleans.Health.Comparisons;

/// <summary>Weighs bad answers by the state of the rest of the machine, because an answer doesn't say why it is bad.</summary>
internal sealed class AnswerWeighing(
    Dictionary<CheckId, HealthResult> earlier, MachineObservation observed, IReadOnlySet<CheckId> ignored, bool isBusy)
{
    private readonly UnitState[] units = [.. observed.Units.Values.Where(unit => !ignored.Contains(unit.Id))];

    public List<Finding> Weigh(List<Finding> findings)
    {
        var others = findings.FindAll(finding => !finding.Result.IsBadAnswer && finding.Id.Type is not CheckType.ServiceReload);
        var isProxyWorking = IsProxyWorking(findings);
        return findings.ConvertAll(finding =>
        {
            var isOpen = finding is { Weight: Weight.Evidence, Result.IsBadAnswer: true };
            return isOpen ? finding with { Weight = Weigh(finding, others, isProxyWorking) } : finding;
        });
    }

    private Weight Weigh(Finding answer, List<Finding> others, bool isProxyWorking)
    {
        if (Array.Exists(units, unit => unit.AsksForPassword && earlier.GetValueOrDefault(unit.Id)?.Failure is null))
        {
            return Weight.Password;
        }

        if (others.Exists(other => other.Weight is Weight.Evidence))
        {
            return Weight.Evidence;
        }

        if (others.Exists(other => other.Weight is Weight.Unsteady))
        {
            return Weight.Unsteady;
        }

        if (isBusy || IsClosedInsideContainer(answer) || Array.Exists(units, IsStartingAgain))
        {
            return Weight.Starting;
        }

        var mayBeBackend = isProxyWorking && answer is { Id.Type: CheckType.Site, Failure.IsGatewayError: true };
        return mayBeBackend || others.Exists(HasEndedForUnclearReason) ? Weight.Doubt : Weight.Evidence;
    }

    // A proxy's backends include machines that nobody manages. So it is only blamed when it has several sites and has lost all of them.
    private bool IsProxyWorking(List<Finding> findings)
    {
        if (!observed.Names.HasRemoteBackends)
        {
            return false;
        }

        var failed = findings.Where(finding => finding.Id.Type is CheckType.Site).Select(finding => finding.Id.Name).ToHashSet();
        var names = earlier.Values.Where(old => old is { Passed: true, Id: { Type: CheckType.Site, Name: not "" } })
            .Select(site => site.Id.Name).ToHashSet();
        return names.Count < 2 || !names.IsSubsetOf(failed);
    }

    private bool IsClosedInsideContainer(Finding answer) =>
        answer.Id.IsRequest && new RequestPlan(observed, new()).FindListeners(earlier[answer.Id]).Any(listener => listener.IsClosedInside);

    // A one-shot unit counts, because it may be a migration. A timer's job doesn't.
    private bool IsStartingAgain(UnitState unit) =>
        unit.IsStarting && !unit.IsTimerJob && earlier.GetValueOrDefault(unit.Id)?.Kind is not ProbeKind.Restless;

    private bool HasEndedForUnclearReason(Finding finding) =>
        finding.Weight is Weight.Doubt
        && earlier.ContainsKey(finding.Id)
        && observed.Units.GetValueOrDefault(finding.Id) is { IsOneShot: false, IsTimer: false };
}
