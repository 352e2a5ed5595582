using NannyOrleans.Contracts.Operations;
using NannyOrleans.Domain;
using NannyOrleans.Domain.Operations;
using NannyOrleans.Protocol.Jobs;
using NannyOrleans.Protocol.Protections;
using NannyOrleans.Readers;

namespace NannyOrleans.Api.Histories;

/// <summary>Describes a task as an entry of History.</summary>
internal static class HistoryWords
{
    private const int MostNamed = 3;
    private const int LongestText = 400;

    /// <summary>Creates the entry. Packages that match the search are named first.</summary>
    public static HistoryEntry Describe(OperationRecord task, string? search = null)
    {
        var installed = ListInstalled(task)
            .OrderByDescending(package => search is not null && package.Name.Contains(search, StringComparison.OrdinalIgnoreCase))
            .ThenByDescending(package => package.Security).ToArray();
        var (kind, text) = DescribeResult(task, installed);
        var details = ListDetails(task, installed, kind).Where(detail => !string.IsNullOrWhiteSpace(detail)).ToArray();
        return new(task.Id.Value, task.CompletedAt ?? task.CreatedAt, task.Target, task.Name, kind, Shorten(text), NameRequester(task))
        {
            Detail = details is [] ? null : Shorten(string.Join(" · ", details)),
            Schedule = task.ScheduleName,
            Packages = installed,
            IsUpdate = installed is not [] || IsLeftHalfDone(task, kind),
        };
    }

    private static bool IsLeftHalfDone(OperationRecord task, string kind) =>
        kind is "failed" && task.Work is WorkKind.Install or WorkKind.ReleaseUpgrade && task.Evidence is not { RolledBack: true }
        && (task.Findings?.Failed is [_, ..] || task.Evidence is { Snapshot: not null } or { Backup: not null });

    private static string Shorten(string text) => PrintableText.Line(Digests.Shorten(text), LongestText);

    private static IEnumerable<HistoryPackage> ListInstalled(OperationRecord task)
    {
        if (task.Work is not (WorkKind.Install or WorkKind.ReleaseUpgrade) || task.Evidence is { RolledBack: true })
        {
            return [];
        }

        var reverted = ListReverted(task).Select(package => package.Name);
        return (task.Findings?.Packages ?? []).OfType<PackageChange>().ExceptBy(reverted, package => package.Name)
            .Select(package => new HistoryPackage(package.Name, package.From, package.To, package.Security));
    }

    private static IReadOnlyList<RevertedPackage> ListReverted(OperationRecord task) => task.Evidence?.Repair?.Reverted ?? [];

    private static (string Kind, string Text) DescribeResult(OperationRecord task, HistoryPackage[] installed)
    {
        if (JobCode.IsRepair(task.Failure?.Code))
        {
            var hasHelped = !RollbackText.IsCleared(task.Failure!.Message) && task.Evidence?.StillFailing is not [_, ..];
            return hasHelped ? ("repaired", DescribeRepair(task)) : ("failed", $"{DescribeRepair(task)}, but that did not help");
        }

        if (task.HasOnlyLeftOpen && installed is [])
        {
            return ("failed", "Security updates could not be installed");
        }

        var hasOnlyStopped = (task.Status is OperationStatus.Cancelled && installed is not []) || task.HasOnlyLeftOpen;
        if (task.Failure is not null && !hasOnlyStopped)
        {
            var names = HistoryTasks.ListNames(task).ToArray();
            var isOfPackages = task.Work is WorkKind.Install && names is not [];
            return ("failed", isOfPackages ? $"The update of {ListFirst(names)} failed" : $"{task.Words().Name} failed");
        }

        var restarted = task.Evidence?.Repair?.Restarted ?? [];
        return task.Work switch
        {
            WorkKind.Reboot => ("rebooted", "Rebooted"),
            WorkKind.CampaignStep => ("moved", $"{task.Reason} during a rolling update"),
            WorkKind.Rollback when task.Evidence?.RestoredAs is { } vmid => ("undone", $"Restored from a backup as guest {vmid}"),
            WorkKind.Rollback => ("undone", "Rolled back to a snapshot"),
            WorkKind.Revert when ListReverted(task) is [_, ..] reverted => ("undone", $"Reverted {NameReverted(reverted)}"),
            WorkKind.Revert or WorkKind.Probe =>
                ("repaired", $"Restarted {ListFirst([.. restarted.DefaultIfEmpty("a service")])} after a failure"),
            WorkKind.ReleaseUpgrade => ("updated", "Upgraded to the next release"),
            _ when installed is not [] => ("updated", DescribeUpdate(installed)),
            _ when task.Findings?.Removed is [_, ..] removed => ("updated", $"Removed {ListFirst(removed)}"),
            _ => ("restarted", $"Restarted {ListFirst(task.Findings?.ServicesRestarted ?? restarted)}"),
        };
    }

