using NannyOrleans.Domain.Groups;
using NannyOrleans.Domain.Nodes;
using NannyOrleans.Domain.Operations;
using NannyOrleans.Domain.Protections;
using NannyOrleans.Domain.Targets;
using NannyOrleans.Protocol.Ids;
using NannyOrleans.Protocol.Jobs;
using NannyOrleans.Protocol.Protections;

namespace NannyOrleans.Domain.Batches;

/// <summary>Restarts that happen only where all comes back by itself. The agent decides that inside the machine.</summary>
public static class CheckedReboots
{
    /// <summary>The refusal of a machine whose last update is not known to be good yet.</summary>
    public const string BeingProbed = "being-probed";

    /// <summary>Says why a machine is not restarted now; null when its agent may decide.</summary>
    public static Refusal? Refused(Target target)
    {
        if (FollowUpProbes.WatchOf(target) is not { } watch)
        {
            return null;
        }

        var name = FleetMember.NameOf(target);
        return watch.LeftAlone(name) ?? new(BeingProbed, $"{name} is still being checked after its update.");
    }

    /// <summary>
    /// Makes the reboot of the server's own guest wait for all others. It does not wait for a reboot that is held up itself, because
    /// that one may be waiting for the server's guest in a group.
    /// </summary>
    /// <param name="batch">The batch.</param>
    /// <param name="statuses">Its operations by id.</param>
    /// <param name="waits">What its targets wait for.</param>
    /// <param name="ofServer">The operations that reboot the server.</param>
    /// <param name="unready">The reboots that wait for a busy Backup Server or QDevice, perhaps for the whole window.</param>
    public static Dictionary<JobId, string> PutServerLast(
        BatchState batch, IReadOnlyDictionary<string, OperationStatus> statuses, Dictionary<JobId, string> waits,
        IReadOnlySet<JobId> ofServer, IEnumerable<JobId> unready)
    {
        var others = batch.Targets.ExceptBy(ofServer.Concat(waits.Keys).Concat(unready), target => target.Operation);
        if (ofServer.Count is 0 || !others.Any(target => BatchSources.IsUnended(target, statuses)))
        {
            return waits;
        }

        var all = new Dictionary<JobId, string>(waits);
        foreach (var reboot in ofServer)
        {
            all.TryAdd(reboot, "the other reboots, because the server runs in this guest");
        }

        return all;
    }

    /// <summary>Adds the check to a restart whose turn has come, or refuses it.</summary>
    public static Outcome<OutboxEntry> Of(
        OutboxEntry restart, Target target, IReadOnlyDictionary<string, Protection> scopes, IEnumerable<string> groups, bool isServer)
    {
        if (Refused(target) is { } refusal)
        {
            return refusal;
        }

        var check = new RestartCheck(ProtectionScopes.NeverRestarted(scopes, target, groups)) { AllowsServer = isServer };
        return restart with { Job = restart.Job with { RestartCheck = check } };
    }
}
