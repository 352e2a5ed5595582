using NannyOrleans.Health.Checks;
using NannyOrleans.Health.Observations;
using NannyOrleans.Protocol.Protections;

namespace NannyOrleans.Health.Comparisons;

/// <summary>Takes one observation after another, and decides when a machine is known to be healthy or broken after a change.</summary>
/// <param name="before">The results before the change.</param>
/// <param name="policy">The number of tries, the waiting times and the ignored checks.</param>
/// <param name="tries">Replaces the policy's number of tries, without shortening the wait for a service that is busy starting.</param>
public sealed class HealthWatch(IReadOnlyList<HealthResult> before, Protection policy, int? tries = null)
{
    /// <summary>How long a booting machine may be silent.</summary>
    public static readonly TimeSpan BootTime = TimeSpan.FromMinutes(3);

    // How long a service that the change has restarted must have run.
    private static readonly TimeSpan FirstSeconds = TimeSpan.FromSeconds(5);

    // How long all checks must keep passing after one has failed.
    private static readonly TimeSpan CalmAfter = TimeSpan.FromSeconds(15);

    // How long a service must have run after systemd had to restart it.
    private static readonly TimeSpan SteadyAfter = TimeSpan.FromSeconds(30);

    // How long an idle program has to open its port in an isolated guest, unless its protection has more tries than usual.
    private static readonly TimeSpan IsolatedStartTime = TimeSpan.FromMinutes(2);

    private readonly HashSet<CheckId> ignored = [.. (policy.Ignore ?? []).Select(CheckText.ReadId)];
    private readonly HashSet<CheckId> badAnswers = [];
    private readonly HashSet<CheckId> flappingAnswers = [];
    private readonly IdleHistory idleness = new();
    private MachineLoad? lastLoad;
    private (CheckId Id, string Invocation)[] lastFinalFailures = [];
    private int triesLeft = tries ?? policy.Tries ?? 20;
    private TimeSpan triesBegan;
    private TimeSpan? lastFailure;
    private string[]? invocationsAtTheEnd;
    private bool hasOutlastedStartTime;

    /// <summary>True when the change includes a boot.</summary>
    public bool IsBooting { get; init; }

    /// <summary>True for a VM that is only checked over the network, so that any failure may be its boot.</summary>
    public bool IsSeenFromOutside { get; init; }

    /// <summary>True for a guest that is cut off from the network, where a program that idles with its port closed fails sooner.</summary>
    public bool IsIsolated { get; init; }

    /// <summary>False to conclude as soon as all checks pass, for a restart of programs that have not changed.</summary>
    public bool WaitsUntilSteady { get; init; } = true;

    /// <summary>The checks that count; null for all.</summary>
    public IReadOnlySet<CheckId>? Only { get; init; }

    /// <summary>The units that a release upgrade has removed.</summary>
    public IReadOnlyList<CheckId> Removed { get; init; } = [];

    private TimeSpan SettleTime => TimeSpan.FromSeconds(policy.SettleSeconds ?? 2);

    /// <summary>Takes an observation and the time since the change ended. Returns null when another observation is needed.</summary>
    public HealthOutcome? Take(MachineObservation observed, TimeSpan elapsed)
    {
        var hasBooted = IsBooting || observed.HasBootedSince(before);
        var findings = Compare(observed, hasBooted);
        CheckId[] startedByBoot = hasBooted ? [.. BootRule.FindStartedByBoot(before, observed).Where(Counts)] : [];
        if (hasBooted)
        {
            findings = BootRule.Apply(findings, startedByBoot, observed);
        }

        var isFinal = ConfirmFinalFailure(findings, observed) && !hasBooted;
        HealthOutcome? outcome;
        if (findings is [])
        {
            outcome = ConcludeIfSteady(observed, elapsed);
        }
        else if (isFinal || (hasBooted && BootRule.NeedsPerson(findings)))
        {
            outcome = HealthOutcome.Conclude(findings);
        }
        else
        {
            outcome = ConcludeIfStalled(findings, observed, elapsed) ?? ConcludeIfOutOfTries(findings, observed, elapsed);
        }

        return outcome is null ? null : outcome with { StartedByBoot = startedByBoot, HasBooted = observed.HasBootedSince(before) };
    }

    private static bool IsBlamedAnswer(Finding finding) => finding is { Weight: Weight.Evidence, Result.IsBadAnswer: true };

    private static bool IsFinal(CheckId id, MachineObservation observed) =>
        observed.Units.TryGetValue(id.Subject, out var unit) && (unit.HasFailedForGood || id.Type is CheckType.ServiceReload);

    private List<Finding> Compare(MachineObservation observed, bool hasBooted)
    {
        var isBusy = observed.Load?.IsBusySince(lastLoad) is true;
        idleness.Add(observed.Load?.IsIdleSince(lastLoad) is true);
        lastLoad = observed.Load;
        HealthResult[] expected = [.. before.Where(old => !Removed.Contains(old.Id))];
        var findings = new HealthComparison(expected, observed, hasBooted, SteadyAfter) { IsBusy = isBusy, Ignored = ignored }
            .FindRegressions();
        findings = DoubtFlappingAnswers(findings, observed);
        findings.AddRange(RemovedUnits.FindMissed(before, Removed, observed));
        findings.RemoveAll(finding => !Counts(finding.Id));
        return findings;
    }

