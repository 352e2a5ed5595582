using NannyOrleans.Agent.Guests;
using NannyOrleans.Agent.HealthChecks;
using NannyOrleans.Agent.Jobs;
using NannyOrleans.Agent.Journal;
using NannyOrleans.Agent.Linux;
using NannyOrleans.Protocol.Jobs;
using NannyOrleans.Protocol.Protections;

namespace NannyOrleans.Agent.Reboots;

/// <summary>
/// The probes before and after a restart that other work brings about. They change nothing, so an agent that comes back begins again.
/// Without a <paramref name="guest"/> they are of this machine.
/// </summary>
internal sealed class RestartedGuest(Host host, PveGuest? guest, Prober prober, ProtectionOrder order, JournalEntry entry)
{
    // Proxmox VE starts its guests one after the other, and a guest may have a delay.
    private static readonly TimeSpan StartTimeout = TimeSpan.FromMinutes(10);
    private static readonly TimeSpan LockTimeout = TimeSpan.FromMinutes(15);

    /// <summary>Probes, and ends the job.</summary>
    public async Task Run(JobProgress progress)
    {
        try
        {
            if (order.Look!.IsBeforeRestart)
            {
                await Before(progress);
            }
            else
            {
                await After(progress);
            }
        }
        catch (Exception failure) when (failure is StepException or UnreadableException)
        {
            entry.Fail(Cause.Unknown(failure.Message));
        }
    }

    private async Task Before(JobProgress progress)
    {
        entry.ThrowIfTooLate(); // also for an agent that comes back: the guest may have restarted by now
        Begin(progress);
        var probes = (await prober.Look()).Probes;
        if (probes is [{ Name: ProbeResult.Guest, Problem: { } silent }])
        {
            entry.Fail(Cause.Unknown(silent));
            return;
        }

        entry.Finish(JobOutcome.Succeeded, null, evidence: new() { Before = probes });
    }

    private async Task After(JobProgress progress)
    {
        if (order.Before is not [_, ..] before)
        {
            entry.Fail(new(JobCode.NotStarted, "it could not be probed before the restart"));
            return;
        }

        if (guest is not null && !await HasStarted(guest, before, progress))
        {
            return;
        }

        Begin(progress);
        var outcome = await prober.Watch(before, boots: true);
        if (guest is not null && outcome.Failed is not [] && await IsLocked(guest))
        {
            // A backup may have stopped or frozen it.
            await guest.Node.Until(async () => !await IsLocked(guest), LockTimeout);
            outcome = await prober.Watch(before, boots: true);
        }

        if (guest is not null && outcome.Failed is not [] && await CannotJudge(guest) is { } cause)
        {
            entry.Fail(cause);
            return;
        }

        End(before, outcome);
    }

    // False when the job has ended. That comes before its start, so that the server can send it after a guest that has moved.
    private async Task<bool> HasStarted(PveGuest awaited, IReadOnlyList<ProbeResult> before, JobProgress progress)
    {
        if (!await IsWaitOver(awaited))
        {
            progress.WaitsFor("the start of the guest");
            await awaited.Node.Until(async () => entry.IsCancelled || await IsWaitOver(awaited), StartTimeout);
        }

        if (entry.IsCancelled)
        {
            entry.Finish(JobOutcome.Cancelled, "cancelled before it was started");
            return false;
        }

        var place = await awaited.Placement();
        if (place.Conf is not null && !await awaited.IsStopped())
        {
            return true;
        }

        if (await CannotJudge(awaited) is { } cause)
        {
            entry.Fail(cause);
            return false;
        }

        Begin(progress);

        // That is its owner's setting. A rolling update starts each guest again that it has stopped.
        if (place is { HaManaged: false, Conf.OnBoot: false } && entry.Received.Job.Campaign is null)
        {
            entry.Finish(JobOutcome.Succeeded, null, warning: "It was not probed. It stays stopped, since Start at boot is off.");
            return false;
        }

        End(before, new([new(ProbeResult.Guest, Prober.Stopped)], null, []));
        return false;
    }

    private static async Task<bool> IsWaitOver(PveGuest awaited)
    {
        try
        {
            var place = await awaited.Placement();
            if (place.Conf is not { } conf)
            {
                return true;
            }

            var startsByItself = place.HaManaged ? place.HaAsked is not "stopped" : conf.OnBoot;
            return !startsByItself || !await awaited.IsStopped();
        }
        catch (Exception failure) when (failure is StepException or UnreadableException)
        {
            return false; // its host is still booting
        }
    }

    private static async Task<bool> IsLocked(PveGuest probed) => (await probed.Placement()).Conf?.Lock is not null;

    private static async Task<Cause?> CannotJudge(PveGuest probed) => await probed.Placement() switch
    {
        { Conf: null } => new(JobCode.NotOnNode, $"guest {probed.Vmid} is not on this host"),
        { Conf.Lock: { } held } => new(JobCode.Locked, $"the guest is locked ({held})"),
        { HaAsked: "stopped" } => new(JobCode.ContainerNotRunning, "HA was asked to stop it"),
        _ => null,
    };

    private void Begin(JobProgress progress)
    {
        if (entry.Started is null)
        {
            entry.Start(host.BootId());
        }

        progress.Running();
    }

    // Nothing is undone or held, so a failure counts whatever its cause is.
    private void End(IReadOnlyList<ProbeResult> before, ProbeOutcome outcome)
    {
        var evidence = new Evidence { Before = before, StillFailing = outcome.Failed };
        if (outcome.Failed is [])
        {
            var watched = outcome.Restarted is [] || order.Policy.LookAgainSeconds is 0 ? null : outcome.Restarted;
            entry.Finish(JobOutcome.Succeeded, null, evidence: evidence with { Watched = watched });
            return;
        }

        var detail = $"It was stopped for the restart of its host. Worse after that: {ProbeResult.Summary(outcome.Failed)}.";
        entry.Finish(JobOutcome.Failed, detail, code: JobCode.WorseAfterRestart, evidence: evidence);
    }
}
