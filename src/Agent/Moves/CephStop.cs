using NannyOrleans.Agent.Linux;
using NannyOrleans.Agent.Proxmox;
using NannyOrleans.Protocol.Ids;
using NannyOrleans.Protocol.Inventories;
using NannyOrleans.Readers;

namespace NannyOrleans.Agent.Moves;

/// <summary>Asks Ceph whether this node's daemons may stop: a cluster that is healthy may still stand still without them.</summary>
internal sealed class CephStop(CephClient ceph, NodeName node)
{
    private const int MostNamed = 5;

    /// <summary>The node's daemons, and why they may not stop or why that could not be asked. Without a problem they may.</summary>
    public async Task<(CephHostSeen? Seen, string? Problem)> Look(CancellationToken cancellationToken)
    {
        try
        {
            // Side by side, since a plan waits only some seconds for the answer.
            var mapping = ceph.OsdMap(cancellationToken);
            var counting = ceph.Quorum(cancellationToken);
            var listing = ceph.Daemons(cancellationToken);
            await Task.WhenAll(mapping, counting, listing);
            return await Look(await listing, await mapping, await counting, cancellationToken);
        }
        catch (UnreadableException e)
        {
            return (null, PlainText.Of(e.Message));
        }
    }

    private async Task<(CephHostSeen? Seen, string? Problem)> Look(
        ILookup<string, string> daemons, CephOsdMap map, string[] quorum, CancellationToken cancellationToken)
    {
        var own = daemons[node.Value].ToArray();
        var refusals = await Task.WhenAll(CephDaemon.Kinds.Select(kind => ceph.RefusalToStop(kind, own, cancellationToken)));
        var problems = new List<string>();
        var isLasting = false;
        foreach (var (kind, refusal) in CephDaemon.Kinds.Zip(refusals))
        {
            if (refusal is null)
            {
                continue;
            }

            var cause = refusal.ExitCode is CephClient.Busy ? LastingCause(kind, daemons, map) : null;
            isLasting |= cause is not null;
            problems.Add($"{CephClient.Words(refusal).TrimEnd('.')}. {cause}".TrimEnd());
        }

        string[] singleCopy = [.. map.Pools.Where(pool => pool is { Size: 2, MinSize: 1 }).Select(pool => pool.Name).Take(100)];
        var seen = new CephHostSeen([.. own.Select(name => Daemon(name, map, quorum))])
        {
            IsProblemLasting = isLasting,
            SingleCopyPools = singleCopy is not [] && own.Any(CephDaemon.IsOsd) ? singleCopy : null,
        };
        return (seen, problems is [] ? null : PlainText.Of(string.Join(' ', problems), Inventory.MaxText - 1));
    }

    private static CephDaemon Daemon(string name, CephOsdMap map, string[] quorum)
    {
        if (CephDaemon.IsOsd(name))
        {
            return map.Osds.GetValueOrDefault(name) ?? new(name, IsUp: false);
        }

        return new(name, IsUp: !IsOf("mon", name) || quorum.Contains(name));
    }

    // Ceph also refuses for some seconds after each start of a manager, while it is healthy.
    private string? LastingCause(string kind, ILookup<string, string> daemons, CephOsdMap map)
    {
        var elsewhere = daemons.Where(host => host.Key != node.Value).SelectMany(host => host).Count(name => IsOf(kind, name));
        string[] tight = [.. map.Pools.Where(pool => pool.MinSize >= pool.Size).Select(Describe)];
        return kind switch
        {
            "mon" when elsewhere < 2 => "Ceph needs monitors on three hosts for that. Add one with pveceph mon create.",
            "mds" when elsewhere is 0 => "No other host has a metadata server for CephFS. Add one with pveceph mds create.",
            "osd" when tight is not [] =>
                $"These pools need all their copies: {Wording.FirstOf(tight, MostNamed)}. Raise their size with pveceph pool set.",
            _ => null,
        };
    }

    private static string Describe(CephPool pool) => $"{pool.Name} (size {pool.Size}, min_size {pool.MinSize})";

    private static bool IsOf(string kind, string name) => name.Split('.')[0] == kind;
}
