using System.CommandLine;
using System.Text.Json.Nodes;
using NannyOrleans.Ctl.Listings;
using NannyOrleans.Ctl.Machines;

namespace NannyOrleans.Ctl.Tasks;

/// <summary><c>nannyctl restart</c></summary>
internal static class RestartCommand
{
    private static readonly Column[] Columns =
    [
        new("machine", row => row["name"]), new("result", row => row["status"])
        {
            Words = row => new TaskSeen(row).IsGood ? "restarted" : new TaskSeen(row).Status,
            IsState = true,
        },
        new("details", row => new TaskSeen(row).Trouble ?? Listing.Plain(row["waiting_for"])) { Words = row => new TaskSeen(row).Why },
    ];

    public static Command Build()
    {
        var machines = new MachineOptions(isNeeded: true);
        var reason = new Option<string?>("--reason") { Description = "Why, for the audit log.", HelpName = "TEXT" };
        var force = new Option<bool>("--force")
        {
            Description = "Restart hosts even if their cluster loses quorum by it. Takes the role supervisor or administrator.",
            Arity = ArgumentArity.Zero,
        };
        var wait = new Option<bool>("--wait")
        {
            Description = "Wait until they are back (the usual). --wait false: return at once.",
            DefaultValueFactory = _ => true,
        };
        var command = machines.AddTo(
            new("restart",
                "Restart machines. A host is restarted only while its cluster can do without it. Exit code 3: not all are back.")
        {
            reason, force, wait, Consent.Yes, Listing.Option,
        });
        command.SetAction((parsed, cancellation) => CommandLine.Run(parsed, async server =>
        {
            Consent.MustBePossible(parsed);
            var chosen = await machines.Read(parsed, server, cancellation);
            if (!Consent.IsGiven(parsed, $"Restart {string.Join(", ", chosen.Select(machine => $"{machine.Name} ({machine.Kind})"))}?"))
            {
                return ExitCodes.Failed;
            }

            var started = new List<TaskSeen>();
            foreach (var machine in chosen)
            {
                started.Add(machine.IsSilent
                    ? TaskSeen.Silent(machine)
                    : await Begin(server, machine, parsed.GetValue(reason), parsed.GetValue(force), cancellation));
            }

            var ended = parsed.GetValue(wait)
                ? await TaskWait.OnStandardError().ForAll($"Restarting {string.Join(", ", chosen.Select(machine => machine.Name))}",
                    () => TaskSeen.Read(server, "reboots", started, cancellation), cancellation)
                : started;
            var listing = Listing.For(parsed);
            listing.Write(Columns, [.. ended.Select(task => task.Row)], string.Empty);
            TaskSeen.Explain(listing, ended);
            return TaskSeen.ExitCode(ended, task => task.IsGood || (!parsed.GetValue(wait) && !task.IsOver));
        }));
        return command;
    }

    private static async Task<TaskSeen> Begin(
        NannyServer server, Machine machine, string? reason, bool force, CancellationToken cancellation)
    {
        try
        {
            return new(
                await server.Post<JsonObject>(
                    "api/reboots", new JsonObject { ["agent_id"] = machine.Id, ["reason"] = reason, ["force"] = force }, cancellation));
        }
        catch (CtlFailure failure)
        {
            return TaskSeen.Refused(
                machine.Id, machine.Name, new JsonObject { ["message"] = failure.Message }, failure.IsAway ? "unknown" : "refused");
        }
    }
}
