using System.CommandLine;
using NannyOrleans.Contracts.Operations;
using NannyOrleans.Contracts.Protections;
using NannyOrleans.Ctl.Completion;
using NannyOrleans.Ctl.Listings;
using NannyOrleans.Ctl.Schedules;
using NannyOrleans.Ctl.Tasks;
using NannyOrleans.Readers;

namespace NannyOrleans.Ctl.Protections;

/// <summary><c>nannyctl rollback</c>.</summary>
internal static class RollbackCommand
{
    private const int NamedInTable = 2;
    private const int NamedInQuestion = 20;

    internal static readonly Option<bool> MoveBackupJobs = new("--move-backup-jobs")
    {
        Description = "When restoring a backup, replace the old guest with the new one in your Proxmox VE backup jobs.",
        Arity = ArgumentArity.Zero,
    };

    /// <summary>The columns of <c>--list</c>. Other forms than the table have all packages.</summary>
    internal static Column<RestorePointView>[] Columns =>
    [
        new("name", row => row.Name) { IsWhole = true },
        new("kind", row => row.Kind),
        new("at", row => row.At) { Time = TimeForm.Minute },
        new("undoes", row => row.Undoes) { Words = row => UndoneInShort(row.Value), Lines = 3, Rank = 1 },
        new("obstacle", row => row.Obstacle) { Lines = 4, Rank = 2 },
        new("note", row => row.Note) { Lines = 3 },
    ];

    public static Command Build()
    {
        var guest = new Argument<string>("GUEST") { Description = "Its name or number.", HelpName = "GUEST" };
        guest.CompletionSources.Add(ServerNames.Machines);
        var to = new Option<string?>("--to")
        {
            Description = "A snapshot or backup from --list. Default: the newest snapshot; of a guest that is unhealthy, the last good one.",
            HelpName = "NAME",
        };
        var list = new Option<bool>("--list") { Description = "Only list its snapshots and backups.", Arity = ArgumentArity.Zero };
        var command = NamedThings.Plain("rollback", "Roll a guest back to a snapshot or backup, losing its data since then.", async call =>
        {
            var name = call.Parsed.GetRequiredValue(guest);
            var path = $"api/agents/{Uri.EscapeDataString(name)}/restore-points";
            if (call.Parsed.GetValue(list))
            {
                return await call.List(path, Columns, "No snapshot or backup. To have them made: nannyctl protection set --help");
            }

            var points = await call.List<RestorePointView>(path);
            return await GoBack(call, name, Choose(name, points, call.Parsed.GetValue(to)).Value);
        });
        command.Arguments.Add(guest);
        return NamedThings.With(command, to, list, MoveBackupJobs, Consent.Yes, Listing.Option);
    }

    /// <summary>Finds the point that a person has named, or else the one that the server proposes.</summary>
    internal static Answer<RestorePointView> Choose(string guest, Answer<RestorePointView>[] points, string? named)
    {
        if (named is not null)
        {
            return Array.Find(points, point => point.Value.Name == named)
                ?? throw new CtlFailure($"{guest} has no {named}. --list shows what it has.");
        }

        var snapshots = Array.FindAll(points, point => point.Value.Kind is "snapshot");
        if (snapshots is [])
        {
            throw new CtlFailure(WithoutSnapshot(guest, points));
        }

        // An older server proposes none, and lists the newest first.
        return Array.Find(snapshots, point => (bool?)point[view => view.Default] is not false)
            ?? throw new CtlFailure($"{guest} is unhealthy, and has no snapshot from just before that. Choose one from --list with --to.");
    }

    /// <summary>What a person reads before the question: a sentence or a package a line.</summary>
    internal static IEnumerable<string> Warning(RestorePointView point)
    {
        var lines = point.Warning.Replace(". ", ".\n", StringComparison.Ordinal).Split('\n').ToList();
        var undone = point.Undoes;
        if (undone.Count > 0)
        {
            lines.Add("The guest loses these updates:");
            lines.AddRange(undone.Take(NamedInQuestion).Select(package => $"  {package}"));
        }

        if (undone.Count > NamedInQuestion)
        {
            lines.Add($"  and {undone.Count - NamedInQuestion} more; --list --output yaml shows all");
        }

        if (point.Holds is [_, ..] held)
        {
            lines.Add($"Held afterwards: {(held is ["*"] ? "all packages" : Wording.FirstOf(held, NamedInQuestion))}");
        }

        return lines.Select(line => Safe.Line(line));
    }

