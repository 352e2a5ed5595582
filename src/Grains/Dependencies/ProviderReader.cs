using NannyOrleans.Domain.Dependencies;
using NannyOrleans.Domain.Guests;
using NannyOrleans.Domain.Operations;
using NannyOrleans.Domain.Protections;
using NannyOrleans.Grains.Guests;
using NannyOrleans.Grains.Operations;
using NannyOrleans.Protocol.Protections;

namespace NannyOrleans.Grains.Dependencies;

/// <summary>Reads the ledgers and recent tasks of a guest's providers.</summary>
internal sealed class ProviderReader(IGrainFactory grains, IOperationHistory history)
{
    private const int MostTasks = 500;

    // No run takes longer.
    private static readonly TimeSpan Recent = TimeSpan.FromDays(1);

    /// <summary>Reads the nearest providers of the guest with this id; none for a host or another machine.</summary>
    public async Task<ProviderFacts[]> Read(ConnectedGuests guests, string id, DateTimeOffset now)
    {
        if (guests.Find(id) is not { } guest)
        {
            return [];
        }

        var providers = guests.WalkProviders(guest).Take(Provider.MaxCount).ToArray();
        if (providers is [])
        {
            return [];
        }

        // A VM with its own agent is updated as that machine, and rebooted as either.
        string[] ids = [.. providers.SelectMany(provider => new[] { provider.Guest.Id, provider.Target.Id }).Distinct()];
        var query = new OperationQuery(OperationKind.Patch, 0, MostTasks) { Targets = ids, Since = now - Recent };
        var updates = await history.List(query);
        var reboots = await history.List(query with { Kind = OperationKind.Reboot });
        var tasks = updates.Operations.Concat(reboots.Operations).ToLookup(task => guests.Find(task.Target)?.Guest.Id);
        var backends = guests.WalkBackends(guest).Take(Provider.MaxCount).Select(backend => backend.Id).ToHashSet();
        return await Task.WhenAll(providers.Select(async provider =>
            new ProviderFacts(provider, backends.Contains(provider.Guest.Id), await ReadLedger(provider), [.. tasks[provider.Guest.Id]])));
    }

    // The cluster's copy may be a moment behind. For a machine it has to do, because two nodes that call each other would deadlock.
    private async Task<MachineUpdates> ReadLedger(ConnectedGuest provider)
    {
        if (provider.Target.Guest is null)
        {
            return FollowUpProbes.LedgerOf(provider.Target);
        }

        return (await grains.GetGrain<IGuestGrain>(new GuestKey(provider.Cluster, provider.Guest.Vmid).ToString()).Get()).Updates;
    }
}
