using System.CommandLine;
using System.Text.Json.Nodes;
using NannyOrleans.Ctl.Completion;
using NannyOrleans.Ctl.Listings;
using NannyOrleans.Ctl.Schedules;
using NannyOrleans.Ctl.Tasks;

namespace NannyOrleans.Ctl.Protections;

/// <summary><c>nannyctl probe</c> and <c>nannyctl accept</c>, for a machine that an update has left worse.</summary>
internal static class AftercareCommands
{
    public static Command Probe()
    {
        var machine = Machine();
        var command = NamedThings.Plain("probe", "Run the probes again on a machine that failed them after an update.", async call =>
        {
            var name = call.Parsed.GetRequiredValue(machine);
            var ended = await Run(call, name, "probe", $"Probing {name}");
            var failing = ended.Row["evidence"]?["still_failing"] as JsonArray;
            if (failing is [_, ..])
            {
                var named = failing.Take(5).Select(probe => $"{probe!["name"]}: {probe["problem"]}");
                throw new CtlFailure($"{name} is still marked as worse. {string.Join("; ", named)}.");
            }

            return $"{name} passes its probes again.";
        });
        command.Arguments.Add(machine);
        return NamedThings.With(command, Listing.Option);
    }

    public static Command Accept()
    {
        var machine = Machine();
        var command = NamedThings.Plain("accept", "Accept a machine as it is, although it fails probes since an update.", async call =>
        {
            var name = call.Parsed.GetRequiredValue(machine);
            var question = "Its alert ends, and schedules update it again. Its snapshot is deleted when it expires, which may be now. "
                + $"Accept {name}?";
            if (!Consent.IsGiven(call.Parsed, question))
            {
                throw new CtlFailure($"{name} stays marked as worse.");
            }

            await Run(call, name, "accept", $"Accepting {name}");
            return $"{name} is accepted as it is.";
        });
        command.Arguments.Add(machine);
        return NamedThings.With(command, Consent.Yes, Listing.Option);
    }

    private static Argument<string> Machine()
    {
        var machine = new Argument<string>("MACHINE") { Description = "Its name or number.", HelpName = "MACHINE" };
        machine.CompletionSources.Add(ServerNames.Machines);
        return machine;
    }

    private static async Task<TaskSeen> Run(Invocation call, string name, string verb, string doing)
    {
        var answer = await call.Post($"api/agents/{Uri.EscapeDataString(name)}/{verb}", []);
        var started = new TaskSeen(answer.AsObject());
        var tasks = await TaskWait.OnStandardError().ForAll(
            doing, () => TaskSeen.Read(call.Server, "operations", [started], call.Cancellation), call.Cancellation);
        if (!tasks[0].IsGood)
        {
            throw new CtlFailure($"{doing} has failed: {tasks[0].Trouble}");
        }

        return tasks[0];
    }
}
