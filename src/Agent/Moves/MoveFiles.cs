using System.Text.Json;
using NannyOrleans.Agent.Inventories;
using NannyOrleans.Agent.Linux;
using NannyOrleans.Agent.Proxmox;
using NannyOrleans.Protocol.Ids;

namespace NannyOrleans.Agent.Moves;

/// <summary>What <c>/etc/pve</c> says about moving this node's guests.</summary>
/// <param name="Guests">Them; null when they cannot be listed.</param>
/// <param name="Rules">What decides where they can go.</param>
/// <param name="Around">All that an answer of Proxmox VE depends on beside the guest itself.</param>
/// <param name="Problem">Why it cannot answer now, or what of the files could not be read; null when it can.</param>
internal sealed record MoveFiles(IReadOnlyList<GuestFile>? Guests, MoveRules Rules, string Around, string? Problem)
{
    /// <summary>Reads it. Blocks for as long as pmxcfs does.</summary>
    /// <exception cref="UnreadableException">It cannot be told.</exception>
    public static MoveFiles Read(Host host, NodeName node, DateTimeOffset now)
    {
        var files = PveFiles.Read(host, node);
        if (files.Members is null)
        {
            throw new UnreadableException(files.Problems[0]);
        }

        try
        {
            var problems = new List<string>(); // the inventory says them
            var cluster = ClusterFiles.ParseMembers(files.Members, files.Corosync);
            var copies = new OwnGuests(host, node).Copies(files.Lxc);
            var listed = GuestList.Of(files, node, GuestList.Places(files, problems), problems);
            var guests = listed?.Where(guest => !copies.Contains(guest.Vmid)).ToList();
            var ha = new HaFiles(files.HaResources, files.HaManager, files.HaUnread, now, problems, files.HaCommands, groups: files.HaGroups);
            var (replications, haRules) = (Text("replication.cfg"), Text("ha/rules.cfg"));
            var rules = new MoveRules(
                [.. cluster.Members.Select(member => member.Node).Where(member => member != node)],
                StorageCfg.Parse(files.Storage ?? string.Empty),
                ConfigSection.Parse(replications),
                ha,
                new(haRules, files.HaGroups, files.HaResources))
            {
                Synced = ReplicationState.Read(host),
            };

            // Where the other guests are matters only to HA's rules about them.
            string[] around =
            [
                files.Storage ?? string.Empty, replications, files.PciMappings ?? string.Empty, Text("mapping/usb.cfg"), Text("mapping/directory.cfg"),
                haRules, files.HaGroups ?? string.Empty, files.HaResources ?? string.Empty, haRules.Length > 0 ? files.VmList ?? string.Empty : string.Empty,
                .. cluster.Members.Select(member => $"{member.Node} {member.Online}"),
            ];
            var isWhole = files is { Storage: not null, HaUnread: false };
            return new(guests, rules, string.Join('\0', around), !cluster.Quorate ? "this host has no quorum" : isWhole ? null : files.Problems[0]);
        }
        catch (JsonException e)
        {
            throw new UnreadableException(e.Message);
        }

        string Text(string path) => HaFiles.Text(host, $"/etc/pve/{path}") ?? string.Empty;
    }
}