    // A site that fails, answers and fails again may have done so before, because the first observation was too short to see it.
    private List<Finding> DoubtFlappingAnswers(List<Finding> findings, MachineObservation observed)
    {
        foreach (var answer in observed.Results.Where(result => result.Id.IsRequest))
        {
            if (!answer.Passed)
            {
                badAnswers.Add(answer.Id);
            }
            else if (badAnswers.Contains(answer.Id))
            {
                flappingAnswers.Add(answer.Id);
            }
        }

        return findings.ConvertAll(finding =>
            finding.Weight is Weight.Evidence && flappingAnswers.Contains(finding.Id) ? finding with { Weight = Weight.Doubt } : finding);
    }

    private bool Counts(CheckId id) => !ignored.Contains(id) && Only?.Contains(id) is not false;

    // Waiting can't change a failure that systemd has given up on, unless its cause is something that is still starting or unreachable.
    private bool ConfirmFinalFailure(List<Finding> findings, MachineObservation observed)
    {
        var earlier = lastFinalFailures;
        lastFinalFailures = [];
        if (observed.IsStartingUnits || findings.Exists(finding => finding.Weight is Weight.Starting or Weight.Outside or Weight.Password))
        {
            return false;
        }

        // An unclear failure must not cut short the tries of a check that would blame the update.
        var isAllUnclear = findings.TrueForAll(finding => finding.Weight is Weight.Doubt);
        var final = findings.Where(finding => (finding.Weight is Weight.Evidence || isAllUnclear) && IsFinal(finding.Id, observed));
        lastFinalFailures = [.. final.Select(finding => (finding.Id, observed.Units[finding.Id.Subject].Invocation))];
        return lastFinalFailures.Intersect(earlier).Any();
    }

    private HealthOutcome? ConcludeIfStalled(List<Finding> findings, MachineObservation observed, TimeSpan elapsed)
    {
        var deadline = SettleTime + FindIdleStartTime();
        var starting = findings.FindAll(finding => finding.Weight is Weight.Starting);
        if (starting is [] || elapsed < deadline || !idleness.IsIdle || !starting.TrueForAll(new StalledStart(before, observed).HasFailed))
        {
            return null;
        }

        return HealthOutcome.Conclude(
            findings.ConvertAll(finding => finding.Weight is Weight.Starting ? finding with { Weight = Weight.Evidence } : finding));
    }

    // An isolated guest can't be waiting for a migration on another machine, and all its other services are unreachable meanwhile.
    private TimeSpan FindIdleStartTime()
    {
        var startTime = (policy with { Tries = tries ?? policy.Tries }).StartTime();
        if (!IsIsolated)
        {
            return startTime;
        }

        var limit = IsolatedStartTime * Math.Max(1, policy.StartTime() / new Protection().StartTime());
        return startTime < limit ? startTime : limit;
    }

    private HealthOutcome? ConcludeIfSteady(MachineObservation observed, TimeSpan elapsed)
    {
        var restarted = Array.FindAll(observed.FindRestarted(before), unit => Counts(unit.Id));
        var isTooEarly = restarted.Any(unit => unit.Age < FirstSeconds) && elapsed - triesBegan <= policy.ProbeTime();
        if (WaitsUntilSteady && !IsBooting && (isTooEarly || elapsed - lastFailure < CalmAfter))
        {
            return null;
        }

        return new([], Doubt: null) { Restarted = [.. restarted.Select(unit => unit.Id)] };
    }

    private HealthOutcome? ConcludeIfOutOfTries(List<Finding> findings, MachineObservation observed, TimeSpan elapsed)
    {
        if (MayNeedTime(findings, observed, elapsed))
        {
            // A long start has pauses. They don't add up while the machine is busy for at least half of the time.
            if (findings.TrueForAll(finding => finding.Result.IsBadAnswer))
            {
                triesLeft = Math.Min(triesLeft + 1, tries ?? policy.Tries ?? 20);
            }

            triesBegan = elapsed;
            return null;
        }

        hasOutlastedStartTime |= findings.Exists(finding => finding.Weight is Weight.Starting);
        var isOnlyUnsteady = findings.TrueForAll(finding => finding.Weight is Weight.Unsteady);
        if (!isOnlyUnsteady)
        {
            lastFailure = elapsed;
        }

        triesLeft--;
        if (triesLeft > 0 && elapsed - triesBegan <= policy.ProbeTime())
        {
            return null;
        }

        // A service that has crashed once and is running again either becomes steady or crashes again.
        if (isOnlyUnsteady && elapsed - triesBegan <= policy.ProbeTime() + policy.StartTime())
        {
            string[] invocations = [.. findings.Select(finding => observed.Units.GetValueOrDefault(finding.Id)?.Invocation ?? "")];
            invocationsAtTheEnd ??= invocations;
            if (invocations.All(invocationsAtTheEnd.Contains))
            {
                return null;
            }
        }

        // The last observation may have fallen into a pause of that long start.
        if (hasOutlastedStartTime && findings.TrueForAll(finding => finding.Weight is Weight.Doubt || IsBlamedAnswer(finding)))
        {
            findings = findings.ConvertAll(finding => IsBlamedAnswer(finding) ? finding with { Weight = Weight.Starting } : finding);
        }

        return HealthOutcome.Conclude(findings);
    }

    // These observations don't use up tries.
    private bool MayNeedTime(List<Finding> findings, MachineObservation observed, TimeSpan elapsed)
    {
        if (IsBooting && (IsSeenFromOutside || observed.Silence is not null) && elapsed < BootTime)
        {
            return true;
        }

        return findings.Exists(finding => finding.Weight is Weight.Starting) && elapsed < SettleTime + policy.StartTime();
    }
}
