using System.Text.Json.Nodes;

namespace NannyOrleans.Api.Config;

/// <summary>
/// The settings that a file could not have known, because it comes from an older release. Leaving one of them out is no decision, so
/// applying the file leaves it alone.
/// </summary>
internal sealed class FileAge
{
    /// <summary>Every setting that the first files lacked. <c>FileAgeTests</c> fails until a new one is listed here.</summary>
    public static readonly LaterSetting[] LaterSettings =
    [
        new(2, "protections", "keep_backups"),
        new(2, "guest_settings", "ask_registries"),
        new(2, "schedules", "options.accept_warnings"),
        new(2, "schedules", "options.ask_repositories"),
        new(2, "schedules", "options.old_code"),
        new(2, "schedules", "options.pause_ha"),
        new(2, "schedules", "options.protection.keep_backups"),
        new(2, "schedules", "options.remove_snapshots"),
        new(2, "schedules", "options.restart_ceph"),

        // Release 6d53e13e added these without raising the version, so a file with version 2 may not know them.
        new(3, "update_policies", Path: null),
        new(3, "protections", "revert"),
        new(3, "guest_settings", "minimum_age_days"),
        new(3, "rules", "group_recoveries"),
        new(3, "schedules", "options.protection.revert"),
        new(3, "schedules", "options.remove_old_kernels"),
        new(3, "schedules", "options.nightly"),
        new(3, "schedules", "options.reboot_server"),

        new(4, "protections", "block_bad_versions"),
        new(4, "schedules", "options.protection.block_bad_versions"),
        new(4, "protections", "hold_blacklisted"),
        new(4, "schedules", "options.protection.hold_blacklisted"),
        new(4, "protections", "isolate"),
        new(4, "schedules", "options.protection.isolate"),
        new(4, "schedules", "options.remove_bad_kernels"),
        new(4, "schedules", "options.remove_kernel"),
        new(4, "schedules", "options.debian_security"),
        new(4, "schedules", "options.accept_newer_versions"),
        new(4, "rules", "quiet"),
    ];

    private readonly JsonObject document;
    private readonly int version;
    private readonly HashSet<string?> groups;

    // Only the version counts. If the keys that a file names did too, editing one would change what leaving out the others means.
    public FileAge(JsonObject document, int version)
    {
        this.document = document;
        this.version = version;
        groups = [.. ListEntries("groups").Select(group => group["name"]?.ToString().Trim())];
        var actions = ListEntries("schedules").Select(schedule => $"{schedule["action"]}").ToArray();
        PredatesNightlySchedule = version < 3 && actions.Any(action => action.EndsWith("guests", StringComparison.OrdinalIgnoreCase));
        PredatesNodeSecurity = version < 4 && actions.Contains("campaign", StringComparer.OrdinalIgnoreCase);
    }

    /// <summary>True for a file that upgrades nodes, but is too old to have the schedule for Debian's fixes.</summary>
    public bool PredatesNodeSecurity { get; }

    /// <summary>True for a file that updates guests, but is too old to have the nightly schedule that goes with that.</summary>
    public bool PredatesNightlySchedule { get; }

    public bool HasGroup(string name) => groups.Contains(name);

    public bool Knows(string section) => ListUnknown(section).All(setting => setting.Path is not null);

    public IEnumerable<JsonObject> ListEntries(string section) => (document[section] as JsonArray ?? []).OfType<JsonObject>();

    /// <summary>Copies the stored settings that the file could not have known into an entry, and returns their names.</summary>
    /// <param name="section">The entry's section.</param>
    /// <param name="stored">The stored fields.</param>
    /// <param name="entry">The entry's fields.</param>
    /// <param name="isEmptied">Recognises a field that the entry names without a value, which removes it.</param>
    public List<string> KeepUnknown(string section, JsonObject stored, JsonObject entry, Func<string, bool>? isEmptied = null)
    {
        var kept = new List<string>();

        // The options of one action mean nothing to another.
        if (!JsonNode.DeepEquals(stored["action"], entry["action"]))
        {
            return kept;
        }

        foreach (var setting in ListUnknown(section))
        {
            if (setting.Path is { } path && isEmptied?.Invoke(path) is not true && setting.TryCopy(stored, entry))
            {
                kept.Add(path);
            }
        }

        return kept;
    }

    private IEnumerable<LaterSetting> ListUnknown(string section) =>
        LaterSettings.Where(setting => setting.Section == section && setting.Since > version);
}
