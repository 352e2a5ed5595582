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
            Words = row => Result(new(row)),
            IsState = true,
        },
        new("details", row => new TaskSeen(row).Trouble ?? Listing.Plain(row["waiting_for"]))
        {
            Words = row => new TaskSeen(row).Why,
            Lines = 3,
        },
    ];

    public static Command Build()
    {
        var machines = new MachineOptions(isNeeded: true);
        var reason = new Option<string?>("--reason") { Description = "Why, for the audit log.", HelpName = "TEXT" };
        var force = new Option<bool>("--force")
        {
            Description = "Restart even if quorum is lost or a Backup Server is busy. For supervisors and administrators.",
            Arity = ArgumentArity.Zero,
        };
        var services = new Option<bool>("--services")
        {
            Description = "Restart only the services that run old code. Not on hosts.",
            Arity = ArgumentArity.Zero,
        };
        var wait = new Option<bool>("--wait")
        {
            Description = "Wait until they are back. With false, return at once.",
            DefaultValueFactory = _ => true,
        };
        var command = machines.AddTo(
            new("restart",
                "Restart machines. A host is restarted only if its cluster keeps quorum. Exit code 3: not all are back.")
        {
            reason, force, services, wait, Consent.Yes, Listing.Option,
        });
        command.SetAction((parsed, cancellation) => CommandLine.Run(parsed, async server =>
        {
            if (parsed.GetValue(services) && parsed.GetValue(force))
            {
                throw CtlFailure.Usage("--force is for hosts, and --services is not. Use only one of them.");
            }

            Consent.MustBePossible(parsed);
            var chosen = await machines.Read(parsed, server, cancellation);
            var what = parsed.GetValue(services) ? "the services that run old code on " : string.Empty;
            var named = string.Join(", ", chosen.Select(machine => $"{machine.Name} ({machine.Kind})"));
            if (!Consent.IsGiven(parsed, $"Restart {what}{named}?"))
            {
                return ExitCodes.Failed;
            }

            var ended = parsed.GetValue(services)
                ? await RestartServices(server, chosen, parsed.GetValue(reason), parsed.GetValue(wait), cancellation)
                : await Restart(server, chosen, parsed.GetValue(reason), parsed.GetValue(force), parsed.GetValue(wait), cancellation);
            var listing = Listing.For(parsed);
            listing.Write(Columns, [.. ended.Select(task => task.Row)], string.Empty);
            TaskSeen.Explain(listing, ended);
            return TaskSeen.ExitCode(ended, task => task.IsGood || (!parsed.GetValue(wait) && !task.IsOver));
        }));
        return command;
    }

    private static string Result(TaskSeen task) => task switch
    {
        { IsGood: false } => task.Status,
        _ when !task.IsSet("services_only") => "restarted",
        _ when task.Names("services_restarted") is not null => task.RunsOldCode ? "left some services" : "restarted services",
        { RunsOldCode: true } => "left all services",
        _ => "nothing to restart",
    };

    private static async Task<IReadOnlyList<TaskSeen>> Restart(
        NannyServer server, IReadOnlyList<Machine> chosen, string? reason, bool force, bool wait, CancellationToken cancellation)
    {
        var started = new List<TaskSeen>();
        foreach (var machine in chosen)
        {
            started.Add(machine.IsSilent ? TaskSeen.Silent(machine) : await Begin(server, machine, reason, force, cancellation));
        }

        if (!wait)
        {
            return started;
        }

        var doing = $"Restarting {string.Join(", ", chosen.Select(machine => machine.Name))}";
        return await TaskWait.OnStandardError().ForAll(doing, () => TaskSeen.Read(server, "reboots", started, cancellation), cancellation);
    }

    // One batch, so that the rules of groups count across its machines.
    private static async Task<IReadOnlyList<TaskSeen>> RestartServices(
        NannyServer server, IReadOnlyList<Machine> chosen, string? reason, bool wait, CancellationToken cancellation)
    {
        var names = chosen.Where(machine => !machine.IsSilent).ToDictionary(machine => machine.Id, machine => machine.Name);
        var silent = chosen.Where(machine => machine.IsSilent).Select(TaskSeen.Silent);
        if (names.Count is 0)
        {
            return [.. silent];
        }

        var ids = new JsonArray([.. names.Keys.Select(id => JsonValue.Create(id))]);
        var order = new JsonObject { ["agent_ids"] = ids, ["reason"] = reason };
        var batch = await TaskBatch.Start(server, "api/service-restarts", order, names, cancellation);
        var ended = wait
            ? await batch.ToItsEnd(TaskWait.OnStandardError(), "Restarting services", cancellation)
            : await batch.UntilBegun(cancellation);
        return [.. ended, .. silent];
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
