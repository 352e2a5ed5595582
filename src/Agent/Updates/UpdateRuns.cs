using System.Security.Cryptography;
using NannyOrleans.Agent.Jobs;
using NannyOrleans.Agent.Journal;
using NannyOrleans.Protocol.Applications;
using NannyOrleans.Protocol.Ids;
using NannyOrleans.Protocol.Jobs;

namespace NannyOrleans.Agent.Updates;

/// <summary>
/// Runs the scripts of one job in its guest: the installation, the other stages, and the commands around them. Each has a journal entry of
/// its own, and goes the way that any patch goes. A run that has ended is only read again.
/// </summary>
internal sealed class UpdateRuns(
    JournalEntry entry, JobSteps journal, PatchHandler patches, PatchVmHandler vms, JobProgress progress, TimeProvider clock,
    CancellationToken stopping)
{
    private const int MostInterruptions = 3;

    // The guest agent of a VM that boots needs minutes.
    private const int MostAttempts = 36;
    private static readonly TimeSpan BetweenAttempts = TimeSpan.FromSeconds(5);
    private static readonly TimeSpan CleanUpLimit = TimeSpan.FromSeconds(30);

    // The task, as the commands are told.
    private JobId? taskId;

    /// <summary>What all runs have printed.</summary>
    public UpdateLog Log { get; } = new(entry, progress);

    /// <summary>When the first run began; null when none has.</summary>
    public DateTimeOffset? StartedAt { get; private set; }

    /// <summary>How the command before the update has ended; null while it has not.</summary>
    public JobEnd? EndOfBefore => entry.Within("before").End;

    /// <summary>Starts the guest again if its host has restarted, and says whether it has.</summary>
    public Func<Task<bool>> StartAfterBoot { get; set; } = () => Task.FromResult(false);

    /// <summary>True when nothing of a run that has ended was run, for sure.</summary>
    public static bool NeverBegan(JobEnd end) => end is { StartedAt: null }
        or { Code: JobCode.NotStarted or JobCode.NeverRan or JobCode.ContainerNotRunning or JobCode.NoShell or JobCode.NotOnNode }
        or { Code: JobCode.VmNotRunning or JobCode.GuestAgentSilent or JobCode.ScriptRefused };

    /// <summary>The runs of a part of the job that has steps of its own.</summary>
    public UpdateRuns Of(JournalEntry part, JobSteps ofPart, JobProgress progressOfPart) =>
        new(part, ofPart, patches, vms, progressOfPart, clock, stopping) { taskId = entry.Id };

    /// <summary>Runs the installation, whose standard output is the job's.</summary>
    public async Task Install(PatchJob job, JournalEntry installation, bool hasOtherRuns, bool runsToItsEnd)
    {
        if (!hasOtherRuns)
        {
            await Run(job, installation, progress with { RunsToItsEnd = runsToItsEnd });
            Log.TakeIfContinued(installation);
            return;
        }

        if (installation is { End: not null, Started: null })
        {
            return;
        }

        Log.Heading("Installation");
        await Run(job, installation, Log.Next(showsDocument: true) with { RunsToItsEnd = runsToItsEnd });
        Log.Take(installation);
    }

    /// <summary>Runs another stage of the job's script. Those may be repeated, so one that a crash has cut off is.</summary>
    public Task<JournalEntry> Stage(PatchJob job, string title) => StageUntil(job, title, progress.Cancelled);

    /// <summary>The same, for a stage that the job's cancel does not end.</summary>
    public Task<JournalEntry> StageUntil(PatchJob job, string title, CancellationToken cancelled)
    {
        Log.Heading(title);
        return Repeated(job.Stage!, name => Attempt(name, job, script: null, cancelled), waitsForVm: false);
    }

    /// <summary>Runs the job's script in a way that may be repeated. A run that a crash has cut off is.</summary>
    public Task<JournalEntry> Repeatable(string step, PatchJob job, string title)
    {
        Log.Heading(title);
        return Repeated(step, name => Attempt(name, job, script: null, progress.Cancelled), waitsForVm: false);
    }

    /// <summary>Runs a step of a repair. A cancel doesn't end it, because half a revert is worse than either version.</summary>
    public Task<JournalEntry> Repair(string step, PatchJob job, string title)
    {
        Log.Heading(title);
        var run = job with { StartBy = null, Revert = null, Plan = null, Part = null, CommandBefore = null, CommandAfter = null };
        return Repeated(step, name => Attempt(name, run, script: null, CancellationToken.None), waitsForVm: job is PatchVm);
    }

    /// <summary>
    /// Runs the download of packages before a snapshot. The job is reported as waiting meanwhile: the server shows no wait of a job that
    /// runs, and the wait for the snapshot is still to come.
    /// </summary>
    public Task<JournalEntry> Download(PatchJob dryRun)
    {
        Log.Heading("Download");
        return Repeated("download", name => Attempt(name, dryRun, script: null, progress.Cancelled, Waits), waitsForVm: false);

        void Waits() => progress.WaitsFor(JobReport.Downloading);
    }

    /// <summary>Runs the job's script at most once, with a standard output of its own.</summary>
    public Task<JournalEntry> AtMostOnce(string step, PatchJob job, string title)
    {
        Log.Heading(title);
        return Attempt(step, job, script: null, progress.Cancelled);
    }

    /// <summary>Runs the command before an update, at most once.</summary>
    public async Task<JobEnd> Before(PatchJob job)
    {
        Log.Heading("Command before the update");
        var run = await Command("before", job, job.CommandBefore!, result: null, boots: false);
        return run.End!;
    }

    /// <summary>
    /// Runs the command after an update or its rollback. No cancel ends it, and it runs again when a crash has cut it off.
    /// </summary>
    /// <param name="job">The update.</param>
    /// <param name="result">One of <see cref="UpdateResult"/>.</param>
    /// <param name="boots">True when the guest was started just now.</param>
    public async Task<(CommandRun Run, TimeSpan Took)> After(PatchJob job, string result, bool boots = false)
    {
        var isRolledBack = result is UpdateResult.RolledBack;
        Log.Heading(isRolledBack ? "Command after the rollback" : "Command after the update");
        var run = await Repeated(
            isRolledBack ? "after-rollback" : "after",
            name => Command(name, job with { StartBy = null }, job.CommandAfter!, result, boots || isRolledBack),
            waitsForVm: job is PatchVm);
        var end = run.End!;
        var took = end.ExitCode is null ? null : end.CompletedAt - end.StartedAt;
        return (Recorded(isRolledBack ? CommandMoment.AfterRollback : CommandMoment.After, end), took ?? TimeSpan.Zero);
    }

    /// <summary>What the task keeps of a command's end.</summary>
    public static CommandRun Recorded(CommandMoment when, JobEnd end)
    {
        if (end.Outcome is JobOutcome.Succeeded)
        {
            return new(when, Succeeded: true) { ExitCode = end.ExitCode };
        }

        var problem = end.Outcome is JobOutcome.Interrupted ? "it was interrupted, and its end is unknown" : end.Detail;
        if (end.Code is JobCode.ScriptFailed && $"{end.ExitCode}" is CommandScript.Late)
        {
            problem = "it did not end within its time limit";
        }

        return new(when, Succeeded: false)
        {
            ExitCode = end.ExitCode,
            Problem = PlainText.Of(problem ?? "no reason is known", CommandRun.MaxProblem - 10),
        };
    }

    /// <summary>Removes what a run that has ended has left in its VM.</summary>
    public async Task CleanUp(JournalEntry run)
    {
        if (!run.IsInVm)
        {
            return;
        }

        // What is left then goes with the leftovers of last week.
        using var limit = new CancellationTokenSource(CleanUpLimit, clock);
        using var either = CancellationTokenSource.CreateLinkedTokenSource(stopping, limit.Token);
        await vms.CleanUp(run, either.Token);
        run.IsInVm = false;
    }

    private async Task<JournalEntry> Repeated(string step, Func<string, Task<JournalEntry>> attempt, bool waitsForVm)
    {
        var interruptions = 0;
        for (var number = 1; ; number++)
        {
            var run = await attempt($"{step}-{number}");
            var end = run.End!;

            // A host that shuts down ends what runs with an error, which says nothing about the guest.
            var isCutOff = end is { Outcome: JobOutcome.Interrupted } or { Code: JobCode.NeverRan }
                || (end.Outcome is JobOutcome.Failed && journal.IsOfEarlierBoot(run.Started));
            if (await journal.Once($"{step}-{number}-cut-off", isCutOff ? "yes" : "no") is "yes")
            {
                interruptions++;
                if (interruptions < MostInterruptions)
                {
                    continue;
                }
            }

            var isVmAway = waitsForVm && NeverBegan(end) && end.Code is JobCode.GuestAgentSilent or JobCode.CommandFailed;
            if (!isVmAway || number >= MostAttempts)
            {
                return run;
            }

            if (!entry.Within($"{step}-{number + 1}").Exists)
            {
                await Task.Delay(BetweenAttempts, clock, stopping);
            }
        }
    }

    private async Task<JournalEntry> Command(string name, PatchJob job, UpdateCommand command, string? result, bool boots)
    {
        // One that has begun needs no script any more.
        var hostRebooted = entry.Within(name).Started is null && entry.Within(name).End is null && await StartAfterBoot();
        var script = CommandScript.Of(command, job.Part?.Update ?? taskId ?? job.Id, job.Source, result, boots || hostRebooted);
        var alone = job with
        {
            Script = new("command.sh", Convert.ToHexStringLower(SHA256.HashData(script))),
            TimeoutSeconds = Math.Min(CommandScript.SecondsOf(command) + CommandScript.MoreSeconds, 86400),
            Exclusions = [],
            Versions = null,
            HeldVersions = null,
            BlockedVersions = null,
            RecentVersions = null,
            Plan = null,
            Gentle = false,
            RestartServices = null,
            NeverRestart = null,
            ListsRestarts = false,
            Applications = null,
            Manifests = null,
            KnownPackages = null,
            SaveDays = null,
            SaveUntilBootDays = null,
            HealthyBootAt = null,
            Source = null,
        };
        return await Attempt(name, alone, script, result is null ? progress.Cancelled : CancellationToken.None);
    }

    private async Task<JournalEntry> Attempt(
        string name, PatchJob whole, byte[]? script, CancellationToken cancelled, Action? running = null)
    {
        var run = entry.Within(name);
        var job = whole with { Id = run.Id, Protection = null };
        if (job is PatchGuest guest)
        {
            job = guest with { StartStopped = false }; // the job has started it, and stops it again
        }

        if (run is { Started: null, End: null })
        {
            run.Open(job, script);
        }

        await Run(job, run, Log.Next(showsDocument: false) with { Cancelled = cancelled, Running = running ?? progress.Running });
        Log.Take(run);
        await CleanUp(run);
        return run;
    }

    private async Task Run(PatchJob job, JournalEntry run, JobProgress ofRun)
    {
        try
        {
            if (run.End is null)
            {
                await StartAfterBoot();
                await (job is PatchVm vm ? vms.Run(vm, run, ofRun, stopping) : patches.Run(job, run, ofRun, stopping));
            }
        }
        catch (TooLateException late)
        {
            run.Fail(new(JobCode.TooLate, late.Message));
        }

        StartedAt ??= run.Started?.At;
    }
}
