using NannyOrleans.Domain.Exceptions;
using NannyOrleans.Domain.Guests;
using NannyOrleans.Domain.Operations;
using NannyOrleans.Domain.Updates;
using NannyOrleans.Protocol.Jobs;

namespace NannyOrleans.Domain.Protections;

/// <summary>
/// Recognises a recent update that was undone outside NannyOrleans, with whichever tool: one of its versions is pending again. Only the
/// first task to see that places a hold, so a hold that the owner releases doesn't come back.
/// </summary>
/// <param name="history">A machine's checks and installations of one source, in any order.</param>
/// <param name="ledger">Its ledger, which knows the updates that we have undone ourselves.</param>
/// <param name="now">The server's clock.</param>
public sealed class OwnerRollbacks(IReadOnlyList<OperationRecord> history, MachineUpdates ledger, DateTimeOffset now)
{
    // More sources than this are not downgraded by hand: they come from a backup that is older than our records.
    private const int MaxDowngrades = 5;

    /// <summary>True for a task that lists an update which it has not installed.</summary>
    public static bool MayRevealOne(OperationRecord ended) =>
        ended is { Work: WorkKind.Check or WorkKind.Install or WorkKind.Download or WorkKind.Rehearsal, Findings: not null }
        && ListPending(ended).Any();

    /// <summary>Lists the recent versions that the machine should still have, as <c>name=version</c>; null for none.</summary>
    public string[]? ListPins()
    {
        var upgrades = ListExpected().Values.Select(expected => expected.Package).Where(package => package.From is not null)
            .OrderByDescending(package => package.Security);
        string[] pins =
            [.. upgrades.Select(package => $"{package.Name}={package.To}").Where(PackagePattern.IsPin).Take(PackagePattern.MaxCount)];
        return pins is [] ? null : pins;
    }

    /// <summary>Finds the hold for the recent versions that a task, which is not in the history, lists as pending; null for none.</summary>
    public ExceptionRecord? FindHold(OperationRecord ended)
    {
        var expected = ListExpected();
        var reopened = ListPending(ended).Where(pending => IsUndone(pending, expected.GetValueOrDefault(pending.Name), ended)).ToArray();
        if (reopened is [] || HasLostOlderUpdate(ended, expected) || CountOlderVersions(reopened) > MaxDowngrades)
        {
            return null;
        }

        var undone = reopened.Select(pending => expected[pending.Name]).Distinct().ToArray();
        var versions = undone.ToDictionary(version => version.Package.Name, version => version.Package.To);
        return RollbackHolds.OfOwner(versions, ended, undone.Select(version => version.Update).MinBy(EndOf)!, now);
    }

    private static DateTimeOffset EndOf(OperationRecord task) => task.ReportedAt ?? task.CreatedAt;

    // The document of a failed task isn't validated.
    private static IEnumerable<PackageChange> ListListed(OperationRecord task)
    {
        var held = task.Findings!.Held.Where(package => package is { Name: not null, Reason: "excluded" })
            .Select(package => new PackageChange(package.Name, package.From, package.To ?? string.Empty, package.Security, null));
        return task.Findings.Packages.Where(package => package is { Name: not null, To: not null }).Concat(held)
            .Where(package => task.Exceptions?.Any(hold => HoldChecks.Covers(hold.PackageNames, package.Name)) is not true);
    }

    private static IEnumerable<PackageChange> ListPending(OperationRecord task)
    {
        var installed = task.Mode is PatchMode.Apply ? task.Findings!.Packages : [];
        return ListListed(task).Except(installed);
    }

    // A user can install any earlier package, but an image or application that is older still comes from an old backup.
    private bool IsUndone(PackageChange pending, ExpectedVersion? expected, OperationRecord ended)
    {
        if (expected is null || expected.Package.To != pending.To || pending.To is "" || !PackagePattern.IsItem(pending.Name))
        {
            return false;
        }

        return ended.Source is SourceName.Packages || CountOlderVersions([pending]) is 0;
    }

    // Counts the installed versions that no recent update has replaced. The packages of one source share theirs.
    private int CountOlderVersions(PackageChange[] pending)
    {
        var replaced = ListLastingUpdates().Where(IsRecent).SelectMany(update => update.Findings!.Packages)
            .Select(package => (package.Name, package.From)).ToHashSet();
        return pending.Where(package => !replaced.Contains((package.Name, package.From))).DistinctBy(package => package.From).Count();
    }

    // Restoring an old backup is no verdict on the updates since.
    private bool HasLostOlderUpdate(OperationRecord ended, Dictionary<string, ExpectedVersion> expected)
    {
        var replaced = ListLastingUpdates().Where(update => !IsRecent(update)).SelectMany(update => update.Findings!.Packages)
            .Where(package => package.From is not null).Select(package => (package.Name, package.From)).ToHashSet();
        return ListListed(ended).Any(package => !expected.ContainsKey(package.Name) && replaced.Contains((package.Name, package.From)));
    }

    private Dictionary<string, ExpectedVersion> ListExpected()
    {
        var expected = new Dictionary<string, ExpectedVersion>();
        var lasting = ListLastingUpdates().Select(update => update.Id).ToHashSet();
        foreach (var task in history.Where(task => task.Findings is not null && IsRecent(task)).OrderBy(EndOf))
        {
            var found = task.Findings!;
            var names = found.Packages.Select(package => package?.Name).Concat(found.Held.Select(held => held?.Name)).Concat(found.Removed);
            foreach (var name in names.OfType<string>())
            {
                expected.Remove(name);
            }

            foreach (var package in lasting.Contains(task.Id) ? found.Packages : [])
            {
                expected[package.Name] = new(task, package);
            }
        }

        return expected;
    }

    private IEnumerable<OperationRecord> ListLastingUpdates() => history.Where(task =>
        task is { Work: WorkKind.Install, Status: OperationStatus.Succeeded, Findings.Packages.Count: > 0 }
        && UpdateLedger.OutcomeOf(task, ledger) is not UpdateOutcome.RolledBack);

    private bool IsRecent(OperationRecord task) => now - EndOf(task) <= PatchState.RecentUpdate;

    private sealed record ExpectedVersion(OperationRecord Update, PackageChange Package);
}
