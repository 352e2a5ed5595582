using NannyOrleans.Domain.Clusters;
using NannyOrleans.Domain.Groups;
using NannyOrleans.Domain.Protections;
using NannyOrleans.Protocol.Protections;

namespace NannyOrleans.Domain.Schedules;

/// <summary>Counts guests by what they have when an update breaks them. Each guest counts once.</summary>
/// <param name="Undone">Those that get a snapshot and may be rolled back automatically: while isolated, or by their rule.</param>
/// <param name="SnapshotOnly">Those that get a snapshot, which only a user rolls back.</param>
/// <param name="BackupOnly">Those that get a backup, which a person restores.</param>
/// <param name="Nothing">Those that are updated without a snapshot or backup.</param>
/// <param name="Refused">Those that are not updated, because they can't have the protection that is required.</param>
public sealed record WaysBack(int Undone, int SnapshotOnly, int BackupOnly, int Nothing, int Refused)
{
    private enum Way
    {
        Undone,
        SnapshotOnly,
        BackupOnly,
        Nothing,
        Refused,
    }

    /// <summary>Counts those of some machines that are guests, and can be updated from here.</summary>
    /// <param name="members">The machines.</param>
    /// <param name="scopes">The protections by scope.</param>
    /// <param name="askedFor">Gives the fields of a schedule, which go before the scopes; null for none.</param>
    public static WaysBack Of(
        IEnumerable<FleetMember> members, IReadOnlyDictionary<string, Protection> scopes, Func<FleetMember, Protection?> askedFor)
    {
        var ways = members.Where(member => member.Guest is not null && ProtectionGaps.IsUpdatedFromHere(member.Target))
            .ToLookup(member => WayOf(member, scopes, askedFor(member)));
        return new(Count(Way.Undone), Count(Way.SnapshotOnly), Count(Way.BackupOnly), Count(Way.Nothing), Count(Way.Refused));

        int Count(Way way) => ways[way].Count();
    }

    private static Way WayOf(FleetMember member, IReadOnlyDictionary<string, Protection> scopes, Protection? asked)
    {
        if (member.Gap(scopes, asked) is { } gap)
        {
            return gap.StopsUpdates ? Way.Refused : Way.Nothing;
        }

        var guest = member.Guest!;
        var ofScopes = ProtectionScopes.Of(scopes, guest.Id, member.Groups);
        var policy = GuestAgents.WithSnapshot(asked?.Over(ofScopes) ?? ofScopes, member.Target.Guest, member.Target.Node);
        if (!policy.Saves())
        {
            return Way.Nothing;
        }

        var seen = guest.Guest!.Seen;
        if (policy.Method is ProtectionMethod.Backup || seen.NoSnapshot is not null)
        {
            return Way.BackupOnly;
        }

        var mayBeIsolated = seen.Disks is not null && Isolations.FindObstacle(member.Target, policy) is null;
        return mayBeIsolated || policy.Rollback is RollbackRule.WithData ? Way.Undone : Way.SnapshotOnly;
    }
}
