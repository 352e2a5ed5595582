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
        new(FileForm.Version2, "protections", "keep_backups"),
        new(FileForm.Version2, "guest_settings", "ask_registries"),
        new(FileForm.Version2, "schedules", "options.accept_warnings"),
        new(FileForm.Version2, "schedules", "options.ask_repositories"),
        new(FileForm.Version2, "schedules", "options.old_code"),
        new(FileForm.Version2, "schedules", "options.pause_ha"),
        new(FileForm.Version2, "schedules", "options.protection.keep_backups"),
        new(FileForm.Version2, "schedules", "options.remove_snapshots"),
        new(FileForm.Version2, "schedules", "options.restart_ceph"),

        new(FileForm.Version2WithPolicies, "update_policies", Path: null),
        new(FileForm.Version2WithPolicies, "protections", "revert"),
        new(FileForm.Version2WithPolicies, "guest_settings", "minimum_age_days"),
        new(FileForm.Version2WithPolicies, "rules", "group_recoveries"),
        new(FileForm.Version2WithPolicies, "schedules", "options.protection.revert"),
        new(FileForm.Version2WithPolicies, "schedules", "options.remove_old_kernels"),

        // Release 6d53e13e had these, but refused them in a file or left them out of its exports.
        new(FileForm.Version3, "schedules", "options.nightly"),
        new(FileForm.Version3, "schedules", "options.reboot_server"),
        new(FileForm.Version3, "schedules", "options.remove_old_kernels") { OnlyValue = false },

        new(FileForm.Version4, "protections", "block_bad_versions"),
        new(FileForm.Version4, "schedules", "options.protection.block_bad_versions"),
        new(FileForm.Version4, "protections", "isolate"),
        new(FileForm.Version4, "schedules", "options.protection.isolate"),
        new(FileForm.Version4, "schedules", "options.remove_bad_kernels"),
        new(FileForm.Version4, "schedules", "options.remove_kernel"),
        new(FileForm.Version4, "schedules", "options.debian_security"),
        new(FileForm.Version4, "schedules", "options.accept_newer_versions"),
    ];

    private readonly FileForm form;
    private readonly HashSet<string?> groups;

    public FileAge(JsonObject document, int version)
    {
        var declared = version switch
        {
            1 => FileForm.Version1,
            2 => FileForm.Version2,
            3 => FileForm.Version3,
            _ => FileForm.Version4,
        };

        // Several releases wrote versions 1 and 2, so such a file is as new as the newest setting that it names.
        var named = LaterSettings.Where(setting => setting.Since < FileForm.Version3 && setting.IsNamedIn(document));
        form = named.Select(setting => setting.Since).Append(declared).Max();
        groups = [.. (document["groups"] as JsonArray ?? []).OfType<JsonObject>().Select(group => group["name"]?.ToString().Trim())];
        var actions = (document["schedules"] as JsonArray ?? []).OfType<JsonObject>().Select(schedule => $"{schedule["action"]}");
        PredatesNightlySchedule = form < FileForm.Version2WithPolicies
            && actions.Any(action => action.EndsWith("guests", StringComparison.OrdinalIgnoreCase));
        PredatesNodeSecurity = form < FileForm.Version4 && actions.Contains("campaign", StringComparer.OrdinalIgnoreCase);
    }

    /// <summary>True for a file that upgrades nodes, but is too old to have the schedule for Debian's fixes.</summary>
    public bool PredatesNodeSecurity { get; }

    /// <summary>True for a file that updates guests, but is too old to have the nightly schedule that goes with that.</summary>
    public bool PredatesNightlySchedule { get; }

    public bool HasGroup(string name) => groups.Contains(name);

    public bool Knows(string section) => ListUnknown(section).All(setting => setting.Path is not null);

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
        LaterSettings.Where(setting => setting.Section == section && setting.Since > form);
}

/// <summary>The sets of settings that files have had, the oldest first.</summary>
internal enum FileForm
{
    Version1,
    Version2,

    /// <summary>Release 6d53e13e added settings without raising the version.</summary>
    Version2WithPolicies,
    Version3,
    Version4,
}
