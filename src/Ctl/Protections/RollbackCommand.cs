using System.CommandLine;
using System.Text.Json.Nodes;
using NannyOrleans.Ctl.Listings;
using NannyOrleans.Ctl.Schedules;
using NannyOrleans.Ctl.Tasks;

namespace NannyOrleans.Ctl.Protections;

/// <summary><c>nannyctl rollback</c>.</summary>
internal static class RollbackCommand
{
    public static Command Build()
    {
        var guest = new Argument<string>("GUEST") { Description = "Its name or number.", HelpName = "GUEST" };
        var to = new Option<string?>("--to") { Description = "A restore point's name; else the newest snapshot.", HelpName = "NAME" };
        var list = new Option<bool>("--list") { Description = "Only list its restore points.", Arity = ArgumentArity.Zero };
        var command = NamedThings.Plain("rollback", "Take a guest back to before an update.", async call =>
        {
            var name = call.Parsed.GetRequiredValue(guest);
            var path = $"api/agents/{Uri.EscapeDataString(name)}/restore-points";
            if (call.Parsed.GetValue(list))
            {
                Column[] columns =
                    [Column.Of("name"), Column.Of("kind"), Column.Of("at"), Column.Of("undoes", 1), Column.Of("obstacle", 2)];
                return await call.List(path, columns, "No snapshot or backup. nannyctl protection set --help shows how to have them made.");
            }

            var (field, wanted) = call.Parsed.GetValue(to) is { } given ? ("name", given) : ("kind", "snapshot");
            var point = Array.Find(await call.Get<JsonObject[]>(path), one => Listing.Plain(one[field]) == wanted);
            return await GoBack(call, name, point ?? throw new CtlFailure($"{name} has no {wanted}. --list shows what it has."));
        });
        command.Arguments.Add(guest);
        return NamedThings.With(command, to, list, Consent.Yes, Listing.Option);
    }

    private static async Task<string> GoBack(Invocation call, string name, JsonObject point)
    {
        await Console.Error.WriteLineAsync(Safe.Line($"{point["warning"]} Undone and held: {Listing.Plain(point["undoes"])}"));
        if (!Consent.IsGiven(call.Parsed, $"Roll {name} back?"))
        {
            throw new CtlFailure($"{name} stays as it is.");
        }

        var started =
            new TaskSeen((await call.Post("api/rollbacks", new() { ["agent_id"] = name, ["to"] = $"{point["name"]}" })).AsObject());
        var ended = (await TaskWait.OnStandardError().ForAll(
            $"Rolling {name} back", () => TaskSeen.Read(call.Server, "operations", [started], call.Cancellation), call.Cancellation))[0];
        var evidence = ended.IsGood ? ended.Row["evidence"] : throw new CtlFailure($"{name} is not rolled back: {ended.Trouble}");
        if (evidence?["still_failing"] is JsonArray and [{ } first, ..])
        {
            throw new CtlFailure($"{name} is rolled back, and still fails a probe: {first["name"]}: {first["problem"]}");
        }

        return evidence?["restored_as"] is { } number
            ? $"Guest {number} has taken over; the old one is stopped."
            : $"{name} is rolled back.";
    }
}
