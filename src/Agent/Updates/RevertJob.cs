using NannyOrleans.Agent.Guests;
using NannyOrleans.Agent.HealthChecks;
using NannyOrleans.Agent.Jobs;
using NannyOrleans.Agent.Journal;
using NannyOrleans.Agent.Repairs;
using NannyOrleans.Health.Checks;
using NannyOrleans.Health.Comparisons;
using NannyOrleans.Protocol.Jobs;
using NannyOrleans.Protocol.Protections;
using NannyOrleans.Readers;

namespace NannyOrleans.Agent.Updates;

/// <summary>Reverts packages of an update that has already ended: those that a user names, or those that a late failure needs.</summary>
internal sealed class RevertJob(PatchJob job, PveGuest? guest, JournalEntry entry, JobSteps journal, HealthChecker checker, UpdateRuns runs)
{
    private const int TriesAfterFirstRepair = 5;

    private readonly RevertOrder order = job.Revert!;
    private readonly ProtectionOrder protection = job.Protection!;

    /// <summary>True on a Proxmox VE node.</summary>
    public bool IsOfNode { get; init; }

    public async Task Run()
    {
        var (code, message, evidence) = order.IsAutomatic ? await Repair() : await RevertByHand();
        runs.Log.Save();
        var outcome = code is null ? JobOutcome.Succeeded : JobOutcome.Failed;
        entry.Finish(outcome, code is null ? null : message, warning: code is null ? message : null, code: code, evidence: evidence);
    }

    private static Ending Refuse(string reason) => new(JobCode.NotRevertible, $"Nothing was reverted. {reason}", null);

    private static string DescribeOutage(IReadOnlyList<ProbeResult> failing) => $"Health checks fail: {CheckText.Summarize(failing)}.";

    private async Task<Ending> Repair()
    {
        var now = await CheckNow();
        if (now.StillFailing is not [_, ..] failing)
        {
            return new(null, null, new() { Repair = RepairReport.Nothing with { IsHealthy = true } });
        }

        if (now.Repair is { IsPostponed: true })
        {
            var message = $"{DescribeOutage(failing)} The repair waits, because {now.NoRollback}.";
            return new(JobCode.RevertFailed, message, now with { Before = null });
        }

        // What has failed for another reason since the update must not make every step look useless.
        var only = now.Before.ToChecks().Where(result => result.Passed).Concat(failing.ToChecks()).Select(result => result.Id).ToHashSet();
        var tools = new RepairTools(job, order.Update, protection.Before ?? [], journal, checker, runs) { Only = only };
        var services = await tools.FindServices(failing);
        runs.Log.AddLines(await new ServiceRepair(checker.Observer, journal).ReadLogs(failing.ToChecks(), protection.Before.ToChecks()));
        var report = RepairReport.Nothing;
        var hasOtherCause = services.Stopped.Count > 0 || (now.InDoubt && now.GetNoRollbackReason() is not NoRollbackReason.Unexplained);
        if (services.Stopped is [var stopped, ..])
        {
            // Another service may only be failing because of that one, so its repair waits.
            var obstacle = $"{stopped} was stopped on purpose, so somebody may be working on it.";
            var hasOtherFailure = StoppedUnits.HasOtherFailure(failing.ToChecks(), protection.Before.ToChecks(), services.Stopped);
            report = report with { Obstacle = obstacle, IsPostponed = hasOtherFailure };
        }
        else if (hasOtherCause)
        {
            report = report with { Obstacle = $"{Wording.Capital(now.NoRollback!)}." };
        }
        else
        {
            var failure = DescribeCase(services, now.InDoubt);
            if (order.IsContinued && await IsUnrelated(failure, tools))
            {
                var message = $"{DescribeOutage(failing)} The failed services use no package of this update.";
                return new(JobCode.RevertFailed, message, new() { Repair = report, StillFailing = failing });
            }

            (report, var lastCheck) = await new RepairLadder(failure, tools).Run();
            failing = [.. failing.UnionBy(lastCheck?.Failed ?? [], probe => probe.Name)];
        }

        return report.IsHealthy ? DescribeSuccess(failing, report) : await DescribeFailure(failing, report, tools, hasOtherCause);
    }

    private static async Task<bool> IsUnrelated(RepairCase failure, RepairTools tools)
    {
        var installed = (await tools.Survey("survey-suspects")).Packages?.Where(package => package.IsInstalled);
        return installed is not null && failure.Scope is { } scope
            && RevertPlan.DivideIntoSteps(installed, failure.Services, scope, isReproducible: true).Count is 0;
    }

    private static Ending DescribeSuccess(IReadOnlyList<ProbeResult> failing, RepairReport report)
    {
        var evidence = new Evidence { Repair = report };
        if (report.Reverted is [])
        {
            return new(null, $"restarted {string.Join(", ", report.Restarted)}, which had stopped working", evidence);
        }

        evidence = evidence with { Failed = failing };
        return new(JobCode.Reverted, evidence.DescribeFailure()!.Value.Message, evidence);
    }

    private async Task<Ending> DescribeFailure(IReadOnlyList<ProbeResult> failing, RepairReport report, RepairTools tools, bool isInDoubt)
    {
        if (!order.OnlyRestarts)
        {
            await tools.KeepSavedVersions();
        }

        List<string> sentences = [DescribeOutage(failing), .. report.DescribeAttempts()];
        if (protection.SnapshotAt is { } since && !report.IsPostponed)
        {
            var loss = await new WrittenDataSearch(checker, journal).DescribeLoss(since);
            sentences.Add($"{Wording.Capital(loss)}.");
        }

        var evidence = new Evidence { Repair = report, StillFailing = failing, InDoubt = isInDoubt };
        return new(JobCode.RevertFailed, string.Join(' ', sentences), evidence);
    }

