using System.CommandLine;
using NannyOrleans.Contracts.Protections;
using NannyOrleans.Ctl.Completion;
using NannyOrleans.Ctl.Listings;
using NannyOrleans.Ctl.Schedules;
using NannyOrleans.Readers;

namespace NannyOrleans.Ctl.Protections;

/// <summary><c>nannyctl undo</c>. The server chooses the way, and the commands for that way carry it out.</summary>
internal static class UndoCommand
{
    private static readonly Option<string?> Method = new("--method")
    {
        Description = "revert, rollback or restore. Default: the first of these that is available.",
        HelpName = "METHOD",
    };

    private static readonly Option<bool> DryRun = new("--dry-run")
    {
        Description = "Only show the ways to undo it, and what each would lose.",
        Arity = ArgumentArity.Zero,
    };

    public static Command Build()
    {
        var machine = new Argument<string>("MACHINE") { Description = "A guest, node or machine.", HelpName = "MACHINE" };
        machine.CompletionSources.Add(ServerNames.Machines);
        var update = new Argument<string?>("TASK")
        {
            Description = "The update, from nannyctl history. Default: the newest.",
            HelpName = "TASK",
            Arity = ArgumentArity.ZeroOrOne,
        };
        Method.AcceptOnlyFromAmong("revert", "rollback", "restore");
        var command = NamedThings.Plain("undo", "Undo an update in the least destructive way.", async call =>
        {
            var name = call.Parsed.GetRequiredValue(machine);
            var address = NannyServer.Address($"api/agents/{Uri.EscapeDataString(name)}/undo", [("update", call.Parsed.GetValue(update))]);
            var undo = await call.Get<UndoView>(address);
            return call.Parsed.GetValue(DryRun) ? Show(Listing.For(call.Parsed), undo) : await Undo(call, name, undo.Value);
        });
        command.Arguments.Add(machine);
        command.Arguments.Add(update);
        return NamedThings.With(command, Method, DryRun, RollbackCommand.MoveBackupJobs, Consent.Yes, Listing.Option);
    }

    private static string Describe(UndoView undo) => $"{Times.Exact(undo.At, TimeForm.Minute)}: {undo.Text}.";

    private static string Describe(UndoWay way) =>
        $"{Wording.Capital(way.Method)}{(way.Obstacle is null ? null : " is not possible")}: {way.Obstacle ?? way.Effect}";

    private static string? Show(Listing listing, Answer<UndoView> undo)
    {
        if (!listing.Write(undo))
        {
            foreach (var line in undo.Value.Ways.Select(Describe).Prepend(Describe(undo.Value)))
            {
                listing.Say(line);
            }
        }

        return null;
    }

    private static string AdviseAfterRefusal(string name, UndoView undo)
    {
        var others = undo.Ways.Where(way => way is { Obstacle: null, Revert: null })
            .Select(way => $"For a {way.Method} instead: nannyctl undo {name} {undo.Update} --method {way.Method}");
        return string.Join('\n', others.Prepend($"To force it: nannyctl revert {name} --update {undo.Update} --force"));
    }

    private static async Task<string> Undo(Invocation call, string name, UndoView undo)
    {
        await Console.Error.WriteLineAsync(Safe.Line(Describe(undo)));
        var asked = call.Parsed.GetValue(Method);
        var ways = undo.Ways.Where(way => asked is null || way.Method == asked).ToArray();
        foreach (var blocked in ways.TakeWhile(way => way.Obstacle is not null).DistinctBy(way => way.Obstacle))
        {
            await Console.Error.WriteLineAsync(Safe.Line(Describe(blocked)));
        }

        if (Array.Find(ways, way => way.Obstacle is null) is not { } chosen)
        {
            throw new CtlFailure(ways is [] ? $"Only a guest has a {asked}. Nothing was changed." : "Nothing was changed.");
        }

        if (chosen.Revert is { } revert)
        {
            await Console.Error.WriteLineAsync(Safe.Line(chosen.Effect!));
            return await RevertCommand.Revert(call, name, revert, packages: [], isForced: false, AdviseAfterRefusal(name, undo));
        }

        // A script that was written for a revert must not lose data because the saved versions have expired.
        if (asked is null && call.Parsed.GetValue(Consent.Yes))
        {
            throw new CtlFailure($"{Describe(chosen)}\nNothing was changed. To accept that loss, add: --method {chosen.Method}");
        }

        return await RollbackCommand.GoBack(call, name, chosen.RestorePoint!);
    }
}
