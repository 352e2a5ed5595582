using NannyOrleans.Domain.Agents;
using NannyOrleans.Domain.Targets;

namespace NannyOrleans.Domain.Servers;

/// <summary>One server process of this installation.</summary>
/// <param name="Name">Its machine's name and, with PostgreSQL, the address of its silo.</param>
/// <param name="Role"><c>server</c>, or <c>api</c> and <c>silo</c> where those are separate processes.</param>
public sealed record ServerMember(string Name, string Role)
{
    /// <summary>The MAC addresses of its machine.</summary>
    public IReadOnlyList<string> Macs { get; init; } = [];

    /// <summary>True in Docker or Kubernetes, where a replaced container comes back under another name.</summary>
    public bool IsContainer { get; init; }

    /// <summary>When it first reported.</summary>
    public DateTimeOffset JoinedAt { get; init; }

    /// <summary>When it last reported. This is only stored while it is missing, and null otherwise.</summary>
    public DateTimeOffset? LastSeenAt { get; init; }

    /// <summary>True when both run on one machine, and one could take the other's place.</summary>
    public bool CanReplace(ServerMember other)
    {
        // Loopback and VRRP interfaces have the same address on many machines.
        var isSameMachine = Macs.Intersect(other.Macs).Any(mac => !mac.StartsWith("00:00:", StringComparison.Ordinal));
        return isSameMachine && (Role == other.Role || Role is "server" || other.Role is "server");
    }
}

/// <summary>The servers of this installation, and the addresses of its database. A step that changes nothing returns the same.</summary>
public sealed record ServerMembers
{
    /// <summary>The silence after which a server counts as missing.</summary>
    public static readonly TimeSpan MissingAfter = TimeSpan.FromMinutes(1);

    private const int MostDatabaseAddresses = 32;

    // Kubernetes starts the new pod before it stops the old one.
    private static readonly TimeSpan Overlap = TimeSpan.FromMinutes(3);

    // The time of a last report is calculated from two clocks.
    private static readonly TimeSpan ClockTolerance = TimeSpan.FromSeconds(1);

    /// <summary>The servers, by name.</summary>
    public IReadOnlyList<ServerMember> All { get; init; } = [];

    /// <summary>The IP addresses at which PostgreSQL was found. Earlier ones stay, because a former primary becomes a replica.</summary>
    public IReadOnlyList<string> DatabaseAddresses { get; init; } = [];

    /// <summary>Takes a server's report.</summary>
    public ServerMembers Hear(ServerMember member, IReadOnlyList<string> databaseAddresses, DateTimeOffset now)
    {
        var next = this;
        if (databaseAddresses.Except(DatabaseAddresses).Any())
        {
            next = this with { DatabaseAddresses = [.. databaseAddresses.Union(DatabaseAddresses).Take(MostDatabaseAddresses)] };
        }

        var known = All.FirstOrDefault(one => one.Name == member.Name);
        if (known is { LastSeenAt: null } && known.Macs.SequenceEqual(member.Macs))
        {
            return next;
        }

        return next.With(member with { JoinedAt = known?.JoinedAt ?? now, LastSeenAt = null });
    }

    /// <summary>
    /// True when a silent member is only a server's former name, which changes with its database, address, role and host name. That
    /// server is on the same machine and never ran beside it. An id in the data directory wouldn't do, because servers may share one.
    /// </summary>
    public bool IsRenamed(ServerMember silent, DateTimeOffset lastSeen) => All.Any(other =>
        other.JoinedAt > silent.JoinedAt && other.JoinedAt > (silent.LastSeenAt ?? lastSeen) - ClockTolerance && other.CanReplace(silent));

    /// <summary>Marks a server as missing, or drops it if it is a container that another one has replaced.</summary>
    public ServerMembers Miss(ServerMember member, DateTimeOffset lastSeen)
    {
        var isReplaced = member.IsContainer && All.Any(other => other.IsContainer && other.Role == member.Role
            && other.JoinedAt > member.JoinedAt + Overlap && other.JoinedAt > (member.LastSeenAt ?? lastSeen) - Overlap);
        if (isReplaced)
        {
            return Without(member.Name);
        }

        return member.LastSeenAt is null ? With(member with { LastSeenAt = lastSeen }) : this;
    }

    /// <summary>Drops a server. One that still runs comes back with its next report.</summary>
    public ServerMembers Without(string name) =>
        All.Any(member => member.Name == name) ? this with { All = [.. All.Where(member => member.Name != name)] } : this;

    /// <summary>True when a server or the database runs in a machine, so that rolling it back would take our own data back.</summary>
    public bool AreIn(Target target)
    {
        var row = AgentRow.Of(target);
        var addresses = row?.IpAddresses ?? target.Guest?.Seen.LastAddresses ?? [];
        return addresses.Intersect(DatabaseAddresses).Any() || All.Any(member => member.Macs.Intersect(row?.MacAddresses ?? []).Any());
    }

    private ServerMembers With(ServerMember member) =>
        this with { All = [.. Without(member.Name).All.Append(member).OrderBy(one => one.Name, StringComparer.Ordinal)] };
}
