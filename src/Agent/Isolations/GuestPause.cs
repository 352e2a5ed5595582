using NannyOrleans.Agent.Guests;
using NannyOrleans.Agent.HealthChecks;
using NannyOrleans.Agent.Jobs;
using NannyOrleans.Health.Isolations;
using NannyOrleans.Health.Observations;

namespace NannyOrleans.Agent.Isolations;

/// <summary>
/// Holds back an isolated guest's scheduled jobs until the verdict, and stops its applications for the snapshot. The methods return what
/// went wrong, or null.
/// </summary>
internal sealed class GuestPause(PveGuest guest, HealthChecker checker, JobSteps journal)
{
    private const string Begun = "pause-begun";
    private const string Schedules = "pause-schedules";
    private const string Skipped = "pause-skipped";
    private const int ScriptSeconds = 300;
    private const int EndTries = 3;
    private static readonly TimeSpan BetweenTries = TimeSpan.FromSeconds(5);

    private IEnumerable<string> latestSkipped = [];

    /// <summary>True when this agent or an earlier one may have paused anything.</summary>
    public bool HasBegun => journal.Has(Begun);

    /// <summary>Pauses cron and the timers, and waits a minute for the jobs that are running.</summary>
    /// <param name="limit">When the guest ends the pause by itself.</param>
    public async Task<string?> PauseJobs(TimeSpan limit)
    {
        await journal.Once(Begun, string.Empty);
        return await Try("its scheduled jobs could not be paused", async () =>
        {
            var output = await journal.Once(Schedules, () => checker.Observer.RunInside(HealthScripts.PauseJobs(limit), ScriptSeconds));
            return FactSheet.Parse(output).FindNames("@job").FirstOrDefault() is { } job ? $"{job} was still running" : null;
        });
    }

    public Task<string?> StopApplications(IsolationPlan plan) => Try("its applications could not be stopped", async () =>
    {
        var facts = await Run(HealthScripts.StopApplications(plan.Services, plan.Databases, plan.Containers));
        return facts.Has("@failed") ? "one of its applications did not stop" : null;
    });

    public Task<string?> StartApplications() => Try("its applications could not be started", async () =>
    {
        var started = (await Run(HealthScripts.StartApplications())).FindNames("@started").FirstOrDefault();
        return started is null ? null : $"{started} was started during the snapshot";
    });

    public Task<string?> RestartApplications(IEnumerable<string> services, IEnumerable<string> containers) =>
        Try("its applications could not be restarted", async () =>
        {
            await Run(HealthScripts.RestartApplications(services, containers));
            return null;
        });

    /// <summary>Says who may have written from inside the guest.</summary>
    public Task<string?> FindBreach() => Try("the pause of its scheduled jobs has ended, or could not be checked", async () =>
    {
        var facts = await Run(HealthScripts.ObservePause());
        latestSkipped = facts.FindNames("@skipped");
        await journal.Once(Skipped, string.Join('\n', latestSkipped));
        if (facts.FindNames("@terminal").FirstOrDefault() is { } terminal)
        {
            return $"somebody has used its terminal {terminal}";
        }

        if (facts.Has("@login"))
        {
            return "somebody has logged in to it";
        }

        return facts.Has("@resumed") ? "cron was restarted, so its jobs may have run" : null;
    });

    /// <summary>Ends the pause, and returns a warning about the runs that were not made up.</summary>
    /// <param name="hasRebooted">True when a shutdown has ended the pause already.</param>
    /// <param name="startsAgain">True to start the applications once more, because the isolation was given up before the update.</param>
    public Task<string?> End(bool hasRebooted, bool startsAgain) => Try("its jobs or services may be paused for 30 minutes", async () =>
    {
        var wasCronRestarted = await Resume(startsAgain) || hasRebooted;
        if (journal.EndedAt(Schedules) is null || journal.EndedAt(Begun) is not { } began)
        {
            return null;
        }

        var schedules = FactSheet.Parse(await journal.Once(Schedules, string.Empty));
        var cronJobs = SkippedCronJobs.List(schedules, began, checker.Clock.GetUtcNow(), wasCronRestarted);
        var timerJobs = (await journal.Once(Skipped, string.Empty)).Split('\n', StringSplitOptions.RemoveEmptyEntries).Union(latestSkipped);
        var skipped = string.Join(", ", hasRebooted ? [.. timerJobs, .. cronJobs] : cronJobs);
        return skipped is "" ? null : $"these scheduled jobs were due while the guest was isolated, and were skipped: {skipped}";
    });

    private static async Task<string?> Try(string failure, Func<Task<string?>> work)
    {
        try
        {
            return await work() is { } problem ? PlainText.Of(problem, 600) : null;
        }
        catch (Exception error) when (error is StepException or FormatException)
        {
            return $"{failure} ({PlainText.Of(error.Message, 200)})";
        }
    }

    // Returns true if cron was no longer suspended.
    private async Task<bool> Resume(bool startsAgain)
    {
        for (var attempt = 1; ; attempt++)
        {
            try
            {
                return await guest.IsStopped() || (await Run(HealthScripts.EndPause(startsAgain))).Has("@resumed");
            }
            catch (StepException) when (attempt < EndTries)
            {
                await Task.Delay(BetweenTries, checker.Clock, guest.Node.Stopping);
            }
        }
    }

    private Task<FactSheet> Run(string[] script) => checker.Observer.ReadFacts(script, ScriptSeconds);
}
