using NannyOrleans.Agent.Guests;
using NannyOrleans.Agent.Isolations;
using NannyOrleans.Agent.Jobs;
using NannyOrleans.Agent.Rollbacks;
using NannyOrleans.Health.Checks;
using NannyOrleans.Protocol.Protections;

namespace NannyOrleans.Agent.Updates;

/// <summary>
/// Stops an isolated guest behind its filter before it is rolled back. While the guest runs, a reply that is queued in it reaches its
/// client as soon as the filter ends, and the rollback would then erase an acknowledged write.
/// </summary>
internal sealed class IsolatedRollback(ProtectedUpdate update, GuestIsolation isolation, GuestRollback rollback)
{
    private const string Stopping = "isolation-shutdown";
    private const string Held = "isolation-held";
    private const string Breached = "isolation-breach";
    private const string Started = "the guest was started before its rollback";

    private readonly PveGuest guest = update.Guest!;
    private readonly JobSteps journal = update.Journal;

    /// <summary>Shuts the guest down behind its filter. Returns false if a client may have reached it since its snapshot.</summary>
    /// <param name="by">How long to wait for a lock that keeps the guest from being shut down.</param>
    /// <exception cref="StepException">The guest could not be shut down.</exception>
    public async Task<bool> ShutDownUnreached(DateTimeOffset by)
    {
        if (!await isolation.HasHeld() || journal.Has(Breached))
        {
            return false;
        }

        var breach = await StopBehindFilter(by);
        breach ??= await guest.IsStopped() && !WasStarted() ? null : Started;
        await journal.Once(breach is null ? Held : Breached, breach ?? string.Empty);
        return breach is null;
    }

    /// <summary>Ends the isolation after the rollback command. Somebody may have started the guest while that was launched.</summary>
    public async Task EndIsolation()
    {
        // A later agent would also see the start that follows the rollback.
        if (await journal.Once("isolation-started", journal.Has(Held) && WasStarted() ? Started : string.Empty) is Started)
        {
            await journal.Once(Breached, Started);
        }

        await isolation.End();
    }

    /// <summary>Reports what the rollback has shown. A guest that was rebooted in vain gets its health checks again.</summary>
    public async Task<Evidence> Conclude(Evidence back)
    {
        if (journal.Has(Breached))
        {
            isolation.NoteBreach(await journal.Once(Breached, string.Empty));
        }
        else if (journal.Has(Held) && back.RolledBack)
        {
            isolation.NoteLosslessRollback();
        }

        if (back.RolledBack || !rollback.HasRebooted)
        {
            return back;
        }

        var checks = await journal.Once("after-refused-rollback", async () =>
        {
            var outcome = await update.Checker.CheckAfter(update.Evidence.Before!, isBooting: true);
            return new Evidence { Failed = outcome.Failed.ToProbes() };
        });
        update.Evidence = update.Evidence with { Failed = [.. update.Evidence.Failed!.UnionBy(checks.Failed!, check => check.Name)] };
        var start = back.StillFailing?.FirstOrDefault(check => check.Name == $"{CheckId.Machine}");
        var state = start is null ? "has been started again" : $"could not be started again ({start.Problem})";
        return back with { NoRollback = $"{back.NoRollback}. The guest was stopped for the rollback, and {state}" };
    }

    private async Task<string?> StopBehindFilter(DateTimeOffset by)
    {
        string? breach = null;
        var attempt = 0;
        await new GuestLock(guest).WhenFree(by - guest.Node.Clock.GetUtcNow(), () => rollback.ShutDown(++attempt, async () =>
        {
            breach = await isolation.FindBreach();
            if (breach is null)
            {
                await journal.Once(Stopping, string.Empty);
            }

            return breach is null;
        }));
        return breach ?? await isolation.FindBreachAfterStop();
    }

    private bool WasStarted() => guest.FindLastStart()?.AddSeconds(1) >= journal.EndedAt(Stopping);
}
