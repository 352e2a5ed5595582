using System.Globalization;
using NannyOrleans.Agent.Guests;
using NannyOrleans.Agent.Jobs;
using NannyOrleans.Agent.Rollbacks;

namespace NannyOrleans.Agent.Updates;

/// <summary>How the stop and start of a release upgrade went.</summary>
/// <param name="WasStopped">False when the container could not even be stopped.</param>
/// <param name="Problem">What went wrong; null when the container runs again.</param>
/// <param name="Took">The time that is added to the time for a rollback.</param>
/// <param name="EndedAt">When it was over.</param>
internal sealed record RebootEnd(bool WasStopped, string? Problem, TimeSpan Took, DateTimeOffset EndedAt);

/// <summary>
/// Has Proxmox VE stop and start a container after its release upgrade, once. Only its start shows whether Proxmox VE accepts the new
/// release; a reboot from inside would not.
/// </summary>
internal sealed class UpgradeReboot(PveGuest guest, JobSteps steps)
{
    private const string Stopped = "restart-stopped";
    private const string TakenFromHa = "restart-ha";

    // A database may have much to write.
    private const string ShutdownSeconds = "180";

    private static readonly TimeSpan LockWait = TimeSpan.FromMinutes(15);

    // The rest of a longer one was a wait for a lock or for the agent, during which the container did work that a rollback loses.
    private static readonly TimeSpan LongestCounted = TimeSpan.FromMinutes(10);

    private readonly PveNode node = guest.Node;
    private readonly GuestLock others = new(guest);

    public async Task<RebootEnd> Run()
    {
        var began = await Time("restart-began");
        var problem = await steps.Once("restart", StopAndStart);
        var ended = await Time("restart-ended");
        var took = TimeSpan.FromTicks(Math.Clamp((ended - began).Ticks, 0, LongestCounted.Ticks));
        return new(steps.Has(Stopped), problem is "" ? null : problem, took, ended);
    }

    /// <summary>Gives the container back to HA, if the restart has taken it from there. One that is half rolled back stays out.</summary>
    public async Task ReturnToHa()
    {
        if (!steps.Has(TakenFromHa))
        {
            return;
        }

        var asked = await steps.Once(TakenFromHa, string.Empty);
        await guest.UntilQuorate();
        var place = await guest.Placement();
        if (place.HaAsked is not "ignored" || place.Conf?.Tags.Contains(GuestRollback.Tag) is true)
        {
            return;
        }

        try
        {
            await SetHa(asked);
        }
        catch (StepException failure)
        {
            throw new StepException($"HA ignores the container ({failure.Message}); run: ha-manager set ct:{guest.Vmid} --state {asked}");
        }
    }

    // Empty when it runs again.
    private async Task<string> StopAndStart()
    {
        try
        {
            await guest.UntilQuorate();
            await steps.Once(Stopped, Stop);
            await guest.UntilQuorate();
            await others.WhenFree(LockWait, guest.Start);
        }
        catch (StepException failure)
        {
            return PlainText.Of($"it could not be {(steps.Has(Stopped) ? "started" : "stopped")}: {failure.Message}", 600);
        }

        try
        {
            await ReturnToHa();
        }
        catch (StepException)
        {
            // The upgrade tries again at its end, and says so then.
        }

        return string.Empty;
    }

    private async Task<string> Stop()
    {
        await others.Wait(node.Clock.GetUtcNow() + LockWait);
        await TakeFromHa();
        await others.WhenFree(TimeSpan.FromMinutes(5), Shutdown);
        return "yes";
    }

    // HA would move a container that does not start to another host, where this agent cannot roll it back.
    private async Task TakeFromHa()
    {
        // A rollback reads the same step, and so knows the state from before.
        var asked = await steps.Once("ha", GuestRollback.AskedOfHa(await guest.Placement()));
        if (asked is "" or "ignored")
        {
            return;
        }

        await steps.Once(TakenFromHa, asked);
        await SetHa("ignored");
        await node.Until(async () => (await guest.Placement()).HaState is null or "ignored", TimeSpan.FromSeconds(30));
    }

    // An earlier agent's command may still be at it, so only the container's state counts.
    private async Task Shutdown()
    {
        try
        {
            if (!await guest.IsStopped())
            {
                await guest.Run("shutdown", "--timeout", ShutdownSeconds, "--forceStop", "1");
            }
        }
        catch (StepException)
        {
            if (!await guest.IsStopped())
            {
                throw;
            }
        }

        if (!await node.Until(guest.IsStopped, TimeSpan.FromMinutes(1)))
        {
            throw new StepException("it still runs after its shutdown");
        }
    }

    private Task<string> SetHa(string state) => node.Run("ha-manager", "set", $"ct:{guest.Vmid}", "--state", state);

    private async Task<DateTimeOffset> Time(string step)
    {
        var noted = await steps.Once(step, node.Clock.GetUtcNow().ToString("O", CultureInfo.InvariantCulture));
        return DateTimeOffset.Parse(noted, CultureInfo.InvariantCulture);
    }
}
