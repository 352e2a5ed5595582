using System.CommandLine;
using NannyOrleans.Contracts.Operations;
using NannyOrleans.Contracts.Protections;
using NannyOrleans.Ctl.Completion;
using NannyOrleans.Ctl.Listings;
using NannyOrleans.Ctl.Schedules;
using NannyOrleans.Ctl.Tasks;

namespace NannyOrleans.Ctl.Protections;

/// <summary><c>nannyctl restore-point</c>.</summary>
internal static class RestorePointCommands
{
    public static Command Build() => new("restore-point", "List or remove a guest's snapshots and backups.") { List(), Remove() };

    private static Command List()
    {
        var guest = GuestArgument();
        var command = NamedThings.Plain("list", "List the snapshots and backups that a guest can go back to.", call =>
            call.List(PathOf(call.Parsed.GetRequiredValue(guest)), RollbackCommand.Columns, "No snapshot or backup."));
        command.Arguments.Add(guest);
        return NamedThings.With(command, Listing.Option);
    }

    private static Command Remove()
    {
        var guest = GuestArgument();
        var point = new Argument<string>("NAME") { Description = "A snapshot or backup from the list.", HelpName = "NAME" };
        var command = NamedThings.Plain("remove", "Remove a snapshot or backup that NannyOrleans has made.", call =>
            Remove(call, call.Parsed.GetRequiredValue(guest), call.Parsed.GetRequiredValue(point)));
        command.Arguments.Add(guest);
        command.Arguments.Add(point);
        return NamedThings.With(command, Consent.Yes);
    }

    private static Argument<string> GuestArgument()
    {
        var guest = new Argument<string>("GUEST") { Description = "Its name or number.", HelpName = "GUEST" };
        guest.CompletionSources.Add(ServerNames.Machines);
        return guest;
    }

    private static string PathOf(string guest) => $"api/agents/{Uri.EscapeDataString(guest)}/restore-points";

    private static async Task<string?> Remove(Invocation call, string guest, string name)
    {
        var points = await call.List<RestorePointView>(PathOf(guest));
        var point = Array.Find(points, candidate => candidate.Value.Name == name)?.Value;
        if (point?.RemovalObstacle is { } obstacle)
        {
            throw new CtlFailure(obstacle);
        }

        // Of one that is not listed the server says whether it was removed before.
        if (point?.RemovalWarning is { } warning)
        {
            await Console.Error.WriteLineAsync(Safe.Line(warning));
        }

        if (!Consent.IsGiven(call.Parsed, $"Remove {name}?"))
        {
            throw new CtlFailure($"{name} stays.");
        }

        var started = new TaskSeen(await call.Post<TaskView>($"{PathOf(guest)}/remove", Body.Of(new PointRemovalRequest(name))));
        var tasks = await TaskWait.OnStandardError().ForAll(
            $"Removing {name}", () => TaskSeen.Read(call.Server, "operations", [started], call.Cancellation), call.Cancellation);
        if (!tasks[0].IsGood)
        {
            throw new CtlFailure($"{name} is not removed: {tasks[0].Trouble}");
        }

        return $"{name} is removed.";
    }
}
