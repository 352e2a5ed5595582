using NannyOrleans.Agent.Linux;
using NannyOrleans.Protocol.Ids;
using NannyOrleans.Protocol.Inventories;
using NannyOrleans.Protocol.Protections;

namespace NannyOrleans.Agent.Proxmox;

/// <summary>
/// Knows the guests that this agent makes, and that do not count: the copy of a rehearsal, and a restored guest on trial. People without
/// root can write notes and tags. So a mark counts only with its proof, a file that the agent writes before it makes the guest.
/// </summary>
internal sealed class OwnGuests(Host host, NodeName node)
{
    /// <summary>The proof of a copy. It exists until the copy is gone.</summary>
    public string ProofOf(CopyMark mark) => Path.Combine(host.State, $"copy-{mark.Copy}-{mark.Job}");

    /// <summary>The proof of a restored guest. It exists until the guest has lost the tag of its trial.</summary>
    public string ProofOfTrial(Vmid restored) => Path.Combine(host.State, $"restore-{restored}");

    /// <summary>True for a copy, and for what is left of any destroyed container, which has lost its description.</summary>
    public bool IsCopy(Vmid vmid, string text)
    {
        if (CopyMark.OfCopy(vmid, text) is { } mark)
        {
            // The copy and then its proof may have gone since its file was read.
            return File.Exists(ProofOf(mark)) || !File.Exists(host.At($"/etc/pve/nodes/{node}/lxc/{vmid}.conf"));
        }

        // A clone has no description at first. Without a proof it is a guest that a person restores.
        if (CopyMark.IsOnlyLock(text, "create"))
        {
            return Directory.Exists(host.State) && Directory.EnumerateFiles(host.State, $"copy-{vmid}-*").Any();
        }

        return CopyMark.IsOnlyLock(text, "destroyed");
    }

    /// <summary>Lists the copies among this node's container files, which go by their file names.</summary>
    public HashSet<Vmid> Copies(IReadOnlyDictionary<string, string?>? files)
    {
        var copies = new HashSet<Vmid>();
        foreach (var (name, text) in files ?? new Dictionary<string, string?>())
        {
            if (text is not null && Vmid.TryParse(Path.GetFileNameWithoutExtension(name), null, out var vmid) && IsCopy(vmid, text))
            {
                copies.Add(vmid);
            }
        }

        return copies;
    }

    /// <summary>Takes the tag of a trial from a guest that this agent does not restore.</summary>
    public GuestSeen WithoutFalseTrial(GuestSeen guest)
    {
        if (SpareTags.Original(guest.Tags) is null || File.Exists(ProofOfTrial(guest.Vmid)))
        {
            return guest;
        }

        return guest with { Tags = [.. guest.Tags!.Where(tag => SpareTags.Original([tag]) is null)] };
    }
}
