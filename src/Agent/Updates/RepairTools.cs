using System.Text.Json;
using NannyOrleans.Agent.HealthChecks;
using NannyOrleans.Agent.Jobs;
using NannyOrleans.Agent.Journal;
using NannyOrleans.Agent.Repairs;
using NannyOrleans.Health.Checks;
using NannyOrleans.Health.Comparisons;
using NannyOrleans.Protocol.Ids;
using NannyOrleans.Protocol.Jobs;
using NannyOrleans.Protocol.Protections;

namespace NannyOrleans.Agent.Updates;

/// <summary>Carries out the steps of a repair with the job's script, health checks and journal.</summary>
/// <param name="job">The update, or the job that reverts it later.</param>
/// <param name="updateId">The update.</param>
/// <param name="before">The results that count as healthy.</param>
/// <param name="journal">The job's journal.</param>
/// <param name="checker">The job's health checks.</param>
/// <param name="runs">Runs the job's script.</param>
internal sealed class RepairTools(
    PatchJob job, JobId updateId, IReadOnlyList<ProbeResult> before, JobSteps journal, HealthChecker checker, UpdateRuns runs)
    : IRepairTools
{
    private const int TriesBetweenSteps = 5;

    // A machine that stays broken keeps its saved versions until somebody has had the time to look at it.
    private const int DaysWhileBroken = 30;

    private readonly HealthResult[] healthy = before.ToChecks();
    private ServiceFailure[] unstartable = [];

    /// <summary>The checks that count; null for all.</summary>
    public IReadOnlySet<CheckId>? Only { get; init; }

    /// <summary>The packages of one step, whose record also has those of the earlier steps; null for all.</summary>
    public IReadOnlySet<string>? Packages { get; init; }

    /// <summary>Reads what a run of the script has printed and how it has failed.</summary>
    public static (string Document, string? Failure) ReadRun(JournalEntry run)
    {
        var end = run.End!;
        var failure = end.Outcome is JobOutcome.Succeeded ? null : end.Detail ?? "The script has failed.";
        return (EndReport.Of(run, end).StandardOutput, failure);
    }

    public async Task<FailedServices> FindServices(IReadOnlyList<ProbeResult> failed)
    {
        var json = await journal.Once("repair-services", async () =>
        {
            var services = RunComparison.FindFailedServices(failed.ToChecks(), healthy, await checker.Observer.Observe(healthy));
            return JsonSerializer.Serialize(services, AgentJson.Default.FailedServices);
        });
        return JsonSerializer.Deserialize(json, AgentJson.Default.FailedServices)!;
    }

    public Task<string[]> Restart(IReadOnlyList<string> services) => Restart("repair-restart", services);

    public async Task<PackageSurvey> Survey(string step)
    {
        var (document, failure) = await RunStage(step, CreateRun("survey", [], []), "Checking what can be reverted");
        return ReadSurvey(document, failure);
    }

    /// <summary>Keeps the saved versions for longer, because the machine is still broken.</summary>
    public Task KeepSavedVersions() =>
        RunStage("keep-saved", CreateRun("survey", [], []) with { SaveDays = DaysWhileBroken }, "Keeping the previous versions");

    public async Task<PackageSurvey> Revert(
        string step, IReadOnlyList<SurveyedPackage> packages, IReadOnlyList<string> services, IReadOnlyList<string> forbidden)
    {
        var title = $"Reverting {RepairText.NamePackages(packages.Select(package => package.ToReverted(isHeld: false)))}";
        var run = CreateRun("revert", [.. packages.Select(package => package.Name)], services) with { Exclusions = forbidden };
        var (document, failure) = await RunStage(step, run, title);
        unstartable = ServiceFailures.Read(document);
        return ReadSurvey(document, failure);
    }

    /// <summary>Goes back to the previous images, and returns the script's document.</summary>
    public Task<(string Document, string? Failure)> RevertImages() =>
        RunStage("revert-images", CreateRun("revert", [], []), "Reverting to the previous images");

    public async Task Reinstall(IReadOnlyList<SurveyedPackage> packages, IReadOnlyList<string> held, IReadOnlyList<string> services)
    {
        // What doesn't fit into one job waits for the next update.
        var room = Math.Max(0, PackagePattern.MaxCount - held.Count);
        var wanted = packages.Where(package => PackagePattern.IsPin($"only::{package.Name}={package.New}")).Take(room).ToArray();
        if (wanted is [])
        {
            return;
        }

        var run = job.WithoutSelection() with
        {
            Stage = null,
            Exclusions = [.. held, .. wanted.Select(package => $"only::{package.Name}")],
            Versions = [.. wanted.Select(package => $"{package.Name}={package.New}")],
        };
        unstartable = ServiceFailures.Read((await RunStage("reinstall", run, "Installing the other updates again")).Document);

        // The next check would otherwise judge the old libraries that they still have loaded.
        if (job.RestartServices is null && services is not [])
        {
            await Restart("reinstall-restart", services);
        }
    }

    public Task<Evidence> Check(string step, bool isLast) => journal.Once(step, async () =>
    {
        var policy = job.Protection!.Policy;
        int? tries = isLast ? null : Math.Min(policy.Tries ?? TriesBetweenSteps, TriesBetweenSteps);
        var outcome = await checker.Watch(healthy, new(healthy, policy, tries) { Only = Only, IsIsolated = checker.IsIsolated });
        var probed = new Evidence { Before = before, Failed = outcome.Failed.ToProbes() };

        // A service that fails its configuration test keeps running, so no health check sees that it wouldn't start again.
        var starts = unstartable.Where(failure => ServiceFailures.Counts(failure, probed, outcome.Restarted, policy))
            .Select(failure => failure.Start.FailWith(failure.Problem));
        var watched = policy.LookAgainSeconds is 0 ? null : outcome.ListWatched();
        return new Evidence { Failed = [.. starts, .. probed.Failed], Watched = watched };
    });

    private PackageSurvey ReadSurvey(string document, string? failure)
    {
        var survey = PackageSurvey.Read(document, failure);
        return Packages is null
            ? survey
            : survey with { Packages = survey.Packages?.Where(package => Packages.Contains(package.Name)).ToArray() };
    }

    private async Task<string[]> Restart(string step, IReadOnlyList<string> services)
    {
        var order = job.RestartServices ?? new(job.NeverRestart ?? []);
        var output = await new ServiceRepair(checker.Observer, journal).Restart(step, order, services);
        return [.. services.Intersect(output.Split('\n').Select(line => line.Replace("restarted\t", "", StringComparison.Ordinal)))];
    }

    private PatchJob CreateRun(string stage, IReadOnlyList<string> packages, IReadOnlyList<string> services) => job.WithoutSelection() with
    {
        Stage = stage,
        RevertStep = new(updateId, packages, [.. services.Where(service => ServiceRestart.IsPattern(service) && !service.Contains('*'))]),
    };

    private async Task<(string Document, string? Failure)> RunStage(string step, PatchJob run, string title) =>
        ReadRun(await runs.Repair(step, run, title));
}
