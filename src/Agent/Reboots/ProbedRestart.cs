using NannyOrleans.Agent.HealthChecks;
using NannyOrleans.Agent.Jobs;
using NannyOrleans.Agent.Journal;
using NannyOrleans.Protocol.Jobs;
using NannyOrleans.Protocol.Protections;

namespace NannyOrleans.Agent.Reboots;

/// <summary>A restart between two probes. A version that its package did not start shows only now that it can't.</summary>
internal sealed class ProbedRestart(JournalEntry entry, JobSteps journal, Prober prober, Protection policy)
{
    /// <summary>True with a <see cref="RestartCheck"/>. Such a restart that is not begun has not failed: it is called off.</summary>
    public bool IsChecked { get; init; }

    /// <summary>Probes, restarts, probes, and ends the job. A guest that can't be probed is still restarted.</summary>
    public async Task Run(Func<JournalEntry, Task> restart)
    {
        var probed = await journal.Once("before", async () => new Evidence { Before = (await prober.Look()).Probes });
        var step = entry.AsStep();
        if (step.End is null)
        {
            await restart(step);
        }

        var end = step.End!;
        if (IsChecked && end.Outcome is JobOutcome.Failed && step.Started is null)
        {
            var code = end.Code is JobCode.RestartNeedsPerson ? end.Code : JobCode.RestartPostponed;
            entry.Finish(JobOutcome.Cancelled, end.Detail, code: code);
            return;
        }

        if (end.Outcome is not JobOutcome.Succeeded)
        {
            entry.Finish(end.Outcome, end.Detail, end.ExitCode, code: end.Code);
            return;
        }

        if (probed.Before is [{ Name: ProbeResult.Guest, Problem: { } silent }])
        {
            var warning = $"its services were not checked, since it could not be probed before the restart: {silent}";
            entry.Finish(JobOutcome.Succeeded, end.Detail, end.ExitCode, warning: warning);
            return;
        }

        var (failing, doubt, restarted) = await prober.Watch(probed.Before!, boots: true);
        var evidence = probed with { StillFailing = failing, InDoubt = doubt is not null };
        if (failing is [])
        {
            var watched = restarted is [] || policy.LookAgainSeconds is 0 ? null : restarted;
            entry.Finish(JobOutcome.Succeeded, end.Detail, end.ExitCode, evidence: evidence with { Watched = watched });
            return;
        }

        var detail = $"It has restarted. Worse after the restart: {ProbeResult.Summary(failing)}.";
        entry.Finish(JobOutcome.Failed, detail, end.ExitCode, code: JobCode.WorseAfterRestart, evidence: evidence);
    }
}
