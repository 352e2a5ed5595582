using System.Globalization;
using NannyOrleans.Agent.Guests;
using NannyOrleans.Agent.HealthChecks;
using NannyOrleans.Agent.Jobs;
using NannyOrleans.Agent.Journal;
using NannyOrleans.Agent.Updates;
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
        var prober = new Prober(node.Host, copy.Guest, order, node.Clock, wanted) { HasNoNetwork = true };
        reporter.Begin(RehearsalSteps.Start);
        var original = (await steps.Once("original", () => LookAtOriginal(wanted))).Before!;
        var before = (await steps.Once("before", () => StartAndLook(prober, original))).Before!;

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

        var dropped = string.Empty;
        if (failed is [] && !UpdateRuns.NeverBegan(end))
        {
            reporter.Begin(RehearsalSteps.Probe);
            if (!steps.Has("after"))
            {
                await copy.ThrowUnlessHarmless();
            }

            if (restarts)
            {
                dropped = await steps.Once("dropped", () => DroppedUnits.Find(copy.Guest, before));
            }

            var after = await steps.Once("after", async () =>
                new Evidence { Failed = (await prober.Watch(before, boots: restarts, dropped: dropped)).Failed });
            failed = after.Failed!;
        }

        var report = new RehearsalReport(
            Math.Max(0, seconds),
            [.. failed.Take(RehearsalVerdict.MostProbes)],
            RehearsalVerdict.NotTried(job, original, before),
            RehearsalPlan.Of(document)?.NewConfigFiles ?? []);
        string?[] warnings = [RehearsalVerdict.Warning(job, original, before), DroppedUnits.Warning(dropped)];
        var warning = string.Join("; ", warnings.OfType<string>());
        return (RehearsalVerdict.Failure(end, document, failed), report, warning is "" ? null : warning);
    }

    // What works there is what the copy should have. Like the copy, it is asked at localhost.
    private async Task<Evidence> LookAtOriginal(CancellationToken wanted)
    {
        var policy = new Protection { Probes = order.Policy.Probes, Ignore = order.Policy.Ignore };
        var prober = new Prober(node.Host, copy.Original, new(policy, order.Owner), node.Clock, wanted);
        return new() { Before = await LookOrThrow(prober, "the original") };
    }

    // A service that starts late would count as not tried, so the copy gets the time to become like its original.
    private async Task<Evidence> StartAndLook(Prober prober, IReadOnlyList<ProbeResult> original)
    {
        await copy.Start();
        var expected = RehearsalVerdict.Expected(original);
        await prober.Watch(expected, boots: true, only: expected.Select(probe => probe.Name).ToHashSet());
        return new() { Before = await LookOrThrow(prober, "the copy") };
    }

    private static async Task<IReadOnlyList<ProbeResult>> LookOrThrow(Prober prober, string which)
    {
        var probes = (await prober.Look()).Probes;
        if (probes is [{ Problem: { } silent }])
        {
            throw new StepException($"{which} cannot be probed: {silent}");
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
            return new() { Failed = [new(ProbeResult.Guest, PlainText.Of(failure.Message, 600))] };
        }
    }

    private string Now() => node.Clock.GetUtcNow().ToUnixTimeSeconds().ToString(CultureInfo.InvariantCulture);
}
