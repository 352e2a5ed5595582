using System.Globalization;
using NannyOrleans.Agent.Guests;
using NannyOrleans.Agent.HealthChecks;
using NannyOrleans.Agent.Jobs;
using NannyOrleans.Agent.Journal;
using NannyOrleans.Agent.Updates;
using NannyOrleans.Health.Checks;
using NannyOrleans.Health.Comparisons;
using NannyOrleans.Protocol.Jobs;
using NannyOrleans.Protocol.Protections;

namespace NannyOrleans.Agent.Rehearsals;

/// <summary>Starts a copy, installs the update on it, and compares it with what it was before.</summary>
internal sealed class CopyTrial(GuestCopy copy, PatchGuest job, JournalEntry entry, JobSteps steps, UpdateRuns runs, StepReporter reporter)
{
    private const string Installation = "install";

    private readonly PveNode node = copy.Node;
    private readonly ProtectionOrder order = RehearsalVerdict.OrderForCopy(job.Protection!);

    /// <summary>Gives the rehearsal's failure, its report and its warning.</summary>
    /// <param name="wanted">Ends the probes.</param>
    public async Task<(Cause? Failure, RehearsalReport Report, string? Warning)> Run(CancellationToken wanted)
    {
        var checker = new HealthChecker(node.Host, copy.Guest, order, node.Clock, wanted) { HasNetwork = false };
        reporter.Begin(RehearsalSteps.Start);
        var original = (await steps.Once("original", () => LookAtOriginal(wanted))).Before!;
        var before = (await steps.Once("before", () => StartAndLook(checker, original))).Before!;

        reporter.Begin(RehearsalSteps.Install);
        var run = await Install();
        var end = run.End!;
        var document = EndReport.Of(run, end).StandardOutput;
        wanted.ThrowIfCancellationRequested();

        var seconds = (int)Math.Ceiling((end.CompletedAt - end.StartedAt)?.TotalSeconds ?? 0);
        var restarts = job.IsOfRelease && end.Outcome is JobOutcome.Succeeded;
        IReadOnlyList<ProbeResult> failed = [];
        if (restarts)
        {
            reporter.Begin(RehearsalSteps.Restart);
            var began = await steps.Once("restart-began", Now());
            failed = (await steps.Once("restarted", Restart)).Failed!;
            var ended = await steps.Once("restart-ended", Now());
            seconds += (int)(long.Parse(ended, CultureInfo.InvariantCulture) - long.Parse(began, CultureInfo.InvariantCulture));
        }

        CheckId[] removed = [];
        if (failed is [] && !UpdateRuns.NeverBegan(end))
        {
            reporter.Begin(RehearsalSteps.Probe);
            if (!steps.Has("after"))
            {
                await copy.ThrowUnlessHarmless();
            }

            if (restarts)
            {
                removed = HealthChecker.ReadRemovedUnits(await steps.Once("dropped", () => checker.FindRemovedUnits(before)));
            }

            var after = await steps.Once("after", async () =>
                new Evidence { Failed = (await checker.CheckAfter(before, isBooting: restarts, removed: removed)).Failed.ToProbes() });
            failed = after.Failed!;
        }

        var report = new RehearsalReport(
            Math.Max(0, seconds),
            [.. failed.Take(RehearsalVerdict.MostProbes)],
            RehearsalVerdict.NotTried(job, original, before),
            RehearsalPlan.Of(document)?.NewConfigFiles ?? []);
        string?[] warnings = [RehearsalVerdict.Warning(job, original, before), RemovedUnits.Warn(removed)];
        var warning = string.Join("; ", warnings.OfType<string>());
        return (RehearsalVerdict.Failure(end, document, failed), report, warning is "" ? null : warning);
    }

    // What works there is what the copy should have. Like the copy, it is asked at localhost.
    private async Task<Evidence> LookAtOriginal(CancellationToken wanted)
    {
        var policy = new Protection { Probes = order.Policy.Probes, Ignore = order.Policy.Ignore };
        var checker = new HealthChecker(node.Host, copy.Original, new(policy, order.Owner), node.Clock, wanted);
        return new() { Before = await LookOrThrow(checker, "the original") };
    }

    private async Task<Evidence> StartAndLook(HealthChecker checker, IReadOnlyList<ProbeResult> original)
    {
        await copy.Start();
        return await CheckBootedCopy(checker, original);
    }

    /// <summary>Gives a copy the time to become like its original, because a service that starts late would count as not tried.</summary>
    internal static async Task<Evidence> CheckBootedCopy(HealthChecker checker, IReadOnlyList<ProbeResult> original)
    {
        var expected = RehearsalVerdict.Expected(original);
        await checker.CheckAfter(expected, isBooting: true, only: expected.ToChecks().Select(result => result.Id).ToHashSet());
        return new() { Before = await LookOrThrow(checker, "the copy") };
    }

    private static async Task<IReadOnlyList<ProbeResult>> LookOrThrow(HealthChecker checker, string which)
    {
        var probes = await checker.CheckBefore();
        if (probes.FindSilence() is { } silent)
        {
            throw new StepException($"{which} cannot be checked: {silent}");
        }

        return probes;
    }

    private async Task<JournalEntry> Install()
    {
        if (entry.Within(Installation) is { Started: null, End: null })
        {
            await copy.ThrowUnlessHarmless();
        }

        var offline = RehearsalSteps.OneRun(job) with
        {
            Vmid = copy.Mark.Copy,
            Mode = PatchMode.Apply,
            IsOffline = true,
            StartBy = null,
            Gentle = false,
            WaitSeconds = (int)GuestCopy.LockWait.TotalSeconds,
        };

        // A service that fails with a new library shows that only when it is restarted.
        if (job.ListsRestarts)
        {
            offline = offline with { RestartServices = new(job.NeverRestart ?? []), NeverRestart = null, ListsRestarts = false };
        }

        return await runs.AtMostOnce(Installation, offline, $"Installation on the copy {copy.Mark.Copy}");
    }

    // A start that fails here would fail for the original, too.
    private async Task<Evidence> Restart()
    {
        await steps.Once("shut-down", async () =>
        {
            await copy.ShutDown();
            return string.Empty;
        });
        await copy.ThrowUnlessHarmless();
        try
        {
            await copy.Start();
            return new() { Failed = [] };
        }
        catch (StepException failure)
        {
            return new() { Failed = [CheckId.Machine.FailWith(PlainText.Of(failure.Message, 600))] };
        }
    }

    private string Now() => node.Clock.GetUtcNow().ToUnixTimeSeconds().ToString(CultureInfo.InvariantCulture);
}
