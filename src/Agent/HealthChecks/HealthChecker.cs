using NannyOrleans.Agent.Guests;
using NannyOrleans.Agent.Jobs;
using NannyOrleans.Agent.Linux;
using NannyOrleans.Health.Checks;
using NannyOrleans.Health.Comparisons;
using NannyOrleans.Protocol.Protections;

namespace NannyOrleans.Agent.HealthChecks;

/// <summary>Runs the health checks of one job, before and after its change. Without a guest, it checks the agent's own machine.</summary>
internal sealed class HealthChecker(Host host, PveGuest? guest, ProtectionOrder order, TimeProvider clock, CancellationToken stopping)
{
    private const int FollowUpTries = 3;
    private static readonly TimeSpan Pause = TimeSpan.FromSeconds(3);

    /// <summary>False for the copy of a rehearsal.</summary>
    public bool HasNetwork { get; init; } = true;

    /// <summary>What else happens to the guests of this host; null when providers don't matter.</summary>
    public GuestActivity? Activity { get; init; }

    /// <summary>The node when the agent's own machine is checked and is one; otherwise null.</summary>
    public PveNode? OwnNode { get; init; }

    /// <summary>True while the guest's clients are kept out.</summary>
    public bool IsIsolated { get; set; }

    public Host Host => host;

    public PveGuest? Guest => guest;

    public TimeProvider Clock => clock;

    public MachineObserver Observer => field ??= new(host, guest, order, clock, stopping)
    {
        HasNetwork = HasNetwork,
        OfNode = OwnNode is null ? null : new(OwnNode),
    };

    public ProviderWatch Providers => field ??= new(guest, order, Activity);

    /// <summary>Finds out what can be checked, and returns the results that later checks are compared with.</summary>
    public async Task<ProbeResult[]> CheckBefore()
    {
        var began = clock.GetUtcNow();
        var observed = await Observer.Observe(before: null);
        if (guest is not null && observed.Silence is null && !order.OnlyRestartedServices)
        {
            Activity?.NoteBaseline(guest.Vmid, observed.Results, began, startsRun: order.Look is { IsBeforeRestart: true });
        }

        return observed.Results.ToProbes();
    }

    /// <summary>Observes the machine until it is known to stay healthy or to be broken.</summary>
    /// <param name="before">The results before the change.</param>
    /// <param name="isBooting">True when the change includes a boot.</param>
    /// <param name="only">The checks that count; null for all.</param>
    /// <param name="removed">The units that a release upgrade has removed.</param>
    public async Task<HealthOutcome> CheckAfter(
        IReadOnlyList<ProbeResult> before,
        bool isBooting = false,
        IReadOnlySet<CheckId>? only = null,
        IReadOnlyList<CheckId>? removed = null)
    {
        var results = before.ToChecks();
        var began = clock.GetUtcNow();
        var outcome = await Watch(results, CreateWatch());
        if (outcome.Failed is not [] && Providers.WasAnyChangedSince(began) && await Providers.WaitForChanges())
        {
            outcome = await Watch(results, CreateWatch());
        }

        return outcome;

        HealthWatch CreateWatch() => new(results, order.Policy)
        {
            IsBooting = isBooting,
            IsIsolated = IsIsolated,
            IsSeenFromOutside = order.FromOutside,
            Only = only,
            Removed = removed ?? [],
        };
    }

    /// <summary>
    /// Runs the order's follow-up check. A machine that was healthy gets a few tries, because somebody may be restarting a service.
    /// </summary>
    /// <param name="weighsProviders">False before a lossless repair, which only waits for providers that aren't healthy now.</param>
    public async Task<HealthOutcome> CheckLater(bool weighsProviders = true)
    {
        var comparison = new FollowUpComparison(order);
        var before = order.Before.ToChecks();
        for (var triesLeft = order.Look!.IsUnhealthy ? 1 : FollowUpTries; ; triesLeft--)
        {
            var outcome = comparison.Judge(await Observer.Observe(before));
            if (outcome.Failed is [] || (triesLeft is 1 && (order.Look.IsUnhealthy || outcome.Doubt is not null || !weighsProviders)))
            {
                return outcome;
            }

            if (triesLeft is 1)
            {
                return outcome with { Doubt = await Providers.FindDoubt(outcome.Failed) };
            }

            await Task.Delay(Pause, clock, stopping);
        }
    }

