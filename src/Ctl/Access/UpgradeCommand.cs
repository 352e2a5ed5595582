using System.CommandLine;
using System.Text.Json.Nodes;
using NannyOrleans.Ctl.Listings;
using NannyOrleans.Ctl.Machines;
using NannyOrleans.Ctl.Tasks;

namespace NannyOrleans.Ctl.Access;

/// <summary><c>nannyctl host upgrade</c></summary>
internal static class UpgradeCommand
{
    private const int InOneFilter = 20;

    private static readonly Column[] Columns = [new("host", row => row["name"]), new("result", row => row["status"]) { IsState = true }];

    public static Command Build()
    {
        var machines = new MachineOptions(isNeeded: false);
        var command = machines.AddTo(new("upgrade", "Upgrade agents to the server's version, host by host. Exit code 3: not all of them.")
        {
            Consent.Yes, Listing.Option,
        });
        command.SetAction((parsed, cancellation) => CommandLine.Run(parsed, async server =>
        {
            var chosen = await machines.Read(parsed, server, cancellation);
            var agents = chosen.Where(one => one.HasOwnAgent || one.AgentInside is not null).ToArray();
            if (agents is [])
            {
                throw new CtlFailure("MACHINE: none of these has an agent. Name their hosts.");
            }

            if (!Consent.IsGiven(parsed, $"Upgrade the agents of {string.Join(", ", agents.Select(one => one.Name))}?"))
            {
                return ExitCodes.Failed;
            }

            var started = new List<TaskSeen>();
            foreach (var some in agents.Chunk(InOneFilter))
            {
                var order = new JsonObject { ["filter"] = string.Join("||", some.Select(one => $"id=='{one.AgentInside ?? one.Id}'")) };
                started.AddRange((await server.Post<JsonObject[]>("api/agents/upgrade", order, cancellation)).Select(TaskOf));
            }

            var ended = await TaskWait.OnStandardError()
                .ForAll("Upgrading agents", () => TaskSeen.Read(server, "operations", started, cancellation), cancellation);
            var listing = Listing.For(parsed);
            listing.Write(Columns, [.. ended.Select(task => task.Row)], "These agents have the server's version.");
            TaskSeen.Explain(listing, ended);
            return ended is [] ? ExitCodes.Done : TaskSeen.ExitCode(ended, task => task.IsGood);
        }));
        return command;
    }

    private static TaskSeen TaskOf(JsonObject started)
    {
        started["failure"] = started["refusal"]?.DeepClone();
        started["status"] = started["refusal"] is null ? "pending" : "refused";
        return new(started);
    }
}
