using System.Text;
using System.Text.Json;
using NannyOrleans.Agent.Backups;
using NannyOrleans.Agent.Guests;
using NannyOrleans.Agent.Jobs;
using NannyOrleans.Agent.Journal;
using NannyOrleans.Agent.Linux;
using NannyOrleans.Agent.Updates;
using NannyOrleans.Protocol.Jobs;

namespace NannyOrleans.Agent.Rehearsals;

/// <summary>
/// One rehearsal, from its plan to the removal of its copy. A restarted agent runs it again from the top. Its verdict is in the journal
/// before the cleanup begins, so that nothing is made again after that.
/// </summary>
internal sealed class Rehearsal(RehearsalHandler handler, PatchGuest job, JournalEntry entry, JobProgress progress, PveGuest original)
{
    private const int LongestTidyWaitSeconds = 300;

    private readonly PveNode node = original.Node;
    private readonly JobSteps steps = new(original.Node.Host, entry, original.Node.Clock, original.Node.Stopping);
    private readonly StepReporter reporter = new(progress, RehearsalSteps.Of(job));
    private bool hasTurn;

    private CopyMaking Making => new(original, job, steps, handler.Room, progress);

    /// <summary>Runs all steps, and ends the job.</summary>
    public async Task Run()
    {
        if (steps.IsResumed)
        {
            await original.UntilQuorate();
        }

        try
        {
            var json = await steps.Once("verdict", async () => JsonSerializer.Serialize(await Try(), AgentJson.Default.JobEnd));
            var verdict = JsonSerializer.Deserialize(json, AgentJson.Default.JobEnd)!;
            string?[] warnings = [verdict.Warning, .. await CleanUp()];
            var warning = string.Join("; ", warnings.OfType<string>());
            entry.Finish(verdict with { StartedAt = entry.Started!.At, Warning = warning is "" ? null : warning });
        }
        finally
        {
            handler.Room.Release(job.Id);
            if (hasTurn)
            {
                handler.Turn.Release();
            }
        }
    }

    private async Task<JobEnd> Try()
    {
        var runs = handler.Runs(entry, steps, reporter.Progress, node.Stopping);
        IReadOnlyList<Obstacle> obstacles = [];
        JobEnd end;
        try
        {
            obstacles = JsonSerializer.Deserialize(await steps.Once("obstacles", Check), AgentJson.Default.ObstacleArray)!;
            end = await Plan(runs, obstacles) ?? await TryOnCopy(runs);
        }
        catch (NoCopyException refusal)
        {
            obstacles = [.. obstacles, refusal.Obstacle];
            end = EndOf(RehearsalPlan.NoCopy(refusal.Obstacle));
        }
        catch (Exception e) when (e is StepException or UnreadableException or OperationCanceledException)
        {
            node.Stopping.ThrowIfCancellationRequested();
            end = EndOf(new(JobCode.NoCopy, e.Message));
            if (progress.Cancelled.IsCancellationRequested)
            {
                end = new(JobOutcome.Cancelled, "cancelled while it ran", null, null, default);
            }
        }

        runs.Log.Save();
        return end with { Obstacles = obstacles is [] ? null : obstacles };
    }

    // Of all that stands in the way of a release, only the lack of a copy is about an update of packages.
    private async Task<string> Check()
    {
        var all = await ReleaseObstacles.FindForPlan(original, job.UpgradeProtection, job.PauseHa);
        var counted = Array.FindAll(all, obstacle => job.IsOfRelease || obstacle.Code is Obstacle.NoCopy);
        return JsonSerializer.Serialize(counted, AgentJson.Default.ObstacleArray);
    }

    // Null when a copy is to be made. Where the host blocks the upgrade, the plan is made without its download, to name all obstacles.
    private async Task<JobEnd?> Plan(UpdateRuns runs, IReadOnlyList<Obstacle> obstacles)
    {
        if (RehearsalPlan.RefusalOfHost(obstacles) is { } ofHost)
        {
            return EndOf(ofHost);
        }

        reporter.Begin(RehearsalSteps.Download);
        var fetches = !obstacles.Any(obstacle => obstacle.Blocks);
        if (fetches)
        {
            await steps.Once("downloads", string.Empty);
        }

        var dryRun = RehearsalSteps.OneRun(job) with { Fetches = fetches, StartBy = null };
        var run = await runs.Repeatable("plan", dryRun, fetches ? "Plan and download" : "Plan");
        var end = run.End!;
        var document = EndReport.Of(run, end).StandardOutput;
        DurableFile.Write(entry.Run.StandardOutput, Encoding.UTF8.GetBytes(document));
        if (end.Outcome is not JobOutcome.Succeeded)
        {
            return end;
        }

        var plan = RehearsalPlan.Of(document);
        if (RehearsalPlan.Refusal(plan, obstacles) is { } refusal)
        {
            return EndOf(refusal);
        }

        return plan!.Changes is 0 ? end : null;
    }

