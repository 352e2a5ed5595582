using NannyOrleans.Domain.Exceptions;
using NannyOrleans.Domain.Guests;
using NannyOrleans.Domain.Operations;
using NannyOrleans.Protocol.Ids;
using NannyOrleans.Protocol.Jobs;
using NannyOrleans.Readers;

namespace NannyOrleans.Domain.Updates;

// Records outcomes. A failure stays open until what failed is installed, or a person ends it.
public static partial class UpdateLedger
{
    private const int MostOutcomes = 20;

    // A cluster stores the ledgers of all its guests as one state. This has room for some hundred packages.
    private const int MostTextOfMissing = 32 * 1024;

    private const string InstalledSince = "Installed again since then:";

    /// <summary>The sentence of an undone update's failure that names what was installed again; null when it has none.</summary>
    public static string? ReinstalledIn(Refusal? failure)
    {
        var at = failure?.Message.LastIndexOf(InstalledSince, StringComparison.Ordinal) ?? -1;
        return at < 0 ? null : failure!.Message[at..];
    }

    // Gives the known list itself when the operation changes nothing in it.
    private static IReadOnlyList<RecordedOutcome>? OutcomesAfter(
        PatchState? known, PatchState summary, UpdateWatch? watch, OperationRecord ended, string source)
    {
        var outcomes = (known?.Outcomes ?? FromOlderData(known, ended)).ToList();
        if (known?.Watch is { IsUnhealthy: true } mark && watch is null)
        {
            foreach (var update in mark.Updates)
            {
                Record(outcomes, update, ended.Work is WorkKind.Acceptance ? UpdateOutcome.Accepted : UpdateOutcome.Good);
            }
        }

        if (ended is { Work: WorkKind.Rollback, Status: OperationStatus.Succeeded })
        {
            RecordRollback(outcomes, ended, source);
        }

        if (ended is { Work: WorkKind.Revert, Evidence.Repair.Reverted: [_, ..] })
        {
            RecordRevert(outcomes, ended);
        }

        if (ended.Mode is not null)
        {
            var lacksNothing = ended.Failure is null && LacksNothing(summary);
            outcomes = [.. outcomes.Select(recorded => AfterPatch(WithFailedVersions(recorded, ended), ended, lacksNothing))];
        }

        if (ended.Mode is PatchMode.Apply && FailureOf(ended) is { } failed)
        {
            outcomes.RemoveAll(earlier => IsRepeatedBy(earlier, failed));
            outcomes.Add(failed);
        }

        if (ended.Work is WorkKind.Acceptance)
        {
            outcomes = [.. outcomes.Select(recorded => recorded with { Failure = null })];
        }

        var isNews = !outcomes.SequenceEqual(known?.Outcomes ?? []) || (known?.Outcomes is null && FromOlderData(known, ended) is not []);
        return isNews ? Bounded(outcomes) : known?.Outcomes;
    }

    // Data formats 1 to 3 have only the last failure. What its rollback has undone is in its hold.
    private static RecordedOutcome[] FromOlderData(PatchState? known, OperationRecord ended)
    {
        if (FailedInstallOf(known) is not { IsOfRelease: false } failed || known!.Watch is { IsUnhealthy: true })
        {
            return [];
        }

        var undone = ended.Exceptions?.FirstOrDefault(hold => hold.Id == failed.Operation.Value)?.Versions;
        var missing = undone?.Select(version => new MissingItem(version.Key, version.Value)).ToArray();
        return [new(failed.Operation, OutcomeOfFailure(failed.Failure.Code)) { Failure = failed.Failure, Missing = missing }];
    }

    private static void Record(List<RecordedOutcome> outcomes, JobId update, UpdateOutcome outcome)
    {
        var at = outcomes.FindIndex(recorded => recorded.Update == update);
        if (at < 0)
        {
            outcomes.Add(new(update, outcome));
        }
        else if (outcomes[at].Outcome is not UpdateOutcome.RolledBack)
        {
            outcomes[at] = outcomes[at] with { Outcome = outcome };
        }
    }

