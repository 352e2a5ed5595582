using System.Text.Json.Nodes;
using NannyOrleans.Ctl.Listings;

namespace NannyOrleans.Ctl.Tasks;

/// <summary>The table of plans, rehearsals or release upgrades, and the exit code that follows from them.</summary>
internal static class ReleaseResults
{
    private static readonly Column[] Columns =
    [
        new("machine", row => row["name"]),
        new("upgrade_to", row => ReleaseLines.TargetOf(new(row))),
        new("result", row => Result(new(row))) { IsState = true, Lines = 2 },
        new("installs", row => (row["release"]?["packages"] as JsonArray)?.Count) { Words = Installs, Rank = 2 },
        new("removes", row => (row["packages_removed"] as JsonArray)?.Count) { Words = row => Known(row["packages_removed"]), Rank = 1 },
        new("download_bytes", row => row["release"]?["download_bytes"])
        {
            Title = "download",
            Words = row => ReleaseLines.Size(row["release"]?["download_bytes"]),
            Rank = 3,
        },
        new("id", row => new TaskSeen(row).Id) { IsId = true, Rank = 4 },
    ];

    /// <summary>Whether a plan or rehearsal allows the upgrade, or the upgrade is done.</summary>
    public static bool IsGood(TaskSeen task) =>
        task is { IsGood: true, Updates: > 0 } && !ReleaseLines.IsBlocked(task) && !ReleaseLines.IsPartlyTried(task);

    /// <summary>The exit code. A failure counts before an obstacle.</summary>
    /// <param name="tasks">A task for each container.</param>
    /// <param name="isDone">What is good enough.</param>
    public static int ExitCode(IReadOnlyList<TaskSeen> tasks, Func<TaskSeen, bool> isDone)
    {
        var others = tasks.Where(task => !isDone(task)).ToArray();
        if (others is not [] && others.All(task => ReleaseLines.IsBlocked(task) || IsHeld(task) || ReleaseLines.IsPartlyTried(task)))
        {
            return ExitCodes.Blocked;
        }

        return ExitCodes.Of(tasks.Count - others.Length, tasks.Count);
    }

    /// <summary>Writes a row for each task, and below them what each has found.</summary>
    public static void Write(Listing listing, IReadOnlyList<TaskSeen> tasks)
    {
        listing.Write(Columns, [.. tasks.Select(task => task.Row)], string.Empty);
        foreach (var task in tasks)
        {
            foreach (var line in LinesOf(task).OfType<string>())
            {
                listing.Say($"{task.Name}: {line}");
            }
        }
    }

    private static IEnumerable<string?> LinesOf(TaskSeen task)
    {
        var isPlan = Listing.Plain(task.Row["mode"]) is "dry-run";
        if (task.Names("packages_removed") is { } removed)
        {
            yield return $"{(isPlan ? "Removes" : "Removed")}: {removed}.";
        }

        if (IsHeld(task))
        {
            yield return $"The upgrade is held. To allow it: nannyctl release release:debian --on {task.Name}";
        }

        foreach (var note in TaskNotes.Of(task))
        {
            yield return note;
        }

        yield return task.Trouble;
        var evidence = task.Row["evidence"];
        if ((evidence?["snapshot"] ?? evidence?["backup"]) is { } point && task.Why is not "rolled-back")
        {
            // Without its name the newest snapshot is taken, which may be that of a later update.
            var kept = Times.Read(evidence!["snapshot"]?["until"]) is { } end ? $" until {Times.Exact(end, TimeForm.Day)}" : null;
            yield return $"To go back{kept}: nannyctl rollback {task.Name} --to {Listing.Plain(point["name"])}";
        }

        if (task is { Status: "failed", Id: not null })
        {
            yield return $"To see the output: nannyctl task {task.Id}";
        }
    }

    private static bool IsHeld(TaskSeen task) => task is { IsGood: true, Updates: 0 } && task.Names("packages_held") is not null;

    private static string Result(TaskSeen task)
    {
        var warnings = ReleaseLines.Warnings(task) is > 0 and var count ? $", {Sentences.Count(count, "warning")}" : null;
        return task switch
        {
            _ when ReleaseLines.IsBlocked(task) => "blocked",
            _ when IsHeld(task) => "held",
            { Status: "refused" } => "skipped",
            { Why: "rehearsal-failed" } => "failed on a copy",
            { IsGood: false } => task.StatusWords,
            _ when ReleaseLines.IsPartlyTried(task) => $"partly tried{warnings}",
            _ when !IsGood(task) => "no next release",
            _ when Listing.Plain(task.Row["mode"]) is "apply" => "upgraded",
            _ when ReleaseLines.Took(task) is not null => $"worked on a copy{warnings}",
            _ => $"ready{warnings}",
        };
    }

    // An upgrade that the host has refused lists obstacles, and no packages.
    private static string Installs(JsonObject row) =>
        row["release"]?["packages"] is JsonArray { Count: > 0 } packages ? $"{packages.Count}" : "?";

    private static string Known(JsonNode? list) => list is JsonArray known ? $"{known.Count}" : "?";
}
