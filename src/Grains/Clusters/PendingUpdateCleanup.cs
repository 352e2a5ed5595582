using Microsoft.Extensions.Logging;
using NannyOrleans.Domain.Clusters;
using NannyOrleans.Domain.Guests;
using NannyOrleans.Grains.Updates;
using NannyOrleans.Protocol.Ids;

namespace NannyOrleans.Grains.Clusters;

/// <summary>Removes the pending updates that no later check would close. After a failure, the node's next report retries.</summary>
internal sealed partial class PendingUpdateCleanup(ClusterTopology topology, IGrainFactory grains, ILogger logger)
{
    private readonly HashSet<(Vmid Guest, DateTimeOffset? DeletedAt)> cleanedGuests = [];
    private readonly HashSet<(string Machine, string Source, JobId Operation)> cleanedSources = [];

    public async Task CleanDeletedGuests(NodeName node)
    {
        var deleted = (topology.Index.Guests.GetValueOrDefault(node) ?? [])
            .Where(guest => guest.Fate is GuestFate.Deleted && !cleanedGuests.Contains((guest.Seen.Vmid, guest.At))).ToArray();
        if (deleted is [])
        {
            return;
        }

        try
        {
            var ids = deleted.Select(guest => GuestIds.Of(topology.Id, guest.Seen.Type, guest.Seen.Vmid));
            await grains.GetGrain<IUpdatesGrain>(0).Forget(ids.ToArray());
            cleanedGuests.UnionWith(deleted.Select(guest => (guest.Seen.Vmid, (DateTimeOffset?)guest.At)));
        }
        catch (Exception failure)
        {
            LogGuestsNotCleaned(logger, node, failure.Message);
        }
    }

    public async Task CleanRemovedSources(NodeName node)
    {
        if (topology.FindMember(node) is not { } member)
        {
            return;
        }

        var removed = ListLedgersWithOtherSources(member).SelectMany(ledger => ledger.Updates.OtherSources!
            .Where(summary => MachineSources.IsRemoved(ledger.Updates, summary.Source))
            .Select(summary => (ledger.Id, summary.Source, summary.Operation)));
        foreach (var source in removed.Where(source => !cleanedSources.Contains(source)).ToArray())
        {
            try
            {
                await grains.GetGrain<IUpdatesGrain>(0).ForgetSource(source.Id, source.Source);
                cleanedSources.Add(source);
            }
            catch (Exception failure)
            {
                LogSourceNotCleaned(logger, source.Id, source.Source, failure.Message);
            }
        }
    }

    private List<(string Id, MachineUpdates Updates)> ListLedgersWithOtherSources(Member member)
    {
        var index = topology.Index;
        var types = (index.Guests.GetValueOrDefault(member.Node) ?? []).ToLookup(guest => guest.Seen.Vmid, guest => guest.Seen.Type);
        var ledgers = index.Stored.Guests.Where(note => note.OtherSources is not null)
            .SelectMany(note => types[note.Vmid], (note, type) => (Id: GuestIds.Of(topology.Id, type, note.Vmid), note.Updates)).ToList();
        if (member.Agent is { } agent && index.Known.GetValueOrDefault(member.Node)?.Inventory is { OtherSources: not null } inventory)
        {
            ledgers.Add((agent.Value, inventory.Updates));
        }

        return ledgers;
    }

    [LoggerMessage(1203, LogLevel.Warning, "Node {Node}: pending updates of deleted guests could not be dropped: {Reason}",
        EventName = "NotForgotten")]
    private static partial void LogGuestsNotCleaned(ILogger logger, NodeName node, string reason);

    [LoggerMessage(1209, LogLevel.Warning, "{Target}: pending updates of the removed source {Source} could not be dropped: {Reason}",
        EventName = "SourceNotForgotten")]
    private static partial void LogSourceNotCleaned(ILogger logger, string target, string source, string reason);
}