    // Of several backups, the newest may be from after the breakage. So the person chooses.
    private static string WithoutSnapshot(string guest, Answer<RestorePointView>[] backups) => backups switch
    {
        [] => $"{guest} has no snapshot. --list shows what it has.",
        [var only] => $"{guest} has no snapshot, but a backup. To restore it: nannyctl rollback {guest} --to {only.Value.Name}",
        _ => $"{guest} has no snapshot, but {backups.Length} backups. Choose one from --list, and run: nannyctl rollback {guest} --to NAME",
    };

    private static string UndoneInShort(RestorePointView point)
    {
        var names = point.Undoes.Select(package => package.Split(' ')[0]).Distinct();
        return Wording.FirstOf([.. names.Select(name => TableLayout.Cut(name, 20))], NamedInTable);
    }

    private static bool ShouldMoveJobs(ParseResult parsed, RestorePointView point)
    {
        if (point.Kind is not "backup" || parsed.GetValue(MoveBackupJobs) || parsed.GetValue(Consent.Yes))
        {
            return parsed.GetValue(MoveBackupJobs);
        }

        Console.Error.Write("Replace the old guest with the restored one in your backup jobs? [Y/n] ");
        return Console.ReadLine()?.Trim() is "" or ['y' or 'Y', ..];
    }

    private static async Task<IReadOnlyList<TaskSeen>> ReadTask(Invocation call, TaskSeen task, RestorePointView point)
    {
        try
        {
            return await TaskSeen.Read(call.Server, "operations", [task], call.Cancellation);
        }
        catch (CtlFailure failure) when (failure.IsNotFound && point.RewindsServer)
        {
            throw new CtlFailure("The server is back with its earlier data, and the agent has not reported the result yet.", failure)
            {
                IsAway = true,
            };
        }
    }

    /// <summary>Asks for consent, rolls back or restores, and waits for the result.</summary>
    internal static async Task<string> GoBack(Invocation call, string name, RestorePointView point)
    {
        // A script that retries would otherwise discard what was written after its first try.
        if (point.AlreadyRolledBack && point.Kind is "snapshot" && call.Parsed.GetValue(Consent.Yes))
        {
            throw new CtlFailure(
                $"{name} has already been rolled back. To roll it back again and lose what was written since, run this without --yes.");
        }

        foreach (var line in Warning(point))
        {
            await Console.Error.WriteLineAsync(line);
        }

        if (!Consent.IsGiven(call.Parsed, $"Roll {name} back?"))
        {
            throw new CtlFailure($"{name} stays as it is.");
        }

        var request = new RollbackRequest(name, point.Name)
        {
            LastChange = point.LastChange,
            MoveBackupJobs = ShouldMoveJobs(call.Parsed, point) ? true : null,
        };
        var started = new TaskSeen(await call.Post<TaskView>("api/rollbacks", Body.Of(request)));
        var tasks = await TaskWait.OnStandardError().ForAll(
            $"Rolling {name} back", () => ReadTask(call, started, point), call.Cancellation);
        var ended = tasks[0];
        if (!ended.IsGood)
        {
            throw new CtlFailure($"{name} is not rolled back: {ended.Trouble}");
        }

        if (ended.View.Warning is { } warning)
        {
            Sentences.Warn(warning);
        }

        var evidence = ended.View.Evidence;
        if (evidence?.StillFailing is [var first, ..])
        {
            throw new CtlFailure($"{name} is rolled back, and still fails a health check: {first.Name}: {first.Problem}");
        }

        if (evidence?.RestoredAs is { } number)
        {
            return $"Guest {number} has taken over; the old one is stopped. Delete it when you do not need it.";
        }

        if (await WatchCommands.StillFailing(call, name) is { } failing)
        {
            throw new CtlFailure($"{name} is rolled back, and is still marked as unhealthy: {failing}.");
        }

        return $"{name} is rolled back.";
    }
}
