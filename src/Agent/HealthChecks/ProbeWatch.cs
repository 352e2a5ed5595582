using NannyOrleans.Protocol.Protections;

namespace NannyOrleans.Agent.HealthChecks;

/// <summary>What the probes after an update come to.</summary>
/// <param name="Failed">The probes that are worse than before.</param>
/// <param name="Doubt">Why these are no evidence against the update; null when they are, or there are none.</param>
/// <param name="Restarted">The probes of the services that run with another process than before.</param>
internal sealed record ProbeOutcome(IReadOnlyList<ProbeResult> Failed, string? Doubt, IReadOnlyList<string> Restarted)
{
    public static ProbeOutcome Of(IReadOnlyList<Finding> findings) =>
        new([.. findings.Select(finding => finding.Probe)], ProbeFindings.Doubt(findings), []);
}

/// <summary>Decides, look by look, when the probes after an update have an answer. It does no I/O and has no clock.</summary>
/// <param name="before">The probes before the update.</param>
/// <param name="order">The protection.</param>
/// <param name="boots">True when the guest is booting.</param>
/// <param name="only">The probes that count; null for all.</param>
/// <param name="dropped">What <see cref="DroppedUnits.Find"/> has named after a release upgrade.</param>
internal sealed class ProbeWatch(
    IReadOnlyList<ProbeResult> before, ProtectionOrder order, bool boots, IReadOnlySet<string>? only = null, string dropped = "")
{
    /// <summary>How long a service that the update has started again must have run.</summary>
    public static readonly TimeSpan FirstSeconds = TimeSpan.FromSeconds(5);

    /// <summary>How long all must stay good after a look that failed.</summary>
    public static readonly TimeSpan CalmAfter = TimeSpan.FromSeconds(15);

    /// <summary>How long a service must have run that systemd had to restart.</summary>
    public static readonly TimeSpan SteadyAfter = TimeSpan.FromSeconds(30);

    /// <summary>How long a guest that boots may be silent.</summary>
    public static readonly TimeSpan BootTime = TimeSpan.FromMinutes(3);

    private readonly Protection policy = order.Policy;
    private readonly HashSet<string> badAnswers = [];
    private readonly HashSet<string> changingAnswers = [];
    private GuestLoad? lastLoad;
    private int triesLeft = order.Policy.Tries ?? 20;
    private TimeSpan triesBegan;
    private TimeSpan? lastFailure;
    private string? runsAtTheEnd;
    private bool startsBeyondItsTime;

    /// <summary>Takes a look, and the time since the update's end. Null when another look is needed.</summary>
    public ProbeOutcome? Take(GuestLook look, TimeSpan elapsed)
    {
        var isBusy = look.Load?.IsBusySince(lastLoad) is true;
        lastLoad = look.Load;
        var expected = DroppedUnits.Without(before, dropped);
        var findings = new ProbeFindings(expected, look, boots, SteadyAfter) { IsBusy = isBusy, Ignored = policy.Ignore ?? [] }.All();
        findings = WithChangingAnswers(findings, look);
        findings.AddRange(DroppedUnits.Missed(before, dropped, look));
        var isAfterRestart = order.Look is { IsAfterRestart: true };
        if (isAfterRestart)
        {
            findings = AfterRestart.Weigh(findings.FindAll(finding => Counts(finding.Probe.Name)), before, look);
        }

        findings.RemoveAll(finding => !Counts(finding.Probe.Name));
        if (isAfterRestart && AfterRestart.NeedsPerson(findings))
        {
            return ProbeOutcome.Of(findings);
        }

        if (findings is [])
        {
            return IfStaysWell(look, elapsed);
        }

        if (MayNeedTime(findings, elapsed))
        {
            // A long start has pauses. They do not add up while it works for at least half of the time.
            if (findings.TrueForAll(finding => ProbeFindings.IsOfAnswer(finding.Probe)))
            {
                triesLeft = Math.Min(triesLeft + 1, policy.Tries ?? 20);
            }

            triesBegan = elapsed;
            return null;
        }

        startsBeyondItsTime |= findings.Exists(finding => finding.Weight is Weight.Starting);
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

        // A service that ended once, and runs, either becomes steady or ends again.
        if (isOnlyUnsteady && elapsed - triesBegan <= policy.ProbeTime() + policy.StartTime())
        {
            var runs = string.Join(' ', findings.Select(finding => look.Units.GetValueOrDefault(finding.Probe.Name)?.Invocation));
            runsAtTheEnd ??= runs;
            if (runs.Split(' ').All(runsAtTheEnd.Split(' ').Contains))
            {
                return null;
            }
        }

        // The last look may have fallen into a pause of that start.
        if (startsBeyondItsTime && findings.TrueForAll(finding => finding.Weight is Weight.Doubt || IsBadAnswer(finding)))
        {
            findings = findings.ConvertAll(finding => IsBadAnswer(finding) ? finding with { Weight = Weight.Starting } : finding);
        }

        return ProbeOutcome.Of(findings);
    }

    private static bool IsBadAnswer(Finding finding) => finding.Weight is Weight.Evidence && ProbeFindings.IsOfAnswer(finding.Probe);

    // A site that fails, answers and fails again may have done so before: the first look was too short to see that.
    private List<Finding> WithChangingAnswers(List<Finding> findings, GuestLook look)
    {
        foreach (var probe in look.Probes.Where(AnswerProbes.IsAnswer))
        {
            if (probe.Problem is not null)
            {
                badAnswers.Add(probe.Name);
            }
            else if (badAnswers.Contains(probe.Name))
            {
                changingAnswers.Add(probe.Name);
            }
        }

        return findings.ConvertAll(finding =>
            finding.Weight is Weight.Evidence && changingAnswers.Contains(finding.Probe.Name)
                ? finding with { Weight = Weight.Doubt }
                : finding);
    }

    private bool Counts(string probe) => !policy.Ignores(probe) && only?.Contains(probe) is not false;

    private ProbeOutcome? IfStaysWell(GuestLook look, TimeSpan elapsed)
    {
        var restarted = look.StartedSince(before).Where(unit => Counts(unit.Name)).ToList();
        var isTooEarly = restarted.Exists(unit => unit.Age < FirstSeconds) && elapsed - triesBegan <= policy.ProbeTime();
        if (!boots && (isTooEarly || elapsed - lastFailure < CalmAfter))
        {
            return null;
        }

        return new([], null, restarted.ConvertAll(unit => unit.Name));
    }

    // These looks use up no tries.
    private bool MayNeedTime(List<Finding> findings, TimeSpan elapsed)
    {
        var isSilent = order.FromOutside || findings is [{ Probe.Name: ProbeResult.Guest }];
        if (boots && isSilent && elapsed < BootTime)
        {
            return true;
        }

        var settle = TimeSpan.FromSeconds(policy.SettleSeconds ?? 2);
        return findings.Exists(finding => finding.Weight is Weight.Starting) && elapsed < settle + policy.StartTime();
    }
}