    private RepairCase DescribeCase(FailedServices services, bool isUnexplained)
    {
        var scope = order.IsUncertain ? RevertScope.Libraries : RevertScope.Everything;

        // A bad answer may come from a backend, unless the machine has none or a restart has helped for a while.
        if (isUnexplained)
        {
            scope = order.IsRepeat || protection.Providers is null ? RevertScope.Libraries : RevertScope.Programs;
        }

        return new(services)
        {
            MayRestart = !order.IsRepeat && !IsOfNode,
            IsLate = true,
            IsAllAtOnce = IsOfNode,
            Scope = order.OnlyRestarts ? null : scope,
        };
    }

    // Before has the results of all checks as they are now, and NoRollback the reason for a doubt.
    private Task<Evidence> CheckNow() => journal.Once("before", async () =>
    {
        var outcome = protection.Look is null ? new([], Doubt: null) : await checker.CheckLater(weighsProviders: false);
        if (order.IsAutomatic && outcome.MayBeStarting)
        {
            outcome = await WaitForStart(outcome);
        }

        var evidence = new Evidence
        {
            Before = await checker.CheckBefore(),
            StillFailing = outcome.Failed.ToProbes(),
            InDoubt = outcome.Doubt is not null,
            NoRollback = outcome.Doubt,
        };
        if (outcome.Failed is [] || !order.IsAutomatic || await FindReasonToWait(outcome) is not { } reason)
        {
            return evidence;
        }

        return evidence with { NoRollback = reason, Repair = RepairReport.Nothing with { IsPostponed = true } };
    });

    // A single observation can't tell a slow start from an idle process that will never open its port.
    private async Task<HealthOutcome> WaitForStart(HealthOutcome starting)
    {
        // A watch doesn't observe these, so it would drop them along with their reason not to repair.
        if (starting.Failed.Any(result => result.Id.Type is CheckType.DatabaseFile or CheckType.Application or CheckType.ReleaseUpgrade))
        {
            return starting;
        }

        var before = protection.Before.ToChecks();
        int? tries = order.IsContinued ? Math.Min(protection.Policy.Tries ?? TriesAfterFirstRepair, TriesAfterFirstRepair) : null;
        var only = starting.Failed.Select(result => result.Id).Append(CheckId.Machine).ToHashSet();
        var outcome = await checker.Watch(before, new(before, protection.Policy, tries) { Only = only });
        if (outcome.Failed.Count > 0 && outcome.Doubt is null && !outcome.Failed.All(result => result.IsBadAnswer))
        {
            return outcome;
        }

        return await checker.CheckLater(weighsProviders: false);
    }

    private async Task<string?> FindReasonToWait(HealthOutcome outcome)
    {
        if (guest is not null && await GuestInterference.Find(guest) is { } cause)
        {
            return cause.Text;
        }

        if (outcome.Failed is [{ Id.Type: CheckType.Machine }])
        {
            return "the machine doesn't answer";
        }

        return await checker.Providers.FindReasonToWait(outcome.Failed);
    }

    private async Task<Ending> RevertByHand()
    {
        var now = await CheckNow();
        var tools = new RepairTools(job, order.Update, now.Before ?? [], journal, checker, runs);
        var survey = await tools.Survey("survey");
        if (survey.Error is { } obstacle)
        {
            return Refuse(obstacle);
        }

        var installed = survey.Packages!.Where(package => package.IsInstalled).ToArray();
        var choice = ManualRevert.Choose(installed, order, IsOfNode);
        if (choice.Refusal is { } refusal)
        {
            return Refuse(refusal);
        }

        var chosen = choice.Chosen;
        runs.Log.AddLines([.. choice.LeftOut.Select(name => $"{name} stays, because it shares its source with a risky package.")]);
        string[] services = [];
        if (now.StillFailing is [_, ..] failing)
        {
            var lateTools = new RepairTools(job, order.Update, protection.Before ?? [], journal, checker, runs);
            var failed = await lateTools.FindServices(failing);
            var unrelated = failed.Stopped.Except(chosen.SelectMany(package => package.RunBy));
            services = [.. RevertPlan.ListServicesToStart(chosen, failed).Except(unrelated)];
        }

        var result = await tools.Revert("revert", chosen, services, choice.Forbidden);
        var names = installed.Select(package => package.Name).ToHashSet();
        var reverted = (result.Packages ?? []).Where(package => package.State is PackageState.Reverted && names.Contains(package.Name));
        var evidence = new Evidence { Repair = new([], [.. reverted.Select(package => package.ToReverted(isHeld: true))]) };
        if (result.Error is { } error)
        {
            return new(JobCode.RevertFailed, error, evidence);
        }

        if ((await tools.Check("check-revert", isLast: true)).Failed is [_, ..] broken)
        {
            var message = $"The packages were reverted, but these health checks have failed since: {CheckText.Summarize(broken)}.";
            return new(JobCode.RevertFailed, message, evidence with { Before = now.Before, Failed = broken });
        }

        return new(null, null, evidence);
    }

    // Without a code, the job has succeeded and the message is a warning.
    private sealed record Ending(string? Code, string? Message, Evidence? Evidence);
}
