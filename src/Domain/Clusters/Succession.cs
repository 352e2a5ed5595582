using NannyOrleans.Domain.Agents;
using NannyOrleans.Domain.Exceptions;
using NannyOrleans.Domain.Guests;
using NannyOrleans.Domain.Targets;
using NannyOrleans.Protocol.Ids;

namespace NannyOrleans.Domain.Clusters;

/// <summary>A new host that seems to be a silent one: reinstalled, renamed, or in another cluster. A person decides.</summary>
/// <param name="Predecessor">The silent host.</param>
/// <param name="Successor">The new one.</param>
public sealed record Succession(NamedHost Predecessor, NamedHost Successor)
{
    /// <summary>
    /// Pairs each silent host with the one host that registered after its last report and has its hardware, or else its name.
    /// </summary>
    public static IEnumerable<Succession> Of(IReadOnlyList<AgentRow> silent, IReadOnlyList<AgentRow> reporting) =>
        from old in silent
        let likeliest = reporting.Where(row => JobId.Parse(row.Id).Time > old.LastSeen).GroupBy(row => Likeness(old, row))
            .Where(alike => alike.Key > 0).MaxBy(alike => alike.Key)
        where likeliest?.Count() is 1
        select new Succession(NamedHost.Of(old), NamedHost.Of(likeliest.Single()));

    /// <summary>Whether a node's agent is there.</summary>
    public static bool IsReporting(NodeView node) => node.Status is NodeStatus.Online or NodeStatus.Maintenance;

    /// <summary>Why one host can't replace another; null when it can.</summary>
    public static Refusal? Refused(Target predecessor, Target successor) => (predecessor.Guest ?? successor.Guest) switch
    {
        { } guest => new("not-a-host", $"{guest.Name} is a guest. Name two hosts; their guests follow."),
        _ when IsReporting(predecessor.Node) => new("still-there", $"{predecessor.Node.Name} still reports, so nothing replaces it."),
        _ when !IsReporting(successor.Node) => new("agent-offline", $"{successor.Node.Name} does not report. Start its agent first."),
        _ => null,
    };

    /// <summary>The host, and each guest of the predecessor that is in the new cluster with the same number and name.</summary>
    public static IEnumerable<Heir> Heirs(Target predecessor, ClusterView before, Target successor, ClusterView now)
    {
        var (old, host) = (predecessor.Node, successor.Node);
        var family = now.Id.IsMachine && host.PlatformFamily is null ? old.PlatformFamily : null;
        yield return new(
            new(before.Id, null, old.Name), new(now.Id, null, host.Name), successor.Id,
            Joined(family, old.Tags.Concat(host.Tags), old.Notes, host.Notes));

        var present = now.Nodes.SelectMany(node => node.Guests ?? []).ToLookup(guest => (guest.Vmid, guest.Name));
        foreach (var guest in before.Nodes.Where(node => node.Name == old.Name).SelectMany(node => node.Guests ?? []))
        {
            if (present[(guest.Vmid, guest.Name)].FirstOrDefault() is { } heir && heir.Id != guest.Id)
            {
                family = guest.FamilyOverridden && !heir.FamilyOverridden ? guest.PlatformFamily : null;
                yield return new(
                    new(before.Id, guest.Vmid, null), new(now.Id, heir.Vmid, null), heir.Id,
                    Joined(family, OwnTags(guest).Concat(OwnTags(heir)), guest.Notes, heir.Notes));
            }
        }
    }

    // Cheap boards share one uuid, so the name counts too.
    private static int Likeness(AgentRow old, AgentRow row) =>
        (old.SmbiosUuid is not null && old.SmbiosUuid == row.SmbiosUuid ? 2 : 0)
            + (NamedHost.Of(old).Name == NamedHost.Of(row).Name ? 1 : 0);

    private static IEnumerable<string> OwnTags(GuestView guest) => guest.Tags.Except(guest.Seen.Tags ?? []);

    private static AnnotationChange Joined(PlatformFamily? family, IEnumerable<string> tags, string? oldNotes, string? notes) => new(
        family is null ? null : new(family),
        new([.. tags]),
        oldNotes is null || notes?.Contains(oldNotes, StringComparison.Ordinal) is true ? null : new($"{oldNotes}\n{notes}".TrimEnd('\n')),
        Agent: null);
}

/// <summary>A host or machine as people know it.</summary>
/// <param name="Id">Its agent.</param>
/// <param name="Name">Its host name.</param>
/// <param name="Cluster">Its cluster's name; null outside Proxmox VE.</param>
public sealed record NamedHost(string Id, string Name, string? Cluster)
{
    internal static NamedHost Of(AgentRow row) =>
        new(row.Id, row switch { HostRow host => host.Hostname, MachineRow machine => machine.Hostname, _ => row.Id }, row.ProxmoxCluster);
}

/// <summary>A host or guest that takes over from another.</summary>
/// <param name="From">The predecessor.</param>
/// <param name="To">The successor.</param>
/// <param name="Id">The successor's id in the API.</param>
/// <param name="Annotation">The tags and notes of both.</param>
public sealed record Heir(ExceptionTarget From, ExceptionTarget To, string Id, AnnotationChange Annotation)
{
    /// <summary>Copies of the predecessor's holds that the successor does not have yet.</summary>
    public IEnumerable<ExceptionRecord> Holds(IReadOnlyList<ExceptionRecord> all) => all
        .Where(hold => hold.Target == From && !all.Any(own => own.Target == To && own.CreatedAt == hold.CreatedAt))
        .Select(hold => hold with { Target = To, AgentId = Id });
}
