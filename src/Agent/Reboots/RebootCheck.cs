using NannyOrleans.Agent.Guests;
using NannyOrleans.Agent.HealthChecks;
using NannyOrleans.Agent.Jobs;
using NannyOrleans.Agent.Journal;
using NannyOrleans.Agent.Linux;
using NannyOrleans.Health.Checks;
using NannyOrleans.Health.Comparisons;
using NannyOrleans.Protocol.Jobs;
using NannyOrleans.Protocol.Protections;
using NannyOrleans.Readers;

namespace NannyOrleans.Agent.Reboots;

/// <summary>
/// The health checks around a reboot of a machine, or of its host. A new version that its package didn't start runs for the first time
/// after that. Without a <paramref name="guest"/>, they check the agent's own machine.
/// </summary>
internal sealed class RebootCheck(Host host, PveGuest? guest, HealthChecker checker, ProtectionOrder order, JournalEntry entry)
{
    // Proxmox VE starts its guests one after another, and each may have a delay.
    private static readonly TimeSpan StartTimeout = TimeSpan.FromMinutes(10);
    private static readonly TimeSpan LockTimeout = TimeSpan.FromMinutes(15);

    /// <summary>
    /// Checks, reboots, checks again, and ends the job. A machine that can't be checked is still rebooted, except in a
    /// rolling update, which would go on to the next node without knowing.
    /// </summary>
    public async Task RunAround(JobSteps journal, Func<JournalEntry, Task> reboot)
    {
        var before = (await journal.Once("before", async () => new Evidence { Before = await checker.CheckBefore() })).Before!;
        var step = entry.AsStep();
        var isOfCampaign = entry.Received.Job is RebootHost { Plan: not null };
        if (isOfCampaign && step is { Started: null, End: null } && before.FindSilence() is { } cause)
        {
            step.Fail(Cause.NotReady($"not rebooted, because its health checks can't be run: {cause}"));
        }

        if (step.End is null)
        {
            await reboot(step);
        }

        var end = step.End!;
        if (entry.Received.Job.RestartCheck is not null && end.Outcome is JobOutcome.Failed && step.Started is null)
        {
            // An unattended reboot that never began has not failed; it is called off.
            var code = end.Code is JobCode.RebootNeedsPerson ? end.Code : JobCode.RebootPostponed;
            entry.Finish(JobOutcome.Cancelled, end.Detail, code: code);
        }
        else if (end.Outcome is not JobOutcome.Succeeded)
        {
            entry.Finish(end.Outcome, end.Detail, end.ExitCode, warning: end.Warning, code: end.Code, evidence: end.Evidence);
        }
        else if (before.FindSilence() is { } silence)
        {
            var warning = $"its services were not checked, because it did not answer before the reboot: {silence}";
            entry.Finish(JobOutcome.Succeeded, end.Detail, end.ExitCode, warning: warning);
        }
        else
        {
            await Finish(before, await checker.CheckAfter(before, isBooting: true), end);
        }
    }

