using System.Text.Json.Serialization.Metadata;
using NannyOrleans.Domain.Guests;

namespace NannyOrleans.Contracts.Topologies;

/// <summary>
/// The members of a machine's ledger that answers have. The ledger is stored state, and the topology and the routes of clusters send it
/// with each machine. A member that is not named here stays inside the server, and can change.
/// </summary>
internal static class PublishedLedger
{
    private static readonly Dictionary<Type, string[]> Published = new()
    {
        [typeof(PatchState)] =
        [
            "operation", "at", "pending", "reboot_required", "failure", "restarted_by", "applied", "security", "failed_install", "gaps",
            "old_services", "new_config_files", "system", "installed", "unfinished_release", "sources_seen", "applications", "listed_at",
            "was_seen", "checked_with", "source", "installed_at", "last", "aftercare",
        ],
        [typeof(FailedPatch)] = ["operation", "failure", "is_of_release"],
        [typeof(LedgerMark)] = ["operation", "ended_at", "reported_at"],
        [typeof(UpdateWatch)] = ["update", "since", "look_at", "probes", "problem"],
        [typeof(InstalledLists)] = ["seen", "confirmed_at"],
        [typeof(ListSeen)] = ["id", "since", "was_updated", "had_old_code"],
    };

    /// <summary>Removes all other members from the JSON of the API, and so from its OpenAPI document.</summary>
    public static void Limit(JsonTypeInfo type)
    {
        if (!Published.TryGetValue(type.Type, out var names))
        {
            return;
        }

        foreach (var member in type.Properties.Where(member => !names.Contains(member.Name)).ToArray())
        {
            type.Properties.Remove(member);
        }
    }
}
