using NannyOrleans.Domain.Targets;
using NannyOrleans.Protocol.Ids;

namespace NannyOrleans.Domain.Agents;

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

    /// <summary>Why one host can't replace another; null when it can.</summary>
    public static Refusal? Refused(Target predecessor, Target successor) => (predecessor.Guest ?? successor.Guest) switch
    {
        { } guest => new("not-a-host", $"{guest.Name} is a guest. Name two hosts; their guests follow."),
        _ when predecessor.Node.IsReporting => new("still-there", $"{predecessor.Node.Name} still reports, so it can't be replaced."),
        _ when !successor.Node.IsReporting => new("agent-offline", $"{successor.Node.Name} does not report. Start its agent first."),
        _ => null,
    };

    // Cheap boards share one uuid, so the name counts too.
    private static int Likeness(AgentRow old, AgentRow row) =>
        (old.SmbiosUuid is not null && old.SmbiosUuid == row.SmbiosUuid ? 2 : 0)
            + (NamedHost.Of(old).Name == NamedHost.Of(row).Name ? 1 : 0);
}

/// <summary>A host or machine as people know it.</summary>
/// <param name="Id">Its agent.</param>
/// <param name="Name">Its host name.</param>
/// <param name="Cluster">Its cluster's name; null outside Proxmox VE.</param>
public sealed record NamedHost(string Id, string Name, string? Cluster)
{
    internal static NamedHost Of(AgentRow row) => new(row.Id, AgentRow.NameOf(row), row.ProxmoxCluster);
}
