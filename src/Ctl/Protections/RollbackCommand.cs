using System.CommandLine;
using System.Text.Json.Nodes;
using NannyOrleans.Ctl.Completion;
using NannyOrleans.Ctl.Listings;
using NannyOrleans.Ctl.Schedules;
using NannyOrleans.Ctl.Tasks;

namespace NannyOrleans.Ctl.Protections;

/// <summary><c>nannyctl rollback</c>.</summary>
internal static class RollbackCommand
{
    private const int NamedInTable = 2;
    private const int NamedInQuestion = 20;

    /// <summary>The columns of <c>--list</c>. Other forms than the table have all packages.</summary>
    internal static Column[] Columns { get; } =
    [
        Column.Of("name") with { IsWhole = true },
        Column.Of("kind"),
        Column.Of("at") with { Time = TimeForm.Minute },
        Column.Of("undoes", 1) with { Words = UndoneInShort, Lines = 3 },
        Column.Of("obstacle", 2) with { Lines = 4 },
        Column.Of("note") with { Lines = 3 },
    ];

    public static Command Build()
    {
        var guest = new Argument<string>("GUEST") { Description = "Its name or number.", HelpName = "GUEST" };
        guest.CompletionSources.Add(ServerNames.Machines);
        var to = new Option<string?>("--to")
        {
            Description = "A snapshot or backup from --list. Default: the newest snapshot; of a guest that is worse, the last good one.",
            HelpName = "NAME",
        };
        var list = new Option<bool>("--list") { Description = "Only list its snapshots and backups.", Arity = ArgumentArity.Zero };
        var command = NamedThings.Plain("rollback", "Undo an update: roll a guest back to its snapshot or backup.", async call =>
        {
            var name = call.Parsed.GetRequiredValue(guest);
            var path = $"api/agents/{Uri.EscapeDataString(name)}/restore-points";
            if (call.Parsed.GetValue(list))
            {
                return await call.List(path, Columns, "No snapshot or backup. To have them made: nannyctl protection set --help");
            }

            var points = await call.Get<JsonObject[]>(path);
            return await GoBack(call, name, Choose(name, points, call.Parsed.GetValue(to)));
        });
        command.Arguments.Add(guest);
        return NamedThings.With(command, to, list, Consent.Yes, Listing.Option);
    }

    /// <summary>Finds the point that a person has named, or else the one that the server proposes.</summary>
    internal static JsonObject Choose(string guest, JsonObject[] points, string? named)
    {
        if (named is not null)
        {
            return Array.Find(points, point => Listing.Plain(point["name"]) == named)
                ?? throw new CtlFailure($"{guest} has no {named}. --list shows what it has.");
        }

        var snapshots = Array.FindAll(points, point => Listing.Plain(point["kind"]) is "snapshot");
        if (snapshots is [])
        {
            throw new CtlFailure($"{guest} has no snapshot. --list shows what it has.");
        }

        // An older server proposes none, and lists the newest first.
        return Array.Find(snapshots, point => (bool?)point["default"] is not false)
            ?? throw new CtlFailure($"{guest} is worse, and has no snapshot from just before that. Choose one from --list with --to.");
    }

    /// <summary>What a person reads before the question: a sentence or a package a line.</summary>
    internal static IEnumerable<string> Warning(JsonObject point)
    {
        var warning = Listing.Plain(point["warning"]) ?? string.Empty;
        var lines = warning.Replace(". ", ".\n", StringComparison.Ordinal).Split('\n').ToList();
        var undone = Undone(point);
        if (undone.Length > 0)
        {
            lines.Add("Undone and held:");
            lines.AddRange(undone.Take(NamedInQuestion).Select(package => $"  {package}"));
        }

        if (undone.Length > NamedInQuestion)
        {
            lines.Add($"  and {undone.Length - NamedInQuestion} more; --list --output yaml shows all");
        }

        return lines.Select(line => Safe.Line(line));
    }

    private static string[] Undone(JsonObject point) => [.. (point["undoes"] as JsonArray ?? []).Select(Listing.Plain).OfType<string>()];

    private static string UndoneInShort(JsonObject point)
    {
        var names = Undone(point).Select(package => package.Split(' ')[0]).Distinct().ToArray();
        var named = string.Join(", ", names.Take(NamedInTable).Select(name => TableLayout.Cut(name, 20)));
        return names.Length > NamedInTable ? $"{named} and {names.Length - NamedInTable} more" : named;
    }

    private static async Task<string> GoBack(Invocation call, string name, JsonObject point)
    {
        foreach (var line in Warning(point))
        {
            await Console.Error.WriteLineAsync(line);
        }

        if (!Consent.IsGiven(call.Parsed, $"Roll {name} back?"))
        {
            throw new CtlFailure($"{name} stays as it is.");
        }

        var answer = await call.Post("api/rollbacks", new() { ["agent_id"] = name, ["to"] = $"{point["name"]}" });
        var started = new TaskSeen(answer.AsObject());
        var tasks = await TaskWait.OnStandardError().ForAll(
            $"Rolling {name} back", () => TaskSeen.Read(call.Server, "operations", [started], call.Cancellation), call.Cancellation);
        var ended = tasks[0];
        if (!ended.IsGood)
        {
            throw new CtlFailure($"{name} is not rolled back: {ended.Trouble}");
        }

        if (Listing.Plain(ended.Row["warning"]) is { } warning)
        {
            Sentences.Warn(warning);
        }

        var evidence = ended.Row["evidence"];
        var stillFailing = evidence?["still_failing"] as JsonArray;
        if (stillFailing?.FirstOrDefault() is { } first)
        {
            throw new CtlFailure($"{name} is rolled back, and still fails a probe: {first["name"]}: {first["problem"]}");
        }

        if (evidence?["restored_as"] is { } number)
        {
            return $"Guest {number} has taken over; the old one is stopped. Delete it when you do not need it.";
        }

        if (await WatchCommands.StillFailing(call, name) is { } failing)
        {
            throw new CtlFailure($"{name} is rolled back, and is still marked as worse: {failing}.");
        }

        return $"{name} is rolled back.";
    }
}
