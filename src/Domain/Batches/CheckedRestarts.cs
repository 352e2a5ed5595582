using NannyOrleans.Domain.Groups;
using NannyOrleans.Domain.Nodes;
using NannyOrleans.Domain.Protections;
using NannyOrleans.Domain.Targets;
using NannyOrleans.Protocol.Jobs;
using NannyOrleans.Protocol.Protections;

namespace NannyOrleans.Domain.Batches;

/// <summary>Restarts that happen only where all comes back by itself. The agent decides that inside the machine.</summary>
public static class CheckedRestarts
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
        return watch.LeftAlone(name) ?? new(BeingProbed, $"{name} is still being probed after its update.");
    }

    /// <summary>Adds the check to a restart whose turn has come, or refuses it.</summary>
    public static Outcome<OutboxEntry> Of(
        OutboxEntry restart, Target target, IReadOnlyDictionary<string, Protection> scopes, IEnumerable<string> groups)
    {
        if (Refused(target) is { } refusal)
        {
            return refusal;
        }

        var check = new RestartCheck(ProtectionScopes.NeverRestarted(scopes, target, groups));
        return restart with { Job = restart.Job with { RestartCheck = check } };
    }
}
