using System.Text.Json;
using NannyOrleans.Agent.Linux;
using NannyOrleans.Agent.Proxmox;
using NannyOrleans.Protocol.Ids;
using NannyOrleans.Protocol.Inventories;

namespace NannyOrleans.Agent.Inventories;

/// <summary>
/// Finds the copies of rehearsals in the whole cluster. A copy may get the number of a guest that was just deleted, which would seem
/// to have moved. Another node's file is read again only when <c>.vmlist</c> gives it a new version. Not for use from two places at once.
/// </summary>
internal sealed class ClusterCopies(Host host, NodeName node)
{
    private Dictionary<Vmid, Known> known = [];

    /// <summary>Lists them. Blocks for as long as pmxcfs does.</summary>
    public HashSet<Vmid> Read(PveFiles files, IReadOnlyDictionary<Vmid, GuestPlace> places)
    {
        using var list = JsonDocument.Parse(files.VmList!);
        var present = new Dictionary<Vmid, Known>();
        var traces = new List<CopyTrace>();
        foreach (var listed in LenientJson.Members(LenientJson.Property(list.RootElement, "ids")))
        {
            if (!Vmid.TryParse(listed.Name, null, out var vmid))
            {
                continue;
            }

            var place = places[vmid];
            if (place.Type is not GuestType.Lxc || place.Node == node)
            {
                continue;
            }

            var version = $"{place.Node} {LenientJson.Number(listed.Value, "version")}";
            var container = known.GetValueOrDefault(vmid);
            if (container?.Version != version)
            {
                container = ReadContainer(place.Node, vmid, version);
            }

            if (container is not null)
            {
                present[vmid] = container;
            }

            if (container?.Trace is { } trace)
            {
                traces.Add(trace);
            }
        }

        known = present;
        return [.. CopyTrace.Copies(traces), .. CopyTrace.Copies(files.Lxc)];
    }

    // Null when it has just moved or gone. It then counts as a guest for this round.
    private Known? ReadContainer(NodeName owner, Vmid vmid, string version)
    {
        try
        {
            return PveFiles.ReadContainer(host, owner, vmid) is { } text ? new(version, CopyTrace.Of(vmid, text)) : null;
        }
        catch (UnreadableException)
        {
            return null;
        }
    }

    private sealed record Known(string Version, CopyTrace? Trace);
}