    /// <summary>Names the first packages of an update with their versions.</summary>
    public static string DescribeUpdate(IReadOnlyList<HistoryPackage> packages)
    {
        var first = packages[0];
        if (packages.Count is 1)
        {
            return first.From is null ? $"Installed {first.Name} {first.To}" : $"Updated {first.Name} from {first.From} to {first.To}";
        }

        if (packages.Count <= MostNamed && packages.All(package => package.To == first.To))
        {
            return $"Updated {ListFirst([.. packages.Select(package => package.Name)])} to {first.To}";
        }

        return $"Updated {ListFirst([.. packages.Select(package => $"{package.Name} to {package.To}")])}";
    }

    private static string DescribeRepair(OperationRecord task)
    {
        var culprits = ListReverted(task).Where(package => package.IsHeld).ToArray();
        if (culprits is [var only] && only.Version is not "" && only.Previous is not "")
        {
            return $"{only.Name} {only.Version} failed, so it was reverted to {only.Previous}";
        }

        if (culprits is not [])
        {
            return $"The update of {ListFirst([.. culprits.Select(package => package.Name)])} failed, and was reverted";
        }

        if (task.Work is WorkKind.ReleaseUpgrade)
        {
            return "The release upgrade failed, and was rolled back";
        }

        // The findings of a partial rollback list the projects that have stayed.
        string[] names = task.Evidence is { RolledBack: true } ? [.. HistoryTasks.ListNames(task)] : [.. task.Findings?.Failed ?? []];
        return $"{(names is [] ? "An update" : $"The update of {ListFirst(names)}")} failed, and was rolled back";
    }

    private static string NameReverted(IReadOnlyList<RevertedPackage> packages) =>
        ListFirst([.. packages.Select(package => package.Previous is "" ? package.Name : $"{package.Name} to {package.Previous}")]);

    private static IEnumerable<string?> ListDetails(OperationRecord task, HistoryPackage[] installed, string kind)
    {
        if (kind is "repaired" or "failed")
        {
            yield return DescribeCause(task);
        }

        if (kind is "repaired" && installed is not [])
        {
            yield return DescribeUpdate(installed);
        }

        if (kind is "updated" && installed.Count(package => package.Security) is > 0 and var fixes)
        {
            yield return Wording.Count(fixes, "security fix", "security fixes");
        }

        if (kind is "updated" && task.Evidence?.Repair?.Restarted is [_, ..] failed)
        {
            yield return $"{ListFirst(failed)} failed, and a restart fixed that";
        }

        if (kind is "updated" && task.Findings?.ServicesRestarted is [_, ..] restarted)
        {
            yield return $"restarted {ListFirst(restarted)}";
        }

        if (task.Work is WorkKind.Rollback && kind is "undone" && HistoryTasks.ListNames(task).ToArray() is [_, ..] undone)
        {
            yield return $"undid the update of {ListFirst(undone)}";
        }

        if (kind is "rebooted" && task.Origin is OperationOrigin.Person)
        {
            yield return task.Reason;
        }
    }

    private static string? DescribeCause(OperationRecord task)
    {
        if (task.Failure is not { } failure)
        {
            return task.Warning?.Split(". ", 2)[0].TrimEnd('.');
        }

        // A refused revert begins with "Nothing was reverted".
        var sentences = FailureAdvice.WithoutScriptCure(failure.Message).Split(". ");
        var first = string.Join(". ", sentences.Take(failure.Code is JobCode.NotRevertible ? 2 : 1)).TrimEnd('.');
        return RollbackText.FindCause(first) ?? first.Replace("Update reverted: ", string.Empty, StringComparison.Ordinal);
    }

    private static string NameRequester(OperationRecord task) => task switch
    {
        { ScheduleName: { } schedule } => $"Schedule {schedule}",
        { Origin: OperationOrigin.Schedule } => "A schedule",
        { Origin: OperationOrigin.Campaign } => $"Rolling update by {task.RequestedBy}",
        { Origin: OperationOrigin.Automatic } => "Automatic",
        _ => $"By {task.RequestedBy}",
    };

    private static string ListFirst(IReadOnlyList<string> names) => names.Count switch
    {
        0 or 1 => string.Concat(names),
        <= MostNamed => $"{string.Join(", ", names.SkipLast(1))} and {names[^1]}",
        _ => Wording.FirstOf(names, MostNamed - 1),
    };
}
