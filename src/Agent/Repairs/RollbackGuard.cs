using NannyOrleans.Agent.Guests;
using NannyOrleans.Agent.HealthChecks;
using NannyOrleans.Agent.Jobs;
using NannyOrleans.Health.Observations;
using NannyOrleans.Protocol.Inventories;

namespace NannyOrleans.Agent.Repairs;

/// <summary>Keeps an automatic rollback from discarding data. Without a guest, it is about the VM that the agent runs in.</summary>
internal sealed class RollbackGuard(HealthChecker checker, JobSteps journal)
{
    private const int SearchSeconds = 150;
    private const string Paused = "services-paused";

    // A snapshot's time has whole seconds, and is noted while it is being made.
    private const int MarginSeconds = 2;

    private readonly PveGuest? guest = checker.Guest;

    /// <summary>Says what a rollback would lose; null when nothing has been written since the snapshot.</summary>
    public async Task<string?> FindLoss(DateTimeOffset since)
    {
        var loss = await journal.Once("writes", async () => await Search(since, time => HealthScripts.ObserveWrites(time)) ?? "");
        return loss is "" ? null : loss;
    }

    /// <summary>
    /// Pauses the services and searches again, because they may have accepted a write in the meantime. If nothing would be lost, it returns
    /// null and leaves them paused for the rollback.
    /// </summary>
    public async Task<string?> PauseUnlessWritten(DateTimeOffset since)
    {
        // An earlier rollback command has stopped the guest, after a search that found nothing.
        if (guest is not null && journal.HasBegun("rollback") && await guest.IsStopped())
        {
            return null;
        }

        // An agent whose root is another directory doesn't own the processes around it.
        if (guest is null && checker.Host.Root is not "/")
        {
            return await Search(since, time => HealthScripts.ObserveWrites(time));
        }

        var isContainer = guest is not null && (await guest.Read()).Type is GuestType.Lxc;
        if (await Search(since, time => HealthScripts.PauseAndObserveWrites(time, isContainer)) is { } loss)
        {
            await Resume();
            return loss;
        }

        await journal.Once(Paused, string.Empty);
        return null;
    }

    /// <summary>Pauses a guest's services for a rollback that needs no search.</summary>
    public async Task Pause()
    {
        await journal.Once(Paused, string.Empty);
        await checker.Observer.RunInside(HealthScripts.PauseServices((await guest!.Read()).Type is GuestType.Lxc), SearchSeconds);
    }

    /// <summary>Resumes the services after a rollback that has failed.</summary>
    public Task ResumeIfPaused() => journal.Has(Paused) ? Resume() : Task.CompletedTask;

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

    private async Task<string?> Search(DateTimeOffset since, Func<long, string[]> createScript)
    {
        try
        {
            var script = createScript(await ConvertToGuestTime(since) - MarginSeconds);
            return WrittenData.DescribeLoss(await checker.Observer.RunInside(script, SearchSeconds), since);
        }
        catch (StepException failure)
        {
            return WrittenData.DescribeUnknown($"it could not be searched: {failure.Message}", since);
        }
    }

    private async Task Resume()
    {
        try
        {
            await checker.Observer.RunInside(HealthScripts.ResumeServices(), seconds: 30);
        }
        catch (StepException)
        {
            // The timer in the guest resumes them.
        }
    }
}
