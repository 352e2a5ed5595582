using System.Globalization;
using NannyOrleans.Agent.Backups;
using NannyOrleans.Agent.Guests;
using NannyOrleans.Agent.HealthChecks;
using NannyOrleans.Agent.Isolations;
using NannyOrleans.Agent.Jobs;
using NannyOrleans.Agent.Journal;
using NannyOrleans.Agent.Linux;
using NannyOrleans.Agent.Snapshots;
using NannyOrleans.Health.Comparisons;
using NannyOrleans.Protocol.Applications;
using NannyOrleans.Protocol.Jobs;
using NannyOrleans.Protocol.Protections;

namespace NannyOrleans.Agent.Updates;

/// <summary>A step of a protected update. A restarted agent runs it again: what must happen once is in its journal.</summary>
internal interface IUpdateStep
{
    Task Run(ProtectedUpdate update, CancellationToken stopping);
}

/// <summary>
/// One update with its protection, and what its steps share. Without a guest the update is of this machine, and the server has its host
/// make the snapshot and roll back.
/// </summary>
internal sealed class ProtectedUpdate(
    PatchJob job, JournalEntry entry, JobSteps journal, PveGuest? guest, GuestSaving? saving, HealthChecker checker, UpdateRuns runs,
    JobProgress progress)
{
    private readonly List<string?> warnings = [];

    public PatchJob Job => job;

    public Protection Policy => job.Protection!.Policy;

    /// <summary>True for an update that is probed only for the services that it restarts.</summary>
    public bool HasNoProtection => job.Protection!.OnlyRestartedServices;

    /// <summary>The steps for the kernels of a Proxmox VE node; null for any other machine.</summary>
    public KernelSteps? Kernels { get; init; }

    /// <summary>True for the update of a Proxmox VE host.</summary>
    public bool IsOfHost => Kernels is not null;

    public DateTimeOffset ReceivedAt => entry.Received.ReceivedAt;

    public JobSteps Journal => journal;

    public PveGuest? Guest => guest;

    public GuestSaving? Saving => saving;

    public HealthChecker Checker => checker;

    public JobProgress Progress => progress;

    /// <summary>For the turn of one project, the update of all of them; null for any other update.</summary>
    public ProtectedUpdate? Whole { get; init; }

    public bool IsCancelled => Whole?.IsCancelled ?? entry.IsCancelled;

    /// <summary>True for a container that was stopped, and runs only for this update.</summary>
    public bool IsStartedForIt => Whole?.IsStartedForIt ?? (entry.WasStopped || Installation.WasStopped);

    /// <summary>The journal of the installation itself. It has an end once that has run, or was refused.</summary>
    public JournalEntry Installation { get; } = entry.AsStep();

    /// <summary>What the installation did to the packages, once it has ended.</summary>
    public PatchEffect Effect => PatchResult.Of(job, Report);

    /// <summary>The report of the installation, once it has ended.</summary>
    public JobReport Report => EndReport.Of(Installation, Installation.End!);

    /// <summary>What the steps have found so far.</summary>
    public Evidence Evidence { get; set; } = new();

    /// <summary>Who has stopped the units that are stopped after the update; null when there are none.</summary>
    public StopFindings? Stops { get; set; }

    /// <summary>Runs the scripts.</summary>
    public UpdateRuns Runs => runs;

    /// <summary>True when the script runs in stages. An update without a protection has no snapshot and no probes between them.</summary>
    public bool HasStages => job.HasStages && !HasNoProtection;

    /// <summary>False once a step before the snapshot has ended the update. A restarted agent finds that out again, step by step.</summary>
    public bool GoesOn { get; set; } = true;

    /// <summary>What was downloaded, as <c>name=version</c>; null for an update without stages.</summary>
    public IReadOnlyList<string>? Fetched { get; set; }

    /// <summary>The document of the download of packages; null when there was none.</summary>
    public string? Downloaded { get; set; }

    /// <summary>The guest's isolation; null when its protection or this kind of update has none.</summary>
    public GuestIsolation? Isolation { get; private set; }

    /// <summary>The projects of what was downloaded, or the <see cref="ApplicationSteps"/>; otherwise empty.</summary>
    public IReadOnlyList<ProjectPlan> Projects { get; set; } = [];

    /// <summary>How the commands have ended so far.</summary>
    public List<CommandRun> Commands { get; } = [];

    /// <summary>
    /// How long the command after the update has run. As the installation's time, it is added to the time for a rollback.
    /// </summary>
    public TimeSpan TimeOfCommandAfter { get; set; }

    /// <summary>Reports the steps of a release upgrade; null for another update.</summary>
    public StepReporter? Reporter { get; init; }

    /// <summary>What the host sees in the way of a release upgrade.</summary>
    public IReadOnlyList<Obstacle> Obstacles { get; set; } = [];

    /// <summary>How the stop and start of a release upgrade went; null when there was none.</summary>
    public RebootEnd? Restart { get; set; }

    /// <summary>The end of the job that has prepared this update; null when there is none.</summary>
    public JobEnd? Preparation => entry.EndOf(UpdatePart.PreparationOf(job.Id));

    /// <summary>How the installation and the command after it have ended.</summary>
    public JobOutcome Outcome => WithCommandAfter(Installation.End!).Outcome;

    /// <summary>Runs all steps, and ends the job.</summary>
    public async Task Run(PatchHandler patches, CancellationToken stopping)
    {
        var mayIsolate = Policy.Isolate is true && !job.IsOfRelease && !HasNoProtection && job.RestartServices is not { Alone: true };
        await using var isolation = mayIsolate && guest is not null ? new GuestIsolation(guest, job, checker, journal, Progress) : null;
        Isolation = isolation;
        runs.StartAfterBoot = StartAfterBoot;
        if (job.Part?.Step is UpdateStep.Install)
        {
            await Run([new TakeOver(), new RecordDatabases()], stopping);
        }
        else
        {
            await Run([new ProbeBefore(patches), new CheckHost(), new Fetch(), new DownloadFirst(), new DivideIntoSteps()], stopping);
            var turns = new ProjectTurns(this, entry, patches);
            if (turns.AreDue())
            {
                await Conclude(await Settle(await turns.Run(stopping), stopping), patches, stopping);
                return;
            }

            await Run([new CheckShares(), new Isolate(), new RecordDatabases()], stopping);
            await Run([new BetweenCommands("before", new CommandBefore())], stopping);
        }

        if (job.Part?.Step is UpdateStep.Prepare && GoesOn)
        {
            runs.Log.Save();
            var ready = new JobEnd(JobOutcome.Succeeded, null, null, null, default) { HandOver = new(Fetched, runs.Log.Excerpt()) };
            Finish(ready with { Evidence = Evidence });
            return;
        }

        // Work that belongs to the update goes between Install and ProbeAfter: it is then probed, and rolled back, with the update.
        // Services are restarted by the script, as the last part of Install.
        await Run([new BetweenCommands("save", new Save()), new CheckBackup(), new ReviewIsolation()], stopping);
        if (Kernels is not null)
        {
            await Kernels.NoteKernels(this);
        }

        await Run([new BetweenCommands("install", new Install())], stopping);
        var removedKernels = Kernels is null ? [] : await Kernels.AfterInstallation(this, stopping);
        if (job.IsOfRelease)
        {
            await Run([new RebootAfterUpgrade(), new CommandAfter(), new ProbeAfterUpgrade()], stopping);
            await Run([new ForbidLiveRollback(), new Judge(), new TidyAfterUpgrade()], stopping);
        }
        else
        {
            await Run([new CommandAfter(), new ProbeAfter(), new ExamineFailure()], stopping);
            Kernels?.ReportRemoval(this, removedKernels);
            await Run([new RepairStep(), new ForbidLiveRollback(), new CheckDatabases(), new Judge(), new Tidy()], stopping);
        }

        await Conclude(WithCommandAfter(Installation.End!), patches, stopping);
    }

    /// <summary>Reports the step of a release upgrade that begins. One that has ended early stays at the step where it did.</summary>
    public void Show(string title)
    {
        if (GoesOn)
        {
            Reporter?.Begin(title);
        }
    }

    /// <summary>Ends the installation before it begins, as another run has ended.</summary>
    public void EndEarly(JobEnd end)
    {
        GoesOn = false;
        if (Installation.End is null)
        {
            Installation.Finish(end.Outcome, end.Detail, end.ExitCode, code: end.Code);
        }
    }

    /// <summary>Notes the host's boot, for <see cref="StartAfterBoot"/>.</summary>
    public Task NoteBoot() => journal.Once("boot", guest?.Node.Host.BootId() ?? string.Empty);

    /// <summary>Adds a warning to the job's end; null adds none.</summary>
    public void Warn(string? warning) => warnings.Add(warning);

    /// <summary>Ends the installation before it begins; without a cause, as cancelled.</summary>
    public void Refuse(Cause? cause)
    {
        GoesOn = false;
        if (Installation.End is not null)
        {
            return;
        }

        if (cause is null)
        {
            Installation.Finish(JobOutcome.Cancelled, "cancelled before it was started");
        }
        else
        {
            Installation.Finish(JobOutcome.Failed, cause.Text, code: cause.Code);
        }
    }

    /// <summary>
    /// Starts the guest if its host has restarted since the update began, and says whether it has. A guest that ran when the power went
    /// may not start with its host: it has no onboot, or had a lock of ours.
    /// </summary>
    public async Task<bool> StartAfterBoot()
    {
        if (guest?.Node.Host.BootId() is not { } boot || !journal.Has("boot"))
        {
            return false;
        }

        var bootAtStart = await journal.Once("boot", boot);
        if (bootAtStart == boot)
        {
            return false;
        }

        await Warn(guest.Start);
        return true;
    }

    /// <summary>Does work whose failure is only a warning.</summary>
    public async Task Warn(Func<Task> work)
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

    private async Task Run(IUpdateStep[] steps, CancellationToken stopping)
    {
        foreach (var step in steps)
        {
            try
            {
                await step.Run(this, stopping);
            }
            catch (TooLateException late) when (Installation.End is null)
            {
                Refuse(new(JobCode.TooLate, late.Message));
            }
        }
    }

    // Each turn has had its commands, probes and rollback. What is left are the task's snapshot and the cleanup.
    private async Task<JobEnd> Settle(JoinedProjects joined, CancellationToken stopping)
    {
        Evidence = joined.EvidenceSince(Evidence.Before);
        if (!HasStages)
        {
            Evidence = joined.Steps.AddRepairs(Evidence);
            Warn(joined.Unreached is { } names ? $"these were not updated, because an earlier step failed: {names}" : null);
        }

        if (Installation.End is null)
        {
            if ((HasStages ? joined.Document() : joined.Steps.Document(Evidence.RolledBack)) is { } document)
            {
                DurableFile.Write(Installation.Run.StandardOutput, document);
            }

            Installation.Finish(joined.End());
        }

        if (Evidence.Failed is null or [])
        {
            await Run([new Judge(), new Tidy()], stopping);
        }
        else if (Evidence.LeavesUnhealthy() && Evidence.Snapshot is not null)
        {
            await Warn(() => guest!.Keep(RestorePoint.NameFor(job.Id)));
        }

        Commands.AddRange(joined.Commands);
        warnings.AddRange(joined.Warnings);
        return Installation.End!;
    }

    private async Task Conclude(JobEnd end, PatchHandler patches, CancellationToken stopping)
    {
        Evidence = Evidence with { Isolation = Isolation?.Report ?? Evidence.Isolation };
        warnings.Add(Isolation?.Warning);

        // An installation that has failed on a node keeps its own code and message, unless it was undone.
        var keepsFailure = IsOfHost && end.Outcome is not JobOutcome.Succeeded && !Evidence.IsReverted();
        if (!keepsFailure && Evidence.DescribeFailure() is var (code, message))
        {
            end = end with { Outcome = JobOutcome.Failed, Code = code, Detail = message };
        }

        var failures = Commands.Where(run => run.When is not CommandMoment.Before).Select(run => run.Failure()).OfType<string>();
        warnings.AddRange(failures.Where(failure => end.Detail?.Contains(failure, StringComparison.Ordinal) is not true));
        warnings.Add(await patches.Stopped.StopAgain(job, entry, stopping));
        if (Evidence.Snapshot is { } snapshot && guest is not null && Whole is null)
        {
            warnings.Add(new OwnersBackups(guest).FailedAt(snapshot.At, "snapshot", "snapshot-delete", "rollback"));
        }

        runs.Log.Save();
        if (Whole is not null)
        {
            await journal.Once(ProjectTurns.LogLength, runs.Log.Length.ToString(CultureInfo.InvariantCulture));
        }

        var saysNothing = (HasNoProtection || job.Part?.Step is UpdateStep.Prepare) && Evidence.Failed is null;
        Finish(end with { Evidence = saysNothing ? null : Evidence });
    }

    private JobEnd WithCommandAfter(JobEnd end)
    {
        var run = Commands.Find(command => command.When is CommandMoment.After);
        if (CommandVerdict.Of(job.CommandAfter, run, end.Outcome, end.Code, end.Detail) is not { } detail)
        {
            return end;
        }

        return end with { Outcome = JobOutcome.Failed, Code = JobCode.CommandAfterFailed, Detail = detail };
    }

    private void Finish(JobEnd end)
    {
        var warning = string.Join("; ", warnings.OfType<string>().Distinct());
        entry.Finish(end with
        {
            StartedAt = runs.StartedAt,
            Warning = warning is "" ? null : warning,
            Commands = Commands is [] ? null : Commands,
            Obstacles = Obstacles is [] ? null : Obstacles,
        });
    }
}
