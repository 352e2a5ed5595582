using System.Globalization;
using NannyOrleans.Agent.Jobs;
using NannyOrleans.Agent.Journal;
using NannyOrleans.Agent.Snapshots;
using NannyOrleans.Protocol.Jobs;
using NannyOrleans.Protocol.Protections;

namespace NannyOrleans.Agent.Updates;

/// <summary>
/// Updates the projects of a guest, or the <see cref="ApplicationSteps"/> of its update, one after the other. Each turn is a protected
/// update with a journal of its own, so a rollback takes back only that turn. The first snapshot is the task's. A later one is removed when
/// its turn has not left the guest worse.
/// </summary>
internal sealed class ProjectTurns(ProtectedUpdate whole, JournalEntry entry, PatchHandler patches)
{
    /// <summary>The step of a turn's journal that says how much it has printed.</summary>
    public const string LogLength = "log-length";

    /// <summary>True for an update of several projects whose snapshots this agent makes, if there are any.</summary>
    public bool AreDue()
    {
        if (whole is not { GoesOn: true, Projects.Count: > 1, Job.Part: null })
        {
            return false;
        }

        // An agent of an earlier release may have begun it as one update.
        string[] savings = ["snapshot", "backup"];
        var hasSaved = savings.Any(step => whole.Journal.Has(step) || whole.Journal.HasBegun(step));
        return !hasSaved && !entry.Within("before").Exists && whole.Installation.Started is null;
    }

    /// <summary>Runs the turns, and joins their ends. One that has ended is only read again.</summary>
    public async Task<JoinedProjects> Run(CancellationToken stopping)
    {
        var ends = new List<ProjectEnd>();
        foreach (var project in whole.Projects)
        {
            var ended = await Turn($"project-{ends.Count + 1}", project, ends, stopping);
            ends.Add(ended);
            if (!ended.LetsOthersGoOn || (!whole.HasStages && EndsSteps(ended)))
            {
                break;
            }
        }

        return new(ends, [.. whole.Projects.Skip(ends.Count)]);
    }

    // Unlike projects, steps share their libraries and their package manager.
    private static bool EndsSteps(ProjectEnd ended) => ended.Evidence.LeavesUnhealthy()
        || (ended.Effect is PatchEffect.Broken && !ended.IsUndone) || (ended.Project.IsOfDistribution && ended.Evidence.RolledBack);

    private async Task<ProjectEnd> Turn(string step, ProjectPlan project, List<ProjectEnd> earlier, CancellationToken stopping)
    {
        var first = earlier.FirstOrDefault();
        var turn = entry.Turn(step);
        var journal = whole.Journal.Of(turn);
        var job = JobOf(turn, isFirst: first is null);
        if (!whole.HasStages)
        {
            job = ApplicationSteps.Narrow(job, earlier, [.. whole.Projects.Skip(earlier.Count + 1)]) with { StepOf = whole.Job.Id };
        }

        var title = project.IsOfDistribution ? "The distribution's updates" : $"Application {project.Name}";
        whole.Runs.Log.Heading(whole.HasStages ? $"Project {project.Name}" : title);
        if (!turn.Exists)
        {
            await whole.StartAfterBoot();
            turn.Open(job, script: null);
        }

        if (turn.End is null)
        {
            var progress = whole.Runs.Log.Next(showsDocument: false);
            var runs = whole.Runs.Of(turn, journal, progress);
            var update = new ProtectedUpdate(job, turn, journal, whole.Guest, SavingOf(job, journal, first), whole.Checker, runs, progress)
            {
                Whole = whole,
                Projects = [project],
                Fetched = project.Versions,
            };
            await update.Run(patches, stopping);
        }

        whole.Runs.Log.TakeLog(turn, long.Parse(await journal.Once(LogLength, "0"), CultureInfo.InvariantCulture));
        await whole.Runs.CleanUp(turn);
        var installation = turn.AsStep();
        var report = EndReport.Of(installation, installation.End!);
        var ended = new ProjectEnd(project, turn.End!, report, PatchResult.Of(job, report)) { HasTriedRollback = journal.Has("rollback") };
        if (first is not null && ended.Evidence.Snapshot is { } snapshot && !ended.Evidence.LeavesUnhealthy())
        {
            var problem = await whole.Journal.Once($"{step}-snapshot-removed", () => Remove(snapshot));
            whole.Warn(problem is "" ? null : problem);
        }

        return ended;
    }

    // An update that has begun in time is completed.
    private PatchJob JobOf(JournalEntry turn, bool isFirst)
    {
        var job = whole.Job with { Id = turn.Id, StartBy = isFirst ? whole.Job.StartBy : null };
        if (job is PatchGuest guest)
        {
            return guest with { StartStopped = false }; // the task has started it, and stops it again
        }

        return job;
    }

    // One backup serves all projects: it is never restored automatically.
    private GuestSaving? SavingOf(PatchJob job, JobSteps journal, ProjectEnd? first)
    {
        if (first is null)
        {
            return whole.Saving?.Of(whole.Policy, journal, whole.Job.Id);
        }

        if (first.Evidence.Snapshot is null)
        {
            return null;
        }

        return whole.Saving!.Of(whole.Policy with { Method = ProtectionMethod.Snapshot }, journal, job.Id);
    }

    // ZFS goes back only to the newest snapshot, so this one would stand in the way of the task's. After a rollback, Proxmox VE refuses
    // the removal until a replicated guest has been replicated again.
    private async Task<string> Remove(RestorePoint snapshot)
    {
        try
        {
            await whole.Guest!.RemoveSoon(snapshot.Name);
            return string.Empty;
        }
        catch (StepException failure)
        {
            return $"snapshot {snapshot.Name} will be removed later: {failure.Message}";
        }
    }
}
