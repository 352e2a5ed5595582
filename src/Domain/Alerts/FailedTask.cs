using System.Text.Json.Serialization;
using NannyOrleans.Domain.Guests;
using NannyOrleans.Domain.Operations;
using NannyOrleans.Domain.Schedules;
using NannyOrleans.Domain.Updates;
using NannyOrleans.Health.Comparisons;
using NannyOrleans.Protocol.Ids;
using NannyOrleans.Protocol.Jobs;

namespace NannyOrleans.Domain.Alerts;

/// <summary>An installation, restart, rollback or upgrade that did not succeed.</summary>
/// <param name="Operation">Its id.</param>
/// <param name="Cluster">Its cluster.</param>
/// <param name="Machine">Its target.</param>
/// <param name="Source">The source of an installation; null for other tasks.</param>
/// <param name="Code">The failure's code.</param>
/// <param name="Message">The failure's message.</param>
/// <param name="At">When the server learned of it.</param>
public sealed record FailedTask(
    string Operation, ClusterId Cluster, string Machine, string? Source, string Code, string Message, DateTimeOffset At)
{
    private static readonly TimeSpan OlderNewsKept = TimeSpan.FromHours(1);
    private static readonly TimeSpan LongestWatch = TimeSpan.FromMinutes(15);

    /// <summary>Of an undone update: its packages with their versions, or else its id. Null for other tasks.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public IReadOnlyList<string>? Undone { get; init; }

    /// <summary>True when a rollback did not help, because the same health checks failed afterwards.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public bool StillFails { get; init; }

    /// <summary>True when it failed so soon after a user's request that the user has probably seen the result.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public bool WasWatched { get; init; }

    /// <summary>True when a schedule has started it.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public bool IsOfSchedule { get; init; }

    /// <summary>The failure of an ended operation; null when it is no reason for an alert.</summary>
    public static FailedTask? Of(OperationRecord ended, DateTimeOffset now)
    {
        var isInstallation = ended.Mode is PatchMode.Apply;
        if (!ended.Work.ChangesMachine() || ended is not { Failure: { } failure, Status: not OperationStatus.Cancelled })
        {
            return null;
        }

        if (failure.Code is UpdatePolicies.RefusalCode or MinimumAge.RefusalCode)
        {
            return null;
        }

        // A run lists it as skipped, and the next run tries again. A rolling update tries again too, or halts with its own alert.
        var isTriedAgain = ended is { Origin: OperationOrigin.Schedule } or { Origin: OperationOrigin.Campaign, IsOfHost: true };
        if (ended.Work is WorkKind.Reboot && isTriedAgain && RunWork.IsUntried(ended))
        {
            return null;
        }

        // Such a machine is marked as worse, which has its own alert.
        var isUnhealthy = failure.Code is JobCode.UnhealthyAfterReboot
            || ended is { Work: WorkKind.ServiceRestart, Evidence.Failed: [_, ..] };
        if (isUnhealthy && ended.Evidence is { InDoubt: false })
        {
            return null;
        }

        // So is one whose service does not start after a protected update.
        if (isInstallation && failure.Code is JobCode.ServiceFailed && ended.Evidence?.LeavesUnhealthy() is true)
        {
            return null;
        }

        // So are these, and only that alert knows whether anything is down and what happens next.
        var needsOwnAdvice = ended.Evidence?.Failed.AreOnlyReloads() is true || ended.Evidence?.Repair?.IsPostponed is true;
        if (isInstallation && (ended.Evidence?.IsCleared() is true || (failure.Code is JobCode.ProbeFailed && needsOwnAdvice)))
        {
            return null;
        }

        // So is one that an automatic repair could not help. A revert that was refused has changed nothing.
        var isFailedRepair = ended.Origin is OperationOrigin.Automatic && failure.Code is not JobCode.Reverted;
        if (ended.Work is WorkKind.Revert && (isFailedRepair || failure.Code is JobCode.NotRevertible))
        {
            return null;
        }

        // What an earlier release has stored is news only around the upgrade.
        if (ended.ReportedAt is null && now - ended.CompletedAt > OlderNewsKept)
        {
            return null;
        }

        var source = isInstallation || failure.Code is JobCode.Reverted ? UpdateLedger.SourceOf(ended) : null;
        var failedAt = ended.ReportedAt ?? now;
        return new(ended.Id.Value, ended.Cluster, ended.Target, source, failure.Code, failure.Message, failedAt)
        {
            IsOfSchedule = ended.Origin is OperationOrigin.Schedule || ended.ScheduleName is not null,
            WasWatched = ended.Origin is OperationOrigin.Person && failedAt - (ended.RequestedAt ?? ended.CreatedAt) <= LongestWatch,
            Undone = JobCode.IsUndone(failure.Code) ? VersionsOf(ended) : null,
        };
    }

    private static string[] VersionsOf(OperationRecord update)
    {
        var planned = (update.Findings?.Traits ?? []).ToLookup(traits => traits.Name, traits => traits.Version);
        var installed = (update.Findings?.Packages ?? []).OfType<PackageChange>().Select(package => $"{package.Name}={package.To}");
        var failed = (update.Findings?.Failed ?? []).Select(name => $"{name}={planned[name].FirstOrDefault()}");
        var versions = installed.Concat(failed).Select(version => Notifications.Message.Line(version, 150));
        if (update.Evidence?.IsReverted() is true)
        {
            versions = update.Evidence.Repair!.ListHeldVersions()
                .Select(held => Notifications.Message.Line($"{held.Key}={held.Value}", 150));
        }

        return AlertMachine.Subjects(versions) ?? [update.Id.Value];
    }
}
