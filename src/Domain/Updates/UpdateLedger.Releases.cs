using NannyOrleans.Domain.Guests;
using NannyOrleans.Domain.Operations;
using NannyOrleans.Protocol.Jobs;

namespace NannyOrleans.Domain.Updates;

// Release upgrades and rehearsals. The next release is nothing that a machine lacks, so that source has no ledger. An upgrade is noted
// with the packages, all of which it replaces.
public static partial class UpdateLedger
{
    /// <summary>Names the source in whose ledger an operation's end is noted.</summary>
    public static string SourceOf(OperationRecord operation) =>
        operation.Work.IsOfRelease() ? SourceName.Packages : operation.Source;

    // Null for what says nothing of the machine's updates. What fails on a copy has not happened to the original.
    private static OperationRecord? AboutMachine(OperationRecord ended)
    {
        // A download is limited to what one installation takes, and a mirror that fails is no fault of the machine.
        if (!ended.Work.IsInLedger())
        {
            return null;
        }

        if (ended.Work is not WorkKind.Rehearsal)
        {
            return ended;
        }

        var hasCheckedOriginal = ended.Findings is { Mode: PatchMode.DryRun, Error: null };
        return hasCheckedOriginal ? ended with { Status = OperationStatus.Succeeded, Failure = null } : null;
    }

    // Its document says nothing of the updates of the new release. Being applied and unknown makes a check due.
    private static PatchState AfterUpgrade(PatchState? known, OperationRecord upgrade)
    {
        var failed = upgrade.Failure is { } failure ? new FailedPatch(upgrade.Id, failure) { IsOfRelease = true } : null;
        var mayHaveBegun = MayHaveBegun(upgrade);
        if (!mayHaveBegun && known is not null)
        {
            return known with { FailedInstall = failed };
        }

        return Unknown(upgrade) with { Applied = mayHaveBegun, FailedInstall = failed };
    }

    private static string? UnfinishedAfter(string? known, OperationRecord ended)
    {
        if (ended is { Work: WorkKind.Rollback, Status: OperationStatus.Succeeded })
        {
            return null;
        }

        // The script of packages fails while an upgrade is unfinished, so a person has repaired it. A custom script does not look.
        var hasRunOnPackages = ended is { Source: SourceName.Packages, Mode: not null, Script.Signer: ScriptSigner.Catalogue };
        if (hasRunOnPackages && ended.Status is OperationStatus.Succeeded)
        {
            return null;
        }

        var hasLeftNothing = ended.Evidence is { RolledBack: true } || ended.Findings is { Held: [_, ..] }
            || ended.Failure?.Code is JobCode.UpgradeBlocked or JobCode.NoProtection or OperationMachine.PlanChanged;
        if (ended.Work is not WorkKind.ReleaseUpgrade || !MayHaveBegun(ended) || hasLeftNothing)
        {
            return known;
        }

        return InstalledBy(ended) is null ? ReleaseStep.PinnedIn(ended)?.To : null;
    }

    // Of an end that was lost, not even the start may be known.
    private static bool MayHaveBegun(OperationRecord upgrade) =>
        upgrade.StartedAt is not null || upgrade.Status is OperationStatus.Interrupted or OperationStatus.Succeeded;

    // Old packages must not be matched against the advisories of the new release.
    private static bool HasReplacedPackages(OperationRecord ended) =>
        ended.Work is WorkKind.ReleaseUpgrade && InstalledBy(ended) is { Packages: [_, ..] };

    // A container that was rolled back lacks no package, so the next check would hide the failure before a person has seen it.
    private static FailedPatch? FailedUpgrade(PatchState? known) =>
        known?.FailedInstall is { IsOfRelease: true, Failure.Code: not Cancelled } failed ? failed : null;
}