    /// <summary>Returns those of the checks that pass now, or all of them if the machine doesn't answer.</summary>
    public async Task<ProbeResult[]> KeepPassing(IReadOnlyList<ProbeResult> before)
    {
        var results = before.ToChecks();
        var observed = await Observer.Observe(results);
        var passing = observed.Results.Where(result => result.Passed).Select(result => result.Id).ToHashSet();
        return results.Where(result => observed.Silence is not null || !result.Passed || passing.Contains(result.Id)).ToProbes();
    }

    /// <summary>Waits until a machine is as healthy as before a restart of its services. Says what is wrong if it isn't in time.</summary>
    public async Task<string?> WaitForRestart(IReadOnlyList<ProbeResult> before, TimeSpan limit, bool waitsUntilSteady = false)
    {
        var results = before.ToChecks();
        var watch = new HealthWatch(results, order.Policy) { WaitsUntilSteady = waitsUntilSteady };
        var began = clock.GetTimestamp();
        while (clock.GetElapsedTime(began) < limit)
        {
            if (watch.Take(await Observer.Observe(results), clock.GetElapsedTime(began)) is { } outcome)
            {
                return outcome.Failed.Count is 0 ? null : CheckText.Summarize(outcome.Failed);
            }

            await Task.Delay(Pause / 3, clock, stopping);
        }

        return "its services did not finish starting";
    }

    /// <summary>Feeds observations to a watch until it has an outcome.</summary>
    public async Task<HealthOutcome> Watch(IReadOnlyList<HealthResult> before, HealthWatch watch)
    {
        var began = clock.GetTimestamp();
        var frozenBefore = Observer.FrozenTime;
        await Task.Delay(TimeSpan.FromSeconds(order.Policy.SettleSeconds ?? 2), clock, stopping);
        while (true)
        {
            var observed = await Observer.Observe(before);

            // A VM that somebody's backup has frozen has had no time to recover.
            if (watch.Take(observed, clock.GetElapsedTime(began) - (Observer.FrozenTime - frozenBefore)) is { } outcome)
            {
                return outcome;
            }

            await Task.Delay(Pause, clock, stopping);
        }
    }

    /// <summary>Names the units from before a release upgrade that no longer exist, one on each line, for the job's journal.</summary>
    public async Task<string> FindRemovedUnits(IReadOnlyList<ProbeResult> before)
    {
        var candidates = RemovedUnits.ListCandidates(before.ToChecks());
        if (candidates is [])
        {
            return string.Empty;
        }

        try
        {
            var output = await Observer.RunInside(HealthScripts.ListRemovedUnits(candidates.Select(unit => unit.Name)), seconds: 120);
            return string.Join('\n', candidates.IntersectBy(output.Split('\n'), unit => unit.Name));
        }
        catch (StepException)
        {
            return string.Empty; // the health checks report a machine that doesn't answer
        }
    }

    /// <summary>Reads what <see cref="FindRemovedUnits"/> has written.</summary>
    public static CheckId[] ReadRemovedUnits(string lines) =>
        [.. lines.Split('\n', StringSplitOptions.RemoveEmptyEntries).Select(CheckText.ReadId)];

    /// <summary>Notes in the machine that these services don't come back by themselves, for <c>service-kinds.sh</c>.</summary>
    public async Task NeverRestartAgain(IReadOnlyList<string> services)
    {
        const string Note = """mkdir -p /var/lib/nanny-patch && printf '%s\n' "$@" >>/var/lib/nanny-patch/did-not-come-back""";
        if (services is not [])
        {
            await Observer.RunInside(["sh", "-c", Note, "note", .. services], seconds: 30);
        }
    }
}
