using NannyOrleans.Domain.Clusters;
using NannyOrleans.Domain.Groups;
using NannyOrleans.Protocol.Ids;
using NannyOrleans.Protocol.Inventories;
using NannyOrleans.Protocol.Protections;

namespace NannyOrleans.Domain.Alerts;

/// <summary>Tells of guests that schedules and campaigns leave out. No update of theirs fails, so nothing else would.</summary>
public static class ProtectionAlerts
{
    /// <summary>The kind of these alerts.</summary>
    public const string Kind = "no-protection";

    // Whoever has just saved a protection was told, and is making the choices.
    private const int AfterMinutes = 15;

    /// <summary>An alert for each guest of a cluster that can't have its required protection, unless it is stopped.</summary>
    public static IEnumerable<Alert> Of(ClusterId cluster, IEnumerable<FleetMember> members, IReadOnlyDictionary<string, Protection> scopes)
    {
        foreach (var member in members.Where(member => member.Guest?.Cluster == cluster))
        {
            var isStopped = member.Guest!.Guest!.Status is GuestStatus.Stopped;
            if (isStopped || member.Gap(scopes) is not { StopsUpdates: true } gap)
            {
                continue;
            }

            yield return new Alert(Kind, AlertLevel.Warning, $"{Kind}/{cluster}/{gap.Id}", gap.Message, $"/agents/{gap.Id}")
            {
                Cluster = cluster,
                Machine = gap.Id,
                Groups = member.Groups,
                AfterMinutes = AfterMinutes,
            }.AddClusterName(member.Guest.ClusterName);
        }
    }
}
