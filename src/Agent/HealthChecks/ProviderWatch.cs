using NannyOrleans.Agent.Guests;
using NannyOrleans.Agent.Jobs;
using NannyOrleans.Agent.Linux;
using NannyOrleans.Health.Checks;
using NannyOrleans.Health.Comparisons;
using NannyOrleans.Health.Observations;
using NannyOrleans.Protocol.Protections;

namespace NannyOrleans.Agent.HealthChecks;

/// <summary>Finds out how a guest's providers are. It only costs anything once the guest has failed its own health checks.</summary>
internal sealed class ProviderWatch(PveGuest? guest, ProtectionOrder order, GuestActivity? activity)
{
    private const int MostObserved = 10;
    private static readonly TimeSpan LongestWait = TimeSpan.FromMinutes(10);

    private readonly Provider[] providers =
        [.. (order.Providers ?? []).Where(provider => provider.Vmid != guest?.Vmid).Take(Provider.MaxCount)];

    /// <summary>Waits for the changes of providers that overlap with the guest's own. Returns false when there were none.</summary>
    public async Task<bool> WaitForChanges()
    {
        if (!Array.Exists(providers, WasChangedMeanwhile))
        {
            return false;
        }

        await guest!.Node.Until(() => Task.FromResult(!IsAnyChanging), LongestWait);
        return true;
    }

    /// <summary>True while this host is changing a provider.</summary>
    public bool IsAnyChanging => Array.Exists(providers, provider => activity?.IsChanging(provider.Vmid) is true);

    /// <summary>True when this host is changing a provider, or has been since a time.</summary>
    public bool WasAnyChangedSince(DateTimeOffset time) =>
        Array.Exists(providers, provider => activity?.WasChangedSince(provider.Vmid, time) is true);

    /// <summary>Says why a restart or revert has to wait for a provider; null when they are all healthy now.</summary>
    public async Task<string?> FindReasonToWait(IReadOnlyList<HealthResult> failed) =>
        ProviderRule.FindReasonToWait(failed, await Observe());

    /// <summary>Says why failures may be a provider's fault; null when no provider explains them.</summary>
    public async Task<string?> FindDoubt(IReadOnlyList<HealthResult> failed) => ProviderRule.FindDoubt(failed, await Observe());

    /// <summary>Observes the providers that run on this host.</summary>
    public async Task<List<ProviderState>> Observe()
    {
        var states = new List<ProviderState>();
        foreach (var provider in providers)
        {
            var state = new ProviderState(provider) { WasChangedMeanwhile = WasChangedMeanwhile(provider) };
            var mayObserve = states.Count(earlier => earlier.Observed is not null) < MostObserved;
            if (mayObserve && activity?.FindBaseline(provider.Vmid) is { } before && await IsHere(provider))
            {
                HealthResult[] builtIn = [.. before.Where(old => old.Id.Type is not CheckType.Other)];
                state = state with { Before = builtIn, Observed = await Observe(provider, builtIn) };
            }

            states.Add(state with { IsChangingNow = activity?.IsChanging(provider.Vmid) is true });
        }

        return states;
    }

    private bool WasChangedMeanwhile(Provider provider) =>
        guest is not null && activity?.WasChangedSinceCheck(provider.Vmid, guest.Vmid) is true;

    private async Task<bool> IsHere(Provider provider)
    {
        try
        {
            return guest is not null && (await new PveGuest(guest.Node, provider.Vmid).Placement()).Conf is not null;
        }
        catch (Exception failure) when (failure is StepException or UnreadableException)
        {
            return false;
        }
    }

    // Only the requests of the baseline are repeated, so the provider's own settings and permissions still apply.
    private Task<MachineObservation> Observe(Provider provider, IReadOnlyList<HealthResult> before)
    {
        var node = guest!.Node;
        var builtIn = new ProtectionOrder(new(), order.Owner) { FromOutside = !before.Any(old => old.Id == CheckId.Boot) };
        return new MachineObserver(node.Host, new(node, provider.Vmid), builtIn, node.Clock, node.Stopping).Observe(before);
    }
}
