using NannyOrleans.Contracts.Operations;
using NannyOrleans.Contracts.Patches;
using NannyOrleans.Ctl.Listings;
using NannyOrleans.Protocol.Jobs;
using NannyOrleans.Readers;

namespace NannyOrleans.Ctl.Tasks;

/// <summary>The table of plans, rehearsals or release upgrades, and the exit code that follows from them.</summary>
internal static class ReleaseResults
{
    private static Column<PatchView>[] Columns =>
    [
        new("machine", row => row.Name),
        new("upgrade_to") { Value = row => ReleaseLines.TargetOf(new(row.As<TaskView>())) },
        new("result")
        {
            Value = row => Result(new(row.As<TaskView>()), isForTable: false),
            Words = row => Result(new(row.As<TaskView>()), isForTable: true),
            IsState = true,
            Lines = 2,
        },
        new("installs") { Value = row => row.Value.Release?.Packages.Count, Words = row => Installs(row.Value), Rank = 2 },
        new("removes") { Value = row => row.Value.PackagesRemoved?.Count, Words = row => Known(row.Value.PackagesRemoved), Rank = 1 },
        new("download_bytes", row => row.Release!.DownloadBytes)
        {
            Title = "download",
            Words = row => ReleaseLines.Size(row.Value.Release?.DownloadBytes),
            Rank = 3,
        },
        new("id", row => row.OperationId) { IsId = true, Rank = 4 },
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
        listing.Write(Columns, [.. tasks.Select(task => task.Answer.As<PatchView>())], string.Empty);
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
        var isPlan = task.Patch.Mode is PatchMode.DryRun;
        if (Sentences.All(task.Patch.PackagesRemoved) is { } removed)
        {
            yield return $"{(isPlan ? "Removes" : "Removed")}: {removed}.";
        }

        if (IsHeld(task))
        {
            yield return $"The upgrade is held. To allow it: nannyctl release release:debian --on {task.Name}";
            yield return $"After a rollback, you can also try again in one step: nannyctl release-upgrade start {task.Name} --again";
        }

        foreach (var note in TaskNotes.Of(task))
        {
            yield return note;
        }

        yield return task.Trouble;
        var evidence = task.View.Evidence;
        if ((evidence?.Snapshot ?? evidence?.Backup) is { } point && task.Why is not JobCode.RolledBack)
        {
            // Without its name the newest snapshot is taken, which may be that of a later update.
            var kept = evidence!.Snapshot?.Until is { } end ? $" until {Times.Exact(end, TimeForm.Day)}" : null;
            yield return $"To go back{kept}: nannyctl rollback {task.Name} --to {point.Name}";
        }

        if (task is { View.Status: "failed", Id: not null })
        {
            yield return $"To see the output: nannyctl task {task.Id}";
        }
    }

    private static bool IsHeld(TaskSeen task) => task is { IsGood: true, Updates: 0, Patch.PackagesHeld: [_, ..] };

    // Csv has these words too, so they do not follow the server's.
    private static string Result(TaskSeen task, bool isForTable)
    {
        var warnings = ReleaseLines.Warnings(task) is > 0 and var count ? $", {Wording.Count(count, "warning")}" : null;
        return task switch
        {
            _ when ReleaseLines.IsBlocked(task) => "blocked",
            _ when IsHeld(task) => "held",
            { View.Status: "refused" } => "skipped",
            { Why: JobCode.RehearsalFailed } => "failed on a copy",
            { View.Status: "failed", Why: JobCode.RolledBack } => "undone",
            { IsGood: false } => task.View.Status,
            _ when ReleaseLines.IsPartlyTried(task) => $"partly tried{warnings}",
            _ when !IsGood(task) => "no next release",
            { Patch.Mode: PatchMode.Apply } => "upgraded",
            _ when ReleaseLines.Took(task) is not null => $"worked on a copy{warnings}",
            _ when isForTable && ReleaseLines.MayNeedRepair(task) => $"may need repair{warnings}",
            _ => $"ready{warnings}",
        };
    }

    // An upgrade that the host has refused lists obstacles, and no packages.
    private static string Installs(PatchView task) => task.Release?.Packages is [_, ..] packages ? $"{packages.Count}" : "?";

    private static string Known(IReadOnlyList<string>? list) => list is null ? "?" : $"{list.Count}";
}
