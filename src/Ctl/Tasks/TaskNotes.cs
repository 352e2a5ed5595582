using System.Text.Json.Nodes;
using NannyOrleans.Ctl.Listings;

namespace NannyOrleans.Ctl.Tasks;

/// <summary>What a task has found beside its packages, as sentences.</summary>
internal static class TaskNotes
{
    private const int MostWarnings = 20;

    public static IEnumerable<string> Of(TaskSeen task)
    {
        foreach (var line in ReleaseLines.Of(task))
        {
            yield return line;
        }

        if (task.Names("services_restarted") is { } restarted)
        {
            yield return $"Restarted services: {restarted}.";
        }

        if (task.Names("services_failed") is { } failed && task.Why is not "service-failed")
        {
            yield return $"These services did not start again: {failed}.";
        }

        if (task.Names("services_to_restart") is { } left)
        {
            yield return $"These services still run old code: {left}. {CureOfOldCode(task)}";
        }

        if (task.Names("security_left_open") is { } open && task.Why is not "security-left-open")
        {
            yield return $"These security updates can't be installed: {open}.";
        }

        foreach (var gap in task.Row["gaps"] as JsonArray ?? [])
        {
            yield return $"Fixes can't arrive: {Listing.Plain(gap?["message"])}";
        }

        if (task.Names("not_checked") is { } unknown)
        {
            yield return $"Not checked: {unknown}. To see why: nannyctl applications {task.Name}";
        }

        if (task.Names("new_config_files") is { } files)
        {
            yield return $"Your changed configuration files were kept. Compare them with their new versions: {files}.";
        }

        foreach (var volume in task.Row["evidence"]?["removed_backups"] as JsonArray ?? [])
        {
            yield return $"Removed the older backup {Listing.Plain(volume)}.";
        }

        var warnings = (task.Row["warnings"] as JsonArray ?? []).Append(task.Row["warning"]).Select(Listing.Plain).OfType<string>();
        foreach (var warning in warnings.TakeLast(MostWarnings))
        {
            yield return $"Warning: {warning}";
        }
    }

    /// <summary>The helper script of a task, and how each command before and after it has ended.</summary>
    public static IEnumerable<string> OfCommands(TaskSeen task)
    {
        if (Listing.Plain(task.Row["helper_script"]) is { } address)
        {
            yield return $"Helper script: {address}";
        }

        foreach (var run in (task.Row["commands"] as JsonArray ?? []).OfType<JsonObject>())
        {
            var when = Listing.Plain(run["when"]) switch
            {
                "before" => "before the update",
                "after" => "after the update",
                "after-rollback" => "after the rollback",
                var other => other,
            };
            var end = Listing.Plain(run["succeeded"]) is "true" ? "succeeded." : $"failed: {Listing.Plain(run["problem"])}";
            yield return $"The command {when} {end}";
        }
    }

    private static string CureOfOldCode(TaskSeen task)
    {
        if (task.IsSet("on_host"))
        {
            return "Restart the host, or run a rolling update.";
        }

        if (task.Row["services_restarted"] is not null)
        {
            return "Restart the machine when you can.";
        }

        return $"Restart them: nannyctl restart --services {task.Name}";
    }
}
