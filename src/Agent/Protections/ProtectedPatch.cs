using NannyOrleans.Agent.Jobs;
using NannyOrleans.Agent.Journal;
using NannyOrleans.Protocol.Jobs;
using NannyOrleans.Protocol.Protections;

namespace NannyOrleans.Agent.Protections;

/// <summary>
/// One update with its protection: probes, snapshot or backup, the update, probes again, and back if the guest is worse. Without a guest
/// the update is of this machine, and the server has its host do the rest.
/// </summary>
internal sealed class ProtectedPatch(
    PatchJob job, JournalEntry entry, JobSteps steps, PveGuest? guest, GuestSaving? saving, Prober prober, JobProgress progress)
{
    private readonly JournalEntry patch = entry.AsStep();
    private readonly Protection policy = job.Protection!.Policy;
    private readonly List<string?> warnings = [];

    public async Task Run(PatchHandler patches, PatchVmHandler vms, CancellationToken stopping)
    {
        var evidence = new Evidence();
        try
        {
            if (steps.Has("before") || await Prepare(patches, stopping))
            {
                evidence = await Protect();
            }

            if (patch.End is null)
            {
                await StartAfterBoot();
                await (job is PatchVm vm ? vms.Run(vm, patch, progress, stopping) : patches.Run(job, patch, progress, stopping));
            }
        }
        catch (TooLateException e)
        {
            patch.Fail(new(JobCode.TooLate, e.Message));
        }

        var end = patch.End!;
        evidence = await Judge(evidence, end);
        if (evidence.Verdict() is var (code, message))
        {
            end = end with { Outcome = JobOutcome.Failed, Code = code, Detail = message };
        }

        warnings.Add(await patches.Stopped.StopAgain(job, entry, stopping));
        var warning = string.Join("; ", warnings.OfType<string>().Distinct());
        entry.Finish(end.Outcome, end.Detail, end.ExitCode, warning: warning is "" ? null : warning, code: end.Code, evidence: evidence);
    }

    private async Task<bool> Prepare(PatchHandler patches, CancellationToken stopping)
    {
        if (patch.End is null && await patches.Preparation.Run(job, patch, progress, stopping) is (var refusal, null))
        {
            Refuse(refusal);
        }

        return patch.End is null;
    }

    private async Task<Evidence> Protect()
    {
        var before = (await steps.Once("before", async () => new Evidence { Before = await prober.Look() })).Before!;
        if (before is [{ Problem: { } silent }])
        {
            var stopped = job is PatchVm ? JobCode.VmNotRunning : JobCode.ContainerNotRunning;
            Refuse(new(silent is Prober.Stopped ? stopped : JobCode.NoProtection, $"the guest cannot be probed: {silent}"));
            return new();
        }

        await steps.Once("boot", guest?.Node.Host.BootId() ?? string.Empty);
        var made = saving is null ? new() : await saving.Save(progress);
        if (made.Snapshot is { } snapshot && patch.Started is null && !await IsFresh(snapshot))
        {
            await steps.Once("stale", snapshot.Name);
        }

        made = steps.Has("stale") ? new() { Unprotected = "its snapshot was gone or too old when the update could begin" } : made;
        if (made.Unprotected is { } reason && policy.IsRequired())
        {
            Refuse(entry.IsCancelled ? null : new(JobCode.NoProtection, reason));
        }

        var hasServer = before.Any(one => one.Name is ProbeScript.Server);
        return made with
        {
            Before = before,
            NoRollback = hasServer
            ? "this server runs in it, and would forget its work" : made.NoRollback
        };
    }

    private async Task<Evidence> Judge(Evidence evidence, JobEnd end)
    {
        var result = PatchResult.Of(EndReport.Of(patch, end));
        if (result is not PatchEffect.Nothing)
        {
            evidence = await steps.Once("after", async () =>
            {
                var worse = await prober.Worse(evidence.Before!, boots: await StartAfterBoot());

                // A name server that is away is why such an update failed, and not its doing.
                worse = [.. worse.Where(one => result is not PatchEffect.Tried || one.Name is not ProbeScript.Dns)];
                var isBroken = result is PatchEffect.Broken && worse is []
                    && !evidence.Before!.Any(one => one is { Name: ProbeScript.Packages, Problem: not null });
                return evidence with
                {
                    Failed = isBroken ? [new(ProbeScript.Packages, PlainText.Of(end.Detail ?? "broken", 600))] : worse,
                    NoRollback = evidence.NoRollback ?? (worse is [{ Name: ProbeResult.Guest } silent] ? OtherCause(silent, end) : null),
                };
            });
        }

        if (evidence is { Failed: [_, ..], Snapshot: { } snapshot, NoRollback: null })
        {
            // Only an exit code has a time of its own: another end is as late as the agent that noticed it.
            var by = policy.RollbackBy(snapshot, end.ExitCode is null ? null : end.CompletedAt - end.StartedAt);
            return evidence.After(
                await new GuestRollback(guest!, steps).Run(snapshot.Name, by, () => prober.Worse(evidence.Before!, true)));
        }

        if (evidence is { Snapshot: not null, Failed: null or [] }
            && (result is PatchEffect.Nothing || end.Outcome is JobOutcome.Succeeded))
        {
            await Warn(() => saving!.Prune(changed: result is not PatchEffect.Nothing));
        }

        await StartAfterBoot();
        return evidence;
    }

    // A guest that has left is refused by the update itself.
    private async Task<bool> IsFresh(RestorePoint snapshot) => (await guest!.Placement()).Conf is null
        || (guest.Node.Clock.GetUtcNow() < policy.RollbackBy(snapshot, null) && (await guest.Read()).Ours().Contains(snapshot));

    // Why a guest may be silent without the update's fault.
    private string? OtherCause(ProbeResult silent, JobEnd end) => guest?.StoppedBy(end.StartedAt) switch
    {
        { } user => $"{user} has stopped it",
        _ when silent.Problem is Prober.Unknown => silent.Problem,
        _ => null,
    };

    // A guest that ran when the power went may not start with its host: it has no onboot, or had a lock of ours.
    private async Task<bool> StartAfterBoot()
    {
        if (guest?.Node.Host.BootId() is not { } boot || !steps.Has("boot") || await steps.Once("boot", boot) == boot)
        {
            return false;
        }

        await Warn(guest.Start);
        return true;
    }

    private async Task Warn(Func<Task> work)
    {
        try
        {
            await work();
        }
        catch (StepException failure)
        {
            warnings.Add(failure.Message);
        }
    }

    private void Refuse(Cause? why)
    {
        if (patch.End is null)
        {
            patch.Finish(why is null ? JobOutcome.Cancelled : JobOutcome.Failed, why?.Text
                ?? "cancelled before it was started", code: why?.Code);
        }
    }
}
