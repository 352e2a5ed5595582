using NannyOrleans.Health.Checks;
using NannyOrleans.Health.Observations;
using NannyOrleans.Protocol.Protections;

namespace NannyOrleans.Health.Comparisons;

/// <summary>Judges a machine some time after its update. By then, only what the update had touched or broken counts.</summary>
/// <param name="order">The results before the update, the owner's settings, and the checks in question.</param>
public sealed class FollowUpComparison(ProtectionOrder order)
{
    /// <summary>The failure of a service that runs again, but not for long enough to count as recovered.</summary>
    public const string JustStarted = "it has only just started";

    private readonly HealthResult[] before = order.Before.ToChecks();
    private readonly CheckId[] inQuestion = [.. order.Look!.Probes.Select(CheckText.ReadId)];
    private readonly HashSet<CheckId> ignored = [.. (order.Policy.Ignore ?? []).Select(CheckText.ReadId)];
    private readonly TimeSpan steadyAfter = order.Policy.LookAgainAfter();

    /// <summary>Lists the checks in question that passed before the update and fail now.</summary>
    public HealthOutcome Judge(MachineObservation observed)
    {
        if (observed.Silence is { } silence)
        {
            return HealthOutcome.Conclude([new(CheckId.Machine, silence, Weight.Doubt)]); // somebody may be rebooting it
        }

        var findings = new HealthComparison(before, observed, observed.HasBootedSince(before), steadyAfter) { Ignored = ignored }
            .FindRegressions();
        findings.RemoveAll(finding => !IsInQuestion(finding.Id) || WasRemovedByOwner(finding));
        if (!findings.Exists(finding => finding.Weight is Weight.Evidence && !MayBeBackend(finding)))
        {
            // It answered after the update, and its backend may be another machine that is having its own update now.
            findings = findings.ConvertAll(finding => finding.Weight is Weight.Evidence ? finding with { Weight = Weight.Doubt } : finding);
        }

        findings.AddRange(inQuestion.Select(id => CheckStart(id, observed)).OfType<Finding>());
        if (Array.Find(inQuestion, id => id.Type is CheckType.Application or CheckType.ReleaseUpgrade) is { } unfinished)
        {
            // The checks passed while it was broken, so they can't show that it has recovered.
            findings.Add(new(unfinished, "its update did not finish; check it, then accept or roll back", Weight.Doubt));
        }

        // The new database fills up and looks healthy, so only the owner can tell that the restore point is no longer needed.
        var lost = inQuestion.Where(id => id.Type is CheckType.DatabaseFile).Except(ignored);
        findings.AddRange(lost.Select(id => new Finding(id, FailureType.DataUnknown, Weight.Doubt)));
        if (findings is [] && order.Look!.IsUnhealthy)
        {
            // A service that crashes after a minute also runs for a while after somebody has started it.
            var young = inQuestion.Where(id => !ignored.Contains(id) && observed.Units.GetValueOrDefault(id)?.Age < steadyAfter);
            findings.AddRange(young.Select(id => new Finding(id, JustStarted, Weight.Starting)));
        }

        // A service that is stopped this long after its update was stopped by somebody else, which may explain the other failures too.
        var outcome = HealthOutcome.Conclude(findings);
        var stopped = StoppedUnits.Find(outcome.Failed, before, observed);
        return stopped.Length is 0 ? outcome : outcome with { Doubt = StoppedUnits.DescribeOwnersStop(stopped.Select(id => id.Name)) };
    }

    private static bool MayBeBackend(Finding finding) => finding.Result.IsBadAnswer && finding.Id.Type is not CheckType.DnsServer;

    // A check that the owner has configured always has a result, unless they have removed it from the protection.
    private static bool WasRemovedByOwner(Finding finding) =>
        finding.Failure.Type is FailureType.Gone
        && finding.Id is { IsUnitOrContainer: false, IsPort: false, IsNetworkState: false, IsOfNode: false, Type: not CheckType.Docker };

    // A service that would not start again was left running. Only a new start shows that it can, but the owner may also stop it for good.
    private Finding? CheckStart(CheckId id, MachineObservation observed)
    {
        if (id.Type is not CheckType.ServiceStart || ignored.Contains(id) || ignored.Contains(id.Subject)
            || observed.Units.GetValueOrDefault(id.Subject) is not { } unit)
        {
            return null;
        }

        if (unit.HasFailed)
        {
            return new(id, new CheckFailure(FailureType.Failed, unit.Result), Weight.Doubt);
        }

        var old = Array.Find(before, result => result.Id == unit.Id);
        if (unit.IsRunning && old is not null && !unit.IsStartedSince(old))
        {
            return new(id, "it has not been restarted since it failed its check", Weight.Doubt);
        }

        return null;
    }

    private bool IsInQuestion(CheckId id)
    {
        // A machine that didn't answer or hadn't finished booting has shown nothing yet.
        if (inQuestion.Contains(id) || inQuestion.Contains(CheckId.Machine) || inQuestion.Contains(CheckId.Boot))
        {
            return true;
        }

        // A restart clears a failed reload even if the service doesn't come back.
        if (Array.Exists(inQuestion, reload => reload.Type is CheckType.ServiceReload && reload.Subject == id))
        {
            return true;
        }

        // Any service may be behind a site, or set up the network.
        if (id.IsRequest || id is { IsNetworkState: true, Type: not CheckType.DefaultRoute })
        {
            return true;
        }

        if (Array.Exists(before, port => port.Id == id && port.Owner is not null && inQuestion.Contains(port.Owner)))
        {
            return true;
        }

        return order.Policy.Probes?.Any(probe => probe.ToString() == id.ToString()) is true;
    }
}
