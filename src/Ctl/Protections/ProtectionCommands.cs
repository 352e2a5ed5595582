using System.CommandLine;
using System.Globalization;
using System.Text.Json.Nodes;
using NannyOrleans.Ctl.Listings;
using NannyOrleans.Ctl.Schedules;

namespace NannyOrleans.Ctl.Protections;

/// <summary><c>nannyctl protection</c>.</summary>
internal static class ProtectionCommands
{
    public static Command Build()
    {
        var scopes = new NamedThings("protection") { AllExist = true };
        var fields = new BodyOptions();
        fields.Text("--method", "Before an update: none, snapshot, backup or snapshot-or-backup.", "METHOD", "method");
        fields.Text("--need", "If no snapshot or backup can be made: required skips the update, if-possible warns.", "NEED", "need");
        fields.Text("--rollback", "Which guests are rolled back automatically: without-data, with-data or never.", "RULE", "rollback");
        fields.Number("--rollback-minutes", "Roll back automatically only if the snapshot is at most this old.", "N", "rollback_minutes");
        fields.Number("--keep-days", "Days until a snapshot is removed.", "N", "keep_days");
        fields.Flag("--memory", "Include a VM's memory in its snapshot.", true, "memory");
        fields.Text("--storage", "The storage for backups.", "STORAGE", "storage");
        fields.Number("--backup-hours", "Use an existing verified backup if it is at most this old.", "N", "backup_hours");
        fields.Number("--keep-backups", "How many of the backups before updates stay.", "N", "keep_backups");
        fields.Seconds("--settle", "The time between an update and its probes.", "settle_seconds");
        fields.Number("--tries", "How often failing probes are tried.", "N", "tries");
        fields.Seconds("--look-again", "The time until restarted services are probed once more; 0 for never.", "look_again_seconds");
        fields.List("--ignore", "A probe that never counts, such as 'tcp port 8080'; may be repeated.", "PROBE", "ignore");
        fields.List("--never-restart", "A service that is not restarted when it runs old code; may be repeated.", "NAME", "never_restart");
        var probes = new Option<string[]>("--probe")
        {
            Description = "A port, 'URL [TEXT]', or 'run COMMAND'; may be repeated. It replaces the probes that were set.",
            HelpName = "PROBE",
        };
        return CommandLine.Group(
            "protection", "Snapshots, backups and probes around updates. NAME is default, group:GROUP or a guest.",
            scopes.List(Column.Of("name"), Column.OfSpec("method"), Column.OfSpec("need"), Column.OfSpec("rollback"),
                Column.OfSpec("keep_days"), Column.Of("scope", 2), Column.OfSpec("never_restart") with { Rank = 3 }),
            scopes.Set(fields, Save, probes),
            scopes.Delete());

        async Task<string?> Save(Invocation call, string name, string path, JsonObject spec, bool _)
        {
            if (call.Parsed.GetValue(probes) is [_, ..] given)
            {
                spec["probes"] = new JsonArray([.. given.Select(Probe)]);
            }

            var saved = await call.Put(path, spec);
            if (saved["unprotected"] is not JsonArray { Count: > 0 } && saved["no_snapshot"] is { } obstacle)
            {
                return $"{name} is saved. No snapshot can be taken: {obstacle}.";
            }

            GapLines.Print($"{name} is saved. {saved["snapshot_warning"]}".TrimEnd(), saved);
            return null;
        }
    }

    private static JsonObject Probe(string text) => text.Trim().Split(' ', 2) switch
    {
        ["run", var command] => new() { ["command"] = command },
        [var number] when int.TryParse(number, CultureInfo.InvariantCulture, out var port) => new() { ["port"] = port },
        var parts => new() { ["url"] = parts[0], ["text"] = parts.ElementAtOrDefault(1) },
    };
}
