using NannyOrleans.Agent.Backups;
using NannyOrleans.Agent.Guests;
using NannyOrleans.Agent.HealthChecks;
using NannyOrleans.Agent.Jobs;
using NannyOrleans.Agent.Journal;
using NannyOrleans.Health.Checks;
using NannyOrleans.Health.Comparisons;
using NannyOrleans.Protocol.Ids;
using NannyOrleans.Protocol.Jobs;
using NannyOrleans.Protocol.Protections;

namespace NannyOrleans.Agent.Updates;

/// <summary>Looks at a guest some time after its update, and keeps its snapshot for as long as it is worse.</summary>
internal sealed class GuestWatch(PveGuest guest, JobId update, ProtectionOrder order)
{
    /// <summary>Probes, and settles the snapshots. A guest that can't be judged now ends the job as failed.</summary>
    public async Task Look(HealthChecker checker, JournalEntry entry)
    {
        var outcome = await checker.CheckLater();
        if (outcome.Failed is not [] && await GuestInterference.Find(guest, outcome, update.Time) is { } cause)
        {
            entry.Fail(cause);
            return;
        }

        var isUnhealthy = outcome.Failed is not [];
        string? warning = null;
        try
        {
            await Settle(keep: isUnhealthy, prune: !isUnhealthy && !order.Look!.IsUnhealthy);
        }
        catch (StepException failure) when (isUnhealthy)
        {
            warning = failure.Message; // the next look tries again, and a person must hear of this one
        }

        entry.Finish(JobOutcome.Succeeded, null, warning: warning, evidence: EvidenceOf(outcome));
    }

    /// <summary>What a later look reports.</summary>
    public static Evidence EvidenceOf(HealthOutcome outcome) =>
        new() { StillFailing = outcome.Failed.ToProbes(), InDoubt = outcome.Doubt is not null };

    /// <summary>Keeps the update's snapshot, removes those that a good update needs no more, or else releases the kept ones.</summary>
    public async Task Settle(bool keep, bool prune)
    {
        var snapshots = (await guest.Read()).Ours();
        if (keep)
        {
            await Keep(RestorePoint.Before(update, snapshots));
        }
        else if (prune)
        {
            guest.Node.Backups.SetKept(guest.Vmid, isKept: false);

            // With keep_days 0 the later ones go too: their updates have only waited for this look.
            var own = Array.Find(snapshots, snapshot => snapshot.Name == RestorePoint.NameFor(update));
            var now = guest.Node.Clock.GetUtcNow();
            var firstOfBatch = BatchKeeping.FirstOf(order, snapshots);
            await guest.Remove(snapshot => snapshot.Name != firstOfBatch
                && (!ApplicationKeeping.Keeps(snapshot, own, order.Policy) || snapshot.Until < now)
                && (!order.IsNightly || snapshot.Name == own?.Name || snapshot.Until < now)
                && !snapshot.Kept && !UpgradeKeeping.Keeps(snapshot, now) && (order.Policy.KeepDays is 0 || snapshot.At < own?.At));
        }
        else
        {
            await Release(guest, since: DateTimeOffset.MinValue);
        }
    }

    /// <summary>After a rollback that has made the guest well, releases the snapshots from then on. Gives a warning, or null.</summary>
    public static async Task<string?> AfterRollback(PveGuest guest, string snapshot, Evidence done)
    {
        try
        {
            if (done is { RolledBack: true, StillFailing: null or [] }
                && Array.Find((await guest.Read()).Ours(), point => point.Name == snapshot) is { } target)
            {
                await Release(guest, since: target.At);
            }

            return null;
        }
        catch (StepException failure)
        {
            return $"its snapshot is still kept: {failure.Message}";
        }
    }

    /// <summary>Reports a backup that the owner has of the state that a rollback has discarded. Returns the warning, or null.</summary>
    public static async Task<string?> ReportBackupSince(PveGuest guest, string snapshot, DateTimeOffset? rolledBackAt)
    {
        if ((await guest.Placement()).Conf is null)
        {
            return null;
        }

        var since = Array.Find((await guest.Read()).Ours(), point => point.Name == snapshot)?.At;
        return await new OwnersBackups(guest).ReportBackupOfBadUpdate(since, rolledBackAt);
    }

    private static async Task Release(PveGuest guest, DateTimeOffset since)
    {
        guest.Node.Backups.SetKept(guest.Vmid, isKept: false);

        // Also those that are not marked: a lock may have put their marking off.
        foreach (var snapshot in (await guest.Read()).Ours().Where(snapshot => snapshot.At >= since))
        {
            await guest.Release(snapshot.Name);
        }
    }

    private async Task Keep(RestorePoint? snapshot)
    {
        guest.Node.Backups.SetKept(guest.Vmid, isKept: true);
        try
        {
            if (snapshot is not null)
            {
                await guest.Keep(snapshot.Name);
            }
        }
        finally
        {
            // Also when a backup's lock has refused the above, but only when the failure is first found.
            if (order.Look is not { IsUnhealthy: true })
            {
                var backup = guest.Node.Backups.List(guest.Vmid).LastOrDefault(tracked => tracked.Point.At >= update.Time)?.Point;
                await new OwnersBackups(guest).ReportBackupOfBadUpdate((snapshot ?? backup)?.At ?? update.Time, until: null);
            }
        }
    }
}