    // A person has asked for it, so it is no failure that anybody must be told of.
    private static void RecordRollback(List<RecordedOutcome> outcomes, OperationRecord rollback, string source)
    {
        if (rollback is { Undoes: null, Follows: { } protectedUpdate })
        {
            Record(outcomes, protectedUpdate, UpdateOutcome.RolledBack);
        }

        foreach (var undone in (rollback.Undoes ?? []).Where(undone => undone.Source == source).Reverse())
        {
            outcomes.RemoveAll(recorded => recorded.Update == undone.Update);
            outcomes.Add(new(undone.Update, UpdateOutcome.RolledBack) { Missing = undone.Items is [] ? null : undone.Items });
        }
    }

    // Only an automatic revert is a failure that stays in sight.
    private static void RecordRevert(List<RecordedOutcome> outcomes, OperationRecord revert)
    {
        var update = revert.Follows!.Value;
        var earlier = outcomes.Find(recorded => recorded.Update == update && recorded.Outcome is UpdateOutcome.RolledBack);
        outcomes.RemoveAll(recorded => recorded.Update == update);
        outcomes.Add(new(update, UpdateOutcome.RolledBack)
        {
            Failure = revert.Failure?.Code is JobCode.Reverted ? revert.Failure : earlier?.Failure,
            Missing = Some((earlier?.Missing ?? []).Concat(ItemsReverted(revert) ?? [])),
        });
    }

    private static MissingItem[]? ItemsReverted(OperationRecord task) =>
        Some(task.Evidence!.Repair!.ListHeldVersions().Select(held => new MissingItem(held.Key, held.Value)));

    // Null for an installation that has not failed, and for one that has left its machine worse: the watch has that.
    private static RecordedOutcome? FailureOf(OperationRecord installation)
    {
        var outcome = OutcomeAtEnd(installation);
        if (outcome is UpdateOutcome.Good or UpdateOutcome.Cancelled or UpdateOutcome.Unhealthy)
        {
            return null;
        }

        var missing = outcome is UpdateOutcome.RolledBack ? ItemsUndone(installation) : ItemsLeft(installation);
        if (installation.Evidence?.IsReverted() is true)
        {
            missing = ItemsReverted(installation);
        }

        return new(installation.Id, outcome)
        {
            // A machine lacks no release. That failure stays in sight until a person has looked.
            Failure = installation.Work is WorkKind.ReleaseUpgrade ? null : installation.Failure,
            Missing = missing,
            SecurityOnly = installation.SecurityOnly,
        };
    }

    private static MissingItem[]? ItemsUndone(OperationRecord update)
    {
        if (update.Findings is not { } found)
        {
            return null;
        }

        var installed = found.Packages.OfType<PackageChange>().Select(package => new MissingItem(package.Name, package.To));
        return Some(installed.Concat(found.Failed.Select(name => new MissingItem(name))));
    }

    private static MissingItem[]? ItemsLeft(OperationRecord installation)
    {
        if (InstalledBy(installation) is not { } found)
        {
            var failed = Some((installation.Findings?.Failed ?? []).Select(name => new MissingItem(name)));
            return failed ?? Some((installation.Only ?? []).Select(name => new MissingItem(name)));
        }

        var offered = NamesLeftBy(found);
        var needingRemoval = installation.Failure?.Code is OperationMachine.WouldRemove ? found.KeptBack : [];
        var names = found.Failed.Concat(needingRemoval).Concat(found.SecurityLeftOpen ?? []);
        return Some(names.Select(name => new MissingItem(name) { IsNotOffered = !offered.Contains(name) }));
    }

    private static MissingItem[]? Some(IEnumerable<MissingItem> items)
    {
        var room = MostTextOfMissing;
        var sound = items.Where(item => PackagePattern.IsItem(item.Name)).DistinctBy(item => item.Name);
        var fitting = Fitting(sound, ref room);
        return fitting is [] ? null : fitting;
    }

    private static MissingItem[] Fitting(IEnumerable<MissingItem> items, ref int room)
    {
        var fitting = new List<MissingItem>();
        foreach (var item in items)
        {
            var length = item.Name.Length + (item.Version?.Length ?? 0);
            if (length <= room)
            {
                room -= length;
                fitting.Add(item);
            }
        }

        return [.. fitting];
    }

