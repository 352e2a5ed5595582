using NannyOrleans.Agent.Guests;
using NannyOrleans.Agent.Isolations;
using NannyOrleans.Agent.Jobs;
using NannyOrleans.Agent.Rollbacks;
using NannyOrleans.Protocol.Protections;

namespace NannyOrleans.Agent.Updates;

/// <summary>
/// Stops an isolated guest behind its filter before it is rolled back. While the guest runs, a reply that is queued in it reaches its
/// client as soon as the filter ends, and the rollback would then erase an acknowledged write.
/// </summary>
internal sealed class IsolatedRollback(ProtectedUpdate update, GuestIsolation isolation, GuestRollback rollback)
{
    private const string Held = "isolation-held";
    private const string Breached = "isolation-breach";

    private readonly PveGuest guest = update.Guest!;
    private readonly JobSteps journal = update.Journal;

    // This is not in the journal, because a later agent can't know whether the guest has run since.
    private DateTimeOffset? stoppedSince;

    /// <summary>Says what the rollback command would lose if it ran now; null for nothing.</summary>
    /// <param name="by">How long to wait for a lock that keeps the guest from being stopped.</param>
    public async Task<string?> FindLoss(DateTimeOffset by)
    {
        if (await isolation.HasHeld() && !journal.Has(Breached))
        {
            var breach = stoppedSince is null ? await StopBehindFilter(by) : null;
            breach ??= await FindLaterStart();
            await journal.Once(breach is null ? Held : Breached, breach ?? string.Empty);
            if (breach is null)
            {
                return null;
            }
        }

        if (update.Policy.Rollback is RollbackRule.WithData)
        {
            return null;
        }

        if (rollback.HasStopped && (!await guest.UntilIdle() || await guest.IsStopped()))
        {
            return "a client may have written to the guest, which could not be checked because it was already stopped";
        }

        return await update.Guard.PauseUnlessWritten(update.Evidence.Snapshot!.At);
    }

    /// <summary>Adds to the isolation's report what the rollback, or its refusal, has shown.</summary>
    public async Task Report(bool isRolledBack)
    {
        if (journal.Has(Breached))
        {
            isolation.NoteBreach(await journal.Once(Breached, string.Empty));
        }
        else if (journal.Has(Held) && isRolledBack)
        {
            isolation.NoteLosslessRollback();
        }
    }

    // Paused services accept no write that the stop would then kill, should the filter end first.
    private async Task<string?> StopBehindFilter(DateTimeOffset by)
    {
        string? breach = null;
        try
        {
            await new GuestLock(guest).WhenFree(by - guest.Node.Clock.GetUtcNow(), async () =>
            {
                stoppedSince = guest.Node.Clock.GetUtcNow();
                breach = await isolation.FindBreach(update.Guard.Pause);
                if (breach is null)
                {
                    await rollback.Stop();
                }
            });
        }
        catch (StepException failure)
        {
            return $"the guest could not be stopped ({PlainText.Of(failure.Message, 300)})";
        }

        return breach ?? await isolation.FindBreachAfterStop();
    }

    private async Task<string?> FindLaterStart() =>
        await guest.IsStopped() && !guest.WasStartedSince(stoppedSince!.Value) ? null : "the guest was started before its rollback";
}
