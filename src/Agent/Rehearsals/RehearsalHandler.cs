using NannyOrleans.Agent.Guests;
using NannyOrleans.Agent.Jobs;
using NannyOrleans.Agent.Journal;
using NannyOrleans.Agent.Updates;
using NannyOrleans.Protocol.Jobs;

namespace NannyOrleans.Agent.Rehearsals;

/// <summary>Carries out the jobs that try an update on a copy of their container.</summary>
internal sealed class RehearsalHandler(PveNode node, PatchHandler patches, PatchVmHandler vms, StorageRoom room)
    : IJobHandler<PatchGuest>, IDisposable
{
    /// <summary>Whether probes may run commands that the server names, which nobody has signed.</summary>
    public bool RunsCommands { get; init; }

    /// <summary>The room on this host's storages, shared with the updates.</summary>
    public StorageRoom Room => room;

    /// <summary>Held by the rehearsal that has a copy.</summary>
    public SemaphoreSlim Turn { get; } = new(1);

    /// <inheritdoc/>
    public async Task Run(PatchGuest job, JournalEntry entry, JobProgress progress, CancellationToken stopping)
    {
        job = job with { Protection = job.Protection ?? new(new(), string.Empty) };
        if (entry.Started is null && !await Begin(job, entry, progress, stopping))
        {
            return;
        }

        progress.Running();
        await new Rehearsal(this, job, entry, progress, new(node with { Stopping = stopping }, job.Vmid)).Run();
    }

    /// <summary>Makes what runs the scripts of a job.</summary>
    public UpdateRuns Runs(JournalEntry entry, JobSteps steps, JobProgress progress, CancellationToken stopping) =>
        new(entry, steps, patches, vms, progress, node.Clock, stopping);

    public void Dispose() => Turn.Dispose();

    private async Task<bool> Begin(PatchGuest job, JournalEntry entry, JobProgress progress, CancellationToken stopping)
    {
        if (Refusal(job) is { } wrong)
        {
            entry.Fail(wrong);
            return false;
        }

        var (refusal, script) = await patches.Preparation.Run(RehearsalSteps.OneRun(job), entry, progress, stopping);
        if (script is not null)
        {
            entry.Start(node.Host.BootId());
        }
        else if (refusal is not null)
        {
            entry.Fail(refusal);
        }
        else
        {
            entry.Finish(JobOutcome.Cancelled, "cancelled before it was started");
        }

        return script is not null;
    }

    private Cause? Refusal(PatchGuest job)
    {
        if (job.Mode is not PatchMode.DryRun)
        {
            return Cause.Invalid("a rehearsal installs nothing in the container itself, so its mode must be dry-run");
        }

        if (job is not { Source: null or "packages" or "release", Applications: null, Part: null })
        {
            return Cause.Invalid("only an update of packages or a release upgrade can be rehearsed");
        }

        var policy = job.Protection!.Policy;
        if (policy.Problem() is var (field, cure))
        {
            return Cause.Invalid($"protection, {field}: {cure}");
        }

        if (!RunsCommands && policy.Probes?.Any(probe => probe.Command is not null) is true)
        {
            return new(JobCode.NoProtection, "a health check runs a command, and this agent's configuration does not say custom_scripts: true");
        }

        return null;
    }
}