    // The same failure in each night is one. What was rolled back is remembered all the same, for the next ring.
    private static bool IsRepeatedBy(RecordedOutcome earlier, RecordedOutcome failed)
    {
        if (earlier.Outcome is UpdateOutcome.RolledBack || earlier.Failure is null || earlier.Failure.Code != failed.Failure?.Code)
        {
            return false;
        }

        if (earlier.Missing is null || failed.Missing is null)
        {
            return earlier.Missing is null && failed.Missing is null && (earlier.SecurityOnly || !failed.SecurityOnly);
        }

        return !earlier.Missing.ExceptBy(failed.Missing.Select(item => item.Name), item => item.Name).Any();
    }

    private static RecordedOutcome WithFailedVersions(RecordedOutcome recorded, OperationRecord ended)
    {
        var held = ended.Exceptions?.FirstOrDefault(hold => hold.Id == recorded.Update.Value)?.Versions;
        if (held is null || recorded is not { Missing: { } missing, FailedVersions: null })
        {
            return recorded;
        }

        var withoutVersion = missing.Where(item => item.Version is null && held.GetValueOrDefault(item.Name) is { Length: > 0 });
        var learned = withoutVersion.ToDictionary(item => item.Name, item => item with { Version = held[item.Name] });
        if (learned.Count is 0)
        {
            return recorded;
        }

        MissingItem[] withVersions = [.. missing.Select(item => learned.GetValueOrDefault(item.Name, item))];
        return recorded with { Missing = withVersions, FailedVersions = [.. learned.Values] };
    }

    private static RecordedOutcome AfterPatch(RecordedOutcome recorded, OperationRecord ended, bool lacksNothing)
    {
        if (recorded.Missing is not { } missing)
        {
            var hasEnded = lacksNothing || HasInstalledAll(ended, recorded.SecurityOnly);
            return hasEnded && recorded.Failure is not null ? recorded with { Failure = null } : recorded;
        }

        var found = ended.Mode is PatchMode.Apply ? InstalledBy(ended) : ended.Findings;
        if (found is not { Error: null } || (ended.Mode is PatchMode.DryRun && ended.Failure is not null))
        {
            return recorded;
        }

        var installed = ItemsInstalledBy(ended, found);
        var pending = NamesLeftBy(found);
        if (ended.Mode is PatchMode.DryRun)
        {
            pending.UnionWith(found.Packages.Select(package => package.Name));
        }

        var left = new List<MissingItem>();
        foreach (var item in missing.Where(item => !installed.ContainsKey(item.Name)))
        {
            if (pending.Contains(item.Name))
            {
                left.Add(item with { IsNotOffered = false });
            }
            else if (item.IsNotOffered || !WouldList(ended, found, item.Name))
            {
                left.Add(item);
            }
        }

        if (left.SequenceEqual(missing))
        {
            return recorded;
        }

        var undone = recorded.Outcome is UpdateOutcome.RolledBack ? missing : [];
        var again = undone.Where(item => installed.TryGetValue(item.Name, out var version) && version == (item.Version ?? version));
        string[] reinstalled = [.. recorded.Reinstalled ?? [], .. again.Select(item => item.Name)];
        return recorded with
        {
            Missing = left is [] ? null : left,
            Failure = left is [] ? null : recorded.Failure,
            Reinstalled = reinstalled is [] ? null : reinstalled,
        };
    }

    private static bool HasInstalledAll(OperationRecord ended, bool isSecurityEnough)
    {
        var isLimited = ended.Only is not null || (ended.SecurityOnly && !isSecurityEnough);
        var hasOnlyHeld = ended.Findings is { Packages: [], Held: [_, ..] };
        return ended.Mode is PatchMode.Apply && OutcomeAtEnd(ended).IsInstalled() && !isLimited && !hasOnlyHeld;
    }

    private static Dictionary<string, string> ItemsInstalledBy(OperationRecord ended, PatchFindings found)
    {
        if (ended.Mode is not PatchMode.Apply)
        {
            return [];
        }

        var installed = found.Packages.ExceptBy(found.Failed, package => package.Name);
        return installed.ToDictionary(package => package.Name, package => package.To);
    }

    private static HashSet<string> NamesLeftBy(PatchFindings found) =>
        [.. found.Held.Select(held => held.Name), .. found.KeptBack, .. found.Failed];

