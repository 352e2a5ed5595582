using NannyOrleans.Domain.Guests;
using NannyOrleans.Domain.Operations;
using NannyOrleans.Domain.Updates;
using NannyOrleans.Protocol.Ids;
using NannyOrleans.Protocol.Jobs;
using NannyOrleans.Protocol.Protections;

namespace NannyOrleans.Domain.Dependencies;

/// <summary>A provider with the facts that say whether it is being changed or is broken.</summary>
/// <param name="Guest">The provider.</param>
/// <param name="IsBackend">True when its dependent reaches it by TCP connections.</param>
/// <param name="Ledger">Its ledger.</param>
/// <param name="Tasks">Its recent updates and reboots.</param>
public sealed record ProviderFacts(ConnectedGuest Guest, bool IsBackend, MachineUpdates Ledger, IReadOnlyList<OperationRecord> Tasks);

/// <summary>Judges the providers of a guest that is about to be updated, rebooted or checked.</summary>
public static class ProviderStates
{
    /// <summary>The refusal of work on a guest whose provider is broken.</summary>
    public const string ProviderFailing = "provider-failing";

    // A task that has waited longer is stuck behind a lock or an offline host, and must not excuse its dependents for days.
    private static readonly TimeSpan AboutToStart = TimeSpan.FromMinutes(5);

    /// <summary>Describes a provider for the job of one of its dependents.</summary>
    /// <param name="facts">The provider.</param>
    /// <param name="batch">The batch of the dependent's work; null for a single task.</param>
    /// <param name="now">The server's clock.</param>
    public static Provider Describe(ProviderFacts facts, JobId? batch, DateTimeOffset now)
    {
        var isAwaitingCheck = facts.Ledger.Watch is { IsUnhealthy: false };
        return new(facts.Guest.Guest.Vmid, facts.Guest.Guest.Name)
        {
            IsBackend = facts.IsBackend,
            WasChanged = batch is { } run && facts.Tasks.Any(task => RunChanges.IsInRun(task, run) && RunChanges.HasChangedGuest(task)),
            IsChanging = isAwaitingCheck || facts.Tasks.Any(IsUnderWay),
            IsFailing = facts.Ledger.Watch is { IsUnhealthy: true },
        };

        bool IsUnderWay(OperationRecord task) => task.Work.ChangesMachine()
            && (task.Status is OperationStatus.Running || (task.Status is OperationStatus.Pending && now - task.CreatedAt < AboutToStart));
    }

    /// <summary>Says why a guest is skipped; null when the run has left none of its providers broken.</summary>
    /// <param name="providers">The guest's providers.</param>
    /// <param name="batch">The batch of the guest's work.</param>
    /// <param name="failingSince">A provider that was marked as failing before this time does not count.</param>
    public static Refusal? RefuseIfBroken(IEnumerable<ProviderFacts> providers, JobId batch, DateTimeOffset failingSince)
    {
        if (providers.FirstOrDefault(IsBroken)?.Guest.Guest.Name is not { } name)
        {
            return null;
        }

        return new(ProviderFailing, $"It depends on {name}, which is failing after an update or reboot. Fix {name} first.");

        bool IsBroken(ProviderFacts provider)
        {
            if (provider.Ledger.Watch is { IsUnhealthy: true } mark)
            {
                return mark.Since >= failingSince;
            }

            var leftDown = provider.Ledger.All.Select(summary => UpdateLedger.ServiceLeftDown(summary)?.Operation).ToArray();
            return provider.Tasks.Where(task => RunChanges.IsInRun(task, batch)).Any(task => leftDown.Contains(task.Id) || IsLost(task));
        }
    }

    // A guest that has not come back from its reboot could not be checked, so the ledger has not marked it.
    private static bool IsLost(OperationRecord task) =>
        task is { Work: WorkKind.Reboot, Status: OperationStatus.Failed, StartedAt: not null }
        && task.Failure?.Code is not JobCode.UnhealthyAfterReboot;
}
