using System.CommandLine;
using System.Text.Json.Nodes;
using NannyOrleans.Ctl.Listings;
using NannyOrleans.Ctl.Machines;

namespace NannyOrleans.Ctl.Tasks;

/// <summary><c>nannyctl diagnose</c></summary>
internal static class DiagnoseCommand
{
    private static readonly Column[] Columns =
    [
        new("machine", row => row["machine"]), new("check", row => row["name"]) { Rank = 1 }, new("result", row => row["result"])
        {
            IsState = true,
        },
        new("message", row => row["message"]) { Lines = 6, Least = 28 },
        new("advice", row => row["advice"]) { Rank = 2, Lines = 6, Least = 28 },
    ];

    public static Command Build()
    {
        var machines = new MachineOptions(isNeeded: true);
        var command = machines.AddTo(new("diagnose", "Find out why machines can't be updated, and what helps. Changes nothing. Exit code 1: there is a problem.") { Listing.Option });
        command.SetAction((parsed, cancellation) => CommandLine.Run(parsed, async server =>
        {
            var chosen = await machines.Read(parsed, server, cancellation);
            var started = new List<TaskSeen>(); // of a VM whose own agent is silent the host still sees enough
            foreach (var machine in chosen)
            {
                started.Add(machine is { IsSilent: true, AgentInside: null }
                    ? TaskSeen.Silent(machine)
                    : await Begin(server, machine, cancellation));
            }

            var ended = await TaskWait.OnStandardError()
                .ForAll($"Diagnosing {string.Join(", ", chosen.Select(machine => machine.Name))}", async () =>
            {
                for (var i = 0; i < started.Count; i++)
                {
                    started[i] = started[i].IsOver
                        ? started[i]
                        : new(await server.Get<JsonObject>($"api/diagnoses/{started[i].Id}", cancellation));
                }

                return started;
            }, cancellation);
            var listing = Listing.For(parsed);
            var checks = ended.SelectMany(Checks).ToArray();
            if (!listing.Write(new JsonArray([.. ended.Select(task => task.Row)])))
            {
                Write(listing, ended);
            }

            return ended.All(task => task.IsGood) && !checks.Any(check => Listing.Plain(check["result"]) is "problem")
                ? ExitCodes.Done
                : ExitCodes.Failed;
        }));
        return command;
    }

    /// <summary>Writes the checks of diagnoses, and below them each problem with what helps.</summary>
    public static void Write(Listing listing, IEnumerable<TaskSeen> diagnoses)
    {
        var checks = diagnoses.SelectMany(Checks).ToArray();
        listing.Write(Columns, checks, string.Empty);
        foreach (var check in checks.Where(check => Listing.Plain(check["result"]) is not "ok"))
        {
            listing.Say($"{check["machine"]}: {Sentences.Join(Listing.Plain(check["message"]), Listing.Plain(check["advice"]))}");
        }
    }

    // One that is refused does not keep the others from theirs.
    private static async Task<TaskSeen> Begin(NannyServer server, Machine machine, CancellationToken cancellation)
    {
        try
        {
            return new(await server.Post<JsonObject>($"api/agents/{Uri.EscapeDataString(machine.Id)}/diagnose", null, cancellation));
        }
        catch (CtlFailure failure)
        {
            return TaskSeen.Refused(machine.Id, machine.Name, new JsonObject { ["message"] = failure.Message });
        }
    }

    // A diagnosis that did not come to its end is a finding too.
    private static IEnumerable<JsonObject> Checks(TaskSeen task)
    {
        foreach (var check in (task.Row["checks"] as JsonArray ?? []).OfType<JsonObject>())
        {
            var row = check.DeepClone().AsObject();
            row["machine"] = task.Name;
            yield return row;
        }

        if (!task.IsGood)
        {
            yield return new() { ["machine"] = task.Name, ["name"] = "diagnosis", ["result"] = "problem", ["message"] = Listing.Plain(task.Row["failure"]?["message"]) };
        }
    }
}
