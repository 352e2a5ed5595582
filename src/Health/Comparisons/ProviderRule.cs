using NannyOrleans.Health.Checks;
using NannyOrleans.Health.Observations;
using NannyOrleans.Protocol.Protections;
using NannyOrleans.Readers;

namespace NannyOrleans.Health.Comparisons;

/// <summary>What is known about a provider when a machine that depends on it has failed its health checks.</summary>
/// <param name="Provider">The provider, as the server knew it when it sent the job.</param>
public sealed record ProviderState(Provider Provider)
{
    /// <summary>True when an update or reboot of the provider has overlapped with the dependent's own change.</summary>
    public bool WasChangedMeanwhile { get; init; }

    /// <summary>True when that update or reboot has not ended yet.</summary>
    public bool IsChangingNow { get; init; }

    /// <summary>The provider's results from before the run; null when unknown.</summary>
    public IReadOnlyList<HealthResult>? Before { get; init; }

    /// <summary>The provider now; null when it could not be observed, for example because it runs on another node.</summary>
    public MachineObservation? Observed { get; init; }
}

/// <summary>
/// Decides whether a provider may have caused a machine's failures. If so, they are no evidence against the machine's update.
/// </summary>
public static class ProviderRule
{
    /// <summary>Names the providers that are broken right now, and what fails there; null when none is.</summary>
    public static string? FindBroken(IReadOnlyList<ProviderState> providers)
    {
        var broken = new List<string>();
        foreach (var state in providers)
        {
            if (ListFailures(state) is [_, ..] failures)
            {
                broken.Add($"{NameProvider(state)} ({CheckText.Summarize(failures)})");
            }
            else if (state.Provider.IsFailing)
            {
                broken.Add(NameProvider(state));
            }
        }

        var verb = broken.Count is 1 ? "is failing its" : "are failing their";
        return broken is [] ? null : $"it depends on {PlainText.Of(Wording.FirstOf(broken, 3), 600)}, which {verb} health checks";
    }

    /// <summary>Says why the failures may be a provider's fault; null when no provider explains them.</summary>
    public static string? FindDoubt(IReadOnlyList<HealthResult> failed, IReadOnlyList<ProviderState> providers)
    {
        // No other machine can change these.
        if (failed.Any(result => result.Id.Type is CheckType.Forwarding || result.Failure?.Type is FailureType.LoopbackOnly))
        {
            return null;
        }

        if (FindBroken(providers) is { } broken)
        {
            return broken;
        }

        var areOnlyAnswers = failed.All(result => result.IsBadAnswer);
        if (NameAll(providers.Where(state => IsUnsettled(state, areOnlyAnswers))) is { } changing)
        {
            return $"it depends on {changing}, which was being changed at the same time";
        }

        // No check logs in to a database, so one that now rejects a password or a query still passes its own checks.
        if (areOnlyAnswers && NameAll(providers.Where(IsRestartedBackend)) is { } restarted)
        {
            return $"its services are running, and it depends on {restarted}, which was changed in the same run";
        }

        return null;
    }

    /// <summary>Says why a restart or revert has to wait. Neither loses data, so a provider that is healthy now is no reason.</summary>
    public static string? FindReasonToWait(IReadOnlyList<HealthResult> failed, IReadOnlyList<ProviderState> providers) =>
        FindDoubt(failed, [.. providers.Where(state => !IsHealthyNow(state))]);

    /// <summary>Names the providers that the same run has changed; null when there are none.</summary>
    public static string? NameChanged(IReadOnlyList<ProviderState> providers) =>
        NameAll(providers.Where(state => state.Provider.WasChanged));

    private static bool IsHealthyNow(ProviderState state)
    {
        if (state.IsChangingNow || state.Provider.IsFailing || ListFailures(state) is not [])
        {
            return false;
        }

        var isVerified = state.Before is not null && state.Observed is not null;
        return isVerified || !(state.Provider.IsChanging || state.WasChangedMeanwhile);
    }

    // Without a comparison of our own, the server's word decides. A DNS server or gateway that is away fails checks of its own in the
    // dependent, so it doesn't also have to excuse a crashed service, which would end all rollbacks on the other nodes.
    private static bool IsUnsettled(ProviderState state, bool areOnlyAnswers)
    {
        var isUnverified = state.Provider.IsChanging && (state.Before is null || state.Observed is null);
        return state.WasChangedMeanwhile || (isUnverified && (state.Provider.IsBackend || areOnlyAnswers));
    }

    private static bool IsRestartedBackend(ProviderState state)
    {
        if (state.Provider is not { WasChanged: true, IsBackend: true })
        {
            return false;
        }

        if (state is not { Before: { } before, Observed: { } observed })
        {
            return true;
        }

        var restarted = observed.FindRestarted(before).Select(unit => unit.Id).ToHashSet();
        return restarted.Any(id => id.Type is CheckType.Container)
            || observed.Results.Any(port => port is { IsPublic: true, Owner: { } owner, Id.Port: not 22 } && restarted.Contains(owner));
    }

    private static HealthResult[] ListFailures(ProviderState state)
    {
        if (state.Observed is not { } observed || (state.Before is null && observed.Silence is null))
        {
            return [];
        }

        var before = state.Before ?? [];
        var known = before.Select(old => old.Id).Append(CheckId.Machine).ToHashSet();
        var findings = new HealthComparison(before, observed, observed.HasBootedSince(before), TimeSpan.FromMinutes(2)).FindRegressions();
        return [.. findings.Where(finding => known.Contains(finding.Id)).Select(finding => finding.Result)];
    }

    private static string NameProvider(ProviderState state) => PlainText.Of(state.Provider.Name, 80);

    private static string? NameAll(IEnumerable<ProviderState> providers)
    {
        string[] names = [.. providers.Select(NameProvider)];
        return names is [] ? null : Wording.FirstOf(names, 3);
    }
}
