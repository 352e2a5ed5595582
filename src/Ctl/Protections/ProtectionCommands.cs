using System.CommandLine;
using System.Globalization;
using System.Text.Json.Nodes;
using NannyOrleans.Contracts.Protections;
using NannyOrleans.Ctl.Listings;
using NannyOrleans.Ctl.Schedules;
using NannyOrleans.Protocol.Protections;

namespace NannyOrleans.Ctl.Protections;

/// <summary><c>nannyctl protection</c>.</summary>
internal static class ProtectionCommands
{
    private static Column<ProtectionView>[] Columns =>
    [
        new("name", row => row.Name),
        new("method", row => row.Spec.Method),
        new("need", row => row.Spec.Need),
        new("rollback", row => row.Spec.Rollback),
        new("keep_days", row => row.Spec.KeepDays),
        new("scope", row => row.Scope) { Rank = 2 },
        new("never_restart", row => row.Spec.NeverRestart) { Rank = 3 },
        new("revert", row => row.Spec.Revert) { Rank = 1 },
        new("isolate", row => row.Spec.Isolate) { Rank = 1 },
    ];

    public static Command Build()
    {
        var scopes = new NamedThings("protection") { AllExist = true };
        var fields = new BodyOptions();
        fields.Text("--method", "Before an update: none, snapshot, backup or snapshot-or-backup.", "METHOD", nameof(Protection.Method));
        fields.Text("--need", "If no snapshot or backup can be made: required skips the update, if-possible warns.",
            "NEED", nameof(Protection.Need));
        fields.Text("--rollback", "When to roll back automatically: without-data (only while isolated), with-data or never.",
            "RULE", nameof(Protection.Rollback));
        fields.Flag("--revert", "Save the installed versions before an update, and revert a bad one.", true, nameof(Protection.Revert));
        fields.Flag("--no-revert", "Don't save or revert packages, even if a wider scope does.", false, nameof(Protection.Revert));
        fields.Flag("--block-bad-versions", "Keep a guest's unattended-upgrades from reinstalling a bad version.",
            true, nameof(Protection.BlockBadVersions));
        fields.Flag("--no-block-bad-versions", "Don't block bad versions in the guest, even if a wider scope does.",
            false, nameof(Protection.BlockBadVersions));
        fields.Flag("--hold-blacklisted", "Hold the packages that a guest excludes from unattended-upgrades.",
            true, nameof(Protection.HoldBlacklisted));
        fields.Flag("--no-hold-blacklisted", "Ignore the guest's Package-Blacklist, even if a wider scope doesn't.",
            false, nameof(Protection.HoldBlacklisted));
        fields.Flag("--isolate", "Keep clients out while an application is updated, so that a bad version can be rolled back.",
            true, nameof(Protection.Isolate));
        fields.Flag("--no-isolate", "Update applications live, even if a wider scope isolates them.", false, nameof(Protection.Isolate));
        fields.Number("--rollback-minutes", "Roll back automatically only if the snapshot is at most this old.",
            "N", nameof(Protection.RollbackMinutes));
        fields.Number("--keep-days", "Days until a snapshot is removed.", "N", nameof(Protection.KeepDays));
        fields.Flag("--memory", "Include a VM's memory in its snapshot.", true, nameof(Protection.Memory));
        fields.Text("--storage", "The storage for backups.", "STORAGE", nameof(Protection.Storage));
        fields.Number("--backup-hours", "Use an existing verified backup if it is at most this old.", "N", nameof(Protection.BackupHours));
        fields.Number("--keep-backups", "How many of the backups before updates stay.", "N", nameof(Protection.KeepBackups));
        fields.Seconds("--settle", "The time between an update and its health checks.", nameof(Protection.SettleSeconds));
        fields.Number("--tries", "How often failing health checks are tried.", "N", nameof(Protection.Tries));
        fields.Seconds("--look-again", "The time until restarted services are checked once more; 0 for never.",
            nameof(Protection.LookAgainSeconds));
        fields.List("--ignore", "A health check that never counts, such as 'tcp port 8080'; may be repeated.",
            "CHECK", nameof(Protection.Ignore));
        fields.List("--never-restart", "A service that is not restarted when it uses outdated libraries; may be repeated.",
            "NAME", nameof(Protection.NeverRestart));
        var probes = new Option<string[]>("--health-check", "--probe")
        {
            Description = "A port, 'URL [TEXT]', or 'run COMMAND'; may be repeated. It replaces the health checks that were set.",
            HelpName = "CHECK",
        };
        return CommandLine.Group(
            "protection", "Snapshots, backups and health checks around updates. NAME is default, group:GROUP or a guest.",
            scopes.List(call => scopes.Write(call, Columns)),
            scopes.Set(fields, Save, probes),
            scopes.Delete());

        async Task<string?> Save(Invocation call, string name, string path, JsonObject spec, bool _)
        {
            if (call.Parsed.GetValue(probes) is [_, ..] given)
            {
                var documents = given.Select(text => Body.Of(ProbeOf(text)).Document);
                new Body<Protection>(spec)[protection => protection.Probes] = new JsonArray([.. documents]);
            }

            var saved = await call.Put<ProtectionView>(path, spec);
            if (saved.Value is { Unprotected: null or [], NoSnapshot: { } obstacle })
            {
                return $"{name} is saved. No snapshot can be taken: {obstacle}.";
            }

            GapLines.Print($"{name} is saved. {saved.Value.SnapshotWarning}".TrimEnd(), saved.Each(view => view.Unprotected));
            return null;
        }
    }

    private static Probe ProbeOf(string text) => text.Trim().Split(' ', 2) switch
    {
        ["run", var command] => new() { Command = command },
        [var number] when int.TryParse(number, CultureInfo.InvariantCulture, out var port) => new() { Port = port },
        var parts => new() { Url = parts[0], Text = parts.ElementAtOrDefault(1) },
    };
}