    /// <summary>
    /// Runs the check before or after a reboot that other work brings about, and ends the job. It changes nothing, so a restarted agent
    /// simply begins again.
    /// </summary>
    public async Task RunAlone(JobProgress progress)
    {
        try
        {
            await (order.Look!.IsBeforeRestart ? CheckBefore(progress) : CheckAfterHost(progress));
        }
        catch (Exception failure) when (failure is StepException or UnreadableException)
        {
            entry.Fail(Cause.Unknown(failure.Message));
        }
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

    private async Task CheckBefore(JobProgress progress)
    {
        entry.ThrowIfTooLate(); // also for a restarted agent, because the guest may have rebooted by now
        Begin(progress);
        var before = await checker.CheckBefore();
        if (before.FindSilence() is { } silence)
        {
            entry.Fail(Cause.Unknown($"{silence}"));
            return;
        }

        var pending = (await ListPendingKeys()).Select(key => new HealthResult(new(CheckType.PendingChange, key), Failure: null));
        entry.Finish(JobOutcome.Succeeded, null, evidence: new() { Before = [.. before, .. pending.ToProbes()] });
    }

    private async Task<string[]> ListPendingKeys() => guest is null ? [] : (await guest.Read()).PendingKeys;

    // A VM that was migrated live still has its pending changes.
    private async Task<string?> DescribeAppliedChanges(IReadOnlyList<ProbeResult> before)
    {
        string[] earlier = [.. before.ToChecks().Where(old => old.Id.Type is CheckType.PendingChange).Select(old => old.Id.Name)];
        if (earlier.Length is 0)
        {
            return null;
        }

        var applied = string.Join(", ", earlier.Except(await ListPendingKeys()));
        return applied is "" ? null : $"the reboot has applied its pending changes in Proxmox VE ({applied})";
    }

    private async Task CheckAfterHost(JobProgress progress)
    {
        if (order.Before is not [_, ..] before)
        {
            entry.Fail(new(JobCode.NotStarted, "it could not be checked before the restart"));
            return;
        }

        if (guest is not null && !await WaitForStart(guest, before, progress))
        {
            return;
        }

        Begin(progress);
        var outcome = await checker.CheckAfter(before, isBooting: true);
        if (guest is not null && outcome.Failed is not [] && await IsLocked(guest))
        {
            // A backup may have stopped or frozen it.
            await guest.Node.Until(async () => !await IsLocked(guest), LockTimeout);
            outcome = await checker.CheckAfter(before, isBooting: true);
        }

        if (guest is not null && outcome.Failed is not [] && await GuestInterference.Find(guest) is { } cause)
        {
            entry.Fail(cause);
            return;
        }

        await Finish(before, outcome, ownReboot: null);
    }

    // Returns false when the job has ended. That happens before its start, so that the server can resend it to a guest that has migrated.
    private async Task<bool> WaitForStart(PveGuest awaited, IReadOnlyList<ProbeResult> before, JobProgress progress)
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

        if (await GuestInterference.Find(awaited) is { } cause)
        {
            entry.Fail(cause);
            return false;
        }

        Begin(progress);

        // That is the owner's setting. A rolling update, however, starts every guest that it has stopped.
        if (place is { HaManaged: false, Conf.OnBoot: false } && entry.Received.Job.Campaign is null)
        {
            entry.Finish(JobOutcome.Succeeded, null, warning: "It was not checked. It stays stopped, since Start at boot is off.");
            return false;
        }

        await Finish(before, new([new(CheckId.Machine, FailureType.Stopped)], Doubt: null), ownReboot: null);
        return false;
    }

    private void Begin(JobProgress progress)
    {
        if (entry.Started is null)
        {
            entry.Start(host.BootId());
        }

        progress.Running();
    }

    // Nothing is rolled back or held after a reboot, so a failure counts whatever its cause is.
    private async Task Finish(IReadOnlyList<ProbeResult> before, HealthOutcome outcome, JobEnd? ownReboot)
    {
        var hasBootedWithHost = ownReboot is null && outcome.HasBooted;
        var evidence = new Evidence { Before = before, StillFailing = outcome.Failed.ToProbes(), HasBooted = hasBootedWithHost };
        var applied = await DescribeAppliedChanges(before);
        if (outcome.Failed is [])
        {
            evidence = evidence with { Watched = order.Policy.LookAgainSeconds is 0 ? null : outcome.ListWatched() };
            var warning = ownReboot?.Warning ?? outcome.Warning;
            if (applied is not null)
            {
                warning = warning is null ? applied : $"{applied}; {warning}";
            }

            entry.Finish(JobOutcome.Succeeded, ownReboot?.Detail, ownReboot?.ExitCode, warning: warning, evidence: evidence);
            return;
        }

        var summary = CheckText.Summarize(outcome.Failed);
        var detail = ownReboot is null
            ? $"Health checks have failed since the update or reboot of its host: {summary}."
            : $"Health checks have failed since its reboot: {summary}.";
        if (applied is not null)
        {
            detail += $" {Wording.Capital(applied)}.";
        }

        if (ProviderRule.FindBroken(await checker.Providers.Observe()) is { } broken)
        {
            detail += $" {Wording.Capital(broken)}.";
        }

        entry.Finish(
            JobOutcome.Failed, detail, ownReboot?.ExitCode, warning: ownReboot?.Warning, code: JobCode.UnhealthyAfterReboot,
            evidence: evidence);
    }
}
