using NannyOrleans.Agent.Guests;
using NannyOrleans.Agent.HealthChecks;
using NannyOrleans.Agent.Jobs;
using NannyOrleans.Health.Observations;
using NannyOrleans.Protocol.Inventories;

namespace NannyOrleans.Agent.Repairs;

/// <summary>
/// Tells the owner what a manual rollback would discard. It never permits one, because it can't see what a program has in memory. Without a
/// guest, it is about the VM that the agent runs in.
/// </summary>
internal sealed class WrittenDataSearch(HealthChecker checker, JobSteps journal)
{
    private const int SearchSeconds = 150;

    // A snapshot's time has whole seconds, and is noted while it is being made.
    private const int MarginSeconds = 2;

    private readonly PveGuest? guest = checker.Guest;

    /// <summary>Says what a rollback to a snapshot of that time would or might discard.</summary>
    public Task<string> DescribeLoss(DateTimeOffset since) => journal.Once("written-data", async () =>
    {
        try
        {
            var script = HealthScripts.ObserveWrites(await ConvertToGuestTime(since) - MarginSeconds);
            return WrittenData.DescribeLoss(await checker.Observer.RunInside(script, SearchSeconds), since);
        }
        catch (StepException failure)
        {
            return WrittenData.DescribePossibleLoss($"it could not be searched: {failure.Message}", since);
        }
    });

    // A container shares its host's clock. A VM's is read before the host's, so a slow answer only makes the result earlier.
    private async Task<long> ConvertToGuestTime(DateTimeOffset time)
    {
        if (guest is null || (await guest.Read()).Type is GuestType.Lxc)
        {
            return time.ToUnixTimeSeconds();
        }

        if (!long.TryParse(await checker.Observer.RunInside(HealthScripts.ReadClock(), seconds: 30), out var guestNow))
        {
            throw new StepException("its clock can't be read");
        }

        return guestNow - (long)Math.Ceiling((checker.Clock.GetUtcNow() - time).TotalSeconds);
    }
}