    // True when a run would have listed the item if the machine lacked it. A person may have installed or removed it.
    private static bool WouldList(OperationRecord ended, PatchFindings found, string name)
    {
        var isLeftOut = HoldChecks.Covers(ended.Exclusions, name) || ended.Only?.Contains(name) is false;
        if (isLeftOut || ended.SecurityOnly || ended.Work is WorkKind.ReleaseUpgrade || name is ReleaseStep.Item || found.Gaps is not null)
        {
            return false;
        }

        // The installation of images lists only those that it has touched.
        var isWholeList = ended.Mode is PatchMode.DryRun || ended.Source is SourceName.Packages;
        return isWholeList && !found.NotCompared().Contains(name);
    }

    // A failure that has ended says no more than its task does. Of the others, open failures go last.
    private static RecordedOutcome[] Bounded(List<RecordedOutcome> outcomes)
    {
        outcomes.RemoveAll(recorded => recorded.Failure is null && IsKnownFromTask(recorded.Outcome));
        while (outcomes.Count > MostOutcomes)
        {
            outcomes.RemoveAt(Math.Max(0, outcomes.FindIndex(recorded => recorded.Failure is null)));
        }

        var room = MostTextOfMissing;
        for (var at = outcomes.Count - 1; at >= 0; at--)
        {
            var fitting = Fitting(outcomes[at].Missing ?? [], ref room);
            if (fitting.Length < outcomes[at].Missing?.Count)
            {
                outcomes[at] = outcomes[at] with { Missing = fitting is [] ? null : fitting };
            }
        }

        return [.. outcomes];

        static bool IsKnownFromTask(UpdateOutcome outcome) =>
            outcome is UpdateOutcome.Failed or UpdateOutcome.Incomplete or UpdateOutcome.PlanChanged;
    }

    // A failure whose items are known stays on the machine's page for as long as it is open, and no longer.
    private static PatchState WithOpenFailure(PatchState summary, PatchState? known, OperationRecord ended)
    {
        if (ended.Work is WorkKind.Acceptance)
        {
            return summary with { FailedInstall = null, Failure = summary.Applied ? null : summary.Failure };
        }

        var open = (summary.Outcomes ?? []).Where(recorded => recorded.Failure is not null).ToArray();
        var shown = summary.FailedInstall?.Operation;
        var wasOpen = known?.Outcomes?.Any(recorded => recorded.Update == shown && recorded is { Failure: not null, Missing: not null });
        if (wasOpen is true && !open.Any(recorded => recorded.Update == shown))
        {
            summary = summary with { FailedInstall = null };
        }

        if (summary.FailedInstall is null && open.LastOrDefault(recorded => recorded.Missing is not null) is { } newest)
        {
            return summary with { FailedInstall = new(newest.Update, WithReinstalled(newest)) };
        }

        return summary;
    }

    private static Refusal WithReinstalled(RecordedOutcome open)
    {
        if (open.Reinstalled is not { } names)
        {
            return open.Failure!;
        }

        return open.Failure! with { Message = $"{open.Failure.Message} {InstalledSince} {Wording.FirstOf(names, 5)}." };
    }

    // Updates that a task was only told to skip are not held, whereas a routine check lists the versions of a rollback as planned.
    private static int CountHeld(OperationRecord ended, PatchFindings found)
    {
        string[] holds = [.. (ended.Exceptions ?? []).SelectMany(hold => hold.PackageNames)];
        var held = found.Held.Count(package => package.Reason is not "excluded" || HoldChecks.Covers(holds, package.Name));
        var rolledBack = found.Packages
            .Count(package => (ended.Exceptions ?? []).Any(hold => HeldVersions.Holds(hold.Versions, package) is true));
        return held + rolledBack + found.KeptBack.Count;
    }

    private static int CountHeldFixes(OperationRecord ended, PatchFindings found) => CountHeld(ended, found with
    {
        Held = [.. found.Held.Where(package => package.Security)],
        Packages = [.. found.Packages.Where(package => package.Security)],
        KeptBack = [.. found.KeptBack.Intersect(found.KeptBackSecurity ?? [])],
    });

    private static int HeldAfterRollback(OperationRecord ended, PatchFindings found)
    {
        var patterns = (ended.Exceptions ?? []).Where(hold => hold.IsOfRollback).SelectMany(hold => hold.PackageNames).ToArray();
        return found.Held.Count(held => HoldChecks.Covers(patterns, held.Name));
    }
}
