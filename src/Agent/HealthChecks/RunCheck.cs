using NannyOrleans.Agent.Guests;
using NannyOrleans.Agent.Jobs;
using NannyOrleans.Agent.Journal;
using NannyOrleans.Health.Checks;
using NannyOrleans.Health.Comparisons;
using NannyOrleans.Protocol.Jobs;
using NannyOrleans.Protocol.Protections;
using NannyOrleans.Readers;

namespace NannyOrleans.Agent.HealthChecks;

/// <summary>
/// The health check at the end of a run. A service that has lost its database or DNS server often stays broken after these are back, so
/// it is restarted once if the schedule allows that.
/// </summary>
internal sealed class RunCheck(
    PveGuest? guest, HealthChecker checker, ProtectionOrder order, JournalEntry entry, JobSteps journal, UpdateLog log)
{
    private const string RepairBegun = "repair-begun";
    private const int TriesBeforeRepair = 3;

    private readonly HealthResult[] before = order.Before.ToChecks();

    /// <summary>Checks the machine, repairs it if possible, and ends the job.</summary>
    public async Task Run()
    {
        if (before is [])
        {
            entry.Fail(new(JobCode.NotStarted, "it could not be checked before the run"));
            return;
        }

        var mayRepair = order.Look!.Repair is not null && !journal.Has(RepairBegun);
        var tries = mayRepair ? Math.Min(order.Policy.Tries ?? TriesBeforeRepair, TriesBeforeRepair) : order.Policy.Tries;
        var outcome = await Watch(tries);

        // Another schedule or a person may be updating a provider right now.
        if (outcome.Failed is not [] && checker.Providers.IsAnyChanging && await checker.Providers.WaitForChanges())
        {
            outcome = await Watch(tries);
        }

        var providers = new List<ProviderState>();
        if (outcome.Failed is not [])
        {
            if (guest is not null && await GuestInterference.Find(guest, outcome, entry.Received.Job.Id.Time.AddHours(-12)) is { } cause)
            {
                entry.Fail(cause);
                return;
            }

            log.AddLines(await new ServiceRepair(checker.Observer, journal).ReadLogs(outcome.Failed, before));
            log.Save();

            // A restart can't help while a provider is down, and a proxy that can't resolve its backends wouldn't start again.
            providers = await checker.Providers.Observe();
            if (mayRepair && ProviderRule.FindBroken(providers) is null)
            {
                await Repair(outcome);
                outcome = await Watch(order.Policy.Tries);
            }
        }

        Finish(outcome, providers, await journal.Once("repair", string.Empty));
    }

    private Task<HealthOutcome> Watch(int? tries) =>
        checker.Watch(before, new(before, order.Policy with { Tries = tries }) { Only = RunComparison.ListLastingChecks(before) });

    private async Task Repair(HealthOutcome outcome)
    {
        var services = RunComparison.ChooseRestarts(outcome.Failed, before, await checker.Observer.Observe(before));
        if (services is [] || entry.IsCancelled)
        {
            return;
        }

        await new ServiceRepair(checker.Observer, journal).Restart("repair", order.Look!.Repair!, services);
    }

    private void Finish(HealthOutcome outcome, List<ProviderState> providers, string repairOutput)
    {
        var rows = repairOutput.Split('\n').Take(10).Select(line => line.Split('\t')).ToArray();
        string[] restarted = [.. rows.Where(row => row is ["restarted", _]).Select(row => PlainText.Of(row[1], 80))];
        var changed = ProviderRule.NameChanged([.. (order.Providers ?? []).Select(provider => new ProviderState(provider))]);
        var evidence = new Evidence { Before = order.Before, StillFailing = outcome.Failed.ToProbes() };
        if (outcome.Failed is [])
        {
            var reason = changed is null ? "during the run" : $"after {changed} had been changed";
            var warning = restarted is [] ? null : $"restarted {string.Join(", ", restarted)}, which had stopped working {reason}";
            if (restarted is not [] && order.Policy.LookAgainSeconds is not 0)
            {
                evidence = evidence with { Watched = [.. restarted.Select(name => $"{CheckId.ServiceStart(name).Subject}")] };
            }

            entry.Finish(JobOutcome.Succeeded, null, warning: warning, evidence: evidence);
            return;
        }

        List<string> sentences = [$"Health checks fail after the run: {CheckText.Summarize(outcome.Failed)}."];
        if (ProviderRule.FindBroken(providers) is { } broken)
        {
            sentences.Add($"{Wording.Capital(broken)}, so fix that first.");
            if (order.Look!.Repair is not null && !journal.Has(RepairBegun))
            {
                evidence = evidence with { Repair = RepairReport.Nothing with { IsPostponed = true } };
            }
        }
        else if (changed is not null)
        {
            sentences.Add($"It depends on {changed}, which this run has changed.");
        }

        if (restarted is not [])
        {
            sentences.Add($"Restarting {string.Join(", ", restarted)} did not help.");
        }

        var spared = rows.Where(row => row is ["left", _, _]);
        sentences.AddRange(spared.Select(row => PlainText.Of($"Not restarted: {row[1]} ({row[2]}).", 200)));
        entry.Finish(JobOutcome.Failed, string.Join(' ', sentences), code: JobCode.UnhealthyAfterRun, evidence: evidence);
    }
}
