using NannyOrleans.Domain.Guests;
using NannyOrleans.Domain.Operations;
using NannyOrleans.Domain.Updates;
using NannyOrleans.Protocol.Jobs;

namespace NannyOrleans.Domain.Schedules;

/// <summary>A version that was rolled back on a test machine, or has left it worse.</summary>
/// <param name="Machine">The machine's id.</param>
/// <param name="Version">The version.</param>
public sealed record RingRejection(string Machine, PackageVersion Version)
{
    /// <summary>Stands for each version of a package that has failed to install, as long as nobody knows which one it was.</summary>
    public const string AnyVersion = "*";

    /// <summary>Lists the updates of a ledger that speak against their versions.</summary>
    public static IEnumerable<RecordedOutcome> In(MachineUpdates ledger) => UpdateLedger.LaterOutcomes(ledger)
        .DistinctBy(recorded => recorded.Update)
        .Where(recorded => recorded.Outcome is UpdateOutcome.RolledBack or UpdateOutcome.Unhealthy || IsOfSomeProjects(recorded));

    /// <summary>Lists the versions of such an update. One that the machine has got again since is not among them.</summary>
    /// <param name="update">The update.</param>
    /// <param name="recorded">What its ledger says of it.</param>
    /// <param name="system">See <see cref="RunTarget.System"/>.</param>
    public static IEnumerable<RingRejection> Of(OperationRecord update, RecordedOutcome recorded, string system)
    {
        if (IsOfSomeProjects(recorded))
        {
            var blamed = (update.Findings?.Traits ?? []).Where(traits => traits.HalfInstalled);
            var undone = blamed.Select(traits => new PackageChange(traits.Name, null, traits.Version, Security: false, Origin: null));
            return RingVersions.Of(undone, update, system).Select(version => new RingRejection(update.Target, version));
        }

        // A revert has shown which packages are to blame.
        if (update.Evidence?.IsReverted() is true || recorded.Failure?.Code is JobCode.Reverted)
        {
            var reverted = (recorded.Missing ?? [])
                .Select(item => new PackageChange(item.Name, null, item.Version ?? AnyVersion, false, null));
            return RingVersions.Of(reverted, update, system).Select(version => new RingRejection(update.Target, version));
        }

        var failed = (update.Findings?.Failed ?? []).Select(name =>
        {
            var version = recorded.FailedVersions?.FirstOrDefault(item => item.Name == name)?.Version;
            return new PackageChange(name, null, version ?? AnyVersion, Security: false, Origin: null);
        });
        var items = (update.Findings?.Packages ?? []).Concat(failed).Where(item => recorded.Reinstalled?.Contains(item.Name) is not true);
        return RingVersions.Of(items, update, system).Select(version => new RingRejection(update.Target, version));
    }

    private static bool IsOfSomeProjects(RecordedOutcome recorded) =>
        recorded is { Outcome: UpdateOutcome.Failed, Failure.Code: JobCode.ProjectRolledBack };
}
