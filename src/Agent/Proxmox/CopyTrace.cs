using NannyOrleans.Protocol.Ids;
using NannyOrleans.Protocol.Inventories;

namespace NannyOrleans.Agent.Proxmox;

/// <summary>What a container's file says about the copies of rehearsals, which no report names.</summary>
/// <param name="Vmid">The container.</param>
/// <param name="IsCopy">True for a marked copy, and for what is left of any destroyed container, which has lost its description.</param>
/// <param name="IsReserved">True for a number that is taken by a container without settings yet.</param>
/// <param name="CopiedTo">The number that a rehearsal copies it to just now; null when none does.</param>
internal sealed record CopyTrace(Vmid Vmid, bool IsCopy, bool IsReserved, Vmid? CopiedTo)
{
    /// <summary>Reads a container's file; null when it has nothing to do with a copy.</summary>
    public static CopyTrace? Of(Vmid vmid, string text)
    {
        if (CopyMark.OfCopy(vmid, text) is not null || CopyMark.IsOnlyLock(text, "destroyed"))
        {
            return new(vmid, IsCopy: true, IsReserved: false, null);
        }

        if (CopyMark.IsOnlyLock(text, "create"))
        {
            return new(vmid, IsCopy: false, IsReserved: true, null);
        }

        if (CopyMark.OfSnapshots(vmid, text) is [.., var mark] && GuestConf.Parse(GuestType.Lxc, text).Lock is "disk")
        {
            return new(vmid, IsCopy: false, IsReserved: false, mark.Copy);
        }

        return null;
    }

    /// <summary>Lists the copies among a node's container files, which go by their file names.</summary>
    public static HashSet<Vmid> Copies(IReadOnlyDictionary<string, string?>? files)
    {
        var traces = new List<CopyTrace>();
        foreach (var (name, text) in files ?? new Dictionary<string, string?>())
        {
            if (text is not null && Vmid.TryParse(Path.GetFileNameWithoutExtension(name), null, out var vmid)
                && Of(vmid, text) is { } trace)
            {
                traces.Add(trace);
            }
        }

        return Copies(traces);
    }

    /// <summary>Lists the copies. A reserved number alone is none: a guest that a person restores looks the same.</summary>
    public static HashSet<Vmid> Copies(List<CopyTrace> traces)
    {
        var copies = new HashSet<Vmid>();
        foreach (var trace in traces)
        {
            if (trace.IsCopy || (trace.IsReserved && traces.Exists(original => original.CopiedTo == trace.Vmid)))
            {
                copies.Add(trace.Vmid);
            }
        }

        return copies;
    }
}