    private async Task<JobEnd> TryOnCopy(UpdateRuns runs)
    {
        using var wanted = CancellationTokenSource.CreateLinkedTokenSource(node.Stopping, progress.Cancelled);
        reporter.Begin(RehearsalSteps.Copy);
        await TakeTurn(wanted.Token);

        // What ran in the copy has ended with its host, and nothing is gained by starting it again.
        var boot = node.Host.BootId() ?? string.Empty;
        if (await steps.Once("boot", boot) != boot)
        {
            throw new StepException("the host has rebooted during the rehearsal");
        }

        var copy = await Making.Run();
        if (Making.HasPausedHa)
        {
            runs.Log.Heading(RehearsalSteps.Copy);
            runs.Log.Add($"Container {original.Vmid}: HA was paused for the copying\n");
        }

        // Both are tried again at the end.
        await Attempt(new CopyRemoval(copy).RemoveSnapshot);
        await Attempt(RemoveDownload);
        if (!steps.Has("before"))
        {
            wanted.Token.ThrowIfCancellationRequested();
        }

        var (failure, report, warning) = await new CopyTrial(copy, job, entry, steps, runs, reporter).Run(wanted.Token);
        return EndOf(failure) with { ExitCode = failure is null ? 0 : null, Rehearsal = report, Warning = warning };
    }

    // One copy at a time on a host: each takes the memory and the room of its original. One that an earlier agent began does not wait.
    private async Task TakeTurn(CancellationToken wanted)
    {
        hasTurn = await handler.Turn.WaitAsync(TimeSpan.Zero, node.Stopping);
        if (hasTurn || steps.Has("boot"))
        {
            return;
        }

        progress.WaitsFor("the rehearsal of another guest on this host");
        await handler.Turn.WaitAsync(wanted);
        hasTurn = true;
        progress.Running();
    }

    // No cancel ends it. What fails here is left to the sweep.
    private async Task<List<string>> CleanUp()
    {
        var problems = new List<string?>();
        if (await Making.Chosen() is { } copy)
        {
            reporter.Begin(RehearsalSteps.Remove);
            var removal = new CopyRemoval(copy);

            // HA waits for the copy's removal only where the original is still locked.
            await Attempt(Making.ResumeHa);
            problems.Add(await Attempt(() => Destroy(copy, removal)));
            problems.Add(await Attempt(removal.Unlock));
            problems.Add(await Attempt(Making.ResumeHa));
            problems.Add(await Attempt(removal.RemoveSnapshot));
        }

        var reasons = problems.OfType<string>().Distinct();
        var warnings = reasons.Select(reason => $"the cleanup has failed, and is retried: {reason}").ToList();
        if (new OwnersBackups(original).FailedAt(entry.Started!.At, "disk", "snapshot", "snapshot-delete") is { } failedBackup)
        {
            warnings.Add(failedBackup);
        }

        if (await Attempt(RemoveDownload) is { } left)
        {
            warnings.Add($"the download is still in /var/cache/nannyorleans/release of the container: {left}");
        }

        return warnings;
    }

    private async Task Destroy(GuestCopy copy, CopyRemoval removal)
    {
        var isRetry = steps.Has("destroying");
        if (await copy.Read() is not null)
        {
            await steps.Once("destroying", string.Empty);
        }

        await removal.Destroy(isRetry);
    }

    // A download of packages stays in the package manager's cache, where the update finds it.
    private async Task RemoveDownload()
    {
        if (!job.IsOfRelease || !steps.Has("downloads") || steps.Has("tidied"))
        {
            return;
        }

        var silent = new JobProgress(() => { }, _ => { }, _ => { }, CancellationToken.None);
        var wait = Math.Min(job.WaitSeconds, LongestTidyWaitSeconds);
        var tidy = RehearsalSteps.OneRun(job) with { Stage = "tidy", StartBy = null, WaitSeconds = wait };
        var name = steps.Has("verdict") ? "last-tidy" : "tidy";
        var run = await handler.Runs(entry, steps, silent, node.Stopping).Repeatable(name, tidy, "Cleanup");
        if (run.End!.Outcome is not JobOutcome.Succeeded)
        {
            throw new StepException(PlainText.Of(run.End.Detail ?? "no reason is known", 300));
        }

        await steps.Once("tidied", string.Empty);
    }

    private static async Task<string?> Attempt(Func<Task> work)
    {
        try
        {
            await work();
            return null;
        }
        catch (StepException failure)
        {
            return failure.Message;
        }
    }

    private static JobEnd EndOf(Cause? failure) =>
        new(failure is null ? JobOutcome.Succeeded : JobOutcome.Failed, failure?.Text, null, null, default) { Code = failure?.Code };
}
