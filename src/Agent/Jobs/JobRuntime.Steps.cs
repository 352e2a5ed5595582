using System.Collections.Concurrent;
using NannyOrleans.Agent.Journal;
using NannyOrleans.Protocol.Ids;
using NannyOrleans.Protocol.Jobs;

namespace NannyOrleans.Agent.Jobs;

internal sealed partial class JobRuntime
{
    /// <summary>The least time between two reports of a job's steps. Each report is a write on the server.</summary>
    public static readonly TimeSpan StepsPeriod = TimeSpan.FromSeconds(3);

    private readonly ConcurrentDictionary<JobId, bool> stepsDue = [];

    private void NoteSteps(JournalEntry entry, StepProgress steps)
    {
        try
        {
            // A restarted agent goes through the steps that are done once more.
            var known = entry.Progress;
            var isSameStep = steps.Current == known?.Current && steps.Titles[steps.Current] == known.Titles[known.Current];
            if (steps.Current < known?.Current || (isSameStep && steps.Percent is null))
            {
                return;
            }

            if (steps.Current != known?.Current)
            {
                waitsFor.TryRemove(entry.Id, out _);
            }

            entry.NoteProgress(steps);
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            return; // no work is held up for its display
        }

        if (stepsDue.TryAdd(entry.Id, true))
        {
            _ = ReportStepsSoon(entry.Id);
        }
    }

    private async Task ReportStepsSoon(JobId id)
    {
        await Task.Delay(StepsPeriod, clock, stopping).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        stepsDue.TryRemove(id, out _);
        lock (gate)
        {
            if (watched.Contains(id))
            {
                due.Writer.TryWrite(new(id, waitsFor.ContainsKey(id) ? JobOutcome.Accepted : JobOutcome.Running));
            }
        }
    }

    // A job has no start in its journal while only its other runs have one, such as its download.
    private JobReport Unfinished(JournalEntry entry, JobOutcome outcome)
    {
        var steps = entry.Progress;
        var waiting = waitsFor.GetValueOrDefault(entry.Id);
        var isAtFirstOfSeveral = steps is { Current: 0, Titles.Count: > 1 };
        if (outcome is JobOutcome.Accepted && (steps is null || (isAtFirstOfSeveral && waiting is not null)))
        {
            return new(entry.Id, JobOutcome.Accepted, waiting);
        }

        // The server shows no wait of a job that runs, so the step names it.
        if (steps is not null && waiting is not null)
        {
            steps = steps with { Detail = waiting.StartsWith("waiting", StringComparison.Ordinal) ? waiting : $"waiting for {waiting}" };
        }

        return new(entry.Id, JobOutcome.Running, Detail: null)
        {
            StartedAt = entry.Started?.At,
            Steps = steps,
            IsSettling = settling.ContainsKey(entry.Id),
        };
    }
}
